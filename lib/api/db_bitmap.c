/** The calls of bitmap.h on single bits and on whole strings. Bit fields are in db_bitfield.c. */
#include "api/db_string_view.h"
#include "base/struct_size.h"
#include "collections/call.h"
#include "strings/bits.h"
#include "strings/differences.h"

struct bit_write {
    uint64_t offset;
    bool bit;
};

struct bit_write_results {
    int *previous, *changed;
};

static blitzdb_status run_set(const struct bzd_call *call, blitzdb *inside) {
    const struct bit_write *write = call->arguments.data;
    const struct bit_write_results *results = call->results;
    struct bzd_txn_key *txn_key = bzd_call_txn_key(inside, &call->target);
    if (bzd_txn_key_is_collection(txn_key))
        return BLITZDB_WRONG_TYPE;
    const struct bzd_slice string = bzd_txn_key_string(txn_key);
    const size_t at = (size_t)(write->offset >> 3);
    uint8_t byte = at < string.size ? ((const uint8_t *)string.data)[at] : 0;
    const bool previous = bzd_bits_get(&byte, write->offset & 7);
    const bool changes = previous != write->bit || at >= string.size;
    if (results != NULL && results->previous != NULL)
        *results->previous = previous;
    if (results != NULL && results->changed != NULL)
        *results->changed = changes;
    bzd_bits_write(&byte, write->offset & 7, (struct bzd_bits_type){1, false}, write->bit);
    return changes ? bzd_patch_stage(bzd_call_txn(inside), txn_key, (struct bzd_patch){at, {&byte, 1}})
                   : BLITZDB_OK;
}

blitzdb_status blitzdb_bitmap_set(blitzdb *db, const void *key, size_t key_size, uint64_t offset, int bit,
                                  int *previous_out, int *changed_out) {
    if (bit != 0 && bit != 1)
        return BLITZDB_INVALID;
    if (offset >> 3 >= BLITZDB_SIZE_MAX)
        return BLITZDB_TOO_LARGE;
    const struct bit_write write = {offset, bit == 1};
    const struct bzd_call call = {.run = run_set,
                                  .target = bzd_call_key(db, key, key_size),
                                  .arguments = {&write, sizeof write},
                                  .results = &(struct bit_write_results){previous_out, changed_out}};
    return bzd_call_submit(&call, db);
}

/* -- Reading ----------------------------------------------------------------------------------------- */

/** The arguments and the result of a call that reads bits. */
struct bit_query {
    blitzdb_bitmap_range range;
    uint64_t offset;
    bool bit;
    int64_t result; /**< initially the result for an absent key */
};

static blitzdb_status read_bit(void *user, struct bzd_slice string) {
    struct bit_query *query = user;
    query->result = query->offset >> 3 < string.size && bzd_bits_get(string.data, query->offset);
    return BLITZDB_OK;
}

blitzdb_status blitzdb_bitmap_get(blitzdb *db, const void *key, size_t key_size, uint64_t offset,
                                  int *bit_out) {
    if (bit_out == NULL)
        return BLITZDB_INVALID;
    if (offset >> 3 >= BLITZDB_SIZE_MAX)
        return BLITZDB_TOO_LARGE;
    struct bit_query query = {.offset = offset};
    blitzdb_status status = bzd_string_view(db, key, key_size, read_bit, &query);
    *bit_out = (int)query.result;
    return status;
}

static bool read_range(const blitzdb_bitmap_range *given, blitzdb_bitmap_range *range_out) {
    *range_out = (blitzdb_bitmap_range){.flags = given == NULL ? BLITZDB_BITMAP_OPEN_END : 0};
    if (!bzd_struct_copy(range_out, given, sizeof *given))
        return false;
    if ((range_out->flags & BLITZDB_BITMAP_OPEN_END) != 0)
        range_out->last = -1;
    return range_out->flags <= (BLITZDB_BITMAP_IN_BITS | BLITZDB_BITMAP_OPEN_END);
}

static int64_t from_start(int64_t position, int64_t total) {
    position = position < 0 ? position + total : position;
    return position < 0 ? 0 : position;
}

/** Finds the first and the last bit of a range in a string. Returns false if the range is empty. */
static bool resolve(const blitzdb_bitmap_range *range, size_t size, uint64_t *first_out, uint64_t *last_out) {
    const int64_t unit = (range->flags & BLITZDB_BITMAP_IN_BITS) != 0 ? 1 : 8,
                  total = (int64_t)size * 8 / unit;
    int64_t first = from_start(range->first, total), last = from_start(range->last, total);
    last = last < total ? last : total - 1;
    if (first > last)
        return false;
    *first_out = (uint64_t)(first * unit);
    *last_out = (uint64_t)(last * unit + unit - 1);
    return true;
}

static blitzdb_status count_bits(void *user, struct bzd_slice string) {
    struct bit_query *query = user;
    const bool is_reversed = query->range.first < 0 && query->range.first > query->range.last;
    uint64_t first, last;
    if (!is_reversed && resolve(&query->range, string.size, &first, &last))
        query->result = (int64_t)bzd_bits_count(string.data, first, last);
    return BLITZDB_OK;
}

blitzdb_status blitzdb_bitmap_count(blitzdb *db, const void *key, size_t key_size,
                                    const blitzdb_bitmap_range *range, uint64_t *count_out) {
    struct bit_query query = {.result = 0};
    if (count_out == NULL || !read_range(range, &query.range))
        return BLITZDB_INVALID;
    blitzdb_status status = bzd_string_view(db, key, key_size, count_bits, &query);
    *count_out = (uint64_t)query.result;
    return status;
}

static blitzdb_status find_bit(void *user, struct bzd_slice string) {
    struct bit_query *query = user;
    uint64_t first, last;
    query->result = -1;
    if (!resolve(&query->range, string.size, &first, &last))
        return BLITZDB_OK;
    const uint64_t found = bzd_bits_find(string.data, first, last, query->bit);
    if (found <= last || (!query->bit && (query->range.flags & BLITZDB_BITMAP_OPEN_END) != 0))
        query->result = (int64_t)found;
    return BLITZDB_OK;
}

blitzdb_status blitzdb_bitmap_find(blitzdb *db, const void *key, size_t key_size, int bit,
                                   const blitzdb_bitmap_range *range, int64_t *offset_out) {
    struct bit_query query = {.bit = bit == 1, .result = bit == 1 ? -1 : 0};
    if ((bit != 0 && bit != 1) || offset_out == NULL || !read_range(range, &query.range))
        return BLITZDB_INVALID;
    blitzdb_status status = bzd_string_view(db, key, key_size, find_bit, &query);
    *offset_out = query.result;
    return status;
}

/* -- Combining --------------------------------------------------------------------------------------- */

struct bit_combine_results {
    blitzdb_status *statuses;
    blitzdb_outcome *outcome;
};

/** Borrows the strings of the sources, and finds the size of the longest. */
static blitzdb_status read_sources(const struct bzd_call *call, const blitzdb *inside,
                                   struct bzd_slice *strings_out, size_t *size_out) {
    const struct bit_combine_results *results = call->results;
    *size_out = 0;
    for (size_t i = 0; i < call->count; i++) {
        const struct bzd_txn_key *txn_key = bzd_call_txn_key(inside, &call->sources[i]);
        if (results != NULL && results->statuses != NULL)
            results->statuses[i] = bzd_txn_key_string_status(txn_key);
        if (bzd_txn_key_is_collection(txn_key))
            return BLITZDB_WRONG_TYPE;
        strings_out[i] = bzd_txn_key_string(txn_key);
        *size_out = strings_out[i].size > *size_out ? strings_out[i].size : *size_out;
    }
    return BLITZDB_OK;
}

/**
 * Lists the 256-byte blocks in which `result` differs from the old string, which has the same size. Returns
 * CONDITION_FAILED if more than a quarter of the blocks differ. It can also return NO_MEMORY.
 */
static blitzdb_status find_changed_blocks(struct bzd_buffer *patches, const uint8_t *old,
                                          struct bzd_slice result) {
    enum { BLOCK_SIZE = 256 };
    const uint8_t *bytes = result.data;
    /*
     * The first byte is always written, so that WATCH sees a write even if the result equals the old string.
     */
    struct bzd_patch patch = {0, {bytes, 1}};
    for (size_t left = result.size / 4 / BLOCK_SIZE; left > 0; left--) {
        if (bzd_buffer_append(patches, &patch, sizeof patch) != BLITZDB_OK)
            return BLITZDB_NO_MEMORY;
        const size_t at = bzd_differences_skip(old, bytes, bzd_patch_end(patch), result.size);
        if (at == result.size)
            return BLITZDB_OK;
        patch = (struct bzd_patch){
            at, {bytes + at, result.size - at < BLOCK_SIZE ? result.size - at : BLOCK_SIZE}};
    }
    return BLITZDB_CONDITION_FAILED;
}

/** Stages all patches or none, because the caller's transaction may continue after a failure. */
static blitzdb_status stage_patches(struct bzd_txn *txn, struct bzd_txn_key *txn_key,
                                    const struct bzd_buffer *patches) {
    const struct bzd_patch *list = (const void *)patches->data;
    struct bzd_savepoint before;
    bzd_txn_save(txn, txn_key, &before);
    blitzdb_status status = BLITZDB_OK;
    for (size_t i = 0; i < patches->size / sizeof *list && status == BLITZDB_OK; i++)
        status = bzd_patch_stage(txn, txn_key, list[i]);
    return bzd_txn_keep_or_restore(txn, txn_key, &before, status);
}

/** Stages a large result. If it differs little from the target's string, only the differences are logged. */
static blitzdb_status stage_large(const blitzdb *inside, struct bzd_txn_key *txn_key,
                                  struct bzd_string_blob *blob) {
    struct bzd_txn *txn = bzd_call_txn(inside);
    const struct bzd_entry *old = &txn_key->now,
                           result = {.value = bzd_string_blob_value(blob), .blob = blob};
    struct bzd_buffer patches = {.env = &txn->core->env};
    blitzdb_status status = BLITZDB_CONDITION_FAILED;
    if (bzd_txn_may_log_parts(txn) && txn_key->present && old->blob != NULL &&
        old->value.size == blob->size && old->expire_at_ms == 0)
        status = find_changed_blocks(&patches, old->value.data, result.value);
    if (status == BLITZDB_OK)
        status = stage_patches(txn, txn_key, &patches);
    else if (status == BLITZDB_CONDITION_FAILED)
        status = bzd_txn_stage_entry(txn_key, &result, BZD_CHANGE_SET);
    bzd_buffer_deinit(&patches);
    return status;
}

/** Stages a result that is not empty. A large one is computed in its blob, which saves a copy. */
static blitzdb_status stage_combined(const struct bzd_call *call, const blitzdb *inside,
                                     const struct bzd_slice *strings, size_t size) {
    const uint32_t *operation = call->arguments.data;
    struct bzd_txn_key *txn_key = bzd_call_txn_key(inside, &call->target);
    const size_t freed =
        txn_key->present
            ? bzd_shard_memory_of(txn_key->shard, txn_key->staged != 0 ? txn_key->staged : txn_key->old_ref)
            : 0;
    if (!bzd_patch_has_room(bzd_call_txn(inside), txn_key->key.size + size, freed))
        return BLITZDB_MEMORY_LIMIT;
    if (size <= BZD_INLINE_STRING_MAX) {
        uint8_t result[BZD_INLINE_STRING_MAX];
        bzd_bits_combine(result, size, *operation, strings, call->count);
        return bzd_txn_set(bzd_call_txn(inside), txn_key, bzd_slice_of(result, size), 0);
    }
    struct bzd_string_blob *blob = bzd_string_blob_create(txn_key->shard->home, bzd_slice_of(NULL, 0), size);
    if (blob == NULL)
        return BLITZDB_NO_MEMORY;
    bzd_bits_combine(blob->bytes, size, *operation, strings, call->count);
    blob->size = (uint32_t)size;
    blitzdb_status status = stage_large(inside, txn_key, blob);
    bzd_string_blob_recycle(txn_key->shard->home.heap, blob);
    return status;
}

static blitzdb_status run_combine(const struct bzd_call *call, blitzdb *inside) {
    const struct bit_combine_results *results = call->results;
    struct bzd_txn_key *target = bzd_call_txn_key(inside, &call->target);
    const bool existed = target->present;
    struct bzd_slice *strings = bzd_alloc(&inside->core->env, call->count * sizeof *strings);
    size_t size = 0;
    blitzdb_status status = strings != NULL ? read_sources(call, inside, strings, &size) : BLITZDB_NO_MEMORY;
    if (status == BLITZDB_OK && size > 0)
        status = stage_combined(call, inside, strings, size);
    else if (status == BLITZDB_OK && existed)
        bzd_txn_del(target);
    bzd_free(&inside->core->env, strings);
    if (results != NULL && results->outcome != NULL)
        *results->outcome = (blitzdb_outcome){.removed = existed, .length = size};
    return status;
}

blitzdb_status blitzdb_bitmap_combine(blitzdb *db, uint32_t operation, size_t count,
                                      const blitzdb_key sources[], const blitzdb_key *target,
                                      blitzdb_status statuses_out[], blitzdb_outcome *outcome_out) {
    const size_t count_min = operation >= BLITZDB_BITMAP_DIFF ? 2 : 1;
    if (target == NULL || operation > BLITZDB_BITMAP_ANDOR || count < count_min ||
        (operation == BLITZDB_BITMAP_NOT && count > 1))
        return BLITZDB_INVALID;
    const struct bzd_call call = {.run = run_combine,
                                  .target = *target,
                                  .count = count,
                                  .sources = sources,
                                  .arguments = {&operation, sizeof operation},
                                  .results = &(struct bit_combine_results){statuses_out, outcome_out}};
    return bzd_call_submit(&call, db);
}
