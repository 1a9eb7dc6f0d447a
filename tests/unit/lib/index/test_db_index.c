/** Tests indexes under the rarer ways in which data change. Each key is a hash with the number `n`. */
#include <blitzdb/alias.h>
#include <errno.h>

#include "index/index.h" /* before the fixture, whose `db` its parameters would shadow */

#include "db_fixture.h"
#include "index/view.h"

TestSuite(index, .init = fixture_open, .fini = fixture_close);

static blitzdb_status create(blitzdb *handle, uint32_t field_flags, uint32_t flags) {
    const blitzdb_field field = {.name = "n", .kind = BLITZDB_FIELD_NUMBER, .flags = field_flags};
    const blitzdb_index index = {sizeof index,    "i", BLITZDB_TYPE_HASH, flags, .fields = &field,
                                 .field_count = 1};
    return blitzdb_index_create(handle, &index, NULL);
}

static blitzdb_status put(blitzdb *handle, int key, int number) {
    char text[16];
    return blitzdb_hash_set(handle, &key, sizeof key, "n", 1, text,
                            (size_t)snprintf(text, sizeof text, "%d", number));
}

static void fill(int count, int number) {
    int key = 0;
    while (key < count && put(db, key, number) == BLITZDB_OK)
        key++;
    cr_assert_eq(key, count);
}

static void open_view(struct bzd_view *view, blitzdb *handle) {
    blitzdb_status status;
    do
        status = bzd_view_open(view, handle, "i", NULL);
    while (status == BLITZDB_BUSY);
    cr_assert_eq(status, BLITZDB_OK);
}

/** Closes a view; returns the sum of its pairs, or -1 if one disagrees with its entry. */
static int close_view(struct bzd_view *view) {
    int sum = 0;
    for (uint64_t rank = 0, code; sum >= 0 && rank < bzd_pairs_count(view->trees[0]); rank++) {
        struct bzd_pair_run run = bzd_pairs_run(view->trees[0], rank);
        struct bzd_pair pair = run.pairs[rank - run.rank];
        bool agrees = bzd_field_number(view->fields, bzd_field_stored(view->fields, pair.entry), &code) &&
                      code == pair.code;
        sum = agrees ? sum + (int)bzd_real_of_code(code) : -1;
    }
    bzd_view_close(view);
    return sum;
}

static int sum_of(blitzdb *handle) {
    struct bzd_view view;
    open_view(&view, handle);
    return close_view(&view);
}

static void keep_info(void *kept, const blitzdb_index_info *info) {
    *(blitzdb_index_info *)kept = *info;
}

static blitzdb_index_info describe(void) {
    blitzdb_index_info info;
    cr_assert_eq(blitzdb_index_describe(db, "i", keep_info, &info), BLITZDB_OK);
    return info;
}

static blitzdb_stats_info stats(void) {
    blitzdb_stats_info info = {.struct_size = sizeof info};
    cr_assert_eq(blitzdb_stats(db, &info), BLITZDB_OK);
    return info;
}

static void pump(void) {
    for (uint32_t rests = 0, next_ms; rests<10; rests += next_ms> 0)
        cr_assert_eq(blitzdb_pump(db, &next_ms), BLITZDB_OK);
}

/** Maintenance builds an index during writes, an open builds it completely, and the statistics count its
 * memory. */
Test(index, is_built) {
    const blitzdb_options options = fixture_options();
    fill(3000, 1);
    cr_assert_eq(create(db, 0, BLITZDB_INDEX_BACKGROUND), BLITZDB_OK);
    cr_assert_eq(blitzdb_pump(db, NULL), BLITZDB_OK);
    cr_assert(describe().percent > 0 && describe().percent < 100);
    fill(1000, 2);
    pump();
    cr_assert(describe().percent == 100 && sum_of(db) == 4000);

    fixture_reopen(&options);

    cr_assert(describe().keys == 3000 && sum_of(db) == 4000);
    uint64_t without = stats().memory_bytes - describe().memory_bytes;
    cr_assert_eq(create(db, 0, 0), BLITZDB_CONDITION_FAILED);
    without -= stats().log_buffer_bytes;
    cr_assert_eq(blitzdb_index_drop(db, "i"), BLITZDB_OK);
    cr_assert_eq(stats().memory_bytes - stats().log_buffer_bytes, without);
}

/** Views outlast writes, the drop and a flush, and the last one frees what they kept. */
Test(index, views_stay_frozen) {
    struct bzd_view views[3];
    cr_assert_eq(create(db, 0, 0), BLITZDB_OK);
    for (int i = 0; i < 3; i++) {
        fill(100, i + 1);
        open_view(&views[i], db);
    }

    cr_assert_eq(blitzdb_index_drop(db, "i"), BLITZDB_OK);
    fill(50, 7);
    cr_assert_eq(blitzdb_flush_all(db), BLITZDB_OK);
    pump();

    cr_assert(close_view(&views[1]) == 200 && close_view(&views[0]) == 100 && close_view(&views[2]) == 300);
    cr_assert_eq(stats().entry_bytes, 0);
}

/** The index follows entries and pages that compaction moves, even while a view is open. */
Test(index, follows_what_moves) {
    enum { KEYS = 4000 };
    static int key[500];
    struct bzd_view view;
    const blitzdb_options options = fixture_options();
    cr_assert(blitzdb_close(db) == BLITZDB_OK && blitzdb_open(NULL, &options, &db) == BLITZDB_OK);
    bool is_fine = create(db, 0, 0) == BLITZDB_OK;
    for (*key = 0; *key < KEYS; ++*key)
        is_fine &= blitzdb_hash_set(db, key, sizeof key, "n", 1, "1", 1) == BLITZDB_OK &&
                   blitzdb_hash_set(db, key, sizeof key, "v", 1, key, sizeof key) == BLITZDB_OK;
    for (*key = 0; *key < KEYS; ++*key)
        is_fine &= *key % 8 == 0 || blitzdb_del(db, key, sizeof key) == BLITZDB_OK;
    uint64_t before = stats().arena_bytes;

    open_view(&view, db);
    pump();
    cr_assert(is_fine && close_view(&view) == KEYS / 8);
    pump();

    cr_assert_eq(sum_of(db), KEYS / 8);
    cr_assert_lt(stats().arena_bytes, before / 2);
}

/** What a view keeps does not make writes evict more than they need. */
Test(index, a_view_costs_no_keys) {
    struct bzd_view view;
    cr_assert_eq(create(db, 0, 0), BLITZDB_OK);
    cr_assert_eq(blitzdb_set_memory_limit(db, 100000, BLITZDB_EVICTION_ALLKEYS_RANDOM), BLITZDB_OK);
    fill(2000, 1);
    uint64_t keys = count_keys(db);

    open_view(&view, db);
    fill(2000, 2);

    cr_assert(keys < 2000 && count_keys(db) > keys * 3 / 4);
    cr_assert_eq(close_view(&view), (int)keys);
}

static void put_large(int keys, int fields, char filler) {
    static char value[200000];
    bool is_fine = true;
    memset(value, filler, sizeof value);
    for (int key = 0; key < keys; key++)
        for (int field = 0; field < fields; field++)
            is_fine &= blitzdb_hash_set(db, &key, sizeof key, &field, sizeof field, value,
                                        sizeof value / (size_t)fields) == BLITZDB_OK;
    cr_assert(is_fine);
}

/** An open view does not change what the limit counts, whichever write leaves a block to it. */
Test(index, large_values_count_once) {
    const struct bzd_store *store = &db->core->store;
    cr_assert_eq(create(db, 0, 0), BLITZDB_OK);
    for (int fields = 1; fields <= 200; fields += 199) {
        struct bzd_view view;
        fill(3, 1);
        put_large(3, fields, 'a');
        const uint64_t claimed = bzd_store_claimed_bytes(store);
        open_view(&view, db);

        put_large(1, fields, 'b');
        fill(3, 2);
        put_large(2, fields, 'c');
        const uint64_t retired = store->retired_bytes;
        put_large(2, fields, 'd');

        cr_assert_eq(bzd_store_claimed_bytes(store), claimed);
        cr_assert_eq(store->retired_bytes, retired);
        cr_assert_eq(blitzdb_del(db, &(int){2}, sizeof(int)), BLITZDB_OK);
        cr_assert_lt(bzd_store_claimed_bytes(store), claimed - 200000);
        cr_assert(close_view(&view) == 3 && store->retired_bytes == 0);
    }
}

/** While a view is open, only the first change of a key touches the trees of unchanged fields. */
Test(index, a_view_keeps_only_what_it_knows) {
    struct bzd_view view;
    cr_assert_eq(create(db, 0, 0), BLITZDB_OK);
    fill(1, 1);
    open_view(&view, db);
    put_large(2, 1, 'a');
    const uint64_t changes = view.index->changes;

    put_large(2, 1, 'b');

    cr_assert_eq(view.index->changes, changes);
    cr_assert_eq(close_view(&view), 1);
}

/** The error for a forgotten format names the choices. */
Test(index, names_the_formats) {
    blitzdb_field field = {.name = "n", .kind = BLITZDB_FIELD_NUMBER, .size = 4};
    const blitzdb_index index = {sizeof index, "i", BLITZDB_TYPE_STRING, .fields = &field, .field_count = 1};
    blitzdb_error error = {0};
    cr_assert(blitzdb_index_create(db, &index, &error) == BLITZDB_INVALID &&
              strstr(error.text, "BLITZDB_NUMBER_SIGNED") != NULL);
    field.kind = BLITZDB_FIELD_VECTOR;
    cr_assert(blitzdb_index_create(db, &index, &error) == BLITZDB_INVALID &&
              strstr(error.text, "BLITZDB_METRIC_L2") != NULL);
}

/** An expired field frees its unique value at once, and loses its pair when it is swept. */
Test(index, fields_expire) {
    const int key = 1;
    const blitzdb_element name = {.data = "n", .size = 1};
    struct bzd_view view;
    mem_env_set_now_ms(disk, 1000);
    cr_assert(create(db, BLITZDB_FIELD_UNIQUE, 0) == BLITZDB_OK && put(db, key, 5) == BLITZDB_OK);
    cr_assert_eq(blitzdb_hash_expire_at(db, &key, sizeof key, 1, &name, 2000, 0, NULL, NULL), BLITZDB_OK);
    cr_assert_eq(put(db, 2, 5), BLITZDB_DUPLICATE);
    open_view(&view, db);

    mem_env_advance_ms(disk, 1000);
    cr_assert_eq(put(db, 2, 5), BLITZDB_OK);
    pump();

    cr_assert(close_view(&view) == 5 && sum_of(db) == 5 && describe().keys == 1);
}

/** A replacement that meets a duplicate leaves the old index. */
Test(index, a_failed_creation_leaves_nothing) {
    fill(2, 1);
    cr_assert_eq(create(db, 0, 0), BLITZDB_OK);

    cr_assert_eq(create(db, BLITZDB_FIELD_UNIQUE, BLITZDB_INDEX_REPLACE), BLITZDB_DUPLICATE);

    cr_assert(put(db, 3, 1) == BLITZDB_OK && sum_of(db) == 3);
}

static blitzdb_section *put_and_pause(int key, int number) {
    const blitzdb_section_options options = BLITZDB_SECTION_OPTIONS_INIT;
    blitzdb_section *section;
    blitzdb *inside;
    cr_assert_eq(blitzdb_section_begin_optimistic(db, &options, &section), BLITZDB_OK);
    cr_assert_eq(blitzdb_section_add_keys(section, &(blitzdb_key){&key, sizeof key, 0}, 1), BLITZDB_OK);
    cr_assert_eq(blitzdb_section_handle(section, 0, &inside), BLITZDB_OK);
    cr_assert(put(inside, key, number) == BLITZDB_OK && blitzdb_section_pause(section) == BLITZDB_OK);
    return section;
}

/** A paused transaction conflicts if its value is taken, or becomes unique, in the meantime. */
Test(index, a_pause_makes_no_duplicate) {
    fill(1, 1);
    blitzdb_section *section = put_and_pause(1, 1);
    cr_assert_eq(create(db, BLITZDB_FIELD_UNIQUE, 0), BLITZDB_OK);
    cr_assert_eq(blitzdb_section_end(section, 0), BLITZDB_CONDITION_FAILED);

    section = put_and_pause(1, 2);
    cr_assert_eq(put(db, 2, 2), BLITZDB_OK);
    cr_assert_eq(blitzdb_section_end(section, 0), BLITZDB_CONDITION_FAILED);

    cr_assert_eq(blitzdb_section_end(put_and_pause(1, 4), 0), BLITZDB_OK);
    cr_assert_eq(sum_of(db), 7);
}

/** Whichever allocation of a write fails, the view and the index stay correct, and values stay unique. */
Test(index, survives_lack_of_memory) {
    cr_assert_eq(create(db, BLITZDB_FIELD_UNIQUE, 0), BLITZDB_OK);
    for (uint64_t nth = 1, faults = 1; faults > 0; nth++) {
        struct bzd_view view;
        fill(1, 1);
        open_view(&view, db);

        mem_env_fail(disk, &(struct mem_env_fault){.call = MEM_CALL_ANY_MEMORY, .nth = nth, .error = ENOMEM});
        int number = put(db, 0, 2) == BLITZDB_OK ? 2 : 1;
        faults = mem_env_faults(disk);
        mem_env_disarm(disk);

        cr_assert_eq(put(db, 1, number), BLITZDB_DUPLICATE);
        cr_assert(close_view(&view) == 1 && sum_of(db) == number);
    }
    cr_assert(blitzdb_flush_all(db) == BLITZDB_OK && stats().entry_bytes == 0);
}

/* A drop that fails keeps the aliases, and a drop that succeeds removes them. */
Test(index, drop_is_atomic) {
    blitzdb_index_info info;
    cr_assert_eq(create(db, 0, 0), BLITZDB_OK);
    cr_assert_eq(blitzdb_alias_set(db, "alias", "i", 0), BLITZDB_OK);
    for (uint64_t nth = 1;; nth++) {
        mem_env_fail(disk, &(struct mem_env_fault){.call = MEM_CALL_ANY_MEMORY, .nth = nth});
        const blitzdb_status status = blitzdb_index_drop(db, "i");
        mem_env_disarm(disk);
        if (status == BLITZDB_OK)
            break;
        cr_assert_eq(blitzdb_index_describe(db, "alias", keep_info, &info), BLITZDB_OK);
    }
    cr_assert_eq(blitzdb_alias_set(db, "alias", NULL, 0), BLITZDB_NOT_FOUND);
}
