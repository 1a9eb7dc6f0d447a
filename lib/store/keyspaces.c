#include "store/keyspaces.h"

#include "base/alloc.h"

void bzd_keyspaces_init(struct bzd_keyspaces *keyspaces, const blitzdb_env *env, uint32_t shard_count) {
    keyspaces->env = env;
    keyspaces->shard_count = shard_count;
    for (unsigned kind = 0; kind < BZD_DEADLINE_KINDS; kind++)
        bzd_deadlines_init(&keyspaces->none.deadlines[kind]);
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
    bzd_free(keyspaces->env, created); /* A writer in another shard has created it first. */
    return present;
}

/* -- The map ----------------------------------------------------------------------------------------- */

/** A map that was read from a record. */
struct decoded_map {
    unsigned end;                              /**< Keyspaces from this number on map to themselves. */
    uint16_t to_stored[BLITZDB_KEYSPACES_MAX]; /**< as in struct bzd_keyspaces */
};

/** Decodes the keyspace map of a MAP or WIDE_MAP record. Returns false if a pair is not valid. */
static bool decode_map(const struct bzd_record *record, struct decoded_map *map) {
    *map = (struct decoded_map){.end = BZD_NARROW_KEYSPACES};
    for (unsigned i = 0; record->type == BZD_RECORD_MAP && i < BZD_NARROW_KEYSPACES; i++)
        map->to_stored[i] = (uint16_t)((record->number >> (4 * i) & 15u) ^ i);
    for (struct bzd_cursor pairs = bzd_cursor_over(record->value); bzd_cursor_left(&pairs) > 0;) {
        uint64_t selected = bzd_cursor_varint(&pairs), stored = bzd_cursor_varint(&pairs);
        if (pairs.failed || selected >= BLITZDB_KEYSPACES_MAX || stored >= BLITZDB_KEYSPACES_MAX)
            return false;
        map->to_stored[selected] = (uint16_t)(stored ^ selected);
        map->end = selected < map->end ? map->end : (unsigned)selected + 1;
    }
    return true;
}

bool bzd_map_record_is_valid(const struct bzd_record *record) {
    struct decoded_map map;
    bool is_taken[BLITZDB_KEYSPACES_MAX] = {false};
    if (!decode_map(record, &map))
        return false;
    for (unsigned selected = 0; selected < map.end; selected++) {
        unsigned stored = selected ^ map.to_stored[selected];
        if (stored >= map.end || is_taken[stored])
            return false;
        is_taken[stored] = true;
    }
    return true;
}

bool bzd_map_is_valid(uint64_t map) {
    return bzd_map_record_is_valid(&(struct bzd_record){.type = BZD_RECORD_MAP, .number = map});
}

void bzd_keyspaces_apply_map(struct bzd_keyspaces *keyspaces, const struct bzd_record *record) {
    struct decoded_map map;
    (void)decode_map(record, &map);
    for (unsigned selected = 0; selected < map.end || selected < keyspaces->map_end; selected++) {
        const uint16_t difference = map.to_stored[selected];
        atomic_store_explicit(&keyspaces->to_stored[selected], difference, memory_order_relaxed);
        keyspaces->to_selected[selected ^ difference] = difference;
    }
    keyspaces->map_end = map.end;
    atomic_fetch_add_explicit(&keyspaces->version, 1, memory_order_release);
}

struct bzd_record bzd_keyspaces_map_record(const struct bzd_keyspaces *keyspaces, unsigned first,
                                           unsigned second, uint8_t room[BZD_MAP_BYTES_MAX]) {
    uint64_t narrow = 0;
    bool is_wide = false;
    uint8_t *end = room;
    for (unsigned selected = 0; selected < BZD_NARROW_KEYSPACES || selected < keyspaces->map_end ||
                                selected <= first || selected <= second;
         selected++) {
        unsigned source = selected == first ? second : selected == second ? first : selected;
        unsigned stored = bzd_keyspaces_stored(keyspaces, source);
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
