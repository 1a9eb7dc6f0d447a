/* Shows what the network alone costs a server: it replies to commands without parsing them and has no
 * database.
 *
 *     network_floor PORT
 *
 * Every `*` in the input counts as one command and gets a value of 64 bytes as its reply. */
#include <stdio.h>
#include <string.h>

#include "floor_server.h"

enum { VALUE_SIZE = 64, REPLY_SIZE = 5 + VALUE_SIZE + 2 };

/** As many replies as one read can have commands, and the terminator that snprintf() writes. */
static char replies[FLOOR_INPUT_SIZE * REPLY_SIZE + 1];

static size_t respond([[maybe_unused]] int client, const char *input, size_t size, const char **replies_out) {
    size_t reply_bytes = 0;
    for (const char *next = input; (next = memchr(next, '*', (size_t)(input + size - next))); next++)
        reply_bytes += REPLY_SIZE;
    *replies_out = replies;
    return reply_bytes;
}

int main(int argc, char *argv[]) {
    for (size_t i = 0; i < FLOOR_INPUT_SIZE; i++)
        (void)snprintf(replies + i * REPLY_SIZE, REPLY_SIZE + 1, "$%d\r\n%0*d\r\n", VALUE_SIZE, VALUE_SIZE,
                       0);
    return floor_serve(argc, argv, respond);
}
