/* SPDX-License-Identifier: MIT
 *
 * tls_session.c - runs TLS over one non-blocking socket, with OpenSSL 3. */
#define OPENSSL_API_COMPAT 30000 /* OpenSSL 4 deprecates the name checks */

#include "http/https/tls_session.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

struct tls_session {
    SSL *ssl;
    struct stream socket; /* the connection below TLS */
    /* Each call into OpenSSL may read the socket once. Otherwise a peer that
     * sends an endless series of key updates would keep that call from
     * returning, and stall all other clients of the relay. */
    bool may_read;
    bool awaits_hello; /* we are the server, and have sent nothing yet */
    bool is_at_end, has_failed, was_rejected;
    char error[STREAM_ERROR_BYTES];
};

const char *tls_last_reason(void)
{
    const char *reason = ERR_reason_error_string(ERR_peek_error());

    return reason != NULL ? reason : "unknown error";
}

/* ---- Socket I/O ---------------------------------------------------------- */

/* OpenSSL's own socket code can raise SIGPIPE, which raftctl must not ignore.
 * This BIO (OpenSSL's I/O interface) goes through stream.c instead. */

static int bio_result(BIO *bio, ptrdiff_t result)
{
    BIO_clear_retry_flags(bio);
    if (result == STREAM_WANTS_READ) {
        BIO_set_retry_read(bio);
    } else if (result == STREAM_WANTS_WRITE) {
        BIO_set_retry_write(bio);
    }
    return result < 0 ? -1 : (int)result;
}

static bool has_hung_up(const struct tls_session *session)
{
    char next;

    return recv(session->socket.fd, &next, 1, MSG_PEEK) == 0;
}

static int bio_read(BIO *bio, char *to, int max)
{
    struct tls_session *session = BIO_get_data(bio);
    ptrdiff_t result = session->may_read
                           ? stream_receive(&session->socket, to, (size_t)max)
                           : STREAM_WANTS_READ;

    /* Answering a client's hello is the expensive step. If an overloaded server
     * did that for clients that have already given up, their retries would keep
     * it overloaded. */
    if (result > 0 && session->awaits_hello && has_hung_up(session)) {
        result = STREAM_FAILED;
    }
    session->may_read = false;
    session->is_at_end = session->is_at_end || result == 0;
    return bio_result(bio, result);
}

static int bio_write(BIO *bio, const char *bytes, int count)
{
    struct tls_session *session = BIO_get_data(bio);

    session->awaits_hello = false;
    return bio_result(bio, stream_send(&session->socket, bytes, (size_t)count));
}

static long bio_control(BIO *bio, int command, long number, void *pointer)
{
    const struct tls_session *session = BIO_get_data(bio);

    (void)number;
    (void)pointer;
    return command == BIO_CTRL_FLUSH ||
           (command == BIO_CTRL_EOF && session->is_at_end);
}

static BIO_METHOD *bio_method; /* lives as long as the process */

static void create_bio_method(void)
{
    bio_method = BIO_meth_new(BIO_TYPE_SOURCE_SINK, "stream");
    if (bio_method != NULL) {
        (void)BIO_meth_set_read(bio_method, bio_read);
        (void)BIO_meth_set_write(bio_method, bio_write);
        (void)BIO_meth_set_ctrl(bio_method, bio_control);
    }
}

/* ---- The operations ------------------------------------------------------ */

/* Prepares a call into OpenSSL. SSL_get_error() would also report errors that
 * earlier calls on this thread have left in the queue. */
static void begin_call(struct tls_session *session)
{
    if (ERR_peek_error() != 0) {
        ERR_clear_error();
    }
    session->may_read = true;
}

/* Returns true if the error is one of the alerts with which the other end
 * aborts a handshake because of our certificate (RFC 8446, section 6.2). */
static bool is_certificate_alert(unsigned long error)
{
    if (ERR_GET_LIB(error) != ERR_LIB_SSL) {
        return false;
    }
    switch (ERR_GET_REASON(error) - SSL_AD_REASON_OFFSET) {
    case SSL_AD_BAD_CERTIFICATE:
    case SSL_AD_UNSUPPORTED_CERTIFICATE:
    case SSL_AD_CERTIFICATE_REVOKED:
    case SSL_AD_CERTIFICATE_EXPIRED:
    case SSL_AD_CERTIFICATE_UNKNOWN:
    case SSL_AD_UNKNOWN_CA:
    case SSL_AD_DECRYPT_ERROR: /* a signature is wrong */
        return true;
    default:
        return false;
    }
}

static void record_failure(struct tls_session *session, int error)
{
    const long verified = SSL_get_verify_result(session->ssl);

    session->has_failed = true;
    if (verified != X509_V_OK) {
        (void)snprintf(session->error, sizeof(session->error),
                       "certificate rejected: %s",
                       X509_verify_cert_error_string(verified));
    } else if (error == SSL_ERROR_SSL &&
               is_certificate_alert(ERR_peek_error())) {
        session->was_rejected = true;
        (void)snprintf(session->error, sizeof(session->error),
                       "%s: the other end rejects our certificate",
                       tls_last_reason());
    } else if (error == SSL_ERROR_SSL) {
        const bool is_not_tls =
            ERR_GET_REASON(ERR_peek_error()) == SSL_R_WRONG_VERSION_NUMBER;

        (void)snprintf(session->error, sizeof(session->error), "%s",
                       is_not_tls ? "the other end does not speak TLS"
                                  : tls_last_reason());
    }
    ERR_clear_error();
}

/* Translates the result of SSL_read(), SSL_write() or SSL_do_handshake(). */
static ptrdiff_t end_call(struct tls_session *session, int result)
{
    const int error = SSL_get_error(session->ssl, result);

    switch (error) {
    case SSL_ERROR_NONE:
        return result;
    case SSL_ERROR_ZERO_RETURN:
        return 0;
    case SSL_ERROR_WANT_READ:
        return STREAM_WANTS_READ;
    case SSL_ERROR_WANT_WRITE:
        return STREAM_WANTS_WRITE;
    default:
        record_failure(session, error);
        return STREAM_FAILED;
    }
}

static int at_most_a_record(size_t count)
{
    return count < STREAM_RECORD_BYTES ? (int)count : STREAM_RECORD_BYTES;
}

static ptrdiff_t handshake(struct tls_session *session)
{
    begin_call(session);
    const ptrdiff_t result = end_call(session, SSL_do_handshake(session->ssl));

    return result == 0 ? STREAM_FAILED : result;
}

static ptrdiff_t receive(struct tls_session *session, void *to, size_t max)
{
    begin_call(session);
    return end_call(session, SSL_read(session->ssl, to, at_most_a_record(max)));
}

static ptrdiff_t send_some(struct tls_session *session, const void *bytes,
                           size_t byte_count)
{
    begin_call(session);
    const ptrdiff_t result = end_call(
        session, SSL_write(session->ssl, bytes, at_most_a_record(byte_count)));

    return result == 0 ? STREAM_FAILED : result;
}

static bool has_buffered_input(const struct tls_session *session)
{
    return SSL_has_pending(session->ssl) == 1;
}

static bool has_peer_certificate(const struct tls_session *session)
{
    return SSL_is_init_finished(session->ssl) &&
           SSL_get0_peer_certificate(session->ssl) != NULL &&
           SSL_get_verify_result(session->ssl) == X509_V_OK;
}

static bool was_rejected(const struct tls_session *session)
{
    return session->was_rejected;
}

static const char *error_of(const struct tls_session *session)
{
    return session->error;
}

static void end(struct tls_session *session)
{
    if (session->ssl != NULL && !session->has_failed &&
        SSL_is_init_finished(session->ssl)) {
        (void)SSL_shutdown(session->ssl); /* does not wait for the reply */
    }
    SSL_free(session->ssl);
    free(session);
}

const struct tls_session_ops tls_session_ops = {
    .handshake = handshake,
    .receive = receive,
    .send = send_some,
    .has_buffered_input = has_buffered_input,
    .has_peer_certificate = has_peer_certificate,
    .was_rejected = was_rejected,
    .error = error_of,
    .end = end};

/* ---- Opening ------------------------------------------------------------- */

size_t tls_name_length(const char *host)
{
    const size_t length = strlen(host);

    return length > 0 && host[length - 1] == '.' ? length - 1 : length;
}

/* Requires the server's certificate to list `host` among its subject
 * alternative names. RFC 6066 allows neither an IP address nor a final dot in
 * the server name (SNI). */
static bool expect_host(SSL *ssl, const char *host)
{
    X509_VERIFY_PARAM *names = SSL_get0_param(ssl);

    SSL_set_verify(ssl, SSL_VERIFY_PEER, NULL);
    SSL_set_hostflags(ssl, TLS_HOST_FLAGS);
    /* OpenSSL would check no name at all for "", and accept any subdomain for
     * a name that starts with a dot. */
    if (*host == '\0' || *host == '.') {
        return false;
    }
    if (X509_VERIFY_PARAM_set1_ip_asc(names, host)) {
        return true;
    }
    if (!X509_VERIFY_PARAM_set1_host(names, host, tls_name_length(host))) {
        return false;
    }
    /* Also accept the name with its final dot, which OpenSSL 4 refuses. */
    (void)X509_VERIFY_PARAM_add1_host(names, host, 0);
    return SSL_set_tlsext_host_name(ssl, X509_VERIFY_PARAM_get0_host(names, 0));
}

struct tls_session *tls_session_open(SSL_CTX *context, int fd, const char *host)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    struct tls_session *session = calloc(1, sizeof(*session));

    if (session == NULL) {
        return NULL;
    }
    (void)pthread_once(&once, create_bio_method);
    BIO *bio = bio_method != NULL ? BIO_new(bio_method) : NULL;

    session->socket.fd = fd;
    session->ssl = SSL_new(context);
    if (session->ssl == NULL || bio == NULL ||
        (host != NULL && !expect_host(session->ssl, host))) {
        (void)BIO_free(bio);
        end(session);
        return NULL;
    }
    BIO_set_data(bio, session);
    BIO_set_init(bio, 1);
    SSL_set_bio(session->ssl, bio, bio);
    if (host != NULL) {
        SSL_set_connect_state(session->ssl);
    } else {
        SSL_set_accept_state(session->ssl);
        session->awaits_hello = true;
    }
    return session;
}
