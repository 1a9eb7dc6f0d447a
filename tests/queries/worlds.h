/**
 * @file
 * @brief The circumstances under which index_model runs.
 */
#ifndef BLITZDB_TESTS_WORLDS_H
#define BLITZDB_TESTS_WORLDS_H

#include <errno.h>

#include "mem_env.h"

enum trait {
    TWIN = 1,       /**< a database without indexes gets the same writes */
    UNIQUE = 2,     /**< half of the indexes have a unique field */
    TIME = 4,       /**< keys and fields expire */
    EVICTS = 8,     /**< the memory limit and its policy change */
    FILES = 16,     /**< with snapshots and power failures */
    COPY = 32,      /**< a replica follows, and is queried too */
    CONSENSUS = 64, /**< two consensus databases lead in turn */
    GAPS = 128,     /**< compaction moves entries and pages */
    STARVES = 256,  /**< allocations fail again and again */
};

static const struct world {
    const char *name;
    unsigned traits, runs, keys, steps;
    struct mem_env_fault fault;
    unsigned variety, struct_size; /**< passed to its writers */
} worlds[] = {
    {"timeless", TWIN, 4, 30, .steps = 1000},
    {"tiny", TWIN, 4, 8, 1000, .struct_size = 23},
    {"expiring", TWIN | TIME, 6, 30, .steps = 1000},
    {"crowded", TIME, 6, 5, .steps = 1000},
    {"unique", TWIN | UNIQUE | TIME, 6, 12, .steps = 600},
    {"alike", UNIQUE, 14, 4, 1000, .variety = 2},
    {"contended", UNIQUE | TIME | FILES | COPY, 4, 8, 600, .variety = 6},
    {"evicting", EVICTS | TIME, 3, 200, .steps = 600},
    {"durable", FILES | COPY | TIME, 4, 40, .steps = 500},
    {"consensus", CONSENSUS | TIME, 4, 40, .steps = 500},
    {"compacted", GAPS | TIME, 1, 600, .steps = 200},
    {"large", 0, 1, 8000, .steps = 100},
    {"starved", STARVES | TIME | UNIQUE, 6, 12, .steps = 1000},
    {"memory", FILES | COPY | TIME | UNIQUE, 2, 8, 60, .fault = {MEM_CALL_ANY_MEMORY, .error = ENOMEM}},
    {"nodes", TIME, 1, 300, 20, .fault = {MEM_CALL_ANY_MEMORY, .error = ENOMEM}},
    {"files", FILES | TIME, 1, 8, 100, .fault = {MEM_CALL_ANY_FILE, .error = EIO, .part = MEM_PART_HALF}},
};

#endif
