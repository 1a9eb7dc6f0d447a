/**
 * @file
 * @brief A set of key names, and a scan that collects the keys of some slots into it. It has no lock.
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
    void *value; /**< The owner of the set may use this pointer freely. It is NULL at first. */
    size_t size;
    char data[];
};

/** A set of key names. To get an empty set, zero it and set `secret`. */
struct bzs_key_set {
    const struct bzs_hash_key *secret;
    struct bzs_map map; /**< Its `count` is the number of keys. */
    struct bzs_key_name *first;
    bool is_incomplete; /**< A key could not be added because memory ran out. */
};

void bzs_key_set_add(struct bzs_key_set *set, struct bzs_slice key);
/** Returns the item for a key, or NULL if the key is not in the set. */
struct bzs_key_name *bzs_key_set_find(const struct bzs_key_set *set, struct bzs_slice key);
void bzs_key_set_clear(struct bzs_key_set *set);

/** A scan for the keys of some slots. Keys are not indexed by slot, so it visits all other keys too. */
struct bzs_slot_scan {
    blitzdb *db;
    bool (*wants)(const void *user, int slot);
    const void *user;
    uint64_t cursor; /**< 0 before the first step and after the last one. */
};

/** Runs one step of the scan and adds the keys that it finds. */
blitzdb_status bzs_key_set_scan(struct bzs_key_set *set, struct bzs_slot_scan *scan);

#endif
