/* SPDX-License-Identifier: MIT
 *
 * main.c - an example of the non-blocking calls in raft/replica/replica.h: a
 * replicated server for Redis clients, with one thread and a poll() loop. It
 * supports GET, SET, DEL, INCR, PING and INFO.
 *
 * To build it, start three servers and try them out, run:
 *
 *     cc -o server *.c $(pkg-config --cflags --libs raftreplica)
 *     servers=127.0.0.1:7001,127.0.0.1:7002,127.0.0.1:7003
 *     ./server 6381 data1 127.0.0.1:7001 $servers &
 *     ./server 6382 data2 127.0.0.1:7002 $servers &
 *     ./server 6383 data3 127.0.0.1:7003 $servers &
 *     redis-cli -p 6381 set color blue
 *     redis-cli -p 6382 get color
 *
 * Clients are not authenticated, so the client port is on 127.0.0.1 only.
 *
 * A client may pipeline its commands. Each command passes through three steps:
 *
 * 1. begin_requests() parses the command, and begins a write or a read.
 * 2. collect_events() records the result, in whatever order results arrive.
 * 3. queue_replies() writes the replies, in the order of the commands.
 *
 * Every buffer has a fixed size. When a client does not read its replies, its
 * buffers fill up, and the server stops reading from that client. */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "raft/replica/replica.h"
#include "resp.h"
#include "store.h"

enum {
    MAX_CLIENTS = 128,
    MAX_PIPELINE = 128,      /* max requests in progress per client */
    BUFFER_BYTES = 64 << 10, /* more than the longest valid command */
    MAX_REPLY_BYTES = MAX_WORD_BYTES + 16
};

enum request_type {
    REQUEST_LOCAL, /* a command such as PING that does not use the store */
    REQUEST_READ,
    REQUEST_WRITE
};

/* A client's command that is waiting for its reply. The struct must stay
 * allocated until the result arrives, because the Raft library holds a pointer
 * to it. */
struct request {
    enum request_type type;
    size_t command_size;
    bool in_flight;
    /* The reply to send. For a successful GET, this buffer stays empty: the
     * key's value is copied from the store straight to the client's output
     * buffer. */
    char reply[REPLICA_ANSWER_BYTES];
};

struct buffer {
    char bytes[BUFFER_BYTES];
    size_t size;
};

struct client {
    int fd; /* -1 after the connection has failed */
    /* True if no more commands will be read. The connection is closed after the
     * last reply. */
    bool input_ended;
    /* `input` holds the bytes received from the client, and `output` holds the
     * bytes to send to the client.
     *
     * The first `parsed_bytes` of `input` are the commands in progress. A
     * command is removed from `input` once its reply is in `output`. */
    struct buffer input, output;
    size_t parsed_bytes;
    struct request requests[MAX_PIPELINE];
    size_t first_request, request_count;
};

struct server {
    struct replica *replica;
    struct store_metrics metrics;
    int listener;
    struct client *clients[MAX_CLIENTS];
    size_t client_count;
};

static void remove_front(struct buffer *buffer, size_t size)
{
    buffer->size -= size;
    memmove(buffer->bytes, buffer->bytes + size, buffer->size);
}

/* Appends bytes to the buffer. The caller must have checked that they fit. */
static void append(struct buffer *buffer, const char *bytes, size_t size)
{
    memcpy(buffer->bytes + buffer->size, bytes, size);
    buffer->size += size;
}

static void append_text(struct buffer *buffer, const char *text)
{
    append(buffer, text, strlen(text));
}

/* ---- Requests ------------------------------------------------------------ */

/* Returns the client's nth oldest request. */
static struct request *request_at(struct client *client, size_t n)
{
    return &client->requests[(client->first_request + n) % MAX_PIPELINE];
}

static struct request *add_request(struct client *client,
                                   enum request_type type, size_t command_size)
{
    struct request *request = request_at(client, client->request_count++);

    *request = (struct request){.type = type, .command_size = command_size};
    client->parsed_bytes += command_size;
    return request;
}

static void set_reply(struct request *request, const char *reply)
{
    snprintf(request->reply, sizeof request->reply, "%s", reply);
}

/* Sets the error reply for a failed request. The Redis error code is TRYAGAIN
 * if the client can safely repeat the command. It is UNKNOWN if a write may
 * have happened anyway, so that repeating an INCR might count twice. */
static void set_failure(struct request *request, enum replica_result result,
                        const struct replica_error *error)
{
    bool may_have_written =
        request->type == REQUEST_WRITE && result == REPLICA_UNKNOWN;

    snprintf(request->reply, sizeof request->reply, "-%s %s\r\n",
             may_have_written ? "UNKNOWN" : "TRYAGAIN", error->message);
}

static enum request_type type_of(const struct command *command)
{
    if (store_is_write(command)) {
        return REQUEST_WRITE;
    }
    return command_is(command, "GET", 1) ? REQUEST_READ : REQUEST_LOCAL;
}

/* Returns true if the client may start a command of this type now. Only
 * commands of the same type may overlap. Otherwise a pipelined read could miss
 * an earlier write, or see a later one.
 *
 * Overlapping writes stay in order, unless the leader changes. */
static bool can_begin(struct client *client, enum request_type type)
{
    return client->request_count == 0 || request_at(client, 0)->type == type;
}

static void reply_locally(struct server *server, struct request *request,
                          const struct command *command)
{
    struct replica_status status;
    char info[128];

    if (command_is(command, "PING", 0)) {
        set_reply(request, "+PONG\r\n");
    } else if (command_is(command, "INFO", 0)) {
        replica_status(server->replica, &status);
        snprintf(info, sizeof info, "role:%s\nwrites_applied:%lu\n",
                 status.leads ? "leader" : "follower",
                 atomic_load(&server->metrics.writes_applied));
        snprintf(request->reply, sizeof request->reply, "$%zu\r\n%s\r\n",
                 strlen(info), info);
    } else {
        set_reply(request, "-ERR use GET key, SET key value, DEL key, "
                           "INCR key, PING or INFO\r\n");
    }
}

static void begin_call(struct replica *replica, struct request *request,
                       const char *bytes)
{
    if (request->type == REQUEST_WRITE) {
        request->in_flight =
            replica_begin_write(replica, bytes, request->command_size, request);
    } else {
        request->in_flight = replica_begin_read(replica, request);
    }
    if (!request->in_flight) {
        set_failure(request, REPLICA_NOT_DONE, replica_last_error());
    }
}

static void begin_requests(struct server *server, struct client *client)
{
    while (client->request_count < MAX_PIPELINE) {
        const char *bytes = client->input.bytes + client->parsed_bytes;
        size_t size = client->input.size - client->parsed_bytes;
        struct command command;
        enum parse_result result = parse_command(bytes, size, &command);

        if (result == PARSE_INVALID) {
            /* After invalid input, there is no way to tell where the next
             * command starts, so discard the rest. */
            set_reply(add_request(client, REQUEST_LOCAL, size),
                      "-ERR protocol error, or the command is too long\r\n");
            client->input_ended = true;
        }
        if (result != PARSE_OK || !can_begin(client, type_of(&command))) {
            return;
        }
        struct request *request =
            add_request(client, type_of(&command), command.size);

        if (request->type == REQUEST_LOCAL) {
            reply_locally(server, request, &command);
        } else {
            begin_call(server->replica, request, bytes);
        }
    }
}

static void collect_events(struct replica *replica)
{
    struct replica_event event;

    while (replica_next_event(replica, &event)) {
        struct request *request = event.tag;

        if (event.type != REPLICA_EVENT_WRITE &&
            event.type != REPLICA_EVENT_READ) {
            /* This event is not the result of a read or write, so no client
             * waits for it. */
            continue;
        }
        request->in_flight = false;
        if (event.result != REPLICA_DONE) {
            set_failure(request, event.result, &event.error);
        } else if (event.type == REPLICA_EVENT_WRITE) {
            set_reply(request, event.answer);
        }
    }
}

/* Writes the reply to a GET, using the local store. This is linearizable,
 * because the Raft library has already confirmed that the store has every write
 * acknowledged before the GET arrived. */
static void queue_value(struct replica *replica, struct buffer *output,
                        struct word key)
{
    const struct store *store = replica_peek(replica);
    struct word value;
    char header[32];

    if (store_get(store, key, &value)) {
        snprintf(header, sizeof header, "$%zu\r\n", value.size);
        append_text(output, header);
        append(output, value.bytes, value.size);
        append_text(output, "\r\n");
    } else {
        append_text(output, "$-1\r\n");
    }
    replica_read_end(replica);
}

static bool has_finished_request(struct client *client)
{
    return client->request_count > 0 && !request_at(client, 0)->in_flight;
}

static void queue_replies(struct replica *replica, struct client *client)
{
    size_t replied_bytes = 0;

    while (has_finished_request(client) &&
           client->output.size + MAX_REPLY_BYTES <= BUFFER_BYTES) {
        const struct request *request = request_at(client, 0);

        if (request->reply[0] != '\0') {
            append_text(&client->output, request->reply);
        } else {
            struct command get;

            parse_command(client->input.bytes + replied_bytes,
                          request->command_size, &get);
            queue_value(replica, &client->output, get.words[1]);
        }
        replied_bytes += request->command_size;
        client->first_request = (client->first_request + 1) % MAX_PIPELINE;
        client->request_count--;
    }
    remove_front(&client->input, replied_bytes);
    client->parsed_bytes -= replied_bytes;
}

/* ---- Connections --------------------------------------------------------- */

static bool is_temporary(int error)
{
    return error == EAGAIN || error == EINTR;
}

static void disconnect(struct client *client)
{
    close(client->fd);
    client->fd = -1;
}

static bool wants_input(const struct client *client)
{
    return !client->input_ended && client->input.size < BUFFER_BYTES;
}

static void receive_input(struct client *client)
{
    struct buffer *input = &client->input;
    ssize_t count = recv(client->fd, input->bytes + input->size,
                         BUFFER_BYTES - input->size, 0);

    if (count > 0) {
        input->size += (size_t)count;
    } else if (count == 0) {
        client->input_ended = true;
    } else if (!is_temporary(errno)) {
        disconnect(client);
    }
}

static void send_output(struct client *client)
{
    ssize_t count =
        send(client->fd, client->output.bytes, client->output.size, 0);

    if (count >= 0) {
        remove_front(&client->output, (size_t)count);
    } else if (!is_temporary(errno)) {
        disconnect(client);
    }
}

static void serve_client(struct server *server, struct client *client,
                         short ready)
{
    if (ready & (POLLERR | POLLHUP)) {
        disconnect(client);
    } else if (ready & POLLIN) {
        receive_input(client);
    }
    if (client->fd < 0) {
        return;
    }
    queue_replies(server->replica, client);
    begin_requests(server, client);
    if (client->output.size > 0) {
        send_output(client);
    }
}

/* Returns true if the client may be freed. Even after a disconnect, its reads
 * and writes must finish first, because the Raft library holds pointers to
 * them. */
static bool is_finished(struct client *client)
{
    if (client->fd >= 0) {
        return client->input_ended && client->request_count == 0 &&
               client->output.size == 0;
    }
    for (size_t i = 0; i < client->request_count; i++) {
        if (request_at(client, i)->in_flight) {
            return false;
        }
    }
    return true;
}

static void remove_finished_clients(struct server *server)
{
    size_t kept = 0;

    for (size_t i = 0; i < server->client_count; i++) {
        struct client *client = server->clients[i];

        if (!is_finished(client)) {
            server->clients[kept++] = client;
            continue;
        }
        if (client->fd >= 0) {
            disconnect(client);
        }
        free(client);
    }
    server->client_count = kept;
}

static void accept_client(struct server *server)
{
    int fd = accept(server->listener, NULL, NULL);
    int on = 1;

    if (fd < 0) {
        return;
    }
    struct client *client = calloc(1, sizeof *client);

    if (client == NULL || fcntl(fd, F_SETFL, O_NONBLOCK) != 0) {
        free(client);
        close(fd);
        return;
    }
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    client->fd = fd;
    server->clients[server->client_count++] = client;
}

/* Returns a non-blocking listening socket, or -1 with errno set. */
static int listen_on(uint16_t port)
{
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_port = htons(port),
                                  .sin_addr.s_addr = inet_addr("127.0.0.1")};
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    int on = 1;

    if (fd < 0) {
        return -1;
    }
    if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0 ||
        bind(fd, (struct sockaddr *)&address, sizeof address) != 0 ||
        listen(fd, SOMAXCONN) != 0 || fcntl(fd, F_SETFL, O_NONBLOCK) != 0) {
        int error = errno;

        close(fd);
        errno = error;
        return -1;
    }
    return fd;
}

/* ---- The event loop ------------------------------------------------------ */

/* The signal handler writes to this pipe to wake up poll(). That works
 * whichever thread receives the signal. */
static int stop_pipe[2];

static void request_stop(int signal_number)
{
    int saved_errno = errno;
    ssize_t ignored = write(stop_pipe[1], "", 1);

    (void)signal_number;
    (void)ignored;
    errno = saved_errno;
}

static bool handle_signals(void)
{
    struct sigaction stop = {.sa_handler = request_stop};

    sigemptyset(&stop.sa_mask);
    return pipe(stop_pipe) == 0 && signal(SIGPIPE, SIG_IGN) != SIG_ERR &&
           sigaction(SIGINT, &stop, NULL) == 0 &&
           sigaction(SIGTERM, &stop, NULL) == 0;
}

static struct pollfd watch_client(struct client *client)
{
    struct pollfd watched = {.fd = client->fd}; /* poll() ignores -1 */

    if (wants_input(client)) {
        watched.events |= POLLIN;
    }
    if (client->output.size > 0 || has_finished_request(client)) {
        watched.events |= POLLOUT;
    }
    return watched;
}

/* Serves clients until SIGINT or SIGTERM. Returns false if poll() fails. */
static bool run(struct server *server)
{
    enum { STOP, EVENTS, LISTENER, CLIENTS };
    struct pollfd watched[CLIENTS + MAX_CLIENTS] = {
        [STOP] = {.fd = stop_pipe[0], .events = POLLIN},
        [EVENTS] = {.fd = replica_event_fd(server->replica), .events = POLLIN},
        [LISTENER] = {.fd = server->listener}};

    while (watched[STOP].revents == 0) {
        size_t count = server->client_count;

        watched[LISTENER].events = count < MAX_CLIENTS ? POLLIN : 0;
        for (size_t i = 0; i < count; i++) {
            watched[CLIENTS + i] = watch_client(server->clients[i]);
        }
        if (poll(watched, (nfds_t)(CLIENTS + count), -1) < 0) {
            if (errno == EINTR) {
                continue;
            }
            perror("poll");
            return false;
        }
        if (watched[EVENTS].revents & POLLIN) {
            collect_events(server->replica);
        }
        for (size_t i = 0; i < count; i++) {
            serve_client(server, server->clients[i],
                         watched[CLIENTS + i].revents);
        }
        remove_finished_clients(server);
        if (watched[LISTENER].revents & POLLIN) {
            accept_client(server);
        }
    }
    return true;
}

/* Stops the server. replica_stop() makes every read and write in flight finish,
 * so that all clients can then be freed. */
static void shut_down(struct server *server)
{
    replica_stop(server->replica);
    collect_events(server->replica);
    for (size_t i = 0; i < server->client_count; i++) {
        struct client *client = server->clients[i];

        serve_client(server, client, 0); /* send the last replies */
        if (client->fd >= 0) {
            disconnect(client);
        }
    }
    remove_finished_clients(server);
    replica_close(server->replica);
    close(server->listener);
}

int main(int argc, char **argv)
{
    struct server server = {0};
    long port = argc == 5 ? strtol(argv[1], NULL, 10) : 0;

    if (port < 1 || port > UINT16_MAX) {
        fprintf(stderr, "usage: %s CLIENT_PORT DIRECTORY ADDRESS SERVERS\n",
                argv[0]);
        return 2;
    }
    /* If a standard stream is closed, the next pipe or socket would take its
     * place, and receive the log. */
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++) {
        if (fcntl(fd, F_GETFD) < 0 && open("/dev/null", O_RDWR) != fd) {
            return 1;
        }
    }
    if (!handle_signals()) {
        perror("cannot install the signal handlers");
        return 1;
    }
    server.listener = listen_on((uint16_t)port);
    if (server.listener < 0) {
        perror("cannot listen on the client port");
        return 1;
    }
    const struct replica_settings settings = {.machine = &store_machine,
                                              .directory = argv[2],
                                              .address = argv[3],
                                              .servers = argv[4],
                                              .snapshot_log_bytes = 1 << 20};
    const struct replica_options options = {.machine_name = "redis-example/1",
                                            .context = &server.metrics};

    server.replica = replica_open_with(&settings, &options);
    if (server.replica == NULL) {
        return 1; /* the library has logged the reason */
    }
    bool succeeded = run(&server);

    shut_down(&server);
    return succeeded ? 0 : 1;
}
