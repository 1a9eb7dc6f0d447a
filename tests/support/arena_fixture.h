/**
 * @file
 * @brief An arena on counted memory, for the unit tests of the arena and of the modules that use it.
 *
 * Each test of a suite with open_arena() and close_arena() has an empty `arena` of its own.
 */
#ifndef BLITZDB_TESTS_ARENA_FIXTURE_H
#define BLITZDB_TESTS_ARENA_FIXTURE_H

#include <criterion/criterion.h>

#include "mem_env.h"
#include "memory/arena_region.h"

static struct mem_env *env;
static struct bzd_arena arena;

static inline void open_arena(void) {
    env = mem_env_create(1);
    cr_assert_eq(bzd_arena_init(&arena, mem_env_table(env)), BLITZDB_OK);
}

/** Closes the arena and expects that everything was given back. */
static inline void close_arena(void) {
    bzd_arena_deinit(&arena);
    cr_assert_eq(mem_env_live_memory(env), 0);
    mem_env_destroy(env);
}

/** Replaces the arena with an empty one, and expects that the old one has given everything back. */
static inline void renew_arena(void) {
    bzd_arena_deinit(&arena);
    cr_assert_eq(mem_env_live_memory(env), 0);
    cr_assert_eq(bzd_arena_init(&arena, mem_env_table(env)), BLITZDB_OK);
}

#endif
