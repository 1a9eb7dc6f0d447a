/* The calls of stream.h, in one situation each. test_stream_model.c tests them with many entries. */
#include <inttypes.h>

#include "collections/scope.h"
#include "rng.h"

#include "../collections/collection_fixture.h"

TestSuite(stream, .init = fixture_open, .fini = fixture_close, .timeout = 120);

#define KEY db, T("s")
#define WITH(type, ...) (&(blitzdb_stream_##type){.struct_size = sizeof(blitzdb_stream_##type), __VA_ARGS__})

static const blitzdb_stream_reader ann = {"g", 1, "ann", 3}, bob = {"g", 1, "bob", 3},
                                   anybody = {"g", 1, NULL, 0};
static const blitzdb_stream_group fresh = {.name = "g", .name_size = 1, .entries_read = -1};
static blitzdb_stream_outcome did;

static blitzdb_status append(unsigned flags, uint64_t ms, uint64_t sequence) {
    return blitzdb_stream_add(KEY, parse("a=1"), parsed, WITH(options, .flags = flags, .id = {ms, sequence}),
                              &did);
}

/** Makes the entries 1-0, 2-0 and so on, and a consumer group that has read none of them. */
static void make_queue(unsigned count) {
    OK(blitzdb_stream_create_group(KEY, &fresh, 0));
    for (unsigned i = 1; i <= count; i++)
        OK(append(BLITZDB_STREAM_GIVEN_ID, i, 0));
}

static int note_entry(void *user, blitzdb_stream_entry *entry) {
    sprintf(seen + strlen(seen), "/%" PRIu64 "-%" PRIu64, entry->id.ms, entry->id.sequence);
    for (blitzdb_element field; blitzdb_stream_next_field(entry, &field);)
        (void)note(NULL, &field);
    return user != NULL;
}

static int note_group(void *user, const blitzdb_stream_group *group) {
    sprintf(seen + strlen(seen), "/%.*s at %d read %d lag %d", (int)group->name_size,
            (const char *)group->name, (int)group->last_id.ms, (int)group->entries_read, (int)group->lag);
    return user != NULL;
}

static int age(int64_t time_ms) {
    return time_ms < 0 ? -1 : (int)(mem_env_now_ms(disk) - time_ms);
}

static int note_consumer(void *user, const blitzdb_stream_consumer *consumer) {
    sprintf(seen + strlen(seen), "/%.*s seen %d active %d has %d", (int)consumer->name_size,
            (const char *)consumer->name, age(consumer->seen_ms), age(consumer->active_ms),
            (int)consumer->pending);
    return user != NULL;
}

static int note_pending(void *user, const blitzdb_stream_pending *pending) {
    sprintf(seen + strlen(seen), "/%d %.*s idle %d times %d", (int)pending->id.ms,
            pending->consumer ? (int)pending->consumer_size : 1,
            pending->consumer ? (const char *)pending->consumer : "-", age(pending->delivered_ms),
            (int)pending->deliveries);
    return user != NULL;
}

static void shows(blitzdb_status status, const char *text) {
    OK(status);
    cr_assert_str_eq(seen, text);
    seen[0] = '\0';
}

static blitzdb_status groups(void) {
    return blitzdb_stream_list_groups(KEY, NULL, 0, note_group, NULL, NULL);
}

static blitzdb_stream_group group_named(const char *letter) {
    return (blitzdb_stream_group){.name = letter, .name_size = 1, .last_id = {(uint64_t)*letter, 0}};
}

static int check_group(void *letter, const blitzdb_stream_group *group) {
    cr_assert_eq(group->last_id.ms, (uint64_t) * (char *)letter);
    return 0;
}

/* The first rows are found by a walk and the later ones by a search. Lists of field names precede groups. */
Test(stream, finds_groups_near_and_far_from_the_first_row) {
    for (char field = 'A'; field < 'A' + 40; field++) {
        OK(blitzdb_stream_add(KEY, 1, &(blitzdb_element){.data = &field, .size = 1}, NULL, NULL));
        for (char letter = 'z'; letter >= 'a'; letter--) {
            const blitzdb_stream_group group = group_named(&letter);
            OK(blitzdb_stream_create_group(KEY, &group, 0));
            cr_assert_eq(blitzdb_stream_create_group(KEY, &group, 0), BLITZDB_CONDITION_FAILED);
        }
        for (char letter = 'a'; letter <= 'z'; letter++)
            OK(blitzdb_stream_list_groups(KEY, &letter, 1, check_group, &letter, NULL));
        for (char letter = 'z'; letter >= 'a'; letter--) {
            OK(blitzdb_stream_remove_group(KEY, &letter, 1));
            cr_assert_eq(blitzdb_stream_remove_group(KEY, &letter, 1), BLITZDB_NOT_FOUND);
        }
    }
}

/* Ids only increase: past the clock, past a removed entry, and up to the largest id. */
Test(stream, ids) {
    const uint64_t now_ms = (uint64_t)mem_env_now_ms(disk);
    cr_assert_eq(append(BLITZDB_STREAM_EXISTING, 0, 0), BLITZDB_NOT_FOUND);
    cr_assert_eq(append(BLITZDB_STREAM_GIVEN_ID, 0, 0), BLITZDB_CONDITION_FAILED);
    cr_assert_eq(exists_text(db, "s"), BLITZDB_NOT_FOUND);
    cr_assert(append(BLITZDB_STREAM_GIVEN_MS, 0, 9) == BLITZDB_OK && did.id.sequence == 1);
    cr_assert(append(BLITZDB_STREAM_MAX_LENGTH, 0, 0) == BLITZDB_OK && did.id.ms == now_ms &&
              did.removed == 2);
    reopen();
    cr_assert(append(0, 0, 0) == BLITZDB_OK && did.id.ms == now_ms && did.id.sequence == 1);
    OK(append(BLITZDB_STREAM_GIVEN_ID, now_ms + 5, UINT64_MAX));
    cr_assert_eq(append(BLITZDB_STREAM_GIVEN_MS, now_ms + 5, 0), BLITZDB_CONDITION_FAILED);
    cr_assert(append(0, 0, 0) == BLITZDB_OK && did.id.ms == now_ms + 6 && did.id.sequence == 0);
    OK(append(BLITZDB_STREAM_GIVEN_ID, UINT64_MAX, UINT64_MAX));
    cr_assert_eq(append(0, 0, 0), BLITZDB_OUT_OF_RANGE);
}

/* A span includes both ends, works in both directions, and can be stopped by the callback. */
Test(stream, spans) {
    const unsigned back = BLITZDB_STREAM_UP_TO | BLITZDB_STREAM_REVERSE;
    shows(blitzdb_stream_range(KEY, NULL, note_entry, NULL, NULL), "");
    make_queue(5);
    shows(blitzdb_stream_range(KEY, WITH(span, .min = {4, 0}), note_entry, NULL, NULL), "/4-0 a=1/5-0 a=1");
    shows(blitzdb_stream_range(KEY, WITH(span, .flags = back, .max = {3, 0}, .limit = 2), note_entry, NULL,
                               NULL),
          "/3-0 a=1/2-0 a=1");
    shows(blitzdb_stream_range(KEY, WITH(span, .flags = back, .min = {4, 0}, .max = {2, 0}), note_entry, NULL,
                               NULL),
          "");
    shows(blitzdb_stream_range(KEY, NULL, note_entry, seen, NULL), "/1-0 a=1");
}

/* Trimming removes whole steps within the limit, or else everything. */
Test(stream, trims_in_steps) {
    static const uint64_t cases[][3] = {{40, 0, 0}, {30, 0, 10}, {0, 25, 20}, {0, 0, 15}};
    make_queue(45);
    for (size_t i = 0; i < 4; i++) {
        OK(blitzdb_stream_trim(KEY,
                               WITH(options, .flags = BLITZDB_STREAM_MAX_LENGTH, .step = 10,
                                    .max_length = cases[i][0], .limit = cases[i][1]),
                               &did));
        cr_assert_eq(did.removed, cases[i][2]);
    }
    OK(exists_text(db, "s"));
}

/* A hole ahead of a consumer group makes its lag unknown, until the group reaches the end. */
Test(stream, lag) {
    make_queue(6);
    shows(groups(), "/g at 0 read -1 lag 6");
    OK(blitzdb_stream_trim(KEY, WITH(options, .flags = BLITZDB_STREAM_MIN_ID, .min_id = {2, 0}), NULL));
    OK(blitzdb_stream_deliver(KEY, &ann, WITH(delivery, .limit = 2), NULL, NULL, NULL));
    shows(groups(), "/g at 3 read 3 lag 3");
    OK(blitzdb_stream_remove(KEY, 1, &(blitzdb_stream_id){5, 0}, 0, NULL, NULL));
    shows(groups(), "/g at 3 read 3 lag -1");
    OK(blitzdb_stream_deliver(KEY, &ann, NULL, NULL, NULL, NULL));
    shows(groups(), "/g at 6 read 6 lag 0");
    OK(blitzdb_stream_create_group(KEY,
                                   &(blitzdb_stream_group){.name = "ab", .name_size = 2, .entries_read = -1},
                                   BLITZDB_STREAM_AT_END));
    shows(groups(), "/ab at 6 read -1 lag 0/g at 6 read 6 lag 0");
}

Test(stream, a_span_can_be_read_from_both_ends) {
    const unsigned both = BLITZDB_STREAM_BOTH_ENDS;
    uint64_t count;
    make_queue(5);
    OK(blitzdb_stream_deliver(KEY, &ann, WITH(delivery, .limit = 3), NULL, NULL, NULL));

    shows(blitzdb_stream_range(KEY, WITH(span, .flags = both), note_entry, NULL, NULL),
          "/1-0 a=1/5-0 a=1/2-0 a=1/4-0 a=1/3-0 a=1");
    shows(blitzdb_stream_range(KEY, WITH(span, .flags = both | BLITZDB_STREAM_REVERSE, .limit = 2),
                               note_entry, NULL, NULL),
          "/5-0 a=1/1-0 a=1");
    for (unsigned i = 0; i < 2; i++) {
        shows(blitzdb_stream_list_pending(KEY, i == 0 ? &ann : &anybody, WITH(span, .flags = both),
                                          note_pending, NULL, &count),
              "/1 ann idle 0 times 1/3 ann idle 0 times 1/2 ann idle 0 times 1");
        cr_assert_eq(count, 3);
    }
}

Test(stream, a_claim_can_leave_the_fields_out) {
    make_queue(2);
    OK(blitzdb_stream_deliver(KEY, &ann, NULL, NULL, NULL, NULL));
    OK(blitzdb_stream_remove(KEY, 1, &(blitzdb_stream_id){1, 0}, 0, NULL, NULL));

    shows(blitzdb_stream_claim(KEY, &bob, 0, NULL, WITH(delivery, .flags = BLITZDB_STREAM_IDS_ONLY),
                               note_entry, NULL, NULL),
          "/2-0 /1-0");
}

Test(stream, a_search_settles_a_removed_entry_that_is_not_idle) {
    make_queue(3);
    OK(blitzdb_stream_deliver(KEY, &ann, NULL, NULL, NULL, NULL));
    OK(blitzdb_stream_remove(KEY, 1, &(blitzdb_stream_id){2, 0}, 0, NULL, NULL));

    shows(blitzdb_stream_claim(KEY, &bob, 0, NULL, WITH(delivery, .min_idle_ms = 1), note_entry, NULL, &did),
          "/2-0");
    cr_assert(did.delivered == 0 && did.settled == 1);
}

/* A search claims idle entries, reports removed ones last, and returns where to continue. */
Test(stream, claims) {
    const unsigned given = BLITZDB_STREAM_FORCE | BLITZDB_STREAM_GIVEN_TIME | BLITZDB_STREAM_GIVEN_DELIVERIES;
    make_queue(13);
    OK(blitzdb_stream_deliver(KEY, &ann, WITH(delivery, .limit = 12), NULL, NULL, NULL));
    mem_env_advance_ms(disk, 50);
    shows(blitzdb_stream_claim(KEY, &bob, 0, NULL, WITH(delivery, .limit = 1, .min_idle_ms = 51), note_entry,
                               NULL, &did),
          "");
    cr_assert(did.id.ms == 11 && did.new_consumers == 1);
    shows(blitzdb_stream_list_consumers(KEY, &anybody, note_consumer, NULL, NULL),
          "/ann seen 50 active 50 has 12/bob seen 0 active -1 has 0");

    OK(blitzdb_stream_remove(KEY, 1, &(blitzdb_stream_id){11, 0}, 0, NULL, NULL));
    shows(blitzdb_stream_claim(
              KEY, &bob, 0, NULL,
              WITH(delivery, .flags = BLITZDB_STREAM_UNCOUNTED, .start = did.id, .min_idle_ms = 50),
              note_entry, NULL, &did),
          "/12-0 a=1/11-0");
    cr_assert(did.id.ms == 0 && did.delivered == 1 && did.settled == 1);
    OK(blitzdb_stream_claim(
        KEY, &bob, 1, &(blitzdb_stream_id){13, 0},
        WITH(delivery, .flags = given, .delivered_ms = mem_env_now_ms(disk) - 99, .last_id = {13, 0}), NULL,
        NULL, NULL));

    shows(blitzdb_stream_list_pending(KEY, &bob, NULL, note_pending, NULL, NULL),
          "/12 bob idle 0 times 1/13 bob idle 99 times 0");
    shows(blitzdb_stream_list_pending(KEY, &anybody, WITH(span, .min_idle_ms = 99), note_pending, NULL,
                                      &did.removed),
          "/13 bob idle 99 times 0");
    cr_assert_eq(did.removed, 1);
    shows(blitzdb_stream_list_pending(KEY, &anybody,
                                      WITH(span, .min_idle_ms = 99, .flags = BLITZDB_STREAM_IDS_ONLY),
                                      note_pending, NULL, NULL),
          "/13 - idle 99 times 0");
    shows(blitzdb_stream_deliver(KEY, &ann, NULL, note_entry, NULL, NULL), "");
}

/* The log keeps the number of the field list, even if no other byte of the value follows it. */
Test(stream, entry_with_one_empty_value_is_recovered) {
    OK(blitzdb_stream_add(KEY, parse("a="), parsed,
                          WITH(options, .flags = BLITZDB_STREAM_GIVEN_ID, .id = {1, 0}), NULL));
    OK(append(BLITZDB_STREAM_GIVEN_ID, 2, 0));

    reopen();

    shows(blitzdb_stream_range(KEY, NULL, note_entry, NULL, NULL), "/1-0 a/2-0 a=1");
}

/* A single value goes straight into the stream, without a temporary copy. */
Test(stream, single_value_is_copied_once) {
    static const char value[100000];
    const blitzdb_element field = {"a", 1, value, sizeof value, 0, 0};
    blitzdb_value *stream;
    OK(blitzdb_value_create(db, &stream));
    blitzdb *inside = blitzdb_value_handle(stream);
    OK(blitzdb_stream_add(inside, NULL, 0, 1, &field, NULL, NULL));
    const uint64_t allocations = mem_env_calls(disk, MEM_CALL_ALLOC);

    OK(blitzdb_stream_add(inside, NULL, 0, 1, &field, NULL, NULL));

    cr_assert_eq(mem_env_calls(disk, MEM_CALL_ALLOC), allocations);
    blitzdb_value_destroy(stream);
}

/* A complete stream can be built without a key, as RESTORE does. */
Test(stream, is_built_as_a_value) {
    const int64_t now_ms = mem_env_now_ms(disk);
    const blitzdb_stream_pending owned = {{2, 0}, "", 0, now_ms - 3, 4}, free = {{3, 0}, NULL, 0, now_ms, 0};
    blitzdb_stream_info info = {.last_id = {9, 0}, .added = 7, .max_removed_id = {8, 0}};
    blitzdb_value *value;
    OK(blitzdb_value_create(db, &value));
    blitzdb *inside = blitzdb_value_handle(value);
    OK(blitzdb_stream_set_ids(inside, NULL, 0, &info, 0));
    OK(blitzdb_stream_create_group(inside, NULL, 0, &fresh, 0));
    cr_assert_eq(blitzdb_stream_set_pending(inside, NULL, 0, T("g"), &owned), BLITZDB_CONDITION_FAILED);
    OK(blitzdb_stream_create_consumer(inside, NULL, 0, T("g"),
                                      &(blitzdb_stream_consumer){"", 0, now_ms - 1, now_ms - 2, 0}));
    OK(blitzdb_stream_set_pending(inside, NULL, 0, T("g"), &owned));
    OK(blitzdb_stream_set_pending(inside, NULL, 0, T("g"), &free));

    OK(blitzdb_value_store(KEY, value, 0, 0));
    blitzdb_value_destroy(value);
    reopen();

    OK(blitzdb_stream_describe(KEY, &info));
    cr_assert(info.length == 0 && info.added == 7 && info.groups == 1 && info.last_id.ms == 9 &&
              info.max_removed_id.ms == 8);
    shows(blitzdb_stream_list_consumers(KEY, &anybody, note_consumer, NULL, NULL), "/ seen 1 active 2 has 1");
    shows(blitzdb_stream_list_pending(KEY, &anybody, NULL, note_pending, NULL, NULL),
          "/2  idle 3 times 4/3 - idle 0 times 0");
}

/* Each refusal has its own status, and the calls on elements cannot reach a stream's rows. */
Test(stream, refusals) {
    make_queue(2);
    OK(set_text(db, "text", ""));
    cr_assert_eq(blitzdb_stream_create_group(KEY, &fresh, 0), BLITZDB_CONDITION_FAILED);
    cr_assert_eq(blitzdb_stream_list_groups(KEY, T("h"), NULL, NULL, NULL), BLITZDB_NOT_FOUND);
    cr_assert_eq(blitzdb_stream_remove_group(KEY, T("h")), BLITZDB_NOT_FOUND);
    cr_assert_eq(blitzdb_stream_remove_consumer(KEY, &ann, NULL), BLITZDB_CONDITION_FAILED);
    cr_assert_eq(blitzdb_stream_set_ids(KEY, &(blitzdb_stream_info){.last_id = {1, 9}, .added = 2}, 0),
                 BLITZDB_CONDITION_FAILED);
    cr_assert_eq(blitzdb_stream_set_ids(KEY, &(blitzdb_stream_info){.last_id = {2, 0}, .added = 1}, 0),
                 BLITZDB_OUT_OF_RANGE);
    cr_assert_eq(append(BLITZDB_STREAM_MAX_LENGTH | BLITZDB_STREAM_MIN_ID, 0, 0), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_stream_add(KEY, 0, parsed, NULL, NULL), BLITZDB_INVALID);
    cr_assert_eq(
        blitzdb_stream_add(KEY, 1, &(blitzdb_element){"", 1, "", BLITZDB_SIZE_MAX, 0, 0}, NULL, NULL),
        BLITZDB_TOO_LARGE);
    cr_assert_eq(blitzdb_stream_remove(KEY, 1, NULL, 0, NULL, NULL), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_stream_range(KEY, &(blitzdb_stream_span){0}, NULL, NULL, NULL), BLITZDB_INVALID);
    cr_assert_eq(
        blitzdb_stream_deliver(KEY, &ann, WITH(delivery, .flags = BLITZDB_STREAM_FORCE), NULL, NULL, NULL),
        BLITZDB_INVALID);
    cr_assert_eq(blitzdb_stream_add(db, T("text"), 1, parsed, NULL, NULL), BLITZDB_WRONG_TYPE);
    cr_assert_eq(add(db, "s", BLITZDB_TYPE_STREAM, "a", 0), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_collection_range(KEY, ANY, NULL, note, NULL, NULL), BLITZDB_WRONG_TYPE);
    cr_assert_eq(blitzdb_collection_take(KEY, ANY, NULL, NULL, NULL, NULL), BLITZDB_WRONG_TYPE);
    cr_assert_eq(blitzdb_collection_remove(KEY, ANY, 1, parsed, NULL), BLITZDB_WRONG_TYPE);
    cr_assert_eq(length(db, "s"), 2);
}

static uint64_t memory(void) {
    blitzdb_key_info info = {.struct_size = sizeof info};
    OK(blitzdb_inspect(KEY, &info));
    return info.memory_bytes;
}

/* Checks the memory figures of docs/performance.md, at a thousand entries in a millisecond. */
Test(stream, memory) {
    const uint64_t count = 20000;
    blitzdb_status status = blitzdb_stream_create_group(KEY, &fresh, 0);
    (void)parse("name=0123456789abcdef0123456789abcdef");
    for (unsigned i = 0; i < count && status == BLITZDB_OK; i++) {
        mem_env_advance_ms(disk, i % 1000 == 0);
        status = blitzdb_stream_add(KEY, 1, parsed, NULL, NULL);
    }
    const uint64_t of_entries = memory();
    mem_env_advance_ms(disk, 1000);
    OK(blitzdb_stream_deliver(KEY, &ann, NULL, NULL, NULL, &did));

    cr_assert_eq(did.delivered, count);
    cr_assert_leq(of_entries, count * 437 / 10);
    cr_assert_leq(memory() - of_entries, count * 25);
}

/* -- Rows that no call wrote ------------------------------------------------------------------------- */

static int read_entry(void *user, blitzdb_stream_entry *entry) {
    seen[0] = '\0';
    return note_entry(user, entry);
}

/** Makes every call on a stream, and returns true if each gave an acceptable result. */
static bool call_everything(blitzdb *on) {
    blitzdb_status statuses[9], *to = statuses;
    seen[0] = '\0';
    *to++ = blitzdb_stream_list_groups(on, NULL, 0, NULL, 0, note_group, NULL, NULL);
    *to++ = blitzdb_stream_list_consumers(on, NULL, 0, &anybody, note_consumer, NULL, NULL);
    *to++ = blitzdb_stream_list_pending(on, NULL, 0, &ann, NULL, note_pending, NULL, NULL);
    *to++ = blitzdb_stream_range(on, NULL, 0, NULL, read_entry, NULL, NULL);
    *to++ = blitzdb_stream_deliver(on, NULL, 0, &ann, NULL, read_entry, NULL, NULL);
    *to++ =
        blitzdb_stream_claim(on, NULL, 0, &bob, 0, NULL, WITH(delivery, .limit = 2), read_entry, NULL, NULL);
    *to++ = blitzdb_stream_remove_consumer(on, NULL, 0, &bob, NULL);
    *to++ = blitzdb_stream_add(on, NULL, 0, parse("b=2"), parsed,
                               WITH(options, .flags = BLITZDB_STREAM_MAX_LENGTH | BLITZDB_STREAM_ONLY_ACKED),
                               NULL);
    *to++ = blitzdb_stream_remove_group(on, NULL, 0, T("g"));
    while (to > statuses && (to[-1] == BLITZDB_OK || to[-1] == BLITZDB_NOT_FOUND))
        to--;
    return to == statuses;
}

/*
 * If some bytes of a stream's rows are changed and any range is cut out, the rows are refused or are safe to
 * use.
 */
Test(stream, foreign_rows) {
    struct bzd_buffer saved = {.env = mem_env_table(disk)};
    struct rng rng = {1};
    blitzdb_value *value;
    unsigned accepted = 0;
    make_queue(5);
    OK(blitzdb_stream_add(KEY, parse("a=1 b= c=3"), parsed, NULL, NULL));
    OK(blitzdb_stream_deliver(KEY, &ann, WITH(delivery, .limit = 4), NULL, NULL, NULL));
    OK(blitzdb_value_freeze(KEY, ANY, &value));
    OK(bzd_value_save(&value->value, &(uint64_t){0}, SIZE_MAX, &saved));
    for (unsigned round = 0; round < 5000; round++) {
        uint8_t bytes[512];
        const struct bzd_slice edits = {memcpy(bytes, saved.data, saved.size), saved.size + 3};
        memcpy(bytes + saved.size, (uint8_t[]){BZD_EDIT_CUT, (uint8_t)(round % 17), (uint8_t)(round % 13)},
               3);
        for (unsigned i = 0; i <= round % 3; i++) {
            const uint64_t dice = rng_next(&rng);
            bytes[dice % saved.size] = (uint8_t)(dice >> (round % 2 == 0 ? 56 : 60));
        }
        if (!bzd_edits_are_valid(&bzd_type_stream, edits, false))
            continue;
        bzd_value_release(&value->value);
        bzd_value_init(&value->value, value->value.trees->home, &bzd_type_stream);
        if (bzd_value_apply(&value->value, edits) != BLITZDB_OK || !call_everything(&value->handle) ||
            !bzd_tree_is_valid(&value->value.trees[0]) || !bzd_tree_is_valid(&value->value.trees[1]))
            cr_assert_fail("round %u", round);
        accepted++;
    }
    cr_assert(accepted > 1000 && accepted < 4000);
    blitzdb_value_destroy(value);
    bzd_buffer_deinit(&saved);
}

/* Only the end of a long range is measured. What is left is less than one step. */
Test(stream, a_step_of_trimming_ends_at_its_bytes) {
    static const char large[1000];
    const blitzdb_element field = {T("f"), large, sizeof large, 0, 0};
    make_queue(12000);
    for (unsigned i = 0; i < 50; i++)
        OK(blitzdb_stream_add(KEY, 1, &field, NULL, NULL));

    OK(blitzdb_stream_trim(
        KEY,
        WITH(options, .flags = BLITZDB_STREAM_MAX_LENGTH, .max_length = 5, .step = 100, .step_bytes = 4096),
        &did));

    cr_assert_eq(did.removed, 12044);
}

Test(stream, a_trim_around_pending_entries_logs_only_its_ranges) {
    enum { ENTRIES = 2000, READ = 1900 };
    blitzdb_stats_info before = BLITZDB_STATS_INFO_INIT, after = before;
    make_queue(ENTRIES);
    OK(blitzdb_stream_deliver(KEY, &ann, WITH(delivery, .limit = READ), read_entry, NULL, NULL));
    for (unsigned i = 1; i <= READ; i++)
        if (i != 256 && i != 257 && i != 1000)
            OK(blitzdb_stream_acknowledge(KEY, T("g"), 1, &(blitzdb_stream_id){i, 0}, 0, NULL, NULL));
    OK(blitzdb_stats(db, &before));

    OK(blitzdb_stream_trim(KEY, WITH(options, .flags = BLITZDB_STREAM_MAX_LENGTH | BLITZDB_STREAM_ONLY_ACKED),
                           &did));

    OK(blitzdb_stats(db, &after));
    cr_assert_eq(did.removed, READ - 3);
    cr_assert(after.log_bytes > before.log_bytes && after.log_bytes < before.log_bytes + 200);
}

/* Runs of 0 to 39 deleted entries, which are still pending, lie between the remaining entries. */
Test(stream, a_trim_keeps_pending_entries_between_deleted_ones) {
    enum { RUNS = 40, ENTRIES = RUNS * (RUNS + 1) / 2 };
    make_queue(ENTRIES);
    OK(blitzdb_stream_deliver(KEY, &ann, WITH(delivery, .limit = ENTRIES), read_entry, NULL, NULL));
    for (unsigned run = 0, id = 1; run < RUNS; run++, id++) {
        for (unsigned i = 0; i < run; i++)
            OK(blitzdb_stream_remove(KEY, 1, &(blitzdb_stream_id){id++, 0}, 0, NULL, NULL));
        if (run % 5 == 0)
            OK(blitzdb_stream_acknowledge(KEY, T("g"), 1, &(blitzdb_stream_id){id, 0}, 0, NULL, NULL));
    }

    OK(blitzdb_stream_trim(KEY, WITH(options, .flags = BLITZDB_STREAM_MAX_LENGTH | BLITZDB_STREAM_ONLY_ACKED),
                           &did));

    cr_assert_eq(did.removed, RUNS / 5);
}

/* Polls that find nothing are logged only every 100 ms. A poll that finds an entry is timed exactly. */
Test(stream, empty_polls_are_rarely_logged) {
    blitzdb_stats_info before = BLITZDB_STATS_INFO_INIT, after = before;
    make_queue(0);
    OK(blitzdb_stream_deliver(KEY, &ann, NULL, NULL, NULL, NULL));
    OK(blitzdb_stats(db, &before));
    for (unsigned i = 0; i < 9; i++) {
        mem_env_advance_ms(disk, 11);
        OK(blitzdb_stream_deliver(KEY, &ann, NULL, NULL, NULL, NULL));
        OK(blitzdb_stream_claim(KEY, &ann, 0, NULL, NULL, NULL, NULL, NULL));
    }
    OK(blitzdb_stats(db, &after));
    cr_assert_eq(after.log_bytes, before.log_bytes);

    mem_env_advance_ms(disk, 1);
    OK(blitzdb_stream_deliver(KEY, &ann, NULL, NULL, NULL, NULL));
    shows(blitzdb_stream_list_consumers(KEY, &ann, note_consumer, NULL, NULL), "/ann seen 0 active -1 has 0");

    mem_env_advance_ms(disk, 1);
    OK(append(0, 0, 0));
    OK(blitzdb_stream_deliver(KEY, &ann, WITH(delivery, .flags = BLITZDB_STREAM_NO_ACK), NULL, NULL, NULL));
    shows(blitzdb_stream_list_consumers(KEY, &ann, note_consumer, NULL, NULL), "/ann seen 0 active -1 has 0");
}

enum { POLLED = 70 };

/** Reads the new entries of streams with names of one byte, the last of which is "s". */
static blitzdb_status poll_all(blitzdb *handle, const blitzdb_stream_reader *reader,
                               blitzdb_stream_cursor cursors[POLLED]) {
    static char names[POLLED];
    for (int i = 0; i < POLLED; i++) {
        names[i] = (char)('s' - (POLLED - 1) + i);
        cursors[i] = (blitzdb_stream_cursor){&names[i], 1, .start = BLITZDB_STREAM_START_NEW};
    }
    return blitzdb_stream_read(handle, POLLED, cursors, WITH(read_options, .reader = reader), NULL, NULL,
                               NULL);
}

/* A poll skips an idle stream, unless it has to create or update the consumer, or to report an error. */
Test(stream, a_poll_of_many_streams_skips_only_idle_ones) {
    blitzdb_stream_cursor cursors[POLLED];
    for (int i = 0; i < POLLED; i++)
        OK(blitzdb_stream_create_group(db, &(char){(char)('s' - i)}, 1, &fresh, 0));
    cr_assert_eq(poll_all(db, &ann, cursors), BLITZDB_TIMED_OUT);
    cr_assert_eq(cursors[POLLED - 1].new_consumers, 1);

    mem_env_advance_ms(disk, 100);
    cr_assert_eq(poll_all(db, &ann, cursors), BLITZDB_TIMED_OUT);
    shows(blitzdb_stream_list_consumers(KEY, &ann, note_consumer, NULL, NULL), "/ann seen 0 active -1 has 0");

    OK(append(0, 0, 0));
    OK(poll_all(db, &ann, cursors));
    for (int i = 0; i < POLLED; i++)
        cr_assert_eq(cursors[i].count, i == POLLED - 1);

    const blitzdb_section_options reads = {
        .struct_size = sizeof reads, .kind = BLITZDB_SECTION_READS, .whole = 1};
    blitzdb_section *section;
    blitzdb *inside;
    OK(blitzdb_section_begin(db, &reads, &section));
    OK(blitzdb_section_handle(section, 0, &inside));
    cr_assert_eq(poll_all(inside, &ann, cursors), BLITZDB_INVALID);
    OK(blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT));
}
