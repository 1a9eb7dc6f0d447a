/**
 * @file
 * @brief Checks a function that copies bytes, for the sizes and addresses at which it changes its method.
 */
#ifndef BLITZDB_TESTS_COPY_CHECK_H
#define BLITZDB_TESTS_COPY_CHECK_H

#include <stdint.h>
#include <string.h>

#include "expect.h"

static inline void check_long_copies(void (*copy)(void *to, const void *from, size_t size)) {
    enum { HALF = 3 * 4096 };
    static const size_t sizes[] = {0, 1, 2048, 2049, 4096, 4097, 10000}, distances[] = {0, 1, 31, 32};
    static uint8_t memory[2 * HALF], wanted[HALF];
    for (size_t i = 0; i < HALF; i++)
        memory[i] = (uint8_t)(1 + i % 251);
    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        for (size_t j = 0; j < sizeof distances / sizeof *distances; j++) {
            memset(memory + HALF, 0, HALF);
            memset(wanted, 0, HALF);
            memcpy(wanted + distances[j], memory, sizes[i]);
            copy(memory + HALF + distances[j], memory, sizes[i]);
            expect(memcmp(memory + HALF, wanted, HALF) == 0, "exactly the given bytes are copied");
        }
    }
    copy(NULL, NULL, 0);
}

#endif
