/**
 * @file
 * @brief Names of keys, each once. No locks.
 */
#ifndef BLITZDB_SERVER_KEY_SET_H
#define BLITZDB_SERVER_KEY_SET_H

#include <blitzdb/blitzdb.h>

#include "base/keyed_hash.h"
#include "base/map.h"
#include "base/slice.h"

struct bzs_key_name {
    struct bzs_node node;
    struct bzs_key_name *next;
    size_t size;
    char data[];
};

/** Zeroed, but for the secret, it is empty. */
struct bzs_key_set {
    const struct bzs_hash_key *secret;
    struct bzs_map map; /**< has the count */
    struct bzs_key_name *first;
    bool is_incomplete; /**< memory was refused */
};

void bzs_key_set_add(struct bzs_key_set *set, struct bzs_slice key);
void bzs_key_set_clear(struct bzs_key_set *set);

/** A walk over the keys of some slots. No index knows them, so it passes all others too. */
struct bzs_slot_scan {
    blitzdb *db;
    bool (*wants)(const void *user, int slot);
    const void *user;
    uint64_t cursor; /**< 0 before the first step and after the last */
};

/** Adds what the next step finds. */
blitzdb_status bzs_key_set_scan(struct bzs_key_set *set, struct bzs_slot_scan *scan);

#endif
