/* Every call through the handle of a transaction, a batch or a read view does what it does on a database, or
 * says why not. */
#include <blitzdb/alias.h>

#include "collections/call.h"

#include "handle_fixture.h"

enum kind {
    READ,      /* works in a transaction */
    WRITE,     /* works in a transaction and in a batch */
    WRITE_NOW, /* It writes, but is called for its result, so a batch refuses it. */
    NEUTRAL,   /* works through any handle */
    REFUSED,
};

static void ignore_alias(void *user, unsigned keyspace, const char *alias, const char *index) {
    (void)user, (void)keyspace, (void)alias, (void)index;
}

static const struct {
    enum kind kind;
    const char *text;
} calls[] = {
#define CALL(kind, expression) {kind, #expression},
#include "handle_calls.h"
#undef CALL
};
enum { CALL_COUNT = sizeof calls / sizeof calls[0] };

static blitzdb_status make_call(size_t index, blitzdb *h) {
    memset(&out, 0, sizeof out);
    seen[0] = '\0';
#define CALL(kind, expression)                                                                               \
    if (index-- == 0)                                                                                        \
        return expression;
#include "handle_calls.h"
#undef CALL
    abort();
}

static uint32_t results(void) {
    return blitzdb_crc32c(blitzdb_crc32c(0, &out, sizeof out), T(seen));
}

/* -- A checksum of all data ---------------------------------------------------------------------------- */

static uint32_t sum;

static void add_numbers(uint64_t first, uint64_t second) {
    sum = blitzdb_crc32c(sum, (uint64_t[]){first, second}, 2 * sizeof first);
}

static int add_element(void *user, const blitzdb_element *element) {
    (void)user;
    sum = blitzdb_crc32c(blitzdb_crc32c(sum, element->data, element->size), element->value,
                         element->value_size);
    add_numbers((uint64_t)(element->score * 2), (uint64_t)element->expire_at_ms);
    return 0;
}

static int add_group(void *user, const blitzdb_stream_group *one) {
    (void)user;
    add_numbers(one->last_id.ms, one->consumers);
    return 0;
}

static int add_pending(void *user, const blitzdb_stream_pending *pending) {
    (void)user;
    add_numbers(pending->id.ms, pending->deliveries);
    return 0;
}

static void add_entry(void *type_out, const blitzdb_view_entry *entry) {
    sum = blitzdb_crc32c(sum, entry->value, entry->value_size);
    add_numbers(entry->type, (uint64_t)entry->expire_at_ms);
    *(uint32_t *)type_out = entry->type;
}

static void add_stream(blitzdb *h) {
    blitzdb_stream_info stream;
    OK(blitzdb_stream_describe(h, T("stream"), &stream));
    sum = blitzdb_crc32c(sum, &stream, sizeof stream);
    OK(blitzdb_stream_list_groups(h, T("stream"), NULL, 0, add_group, NULL, NULL));
    blitzdb_status status =
        blitzdb_stream_list_pending(h, T("stream"), &reader, NULL, add_pending, NULL, NULL);
    add_numbers((uint64_t)status, 0);
}

static void add_document(blitzdb *h) {
    char text[100];
    size_t size;
    OK(blitzdb_json_get(h, T("json"), NULL, text, sizeof text, &size));
    sum = blitzdb_crc32c(sum, text, size);
}

/** Sums up a read view, or the live data for NULL. */
static uint32_t data_of(blitzdb_read_view *view) {
    sum = 0;
    for (const blitzdb_key *key = keys; key < keys + KEY_COUNT; key++) {
        blitzdb *h;
        uint32_t type;
        if (view != NULL)
            h = blitzdb_read_view_handle(view, key->keyspace);
        else
            OK(blitzdb_keyspace(db, key->keyspace, &h));
        OK(blitzdb_view(h, 1, &key->data, &key->size, add_entry, &type));
        if (type == BLITZDB_TYPE_STREAM)
            add_stream(h);
        else if (type == BLITZDB_TYPE_JSON)
            add_document(h);
        else if (type != BLITZDB_TYPE_STRING)
            OK(blitzdb_collection_range(h, key->data, key->size, ANY, NULL, add_element, NULL, NULL));
    }
    return sum;
}

static uint32_t data(void) {
    return data_of(NULL);
}

/* -- Tests --------------------------------------------------------------------------------------------- */

static blitzdb_txn *txn;
static blitzdb_batch *batch;

static void create_value(void) {
    OK(blitzdb_value_create(db, &keyless));
    OK(add(blitzdb_value_handle(keyless), "", LIST, "x y", 0));
}

static void set_up(void) {
    fixture_open();
    create_value();
    OK(blitzdb_dump(blitzdb_value_handle(keyless), T(""), NULL, &payload, &payload_size, NULL));
    OK(blitzdb_rdb_verify(payload, payload_size, &serialized));
}

static void tear_down(void) {
    blitzdb_free(db, payload);
    blitzdb_value_destroy(keyless);
    fixture_close();
}

TestSuite(handles, .init = set_up, .fini = tear_down, .timeout = 120);

static void recover(void) {
    blitzdb_value_destroy(keyless);
    reopen();
    create_value();
}

static void start_over(void) {
    OK(blitzdb_flush_all(db));
    seed(db);
}

static blitzdb *begin_txn(const blitzdb_key *named, size_t count) {
    blitzdb *h;
    OK(blitzdb_txn_begin(db, named, count, &txn));
    OK(blitzdb_txn_handle(txn, 0, &h));
    return h;
}

static blitzdb *begin_batch(void) {
    blitzdb *h;
    OK(blitzdb_batch_create(db, &batch));
    OK(blitzdb_batch_handle(batch, &h));
    return h;
}

static void commit_batch(const char *what) {
    cr_assert_eq(blitzdb_batch_commit(batch, 0, NULL), BLITZDB_OK, "%s", what);
    blitzdb_batch_destroy(batch);
}

static void expect_ok(size_t index, blitzdb *h) {
    blitzdb_status status = make_call(index, h);
    cr_assert_eq(status, BLITZDB_OK, "%s: %s", calls[index].text, blitzdb_status_name(status));
}

static void expect_refusal(size_t index, blitzdb *h, const char *words) {
    cr_expect_eq(make_call(index, h), BLITZDB_INVALID, "%s", calls[index].text);
    const char *reason = blitzdb_handle_error(h);
    cr_expect(reason != NULL && strstr(reason, words) != NULL, "%s: %s", calls[index].text,
              reason != NULL ? reason : "no reason");
}

Test(handles, a_transaction_gives_the_same_results_and_data) {
    for (size_t i = 0; i < CALL_COUNT; i++) {
        if (calls[i].kind == REFUSED)
            continue;
        start_over();
        const uint32_t before = data();
        expect_ok(i, begin_txn(keys, KEY_COUNT));
        const uint32_t told = results();
        blitzdb_txn_abort(txn);
        cr_assert_eq(data(), before, "after an abort: %s", calls[i].text);
        expect_ok(i, db);
        cr_assert_eq(results(), told, "%s", calls[i].text);
        const uint32_t after = data();
        cr_assert_eq(after != before, calls[i].kind == WRITE || calls[i].kind == WRITE_NOW, "%s",
                     calls[i].text);

        OK(blitzdb_flush_all(db));
        blitzdb *h = begin_txn(keys, KEY_COUNT);
        seed(h);
        expect_ok(i, h);
        cr_assert_eq(results(), told, "on staged keys: %s", calls[i].text);
        OK(blitzdb_txn_commit(txn, 0));
        cr_assert_eq(data(), after, "after a commit: %s", calls[i].text);
    }
}

Test(handles, a_batch_evaluates_writes_at_its_commit) {
    for (size_t i = 0; i < CALL_COUNT; i++) {
        if (calls[i].kind != WRITE && calls[i].kind != NEUTRAL)
            continue;
        start_over();
        expect_ok(i, db);
        const uint32_t after = data();
        OK(blitzdb_flush_all(db));
        expect_ok(i, begin_batch());
        seed(db);
        memset(&out, 0, sizeof out);
        const uint32_t none = results();
        commit_batch(calls[i].text);
        cr_assert(data() == after && results() == none, "%s", calls[i].text);
    }
}

Test(handles, a_refusal_says_why) {
    blitzdb *later = begin_batch(), *inside = begin_txn(KEY("another"), 1);
    for (size_t i = 0; i < CALL_COUNT; i++) {
        const enum kind kind = calls[i].kind;
        if (kind != NEUTRAL)
            expect_refusal(i, inside, kind == REFUSED ? "a transaction or a batch" : "has not locked");
        if (kind != NEUTRAL && kind != WRITE)
            expect_refusal(i, later, "a batch");
    }
    cr_assert_eq(blitzdb_set(inside, T("another"), NULL, 1), BLITZDB_INVALID);
    cr_assert_null(blitzdb_handle_error(inside), "a wrong argument is no refusal");
    cr_assert(blitzdb_handle_error(db) == NULL && blitzdb_handle_error(NULL) == NULL);
    cr_assert_eq(blitzdb_batch_count(batch), 0);
    blitzdb_txn_abort(txn);
    blitzdb_batch_destroy(batch);
}

Test(handles, a_section_says_why_too) {
    blitzdb_section *section;
    blitzdb *h;
    OK(blitzdb_section_begin(
        db, OPTIONS(section_options, .keys = KEY("a"), .key_count = 1, .kind = BLITZDB_SECTION_READS),
        &section));
    OK(blitzdb_section_handle(section, 0, &h));
    char other[] = "b";
    while (exists_text(h, other) == BLITZDB_NOT_FOUND) /* it is in the shard of "a" */
        other[0]++;
    cr_assert(strstr(blitzdb_handle_error(h), "has not locked"));
    cr_assert(set_text(h, "a", "b") == BLITZDB_INVALID && strstr(blitzdb_handle_error(h), "only reads"));
    cr_assert(blitzdb_flush_all(h) == BLITZDB_INVALID && strstr(blitzdb_handle_error(h), "all keys"));
    cr_assert(blitzdb_snapshot(h, NULL) == BLITZDB_INVALID && strstr(blitzdb_handle_error(h), "outside"));
    OK(blitzdb_section_end(section, 0));
}

static blitzdb_read_view *open_view(uint32_t flags, uint64_t memory_limit) {
    blitzdb_read_view *view;
    OK(blitzdb_read_view_open(db, OPTIONS(read_view_options, .flags = flags, .memory_limit = memory_limit),
                              &view));
    return view;
}

/* Each read is made on live keys, on saved keys, and on keys that a flush has left to the view. */
Test(handles, a_read_view_reads_its_own_keys_and_refuses_the_rest) {
    for (size_t run = 0; run < 3 * CALL_COUNT; run++) {
        const size_t i = run / 3;
        const bool only_counts = strstr(calls[i].text, "count_and_cache") != NULL; /* if it cannot write */
        const bool works = calls[i].kind == READ || calls[i].kind == NEUTRAL || only_counts;
        start_over();
        if (only_counts)
            expect_ok(i, db);
        if (works)
            expect_ok(i, db);
        const uint32_t told = results();
        blitzdb_read_view *view = open_view(0, 0);
        if (run % 3 == 1)
            OK(blitzdb_del_many(db, KEY_COUNT, keys, NULL, NULL));
        else if (run % 3 == 2)
            OK(blitzdb_flush_all(db));
        const uint32_t before = data();
        const blitzdb_status status = make_call(i, blitzdb_read_view_handle(view, 0));
        cr_expect_eq(status, works ? BLITZDB_OK : BLITZDB_INVALID, "%s: %d", calls[i].text, status);
        cr_expect(!works || results() == told, "%s", calls[i].text);
        cr_assert_eq(data(), before, "%s", calls[i].text);
        blitzdb_read_view_close(view);
    }
}

Test(handles, a_failed_view_and_a_one_pass_view_read_nothing) {
    start_over();
    blitzdb_read_view *failed = open_view(0, 1), *one_pass = open_view(BLITZDB_READ_VIEW_ONE_PASS, 0);
    start_over();
    const uint32_t before = data();
    for (size_t i = 0; i < CALL_COUNT; i++) {
        const blitzdb_status status = make_call(i, blitzdb_read_view_handle(failed, 0));
        const blitzdb_status refusal = make_call(i, blitzdb_read_view_handle(one_pass, 0));
        if (calls[i].kind == NEUTRAL)
            continue;
        cr_expect(status == BLITZDB_MEMORY_LIMIT || (calls[i].kind != READ && status == BLITZDB_INVALID),
                  "%s: %d", calls[i].text, status);
        cr_expect_eq(refusal, BLITZDB_INVALID, "%s: %d", calls[i].text, refusal);
    }
    cr_assert_eq(data(), before);
    blitzdb_read_view_close(failed);
    blitzdb_read_view_close(one_pass);
}

/* The random operations of the model do not make every kind of write, but this list does. */
Test(handles, no_write_changes_a_read_view) {
    for (size_t run = 0; run < 3 * CALL_COUNT; run++) {
        const size_t i = run / 3;
        if (calls[i].kind != WRITE && (calls[i].kind != WRITE_NOW || run % 3 == 2))
            continue;
        start_over();
        const uint32_t before = data();
        blitzdb_read_view *view = open_view(0, 0);
        expect_ok(i, run % 3 == 0 ? db : run % 3 == 1 ? begin_txn(keys, KEY_COUNT) : begin_batch());
        if (run % 3 == 1)
            OK(blitzdb_txn_commit(txn, 0));
        else if (run % 3 == 2)
            commit_batch(calls[i].text);
        cr_expect_eq(data_of(view), before, "%s", calls[i].text);
        blitzdb_read_view_close(view);
    }
}

/** Mostly chooses writes to strings and whole keys, whose records depend on their order the most. */
static size_t choose_write(uint64_t *state) {
    for (;;) {
        *state = *state * UINT64_C(6364136223846793005) + 1;
        size_t index = (size_t)(*state >> 40) % (*state >> 62 == 0 ? CALL_COUNT : 40);
        if (calls[index].kind == WRITE)
            return index;
    }
}

Test(handles, random_writes_give_the_same_data_after_recovery) {
    enum { ROUNDS = 120, STEPS = 10 };
    uint64_t state = 1;
    for (int round = 0; round < ROUNDS; round++) {
        size_t chosen[STEPS];
        blitzdb_status statuses[STEPS];
        OK(blitzdb_format_limit(db, round % 5 == 0 ? BLITZDB_FORMAT_WHOLE_VALUES
                                                   : BLITZDB_FORMAT_PARTIAL_WRITES));
        start_over();
        for (int i = 0; i < STEPS; i++)
            statuses[i] = make_call(chosen[i] = choose_write(&state), db);
        const uint32_t after = data();
        start_over();
        OK(blitzdb_snapshot(db, NULL));
        const bool is_batch = round % 2 == 0;
        blitzdb *h = is_batch ? begin_batch() : begin_txn(keys, KEY_COUNT);
        for (int i = 0; i < STEPS; i++)
            if (!is_batch || statuses[i] == BLITZDB_OK)
                cr_assert_eq(make_call(chosen[i], h), statuses[i], "%s", calls[chosen[i]].text);
        if (is_batch)
            commit_batch("random writes");
        else
            OK(blitzdb_txn_commit(txn, 0));
        cr_assert_eq(data(), after, "round %d", round);
        recover();
        cr_assert_eq(data(), after, "round %d after recovery", round);
    }
}

/* A transaction of one key keeps a short value of the same size outside of any entry. */
Test(handles, a_transaction_of_one_key_reads_its_counter) {
    start_over();
    blitzdb *h = begin_txn(KEY("number"), 1);
    OK(blitzdb_increment(h, T("number"), 1, NULL));
    cr_assert_str_eq(get_text(h, "number"), "11");
    OK(blitzdb_append(h, T("number"), T("0"), NULL));
    OK(blitzdb_txn_commit(txn, 0));
    cr_assert_str_eq(get_text(db, "number"), "110");
}

Test(handles, a_json_condition_guards_a_batch) {
    const blitzdb_element two = {.data = "2", .size = 1};
    const blitzdb_json_request request = {.struct_size = sizeof request,
                                          .operation = BLITZDB_JSON_SET,
                                          .flags = BLITZDB_ONLY_NEW,
                                          .path = "$.a",
                                          .path_size = 3,
                                          .count = 1,
                                          .values = &two};
    OK(blitzdb_json_set(db, T("document"), "$", T("{\"a\":1}"), NULL));
    blitzdb *h = begin_batch();
    OK(blitzdb_set(h, T("guarded"), T("1")));
    OK(blitzdb_json_update(h, T("document"), &request, NULL, NULL, NULL));
    cr_assert_eq(blitzdb_batch_commit(batch, 0, NULL), BLITZDB_CONDITION_FAILED);
    cr_assert_eq(blitzdb_exists(db, T("guarded")), BLITZDB_NOT_FOUND);
    blitzdb_batch_destroy(batch);
}

Test(handles, a_batch_owns_its_arguments_and_fails_as_a_whole) {
    char key[] = "text", expected[] = "hello";
    blitzdb_set_options options = if_equal;
    size_t failed;
    options.expected = expected;
    blitzdb *h = begin_batch();
    OK(blitzdb_value_store(h, T("new"), keyless, 0, BLITZDB_COPY_REPLACE));
    OK(del_text(h, "absent"));
    OK(blitzdb_persist(h, T("new")));
    OK(blitzdb_set_with(h, T(key), T(key), &options));
    key[0] = expected[0] = '?';
    OK(add(blitzdb_value_handle(keyless), "", LIST, "z", 0));

    cr_assert_eq(blitzdb_batch_commit(batch, 0, &failed), BLITZDB_CONDITION_FAILED);
    cr_assert(failed == 3 && count_keys(db) == 0);
    seed(db);
    commit_batch("the second time");
    cr_assert_str_eq(get_text(db, "text"), "text");
    cr_assert_str_eq(all(db, "new"), "x y");
}

Test(handles, a_rename_in_a_transaction_does_not_log_the_value) {
    start_over();
    const uint64_t before = blitzdb_log_position(db);
    blitzdb *h = begin_txn(keys, KEY_COUNT);
    OK(blitzdb_append(h, T("large"), T("end"), NULL));
    OK(blitzdb_rename(h, T("large"), T("new")));
    OK(blitzdb_rename(h, T("long list"), T("list")));
    OK(blitzdb_txn_commit(txn, 0));
    cr_assert_lt(blitzdb_log_position(db) - before, 200);
}

/* The record of a SET is written at the commit, so the record of a copy cannot refer to that key. */
Test(handles, a_copy_of_a_staged_string_is_recovered) {
    blitzdb *h = begin_txn(keys, KEY_COUNT);
    seed(h);
    OK(blitzdb_copy(h, KEY("large"), KEY("new"), 0));
    OK(blitzdb_txn_commit(txn, 0));
    const uint32_t after = data();
    recover();
    cr_assert_eq(data(), after);
}

static blitzdb_status stage_a_half(const struct bzd_call *call, blitzdb *inside) {
    OK(blitzdb_set(inside, call->target.data, call->target.size, T("half")));
    return bzd_call_fail_halfway(inside, BLITZDB_NO_MEMORY);
}

Test(handles, a_call_that_fails_halfway_fails_the_commit) {
    const struct bzd_call call = {.run = stage_a_half, .target = *KEY("new")};
    cr_assert_eq(bzd_call_submit(&call, db), BLITZDB_NO_MEMORY);
    cr_assert_eq(bzd_call_submit(&call, begin_txn(keys, KEY_COUNT)), BLITZDB_NO_MEMORY);
    cr_assert_eq(blitzdb_txn_commit(txn, 0), BLITZDB_NO_MEMORY);
    cr_assert_eq(count_keys(db), 0);
}

/* A call whose allocation fails stages nothing, or else makes the commit fail. */
Test(handles, a_call_without_memory_leaves_no_half) {
    for (size_t run = 0; run < 2 * CALL_COUNT; run++) {
        const size_t i = run / 2;
        for (uint64_t nth = 1; calls[i].kind == WRITE; nth++) {
            start_over();
            const uint32_t before = data();
            const bool is_batch = run % 2 == 0;
            blitzdb *h = is_batch ? begin_batch() : begin_txn(keys, KEY_COUNT);
            const uint64_t faults = mem_env_faults(disk);
            mem_env_fail(disk, &(struct mem_env_fault){.call = MEM_CALL_ANY_MEMORY, .nth = nth});
            blitzdb_status status = make_call(i, h);
            const bool was_hit = mem_env_faults(disk) > faults;
            mem_env_disarm(disk);
            blitzdb_status ended =
                is_batch ? blitzdb_batch_commit(batch, 0, NULL) : blitzdb_txn_commit(txn, 0);
            if (is_batch)
                blitzdb_batch_destroy(batch);
            cr_assert(ended == BLITZDB_OK || ended == status, "%s", calls[i].text);
            cr_assert(status == BLITZDB_OK || (status == BLITZDB_NO_MEMORY && data() == before), "%s",
                      calls[i].text);
            if (!was_hit)
                break;
        }
    }
}
