/**
 * @file
 * @brief Makes each block of an arena an allocation that may fail, as arenas seldom ask the environment.
 *
 * For one file of a program that is linked with `--wrap=bzd_arena_alloc`.
 */
#ifndef BLITZDB_TESTS_COUNTED_BLOCKS_H
#define BLITZDB_TESTS_COUNTED_BLOCKS_H

#include "base/alloc.h"
#include "memory/arena.h"

static bool counts_blocks;

blitzdb_status real_alloc(struct bzd_arena *arena, size_t size,
                          bzd_ref *ref_out) __asm__("__real_bzd_arena_alloc");
blitzdb_status counted_alloc(struct bzd_arena *arena, size_t size,
                             bzd_ref *ref_out) __asm__("__wrap_bzd_arena_alloc");

blitzdb_status counted_alloc(struct bzd_arena *arena, size_t size, bzd_ref *ref_out) {
    if (counts_blocks) {
        void *token = bzd_alloc(arena->env, 1);
        if (token == NULL)
            return BLITZDB_NO_MEMORY;
        bzd_free(arena->env, token);
    }
    return real_alloc(arena, size, ref_out);
}

#endif
