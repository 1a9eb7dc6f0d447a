/**
 * @file
 * @brief The set of the peers that are members of one topic (topics.h).
 *
 * It is a hash table with linear probing. Most topics have one member, which needs no allocation. The set
 * holds a reference to each peer, and has no lock of its own.
 */
#ifndef BLITZDB_SERVER_PEER_SET_H
#define BLITZDB_SERVER_PEER_SET_H

#include <stdbool.h>
#include <stdint.h>

struct bzs_peer;
struct bzs_membership;

/** A slot of a set. It is empty if `peer` is NULL. */
struct bzs_peer_slot {
    struct bzs_peer *peer;
    struct bzs_membership *membership; /**< The entry in the peer's list of topics, or NULL if it has none. */
};

/** A set of peers. A zeroed set is empty. */
struct bzs_peer_set {
    union {
        struct bzs_peer_slot only;   /**< The single slot while `mask` is 0. */
        struct bzs_peer_slot *slots; /**< The allocated slots otherwise. */
    };
    uint32_t mask; /**< The number of slots minus 1. */
    uint32_t count;
};

/** Returns the `mask + 1` slots. They are valid until the set changes. */
static inline const struct bzs_peer_slot *bzs_peer_set_slots(const struct bzs_peer_set *set) {
    return set->mask == 0 ? &set->only : set->slots;
}

/** Releases all peers and frees the slots. The caller frees the memberships. */
void bzs_peer_set_deinit(struct bzs_peer_set *set);

/** Returns the slot of a peer, or NULL if the peer is not in the set. */
const struct bzs_peer_slot *bzs_peer_set_find(const struct bzs_peer_set *set, const struct bzs_peer *peer);

/**
 * Adds a peer that is not in the set, and returns false if there is no memory. Whenever this function or
 * bzs_peer_set_remove() resizes the set, it drops the disconnected peers that have no membership, because
 * nothing else would remove them.
 */
bool bzs_peer_set_add(struct bzs_peer_set *set, struct bzs_peer_slot added);

/** Removes a peer that is in the set. */
void bzs_peer_set_remove(struct bzs_peer_set *set, struct bzs_peer *peer);

#endif
