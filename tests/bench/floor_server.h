/* The event loop of the servers that measure a floor. It has one thread, waits with epoll, and makes one read
 * and one write for each socket that is ready. */
#ifndef BENCH_FLOOR_SERVER_H
#define BENCH_FLOOR_SERVER_H

#include <stddef.h>

enum { FLOOR_INPUT_SIZE = 16384 };

/**
 * Makes the replies to the bytes of one read from a client's socket, which are followed by a zero byte. It
 * points `*replies_out` to the replies, and returns their size.
 */
typedef size_t floor_respond_fn(int client, const char *input, size_t size, const char **replies_out);

/** Sends bytes to a client, and closes its socket if that fails. */
void floor_send(int client, const char *bytes, size_t size);

/** Prints the problem and exits. */
[[noreturn]] void floor_fail(const char *problem);

static inline void floor_require(bool holds, const char *problem) {
    if (!holds)
        floor_fail(problem);
}

/** Serves the port that the only argument names, on the loopback address. It returns only after a usage
 * error. */
int floor_serve(int argc, char *argv[], floor_respond_fn *respond);

#endif
