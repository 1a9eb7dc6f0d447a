#include "store/keyspaces.h"

#include "base/alloc.h"

static void assign(struct bzd_keyspaces *keyspaces, unsigned selected, unsigned stored) {
    atomic_store_explicit(&keyspaces->stored_of[selected], (uint16_t)stored, memory_order_relaxed);
    keyspaces->selected_of[stored] = (uint16_t)selected;
}

void bzd_keyspaces_init(struct bzd_keyspaces *keyspaces, const blitzdb_env *env, uint32_t shard_count) {
    keyspaces->env = env;
    keyspaces->shard_count = shard_count;
    for (unsigned kind = 0; kind < BZD_DEADLINE_KINDS; kind++)
        bzd_deadlines_init(&keyspaces->none.deadlines[kind]);
    for (unsigned i = 0; i < BLITZDB_KEYSPACES_MAX; i++)
        assign(keyspaces, i, i);
}

void bzd_keyspaces_deinit(struct bzd_keyspaces *keyspaces) {
    for (unsigned i = 0; i < keyspaces->end; i++)
        bzd_free(keyspaces->env, keyspaces->all[i]);
}

struct bzd_keyspace *bzd_keyspaces_create(struct bzd_keyspaces *keyspaces, unsigned stored) {
    struct bzd_keyspace *present = bzd_keyspaces_find(keyspaces, stored);
    if (present != NULL)
        return present;
    size_t size = sizeof *present + keyspaces->shard_count * sizeof *present->partitions;
    size_t slots_size = keyspaces->counts_slots ? BLITZDB_SLOTS * sizeof *present->slot_counts : 0;
    struct bzd_keyspace *created = bzd_alloc_zeroed(keyspaces->env, size + slots_size);
    if (created == NULL)
        return NULL;
    if (keyspaces->counts_slots)
        created->slot_counts = (void *)&created->partitions[keyspaces->shard_count];
    uint32_t end = atomic_load(&keyspaces->end);
    while (end <= stored && !atomic_compare_exchange_weak(&keyspaces->end, &end, stored + 1))
        continue;
    if (atomic_compare_exchange_strong(&keyspaces->all[stored], &present, created))
        return created;
    bzd_free(keyspaces->env, created); /* A writer in another shard was faster. */
    return present;
}

/* -- The map ----------------------------------------------------------------------------------------- */

/** Reads the map of a record, and returns false if a pair is not valid. */
static bool decode_map(const struct bzd_record *record, uint16_t stored_of[BLITZDB_KEYSPACES_MAX]) {
    for (unsigned i = 0; i < BLITZDB_KEYSPACES_MAX; i++)
        stored_of[i] = (uint16_t)i;
    for (unsigned i = 0; record->type == BZD_RECORD_MAP && i < BZD_NARROW_KEYSPACES; i++)
        stored_of[i] = record->number >> (4 * i) & 15u;
    for (struct bzd_cursor pairs = bzd_cursor_over(record->value); bzd_cursor_left(&pairs) > 0;) {
        uint64_t selected = bzd_cursor_varint(&pairs), stored = bzd_cursor_varint(&pairs);
        if (pairs.failed || selected >= BLITZDB_KEYSPACES_MAX || stored >= BLITZDB_KEYSPACES_MAX)
            return false;
        stored_of[selected] = (uint16_t)stored;
    }
    return true;
}

bool bzd_map_record_is_valid(const struct bzd_record *record) {
    uint16_t stored_of[BLITZDB_KEYSPACES_MAX];
    bool is_taken[BLITZDB_KEYSPACES_MAX] = {false};
    if (!decode_map(record, stored_of))
        return false;
    for (unsigned i = 0; i < BLITZDB_KEYSPACES_MAX; i++) {
        if (is_taken[stored_of[i]])
            return false;
        is_taken[stored_of[i]] = true;
    }
    return true;
}

bool bzd_map_is_valid(uint64_t map) {
    return bzd_map_record_is_valid(&(struct bzd_record){.type = BZD_RECORD_MAP, .number = map});
}

void bzd_keyspaces_apply_map(struct bzd_keyspaces *keyspaces, const struct bzd_record *record) {
    uint16_t stored_of[BLITZDB_KEYSPACES_MAX];
    (void)decode_map(record, stored_of);
    for (unsigned i = 0; i < BLITZDB_KEYSPACES_MAX; i++)
        assign(keyspaces, i, stored_of[i]);
    atomic_fetch_add_explicit(&keyspaces->version, 1, memory_order_release);
}

struct bzd_record bzd_keyspaces_map_record(const struct bzd_keyspaces *keyspaces, unsigned first,
                                           unsigned second, uint8_t room[BZD_MAP_BYTES_MAX]) {
    uint64_t narrow = 0;
    bool is_wide = false;
    uint8_t *end = room;
    for (unsigned selected = 0; selected < BLITZDB_KEYSPACES_MAX; selected++) {
        unsigned source = selected == first ? second : selected == second ? first : selected;
        unsigned stored = atomic_load_explicit(&keyspaces->stored_of[source], memory_order_relaxed);
        if (selected < BZD_NARROW_KEYSPACES)
            narrow |= (uint64_t)stored << (4 * selected);
        if (stored == selected)
            continue;
        is_wide |= selected >= BZD_NARROW_KEYSPACES;
        end = bzd_put_varint(bzd_put_varint(end, selected), stored);
    }
    if (is_wide)
        return (struct bzd_record){.type = BZD_RECORD_WIDE_MAP, .value = {room, (size_t)(end - room)}};
    return (struct bzd_record){.type = BZD_RECORD_MAP, .number = narrow};
}

uint64_t bzd_keyspaces_header_map(const struct bzd_keyspaces *keyspaces) {
    uint8_t room[BZD_MAP_BYTES_MAX];
    const struct bzd_record record = bzd_keyspaces_map_record(keyspaces, 0, 0, room);
    return record.type == BZD_RECORD_MAP ? record.number : BZD_MAP_IDENTITY;
}
