/* The command parser of the floor servers. Each read must hold whole commands. */
#ifndef BENCH_FLOOR_COMMAND_H
#define BENCH_FLOOR_COMMAND_H

#include <stdint.h>

#include "floor_server.h"

enum { WORDS_MAX = 6 };

struct word {
    const char *data;
    size_t size;
};

struct command {
    struct word words[WORDS_MAX]; /**< the first words */
    size_t count;                 /**< the number of all words */
    uint64_t hash;                /**< the hash of the key, which only work_floor.c computes */
};

/** Parses a line such as `$5`, and returns the start of the next line. */
static inline const char *parse_length(const char *at, size_t *length_out) {
    size_t length = 0;
    for (at++; *at >= '0' && *at <= '9'; at++)
        length = 10 * length + (size_t)(*at - '0');
    *length_out = length;
    return at + 2;
}

/** Parses a command, and returns the start of the next one. */
static inline const char *parse_command(const char *at, const char *end, struct command *command) {
    at = parse_length(at, &command->count);
    floor_require(command->count > 0, "a command is empty");
    for (size_t i = 0; i < command->count; i++) {
        struct word word;
        floor_require(at < end, "a read ends within a command");
        word.data = parse_length(at, &word.size);
        at = word.data + word.size + 2;
        if (i < WORDS_MAX)
            command->words[i] = word;
    }
    floor_require(at <= end, "a read ends within a command");
    return at;
}

#endif
