/* The calls of bitmap.h. */
#include "rng.h"
#include "string_fixture.h"
#include "strings/bits.h"

TestSuite(bitmap, .init = fixture_open, .fini = fixture_close);

static const uint64_t far = UINT64_C(8) << 20;
static const blitzdb_key k = {"k", 1, 0};

static int bit_at(blitzdb *handle, uint64_t offset) {
    int bit = -1;
    OK(blitzdb_bitmap_get(handle, T("k"), offset, &bit));
    return bit;
}

/* A string that grows is a change even if the bit was 0 already. */
Test(bitmap, set_reports_the_previous_bit_and_keeps_the_expiry) {
    int previous, changed;
    int64_t ttl_ms;
    cr_assert_eq(blitzdb_bitmap_get(db, T("k"), 1, &previous), BLITZDB_NOT_FOUND);
    cr_assert_eq(previous, 0);
    OK(blitzdb_bitmap_set(db, T("k"), 1, 0, &previous, &changed));
    cr_assert(previous == 0 && changed == 1);
    OK(blitzdb_expire(db, T("k"), 5000));

    OK(blitzdb_bitmap_set(db, T("k"), 1, 1, NULL, NULL));
    OK(blitzdb_bitmap_set(db, T("k"), 1, 1, &previous, &changed));

    cr_assert(previous == 1 && changed == 0);
    cr_assert_str_eq(get_text(db, "k"), "@");
    cr_assert_eq(bit_at(db, UINT32_MAX), 0);
    OK(blitzdb_ttl(db, T("k"), &ttl_ms));
    cr_assert_eq(ttl_ms, 5000);
}

/* Ranges count bytes or bits, from either end. Only an open end lets a search for 0 leave the string. */
Test(bitmap, counts_and_finds_in_ranges) {
    uint64_t count;
    int64_t offset;
    OK(set_text(db, "k", "\x0F\xFF\xFF"));

    OK(blitzdb_bitmap_count(db, T("k"), NULL, &count));
    cr_assert_eq(count, 20);
    blitzdb_bitmap_range range = {sizeof range, 5, -2, BLITZDB_BITMAP_IN_BITS, 0};
    OK(blitzdb_bitmap_count(db, T("k"), &range, &count));
    cr_assert_eq(count, 18);
    OK(blitzdb_bitmap_find(db, T("k"), 1, NULL, &offset));
    cr_assert_eq(offset, 4);
    range = (blitzdb_bitmap_range){sizeof range, -2, INT64_MAX, 0, 0};
    OK(blitzdb_bitmap_find(db, T("k"), 0, &range, &offset));
    cr_assert_eq(offset, -1);
    range.flags = BLITZDB_BITMAP_OPEN_END;
    OK(blitzdb_bitmap_find(db, T("k"), 0, &range, &offset));
    cr_assert_eq(offset, 24);
}

/* The target may be a source, and an empty result deletes it. */
Test(bitmap, combine_replaces_or_deletes_the_target) {
    const blitzdb_key sources[] = {k, {"none", 4, 0}, {"b", 1, 0}};
    blitzdb_status statuses[3];
    blitzdb_outcome outcome;
    uint64_t count;
    OK(blitzdb_bitmap_set(db, T("k"), far, 1, NULL, NULL));
    OK(set_text(db, "b", "\x07"));

    OK(blitzdb_bitmap_combine(db, BLITZDB_BITMAP_OR, 3, sources, &k, statuses, &outcome));

    cr_assert(statuses[0] == BLITZDB_OK && statuses[1] == BLITZDB_NOT_FOUND && outcome.length == far / 8 + 1);
    OK(blitzdb_bitmap_count(db, T("k"), NULL, &count));
    cr_assert_eq(count, 4);
    assert_recovers("k");
    OK(blitzdb_bitmap_combine(db, BLITZDB_BITMAP_NOT, 1, &sources[1], &k, NULL, &outcome));
    cr_assert(outcome.length == 0 && outcome.removed == 1 && exists_text(db, "k") == BLITZDB_NOT_FOUND);
}

/* A large result that differs little from the target logs only that, and any other result is logged whole. */
Test(bitmap, combine_logs_the_differences) {
    const blitzdb_key source = {"b", 1, 0};
    const uint64_t offsets[] = {3, 8 * 256, 8 * 257 + 1, far / 2, far + 7};
    OK(blitzdb_bitmap_set(db, T("k"), far, 1, NULL, NULL));
    OK(blitzdb_bitmap_set(db, T("k"), far / 4, 1, NULL, NULL));
    for (size_t i = 0; i < sizeof offsets / sizeof *offsets; i++)
        OK(blitzdb_bitmap_set(db, T("b"), offsets[i], 1, NULL, NULL));
    const uint64_t position = log_position();

    OK(blitzdb_bitmap_combine(db, BLITZDB_BITMAP_OR, 1, &source, &k, NULL, NULL));

    cr_assert_lt(log_position() - position, 2048);
    cr_assert_eq(checksum_of(db, "k"), checksum_of(db, "b"));
    assert_recovers("k");
    OK(blitzdb_bitmap_combine(db, BLITZDB_BITMAP_NOT, 1, &source, &k, NULL, NULL));
    cr_assert(bit_at(db, 0) == 1 && bit_at(db, far / 2) == 0 && bit_at(db, far - 1) == 1);
    assert_recovers("k");
}

/* If one of those differences cannot be staged, none is, and the transaction can still commit. */
Test(bitmap, combine_fails_cleanly_in_a_transaction) {
    const blitzdb_key keys[] = {{"b", 1, 0}, k};
    OK(blitzdb_bitmap_set(db, T("k"), far, 1, NULL, NULL));
    for (uint64_t offset = 0; offset <= far; offset += far / 4)
        OK(blitzdb_bitmap_set(db, T("b"), offset, 1, NULL, NULL));
    const uint32_t before = checksum_of(db, "k");
    const uint64_t position = log_position();
    blitzdb_status status = BLITZDB_NO_MEMORY;
    for (uint64_t nth = 1; status != BLITZDB_OK; nth++) {
        blitzdb_txn *txn;
        blitzdb *handle;
        cr_assert(status == BLITZDB_NO_MEMORY && checksum_of(db, "k") == before &&
                  log_position() == position);
        OK(blitzdb_txn_begin(db, keys, 2, &txn));
        OK(blitzdb_txn_handle(txn, 0, &handle));
        mem_env_fail(disk, &(struct mem_env_fault){.call = MEM_CALL_ANY_MEMORY, .nth = nth});
        status = blitzdb_bitmap_combine(handle, BLITZDB_BITMAP_OR, 1, keys, &k, NULL, NULL);
        mem_env_disarm(disk);
        OK(blitzdb_txn_commit(txn, BLITZDB_DURABILITY_DEFAULT));
    }
    cr_assert_lt(log_position() - position, 2048);
    cr_assert_eq(checksum_of(db, "k"), checksum_of(db, "b"));
    assert_recovers("k");
}

/* Runs an operation on a plain array, and returns its result. */
static blitzdb_bitfield_result run_in_model(const blitzdb_bitfield *field, uint8_t *model, size_t *size) {
    const struct bzd_bits_type type = {field->width, field->is_signed};
    const bool adds = field->operation == BLITZDB_BITFIELD_INCREMENT;
    const size_t end = (field->offset + field->width + 7) / 8;
    int64_t before = bzd_bits_read(model, *size, field->offset, type), after;
    if (field->operation == BLITZDB_BITFIELD_GET)
        return (blitzdb_bitfield_result){.value = before};
    *size = end > *size ? end : *size;
    if (!bzd_bits_add(type, adds ? before : field->value, adds ? field->value : 0, field->overflow, &after))
        return (blitzdb_bitfield_result){.overflowed = 1};
    bzd_bits_write(model, field->offset, type, after);
    return (blitzdb_bitfield_result){.value = adds ? after : before};
}

/* Overlapping and distant fields act as they do on an array, while the string grows into a blob. */
Test(bitmap, fields_agree_with_a_model) {
    static uint8_t model[8000];
    size_t size = 0;
    struct rng rng = {1};
    OK(set_text(db, "k", ""));
    for (uint64_t round = 0; round < 300; round++) {
        blitzdb_bitfield fields[8];
        blitzdb_bitfield_result results[8], expected[8];
        for (size_t i = 0; i < 8; i++) {
            fields[i] = (blitzdb_bitfield){(uint32_t)rng_below(&rng, 3),
                                           (uint32_t)rng_below(&rng, 3),
                                           (uint32_t)rng_below(&rng, 63) + 1,
                                           (uint32_t)rng_below(&rng, 2),
                                           round * 200 * rng_below(&rng, 2) + rng_below(&rng, 250),
                                           (int64_t)rng_next(&rng) >> rng_below(&rng, 64)};
            expected[i] = run_in_model(&fields[i], model, &size);
        }
        OK(blitzdb_bitmap_update_fields(db, T("k"), 8, fields, results, NULL));
        cr_assert_arr_eq(results, expected, sizeof results);
        cr_assert_eq(checksum_of(db, "k"), blitzdb_crc32c(1, model, size));
    }
    assert_recovers("k");
}

static blitzdb_status increment_distant_fields(blitzdb *handle) {
    const blitzdb_bitfield fields[] = {
        {BLITZDB_BITFIELD_INCREMENT, .width = 8, .offset = far, .value = 1},
        {BLITZDB_BITFIELD_INCREMENT, .width = 8, .offset = 0, .value = 1},
        {BLITZDB_BITFIELD_INCREMENT, .width = 8, .offset = far / 2, .value = 1}};
    return blitzdb_bitmap_update_fields(handle, T("k"), 3, fields, NULL, NULL);
}

Test(bitmap, writes_log_only_the_changed_bytes) {
    OK(blitzdb_bitmap_set(db, T("k"), far, 1, NULL, NULL));

    uint64_t before = log_position();
    OK(blitzdb_bitmap_set(db, T("k"), 1000, 1, NULL, NULL));
    cr_assert_leq(log_position() - before, 1 + 1 + 48);
    before = log_position();
    OK(increment_distant_fields(db));
    cr_assert_leq(log_position() - before, 1 + 3 + 48);

    assert_recovers("k");
}

static blitzdb_status invert(blitzdb *handle) {
    return blitzdb_bitmap_combine(handle, BLITZDB_BITMAP_NOT, 1, &k, &k, NULL, NULL);
}

/* The first write creates the string, the second changes it in place, and the last replaces it. */
Test(bitmap, a_refused_allocation_changes_nothing) {
    assert_fails_cleanly(increment_distant_fields);
    assert_fails_cleanly(increment_distant_fields);
    assert_fails_cleanly(invert);
}

Test(bitmap, the_memory_limit_refuses_a_large_result) {
    OK(blitzdb_bitmap_set(db, T("k"), 8 * far, 1, NULL, NULL));
    OK(blitzdb_set_memory_limit(db, 3 * far / 2, BLITZDB_EVICTION_NONE));

    cr_assert_eq(blitzdb_bitmap_set(db, T("b"), 8 * far, 1, NULL, NULL), BLITZDB_MEMORY_LIMIT);
    cr_assert_eq(blitzdb_bitmap_combine(db, BLITZDB_BITMAP_NOT, 1, &k, &(blitzdb_key){"b", 1, 0}, NULL, NULL),
                 BLITZDB_MEMORY_LIMIT);
    OK(invert(db));

    cr_assert_eq(count_keys(db), 1);
}

Test(bitmap, a_transaction_sees_its_writes_and_an_abort_restores_the_bytes) {
    blitzdb_txn *txn;
    blitzdb *handle;
    OK(blitzdb_bitmap_set(db, T("k"), far, 1, NULL, NULL));
    const uint32_t before = checksum_of(db, "k");
    OK(blitzdb_txn_begin(db, &k, 1, &txn));
    OK(blitzdb_txn_handle(txn, 0, &handle));

    OK(increment_distant_fields(handle));
    cr_assert_eq(bit_at(handle, 7), 1);
    OK(invert(handle));
    cr_assert_eq(bit_at(handle, 7), 0);
    blitzdb_txn_abort(txn);

    cr_assert_eq(checksum_of(db, "k"), before);
}

Test(bitmap, a_batch_runs_at_its_commit) {
    blitzdb_batch *batch;
    blitzdb *handle;
    int previous = 7;
    OK(blitzdb_batch_create(db, &batch));
    OK(blitzdb_batch_handle(batch, &handle));
    OK(blitzdb_bitmap_set(handle, T("k"), 9, 1, &previous, NULL));
    OK(increment_distant_fields(handle));
    OK(invert(handle));
    cr_assert_eq(blitzdb_bitmap_get(handle, T("k"), 0, &(int){0}), BLITZDB_INVALID);
    OK(set_text(db, "k", "\x01"));

    OK(blitzdb_batch_commit(batch, BLITZDB_DURABILITY_DEFAULT, NULL));

    blitzdb_batch_destroy(batch);
    cr_assert(bit_at(db, 6) == 0 && bit_at(db, 7) == 1 && bit_at(db, 9) == 0 && previous == 7);
    assert_recovers("k");
}

Test(bitmap, bad_input_changes_nothing) {
    const blitzdb_key hash = {"h", 1, 0};
    const blitzdb_bitfield fields[] = {{BLITZDB_BITFIELD_SET, .width = 8},
                                       {BLITZDB_BITFIELD_SET, .width = 2, .offset = UINT32_MAX},
                                       {.width = 64}};
    blitzdb_bitfield_result result;
    uint64_t count;
    OK(blitzdb_hash_set(db, T("h"), T("f"), T("v")));

    cr_assert_eq(blitzdb_bitmap_set(db, T("k"), UINT64_C(1) << 32, 1, NULL, NULL), BLITZDB_TOO_LARGE);
    cr_assert_eq(blitzdb_bitmap_set(db, T("k"), 0, 2, NULL, NULL), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_bitmap_set(NULL, T("k"), 0, 1, NULL, NULL), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_bitmap_set(db, T("h"), 0, 1, NULL, NULL), BLITZDB_WRONG_TYPE);
    cr_assert_eq(blitzdb_bitmap_count(db, T("h"), NULL, &count), BLITZDB_WRONG_TYPE);
    cr_assert_eq(blitzdb_bitmap_count(db, T("k"), &(blitzdb_bitmap_range){0}, &count), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_bitmap_update_fields(db, T("k"), 2, fields, NULL, NULL), BLITZDB_TOO_LARGE);
    cr_assert_eq(blitzdb_bitmap_update_fields(db, T("k"), 1, &fields[2], NULL, NULL), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_bitmap_get_fields(db, T("k"), 1, fields, &result), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_bitmap_combine(db, BLITZDB_BITMAP_DIFF, 1, &k, &k, NULL, NULL), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_bitmap_combine(db, BLITZDB_BITMAP_OR, 1, &hash, &k, NULL, NULL), BLITZDB_WRONG_TYPE);

    cr_assert_eq(count_keys(db), 1);
}
