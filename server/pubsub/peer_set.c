#include "pubsub/peer_set.h"

#include <assert.h>
#include <stdlib.h>

#include "pubsub/peer.h"

static struct bzs_peer_slot *slot_at(struct bzs_peer_set *set, uint32_t index) {
    return set->mask == 0 ? &set->only : &set->slots[index & set->mask];
}

/** Returns where the search for a peer begins. A small set is a plain array in the order of joining. */
static uint32_t first_index(const struct bzs_peer_set *set, const struct bzs_peer *peer) {
    enum { UNHASHED_SLOTS_MAX = 8 };
    if (set->mask < UNHASHED_SLOTS_MAX)
        return 0;
    /* Clients cannot choose addresses, so the hash needs no secret. */
    const uint64_t hash = (uint64_t)(uintptr_t)peer * UINT64_C(0x9E3779B97F4A7C15);
    return (uint32_t)((hash ^ hash >> 32) * UINT64_C(0xD6E8FEB86659FD93) >> 32) & set->mask;
}

/**
 * Returns the index of a peer's slot, or else of the empty slot for it. In a full set that lacks the peer, it
 * returns the index of another peer.
 */
static uint32_t probe(const struct bzs_peer_set *set, const struct bzs_peer *peer) {
    const struct bzs_peer_slot *slots = bzs_peer_set_slots(set);
    uint32_t index = first_index(set, peer);
    for (uint32_t left = set->mask; left > 0 && slots[index].peer != peer && slots[index].peer != NULL;
         left--)
        index = (index + 1) & set->mask;
    return index;
}

static void put(struct bzs_peer_set *set, struct bzs_peer_slot added) {
    struct bzs_peer_slot *slot = slot_at(set, probe(set, added.peer));
    assert(slot->peer == NULL);
    *slot = added;
    set->count++;
}

static struct bzs_peer_slot take(struct bzs_peer_set *set, uint32_t index) {
    const struct bzs_peer_slot taken = *slot_at(set, index);
    *slot_at(set, index) = (struct bzs_peer_slot){0};
    set->count--;
    return taken;
}

static bool must_stay(const struct bzs_peer_slot *slot) {
    return slot->peer != NULL &&
           (slot->membership != NULL || !atomic_load_explicit(&slot->peer->gone, memory_order_relaxed));
}

/** Moves the peers that must stay to a table that is at most half full. Returns false if memory ran out. */
static bool resize(struct bzs_peer_set *set) {
    struct bzs_peer_set resized = {0};
    uint32_t staying = 0;
    for (uint32_t i = 0; i <= set->mask; i++)
        staying += must_stay(slot_at(set, i));
    while (resized.mask + 1 < 2 * staying)
        resized.mask = 2 * resized.mask + 1;
    if (resized.mask > 0 && (resized.slots = calloc(resized.mask + 1, sizeof(*resized.slots))) == NULL)
        return false;
    for (uint32_t i = 0; i <= set->mask; i++)
        if (must_stay(slot_at(set, i)))
            put(&resized, take(set, i));
    bzs_peer_set_deinit(set);
    *set = resized;
    return true;
}

void bzs_peer_set_deinit(struct bzs_peer_set *set) {
    for (uint32_t i = 0; set->count > 0; i++)
        if (slot_at(set, i)->peer != NULL)
            bzs_peer_release(take(set, i).peer);
    if (set->mask > 0)
        free(set->slots);
}

const struct bzs_peer_slot *bzs_peer_set_find(const struct bzs_peer_set *set, const struct bzs_peer *peer) {
    const struct bzs_peer_slot *slot = &bzs_peer_set_slots(set)[probe(set, peer)];
    return slot->peer == peer ? slot : NULL;
}

bool bzs_peer_set_add(struct bzs_peer_set *set, struct bzs_peer_slot added) {
    const uint32_t capacity = set->mask + 1;
    if (set->count == capacity - capacity / 4 && !resize(set))
        return false;
    bzs_peer_hold(added.peer);
    put(set, added);
    return true;
}

void bzs_peer_set_remove(struct bzs_peer_set *set, struct bzs_peer *peer) {
    uint32_t index = probe(set, peer);
    assert(slot_at(set, index)->peer == peer);
    bzs_peer_release(take(set, index).peer);
    /* The following peers are inserted again, because the empty slot might end a search for them. */
    while (slot_at(set, ++index)->peer != NULL)
        put(set, take(set, index));
    /* A sparse table is shrunk because publishing reads every slot. A failure only costs time. */
    if (set->count < set->mask / 8)
        (void)resize(set);
}
