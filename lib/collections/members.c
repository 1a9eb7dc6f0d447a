#include "collections/members.h"

#include "base/prefetch.h"
#include "types/value_load.h"

/** Holds the copies of short names. */
struct bzd_number_block {
    struct bzd_number_block *previous;
    size_t size;
    uint8_t bytes[1000];
};

void bzd_members_deinit(struct bzd_members *members) {
    const blitzdb_env *env = members->heap->arenas->env;
    for (struct bzd_number_block *block; (block = members->numbers) != NULL; bzd_free(env, block))
        members->numbers = block->previous;
    bzd_free(env, members->elements);
    *members = (struct bzd_members){.heap = members->heap};
}

/** Returns the slot that has a name, or else the empty slot for it. */
static uint64_t *find_slot(const struct bzd_members *members, struct bzd_slice name, uint32_t hash) {
    for (size_t at = hash;; at++) {
        uint64_t *slot = &members->slots[at & (members->slot_count - 1)];
        if (*slot == 0 || (*slot >> 32 == hash &&
                           bzd_slice_equal(bzd_element_name(&members->elements[(uint32_t)*slot - 1]), name)))
            return slot;
    }
}

/** Grows the array to at least twice its capacity. The elements and the slots share one allocation. */
static blitzdb_status grow(struct bzd_members *members, bool has_table) {
    enum { CAPACITY_MIN = 16 };
    const struct bzd_members old = *members;
    size_t capacity = old.capacity > 0 ? 2 * old.capacity : CAPACITY_MIN;
    if (capacity < old.expected_count)
        capacity = old.expected_count;
    if (capacity > UINT32_MAX)
        return BLITZDB_TOO_LARGE;
    const size_t slot_count = has_table ? (size_t)4 << (63 - __builtin_clzll(capacity - 1)) : 0;
    const size_t table_size = slot_count * sizeof *old.slots;
    blitzdb_element *elements = bzd_alloc(old.heap->arenas->env, capacity * sizeof *elements + table_size);
    if (elements == NULL)
        return BLITZDB_NO_MEMORY;
    bzd_copy_long(elements, old.elements, old.count * sizeof *elements);
    members->elements = elements;
    members->capacity = capacity;
    members->slots = memset(elements + capacity, 0, table_size);
    members->slot_count = slot_count;
    for (size_t i = 0; i < old.slot_count; i++) {
        size_t at = (size_t)(old.slots[i] >> 32);
        if (old.slots[i] == 0)
            continue;
        while (members->slots[at & (slot_count - 1)] != 0)
            at++;
        members->slots[at & (slot_count - 1)] = old.slots[i];
    }
    bzd_free(old.heap->arenas->env, old.elements);
    return BLITZDB_OK;
}

/** Appends a member to an array that has room for it. */
static blitzdb_status append(struct bzd_members *members, const blitzdb_element *member) {
    const uint8_t *name = member->data;
    if (member->size > 0 && member->size <= BZD_INTEGER_TEXT_MAX && name[0] <= '9') {
        struct bzd_number_block *block = members->numbers;
        if (block == NULL || block->size + member->size > sizeof block->bytes) {
            block = bzd_alloc(members->heap->arenas->env, sizeof *block);
            if (block == NULL)
                return BLITZDB_NO_MEMORY;
            block->previous = members->numbers;
            block->size = 0;
            members->numbers = block;
        }
        name = memcpy(block->bytes + block->size, name, member->size);
        block->size += member->size;
    }
    members->elements[members->count++] =
        (blitzdb_element){.data = name, .size = member->size, .score = member->score};
    return BLITZDB_OK;
}

int bzd_members_append(void *user, const blitzdb_element *member) {
    struct bzd_members *members = user;
    const blitzdb_status status = members->count == members->capacity ? grow(members, false) : BLITZDB_OK;
    return status == BLITZDB_OK ? append(members, member) : status;
}

static blitzdb_element *member_in(const struct bzd_members *members, uint64_t slot) {
    return slot != 0 ? &members->elements[(uint32_t)slot - 1] : NULL;
}

/*
 * The names are hashed in batches, before any of them is searched for. Their hashes and cache misses then
 * overlap, and a branch misprediction in one search does not delay the next hash.
 */
int bzd_members_show_hashed(const struct bzd_members *members, const struct bzd_value *value,
                            bzd_hashed_member_fn see, void *user) {
    enum { BATCH_SIZE = 32 };
    struct bzd_decoded batch[BATCH_SIZE];
    uint32_t hashes[BATCH_SIZE];
    struct bzd_place place;
    int answer = 0;
    bzd_place_at_rank(&place, value->trees, 0);
    for (bool has_more = place.page != NULL; has_more && answer == 0;) {
        unsigned count = 0;
        for (; has_more && count < BATCH_SIZE; count++, has_more = bzd_place_step(&place, false)) {
            value->type->decode(bzd_place_item(&place), &batch[count]);
            hashes[count] = bzd_heap_hash(members->heap, bzd_element_name(&batch[count].element));
            if (members->slot_count > 0)
                bzd_prefetch(&members->slots[hashes[count] & (members->slot_count - 1)]);
        }
        for (unsigned i = 0; i < count && answer == 0; i++)
            answer = see(user, &batch[i].element, hashes[i]);
    }
    return answer;
}

blitzdb_status bzd_members_put(struct bzd_members *members, const blitzdb_element *member, uint32_t hash,
                               blitzdb_element **old_out) {
    blitzdb_status status = members->count == members->capacity ? grow(members, true) : BLITZDB_OK;
    if (status != BLITZDB_OK)
        return status;
    uint64_t *slot = find_slot(members, bzd_element_name(member), hash);
    *old_out = member_in(members, *slot);
    if (*slot != 0)
        return BLITZDB_OK;
    status = append(members, member);
    if (status == BLITZDB_OK)
        *slot = (uint64_t)hash << 32 | members->count;
    return status;
}

blitzdb_element *bzd_members_find(const struct bzd_members *members, struct bzd_slice name, uint32_t hash) {
    return member_in(members, *find_slot(members, name, hash));
}

blitzdb_status bzd_members_store(const struct bzd_members *members, struct bzd_value *value) {
    return bzd_value_put_all(value, members->elements, members->count);
}
