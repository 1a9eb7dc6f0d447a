/* Writes to a part of a string: their results, their cost, and which readers see them. */
#include "write/core.h" /* before the fixture, whose `db` its parameters would shadow */

#include <errno.h>

#include <blitzdb/filters.h>

#include "db_fixture.h"

#define OK(call) cr_assert_eq(call, BLITZDB_OK)
#define T(text) text, strlen(text)

enum { LARGE = 600 * 1024, LOG_OVERHEAD_MAX = 48 };

TestSuite(patch, .init = fixture_open, .fini = fixture_close);

static void set_large(const char *key, size_t size) {
    static char dots[LARGE];
    memset(dots, '.', sizeof dots);
    OK(blitzdb_set(db, T(key), dots, size));
}

/** Returns up to eight bytes from an offset on, with '0' for a zero byte. Valid until the next call. */
static const char *part_of(blitzdb *handle, const char *key, size_t offset) {
    static char text[9];
    size_t size;
    OK(blitzdb_get_range(handle, T(key), offset, text, 8, &size));
    for (size_t i = 0; i < size; i++)
        text[i] = text[i] != '\0' ? text[i] : '0';
    text[size] = '\0';
    return text;
}

static void keep_address(void *address, const blitzdb_view_entry *entry) {
    *(const void **)address = entry->value;
}

/** The address changes whenever the string is copied. */
static const void *address_of(blitzdb *handle, const char *key) {
    const void *address = NULL;
    OK(blitzdb_view(handle, 1, (const void *[]){key}, (size_t[]){strlen(key)}, keep_address, &address));
    return address;
}

static uint64_t data_bytes(void) {
    return bzd_store_data_bytes(&db->core->store);
}

/** Returns the bytes that were logged since the last call, including the header of their WAL group. */
static uint64_t newly_logged(void) {
    static uint64_t before;
    OK(blitzdb_sync(db));
    uint64_t bytes = blitzdb_log_position(db) - before;
    before += bytes;
    return bytes;
}

static void reopen(void) {
    blitzdb_options options = fixture_options();
    fixture_reopen(&options);
}

static blitzdb_status copy_key(blitzdb *handle, const char *from, const char *to, unsigned flags) {
    return blitzdb_copy(handle, &(blitzdb_key){T(from), 0}, &(blitzdb_key){T(to), 0}, flags);
}

/* A gap is filled with zeros, the expiry stays, and writing nothing creates nothing. */
Test(patch, results) {
    size_t size = 9;
    int64_t ttl_ms;
    OK(blitzdb_set_range(db, T("k"), SIZE_MAX, NULL, 0, &size));
    cr_assert_eq(size, 0);
    cr_assert_eq(blitzdb_get_range(db, T("k"), 0, NULL, 0, &size), BLITZDB_NOT_FOUND);
    OK(blitzdb_set_range(db, T("k"), 2, T("ab"), &size));
    OK(blitzdb_expire(db, T("k"), 5000));
    OK(blitzdb_set_range(db, T("k"), 5000, T("cd"), &size));
    reopen();

    cr_assert_eq(size, 5002);
    cr_assert_str_eq(part_of(db, "k", 0), "00ab0000");
    cr_assert_str_eq(part_of(db, "k", 4998), "00cd");
    cr_assert_str_eq(part_of(db, "k", SIZE_MAX), "");
    OK(blitzdb_ttl(db, T("k"), &ttl_ms));
    cr_assert_eq(ttl_ms, 5000);
}

Test(patch, bad_input_changes_nothing) {
    blitzdb_batch *batch;
    size_t size;
    OK(set_text(db, "k", "text"));
    OK(blitzdb_hash_set(db, T("h"), T("f"), T("v")));
    OK(blitzdb_batch_create(db, &batch));
    (void)newly_logged();

    cr_assert_eq(blitzdb_set_range(db, T("k"), BLITZDB_SIZE_MAX, T("x"), NULL), BLITZDB_TOO_LARGE);
    cr_assert_eq(blitzdb_set_range(db, T("k"), SIZE_MAX, T("xy"), NULL), BLITZDB_TOO_LARGE);
    cr_assert_eq(blitzdb_batch_set_range(batch, T("k"), SIZE_MAX, T("xy")), BLITZDB_TOO_LARGE);
    cr_assert_eq(blitzdb_set_range(db, T("k"), 0, NULL, 1, NULL), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_set_range(NULL, T("k"), 0, T("x"), NULL), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_set_range(db, T("h"), 0, T("x"), NULL), BLITZDB_WRONG_TYPE);
    cr_assert_eq(blitzdb_set_range(db, T("h"), 0, NULL, 0, NULL), BLITZDB_WRONG_TYPE);
    cr_assert_eq(blitzdb_get_range(db, T("h"), 0, NULL, 0, &size), BLITZDB_WRONG_TYPE);
    cr_assert_eq(blitzdb_get_range(db, T("k"), 0, NULL, 1, &size), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_format_limit(db, 5), BLITZDB_INVALID);
    mem_env_fail(disk, &(struct mem_env_fault){.call = MEM_CALL_MAP, .nth = 1, .error = ENOMEM});
    cr_assert_eq(blitzdb_set_range(db, T("k"), LARGE, T("x"), NULL), BLITZDB_NO_MEMORY);

    cr_assert_str_eq(get_text(db, "k"), "text");
    cr_assert_eq(newly_logged(), 0);
    blitzdb_batch_destroy(batch);
}

/* Neither these writes nor a change of the expiry or the key copy or log the string. */
Test(patch, costs_what_it_changes) {
    set_large("k", LARGE);
    const void *address = address_of(db, "k");
    (void)newly_logged();

    OK(blitzdb_set_range(db, T("k"), LARGE / 2, T("ab"), NULL));
    cr_assert_leq(newly_logged(), 1 + 2 + LOG_OVERHEAD_MAX);
    OK(blitzdb_append(db, T("k"), T("cd"), NULL));
    cr_assert_leq(newly_logged(), 1 + 2 + LOG_OVERHEAD_MAX);
    OK(blitzdb_expire(db, T("k"), 5000));
    OK(blitzdb_persist(db, T("k")));
    OK(copy_key(db, "k", "m", BLITZDB_COPY_MOVE));
    OK(copy_key(db, "m", "c", 0));
    cr_assert_leq(newly_logged(), 100);

    cr_assert_eq(address_of(db, "c"), address);
    reopen();
    cr_assert_eq(address_of(db, "c"), address_of(db, "m"));
    cr_assert_str_eq(part_of(db, "c", LARGE / 2 - 1), ".ab.....");
    cr_assert_str_eq(part_of(db, "c", LARGE - 1), ".cd");
}

/* The same bound holds for short strings, with an expiry too, and for a gap after a SET in a transaction. */
Test(patch, logs_little_around_the_bytes) {
    blitzdb_txn *txn;
    for (size_t size = 1; size < 50; size++) {
        set_large("k", size / 2 + 1);
        if (size % 2 == 0)
            OK(blitzdb_expire(db, T("k"), 5000));
        (void)newly_logged();
        OK(blitzdb_set_range(db, T("k"), 0, T("a"), NULL));
        cr_assert_leq(newly_logged(), 1 + 1 + LOG_OVERHEAD_MAX);
    }
    OK(set_text(db, "k", "one"));
    OK(blitzdb_txn_begin(db, &(blitzdb_key){T("k"), 0}, 1, &txn));
    OK(blitzdb_txn_set(txn, 0, T("two"), 0));
    OK(blitzdb_txn_set_range(txn, 0, LARGE, T("end")));
    OK(blitzdb_txn_commit(txn, BLITZDB_DURABILITY_DEFAULT));

    cr_assert_leq(newly_logged(), 100);
    reopen();
    cr_assert_str_eq(part_of(db, "k", 0), "two00000");
    cr_assert_str_eq(part_of(db, "k", LARGE - 1), "0end");
}

Test(patch, a_rename_logs_the_shorter_of_name_and_value) {
    static const char long_key[] =
        "a key that is far longer than the value that it has, and that is logged once";
    set_large("k", 1000);
    set_large("s", 100);
    OK(set_text(db, long_key, "v"));
    (void)newly_logged();

    OK(copy_key(db, "k", "new", BLITZDB_COPY_MOVE));
    cr_assert_leq(newly_logged(), LOG_OVERHEAD_MAX);
    OK(copy_key(db, "s", "t", BLITZDB_COPY_MOVE));
    cr_assert_leq(newly_logged(), LOG_OVERHEAD_MAX);
    OK(copy_key(db, long_key, "short", BLITZDB_COPY_MOVE));
    cr_assert_leq(newly_logged(), sizeof long_key + LOG_OVERHEAD_MAX);

    reopen();
    cr_assert_str_eq(part_of(db, "new", 996), "....");
    cr_assert_str_eq(part_of(db, "short", 0), "v");
    cr_assert_eq(exists_text(db, "k"), BLITZDB_NOT_FOUND);
}

Test(patch, a_rename_does_not_log_a_small_collection) {
    uint64_t length;
    for (uint32_t field = 0; field < 100; field++)
        OK(blitzdb_hash_set(db, T("k"), &field, sizeof field, T("value")));
    (void)newly_logged();

    OK(copy_key(db, "k", "new", BLITZDB_COPY_MOVE));
    cr_assert_leq(newly_logged(), LOG_OVERHEAD_MAX);

    OK(blitzdb_hash_set(db, T("new"), T("one more"), T("value")));
    reopen();
    OK(blitzdb_collection_length(db, T("new"), BLITZDB_TYPE_HASH, &length));
    cr_assert_eq(length, 101);
}

Test(patch, a_huge_string_frees_the_block_that_it_outgrows) {
    enum { HUGE_SIZE = 5 << 20 };
    OK(blitzdb_set_range(db, T("k"), HUGE_SIZE, T("a"), NULL));
    OK(blitzdb_set_range(db, T("k"), HUGE_SIZE + 10000, T("b"), NULL));
    cr_assert_eq(bzd_heap_spare_bytes(&db->core->store.heap), 0);
}

Test(patch, appends_copy_a_few_times_only) {
    static const char piece[500];
    unsigned copies = 0;
    set_large("k", 5000);
    for (unsigned i = 0; i < 2000; i++) {
        const void *before = address_of(db, "k");
        OK(blitzdb_append(db, T("k"), piece, sizeof piece, NULL));
        copies += address_of(db, "k") != before;
    }
    cr_assert_leq(copies, 25);
}

Test(patch, leaves_a_copy_alone) {
    set_large("k", LARGE);
    OK(copy_key(db, "k", "c", 0));
    OK(blitzdb_set_range(db, T("k"), 0, T("k"), NULL));
    OK(blitzdb_set_range(db, T("c"), 1, T("c"), NULL));
    for (unsigned round = 0; round < 2; round++, reopen()) {
        cr_assert_str_eq(part_of(db, "k", 0), "k.......");
        cr_assert_str_eq(part_of(db, "c", 0), ".c......");
    }
}

/* A reader keeps the bytes that it has pinned, at the price of one copy however many writes follow. */
Test(patch, copies_a_pinned_string_once) {
    blitzdb_pinned *pinned;
    const void *value;
    size_t size;
    set_large("k", LARGE);
    OK(blitzdb_get_pinned(db, T("k"), &pinned, &value, &size));

    OK(blitzdb_set_range(db, T("k"), 0, T("a"), NULL));
    const void *address = address_of(db, "k");
    OK(blitzdb_set_range(db, T("k"), 1, T("b"), NULL));

    cr_assert_arr_eq(value, "..", 2);
    cr_assert_eq(address_of(db, "k"), address);
    blitzdb_unpin(pinned);
    OK(blitzdb_get_pinned(db, T("k"), &pinned, &value, &size));
    cr_assert_arr_eq(value, "ab", 2);
    blitzdb_unpin(pinned);
}

/* The patches overlap, one takes its bytes from the string itself, and one follows a change of the expiry. */
static blitzdb_txn *begin_and_patch(void) {
    blitzdb_txn *txn;
    const void *value;
    size_t size;
    OK(blitzdb_txn_begin(db, &(blitzdb_key){T("k"), 0}, 1, &txn));
    OK(blitzdb_txn_set_range(txn, 0, 0, T("abcd")));
    OK(blitzdb_txn_get(txn, 0, &value, &size, NULL));
    OK(blitzdb_txn_set_range(txn, 0, 2, value, 4));
    OK(blitzdb_txn_expire_at(txn, 0, MEM_ENV_START_MS + 5000));
    OK(blitzdb_txn_set_range(txn, 0, LARGE + 1, T("e")));
    return txn;
}

Test(patch, a_transaction_is_whole_or_gone) {
    set_large("k", LARGE);
    const void *address = address_of(db, "k");

    blitzdb_txn_abort(begin_and_patch());
    cr_assert_str_eq(part_of(db, "k", 0), "........");
    cr_assert_str_eq(part_of(db, "k", LARGE - 1), ".");
    OK(blitzdb_txn_commit(begin_and_patch(), BLITZDB_DURABILITY_DEFAULT));

    cr_assert_eq(address_of(db, "k"), address);
    for (unsigned round = 0; round < 2; round++, reopen()) {
        cr_assert_str_eq(part_of(db, "k", 0), "ababcd..");
        cr_assert_str_eq(part_of(db, "k", LARGE - 1), ".0e");
    }
}

static blitzdb *begin_optimistic(blitzdb_section **section_out) {
    blitzdb *inside;
    OK(blitzdb_section_begin_optimistic(db, &(blitzdb_section_options)BLITZDB_SECTION_OPTIONS_INIT,
                                        section_out));
    OK(blitzdb_section_handle(*section_out, 0, &inside));
    OK(blitzdb_section_add_keys(*section_out, (blitzdb_key[]){{T("k"), 0}, {T("c"), 0}}, 2));
    return inside;
}

/* The rollback state of an optimistic transaction is the overwritten bytes, and a pause hides the patches. */
Test(patch, a_rollback_keeps_the_ranges_only) {
    blitzdb_section *section;
    set_large("k", LARGE);
    const void *address = address_of(db, "k");
    const uint64_t before = data_bytes();
    blitzdb *inside = begin_optimistic(&section);
    OK(blitzdb_expire(inside, T("k"), 5000));
    for (size_t i = 0; i < 700; i++)
        OK(blitzdb_set_range(inside, T("k"), i, T("ab"), NULL));
    cr_assert_eq(address_of(inside, "k"), address);
    cr_assert_lt(data_bytes(), before + 100);
    OK(copy_key(inside, "k", "c", 0));

    OK(blitzdb_section_pause(section));
    cr_assert_str_eq(part_of(db, "k", 0), "........");
    OK(blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT));

    cr_assert_str_eq(part_of(db, "k", 697), "aaab....");
    cr_assert_str_eq(part_of(db, "c", 697), "aaab....");
}

static void patch_and_append(blitzdb *inside) {
    OK(blitzdb_set_range(inside, T("k"), LARGE - 2, T("abc"), NULL));
    OK(blitzdb_append(inside, T("k"), T("d"), NULL));
}

Test(patch, a_pause_and_a_rollback_copy_nothing) {
    blitzdb_section *section;
    set_large("k", LARGE);
    const void *address = address_of(db, "k");
    blitzdb *inside = begin_optimistic(&section);
    for (unsigned round = 0; round < 3; round++) {
        OK(blitzdb_section_add_keys(section, &(blitzdb_key){T("k"), 0}, 1));
        patch_and_append(inside);
        cr_assert_eq(address_of(inside, "k"), address);
        OK(blitzdb_section_pause(section));
        cr_assert_str_eq(part_of(db, "k", LARGE - 3), "...");
        cr_assert_eq(address_of(db, "k"), address);
    }
    OK(blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT));

    patch_and_append(begin_optimistic(&section));
    OK(blitzdb_section_rollback(section));

    cr_assert_eq(address_of(db, "k"), address);
    for (unsigned round = 0; round < 2; round++, reopen())
        cr_assert_str_eq(part_of(db, "k", LARGE - 3), ".abcddd");
}

/* A reader that pins the string during a pause keeps the old bytes when the section goes on. */
Test(patch, a_resumed_section_leaves_a_pinned_string_alone) {
    blitzdb_section *section;
    blitzdb_pinned *pinned;
    const void *value;
    size_t size;
    set_large("k", LARGE);
    patch_and_append(begin_optimistic(&section));
    OK(blitzdb_section_pause(section));
    OK(blitzdb_get_pinned(db, T("k"), &pinned, &value, &size));

    OK(blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT));

    cr_assert_arr_eq((const char *)value + LARGE - 2, "..", 2);
    cr_assert_str_eq(part_of(db, "k", LARGE - 3), ".abcd");
    blitzdb_unpin(pinned);
}

/* The undo log of a section does not grow beyond the size of the string. */
Test(patch, a_long_section_copies_once) {
    blitzdb_section *section;
    unsigned copies = 0;
    set_large("k", 5000);
    blitzdb *inside = begin_optimistic(&section);
    for (size_t i = 0; i < 1000; i++) {
        const void *before = address_of(inside, "k");
        OK(blitzdb_set_range(inside, T("k"), i, T("a"), NULL));
        copies += address_of(inside, "k") != before;
    }
    OK(blitzdb_section_rollback(section));

    cr_assert_eq(copies, 1);
    cr_assert_str_eq(part_of(db, "k", 0), "........");
}

/** Returns true if the fault has made a call fail. After the copy, the pause needs a string of its own. */
static bool fails_in_a_section(struct mem_env_fault fault) {
    blitzdb_section *section;
    blitzdb *inside = begin_optimistic(&section);
    mem_env_fail(disk, &fault);
    blitzdb_status status = blitzdb_set_range(inside, T("k"), 0, T("a"), NULL);
    if (status == BLITZDB_OK)
        status = copy_key(inside, "k", "c", 0);
    if (status == BLITZDB_OK)
        status = blitzdb_section_pause(section);
    mem_env_disarm(disk);
    OK(blitzdb_section_rollback(section));
    cr_assert(status == BLITZDB_OK || status == BLITZDB_NO_MEMORY);
    cr_assert_str_eq(part_of(db, "k", 0), "........");
    return status != BLITZDB_OK;
}

Test(patch, a_rollback_survives_refused_memory) {
    struct mem_env_fault fault = {.call = MEM_CALL_ALLOC, .nth = 1, .error = ENOMEM};
    set_large("k", LARGE);
    while (fails_in_a_section(fault))
        fault.nth++;
    cr_assert_geq(fault.nth, 4);
    bzd_heap_free_spares(&db->core->store.heap, false); /* The next copy needs a new mapping. */
    cr_assert(fails_in_a_section((struct mem_env_fault){.call = MEM_CALL_MAP, .nth = 1, .error = ENOMEM}));
}

Test(patch, is_noticed_by_a_paused_section) {
    blitzdb_section *section;
    set_large("k", LARGE);
    OK(set_text(begin_optimistic(&section), "c", "written"));
    OK(blitzdb_section_pause(section));

    OK(blitzdb_set_range(db, T("k"), 0, T("a"), NULL));

    cr_assert_eq(blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT), BLITZDB_CONDITION_FAILED);
}

/* A unique index frees the old bytes of a field and takes the new ones, or refuses them. */
Test(patch, is_seen_by_an_index) {
    const blitzdb_field field = {
        .name = "w", .kind = BLITZDB_FIELD_WORD, .size = 4, .flags = BLITZDB_FIELD_UNIQUE};
    const blitzdb_index index = {sizeof index, "i", BLITZDB_TYPE_STRING, .fields = &field, .field_count = 1};
    OK(blitzdb_index_create(db, &index, NULL));
    set_large("k", 5000);

    OK(blitzdb_set_range(db, T("k"), 0, T("a"), NULL));

    set_large("c", 5000);
    cr_assert_neq(blitzdb_set_range(db, T("c"), 0, T("a"), NULL), BLITZDB_OK);
    cr_assert_str_eq(part_of(db, "c", 0), "........");
}

/** The index has the unique word "u" at offset 0, and the word "w" in the last four of `LARGE` bytes. */
static void create_index(void) {
    const blitzdb_field fields[] = {
        {.name = "u", .kind = BLITZDB_FIELD_WORD, .size = 4, .flags = BLITZDB_FIELD_UNIQUE},
        {.name = "w", .kind = BLITZDB_FIELD_WORD, .offset = LARGE - 4, .size = 4}};
    const blitzdb_index index = {sizeof index, "i", BLITZDB_TYPE_STRING, .fields = fields, .field_count = 2};
    OK(blitzdb_index_create(db, &index, NULL));
}

static uint64_t keys_with(const char *word) {
    const blitzdb_filter filter = blitzdb_filter_equal("w", blitzdb_datum_text(word));
    uint64_t total;
    OK(blitzdb_query_execute(db, &(blitzdb_query){sizeof(blitzdb_query), "i", &filter, .total_out = &total},
                             NULL, NULL));
    return total;
}

/* The first append completes the field, and its abort takes the field away again. */
Test(patch, an_index_follows_in_place) {
    blitzdb_txn *txn;
    create_index();
    set_large("k", LARGE - 6);
    OK(blitzdb_append(db, T("k"), T(".."), NULL));
    const void *address = address_of(db, "k");

    OK(blitzdb_txn_begin(db, &(blitzdb_key){T("k"), 0}, 1, &txn));
    OK(blitzdb_txn_set_range(txn, 0, LARGE - 4, T("gone")));
    blitzdb_txn_abort(txn);
    cr_assert_eq(keys_with("gone"), 0);
    OK(blitzdb_append(db, T("k"), T("wood"), NULL));
    cr_assert_eq(keys_with("wood"), 1);
    OK(blitzdb_set_range(db, T("k"), LARGE - 2, T("r"), NULL));
    OK(blitzdb_set_range(db, T("k"), 100, T("no field"), NULL));

    cr_assert_eq(keys_with("wood"), 0);
    cr_assert_eq(keys_with("word"), 1);
    cr_assert_eq(address_of(db, "k"), address);
}

Test(patch, an_index_forgets_a_rollback) {
    blitzdb_section *section;
    create_index();
    set_large("k", LARGE);

    OK(blitzdb_set_range(begin_optimistic(&section), T("k"), LARGE - 4, T("gone"), NULL));
    OK(blitzdb_section_rollback(section));

    cr_assert_eq(keys_with("gone"), 0);
    cr_assert_eq(keys_with("...."), 1);
}

/* A key that is patched in place keeps its unique word against the other keys of the transaction. */
Test(patch, keeps_a_unique_field_taken) {
    blitzdb_txn *txn;
    create_index();
    set_large("k", LARGE);
    OK(blitzdb_txn_begin(db, (blitzdb_key[]){{T("k"), 0}, {T("c"), 0}}, 2, &txn));
    OK(blitzdb_txn_set_range(txn, 0, 100, T("a")));
    OK(blitzdb_txn_set(txn, 1, T("...."), 0));

    cr_assert_eq(blitzdb_txn_commit(txn, BLITZDB_DURABILITY_DEFAULT), BLITZDB_DUPLICATE);

    cr_assert_str_eq(part_of(db, "k", 100), "........");
}

static int patch_twice(void *rows, const blitzdb_row *row) {
    OK(blitzdb_set_range(db, T("k"), 100, T("a"), NULL));
    const void *address = address_of(db, "k");
    OK(blitzdb_set_range(db, T("k"), 101, T("b"), NULL));
    cr_assert_eq(address_of(db, "k"), address);
    cr_assert_arr_eq((const char *)row->columns[0].bytes.data + 100, "..", 2);
    ++*(unsigned *)rows;
    return 0;
}

/* A query keeps the bytes that it reads, at the price of one copy however many writes follow. */
Test(patch, copies_a_string_once_for_a_query) {
    const blitzdb_column value = {.kind = BLITZDB_COLUMN_VALUE};
    const blitzdb_query query = {sizeof query, "i", .columns = &value, .column_count = 1};
    unsigned rows = 0;
    create_index();
    set_large("k", LARGE);

    OK(blitzdb_query_execute(db, &query, patch_twice, &rows));

    cr_assert_eq(rows, 1);
    cr_assert_str_eq(part_of(db, "k", 100), "ab......");
}

/* Writing to one of two keys that share a string takes memory, though the key does not grow. */
Test(patch, respects_the_memory_limit) {
    set_large("k", LARGE);
    OK(blitzdb_set_memory_limit(db, LARGE * 3 / 2, BLITZDB_EVICTION_NONE));
    OK(blitzdb_set_range(db, T("k"), 0, T("a"), NULL));
    OK(copy_key(db, "k", "c", 0));

    cr_assert_eq(blitzdb_set_range(db, T("c"), 0, T("b"), NULL), BLITZDB_MEMORY_LIMIT);
    cr_assert_eq(blitzdb_append(db, T("c"), T("b"), NULL), BLITZDB_MEMORY_LIMIT);
    cr_assert_eq(blitzdb_set_range(db, T("new"), BLITZDB_SIZE_MAX - 1, T("b"), NULL), BLITZDB_MEMORY_LIMIT);

    cr_assert_str_eq(part_of(db, "c", 0), "a.......");
}

/* Replacing a large value reuses the memory of the one before, and maintenance gives back what is left over.
 */
Test(patch, a_large_set_needs_no_fresh_mapping) {
    set_large("k", LARGE);
    set_large("k", LARGE - 1);
    const uint64_t mappings = mem_env_calls(disk, MEM_CALL_MAP);
    for (size_t i = 2; i < 50; i++)
        set_large("k", LARGE - i * 1000);
    cr_assert_eq(mem_env_calls(disk, MEM_CALL_MAP), mappings);

    for (unsigned i = 0; i < 20; i++) {
        mem_env_advance_ms(disk, 100);
        OK(blitzdb_pump(db, NULL));
    }
    cr_assert_eq(bzd_heap_spare_bytes(&db->core->store.heap), 0);
}

Test(patch, a_format_limit_logs_whole_values) {
    OK(blitzdb_format_limit(db, BLITZDB_FORMAT_WHOLE_VALUES));
    set_large("k", 5000);

    OK(blitzdb_set_range(db, T("k"), 1, T("a"), NULL));
    OK(copy_key(db, "k", "c", BLITZDB_COPY_MOVE));

    cr_assert_eq(blitzdb_format_used(db), 1);
    reopen();
    cr_assert_str_eq(part_of(db, "c", 0), ".a......");
}
