/* SPDX-License-Identifier: MIT
 *
 * log_capture.h - captures the server log (stderr), so that a test can check
 * what was logged.
 */
#ifndef COMMON_LOG_CAPTURE_H
#define COMMON_LOG_CAPTURE_H

/* Starts capturing stderr, which is then no longer shown. */
void log_capture_start(void);

/* Ends the capture, and returns its text, which the next one overwrites. */
const char *log_capture_stop(void);

/* Fails the test unless the captured log contains `words`. The first call ends
 * the capture, and later calls search the same text. */
void assert_logged(const char *words);

#endif
