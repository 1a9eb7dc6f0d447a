#include "log/key_positions.h"

#include <stdatomic.h>

#include "base/alloc.h"
#include "types/record.h"

enum {
    /* With 1,000 uncommitted keys, about 1 in 300 reads of other keys waits needlessly, because both of the
     * key's slots collide. */
    SLOT_COUNT = 1 << 15,
    /* A change with more records counts as a change of all keys, so that the log's mutex is held briefly. */
    RECORDS_MAX = 4096,
};

struct bzd_key_positions {
    const struct bzd_hash_key *hash_key;
    _Atomic uint64_t of_all_keys;
    _Atomic uint64_t slots[SLOT_COUNT];
};

struct bzd_key_positions *bzd_key_positions_create(const blitzdb_env *env,
                                                   const struct bzd_hash_key *hash_key) {
    struct bzd_key_positions *positions = bzd_alloc_zeroed(env, sizeof *positions);
    if (positions != NULL)
        positions->hash_key = hash_key;
    return positions;
}

void bzd_key_positions_reset(struct bzd_key_positions *positions) {
    atomic_store_explicit(&positions->of_all_keys, 0, memory_order_relaxed);
    for (size_t i = 0; i < SLOT_COUNT; i++)
        atomic_store_explicit(&positions->slots[i], 0, memory_order_relaxed);
}

static void note_key(struct bzd_key_positions *positions, struct bzd_slice key, uint64_t position) {
    const uint64_t hash = bzd_hash(positions->hash_key, 0, key);
    atomic_store_explicit(&positions->slots[hash % SLOT_COUNT], position, memory_order_relaxed);
    atomic_store_explicit(&positions->slots[(hash >> 32) % SLOT_COUNT], position, memory_order_relaxed);
}

static bool changes_only_its_key(enum bzd_record_type type) {
    return bzd_record_is_independent(type) || bzd_record_is_copy(type) || type == BZD_RECORD_ADOPT;
}

static bool changes_no_key(enum bzd_record_type type) {
    return type == BZD_RECORD_BATCH || type == BZD_RECORD_PART || type == BZD_RECORD_FORGET;
}

/**
 * Records the position for the key of each record. Returns false if the records may also affect other keys.
 */
static bool note_keys(struct bzd_key_positions *positions, struct bzd_slice records, uint64_t position) {
    struct bzd_record record;
    for (struct bzd_cursor cursor = bzd_cursor_over(records); bzd_cursor_left(&cursor) > 0;) {
        if (!bzd_record_decode_trusted(&cursor, &record))
            return false;
        if (changes_only_its_key(record.type))
            note_key(positions, record.key, position);
        else if (!changes_no_key(record.type))
            return false;
    }
    return true;
}

void bzd_key_positions_note(struct bzd_key_positions *positions, struct bzd_slice records, uint32_t count,
                            uint64_t position) {
    if (count > RECORDS_MAX || !note_keys(positions, records, position))
        atomic_store_explicit(&positions->of_all_keys, position, memory_order_relaxed);
}

uint64_t bzd_key_positions_get(const struct bzd_key_positions *positions, struct bzd_slice key) {
    const uint64_t hash = bzd_hash(positions->hash_key, 0, key);
    const uint64_t first = atomic_load_explicit(&positions->slots[hash % SLOT_COUNT], memory_order_relaxed);
    const uint64_t second =
        atomic_load_explicit(&positions->slots[(hash >> 32) % SLOT_COUNT], memory_order_relaxed);
    const uint64_t of_key = first < second ? first : second;
    const uint64_t of_all_keys = atomic_load_explicit(&positions->of_all_keys, memory_order_relaxed);
    return of_key > of_all_keys ? of_key : of_all_keys;
}
