/* Two striped transactions are open in one shard at the same time. One thread runs both, so that the order of
 * their steps is fixed. */
#include <errno.h>

#include <blitzdb/string_update.h>

#include "write/striped.h"

#include "db_fixture.h"

#define T(text) (text), strlen(text)
#define OK(call) cr_assert_eq((call), BLITZDB_OK)

enum { MANY = 200 };

static void reopen_with_one_shard(void) {
    blitzdb_options options = fixture_options();
    options.shard_count = 1;
    fixture_reopen(&options);
}

static void open_one_shard(void) {
    fixture_open();
    reopen_with_one_shard();
}

TestSuite(striped, .init = open_one_shard, .fini = fixture_close);

static uint32_t names[MANY];
static blitzdb_key keys[MANY];
static blitzdb_element values[MANY];

static uint64_t stripe_of(const void *key, size_t size) {
    return bzd_rwlock_stripe_of(bzd_store_hash(&db->core->store, 0, bzd_slice_of(key, size)));
}

/** Fills `keys` with keys that do not have the stripe of "key" in keyspace 0. */
static void choose_other_keys(unsigned keyspace) {
    for (uint32_t i = 0, name = 0; i < MANY; name++) {
        names[i] = name;
        keys[i] = (blitzdb_key){&names[i], sizeof name, keyspace};
        values[i] = (blitzdb_element){.data = "other", .size = 5};
        i += stripe_of(&name, sizeof name) != stripe_of(T("key"));
    }
}

static void set_for(const char *value, int64_t ttl_ms) {
    const blitzdb_set_options options = {.struct_size = sizeof options, .ttl_ms = ttl_ms};
    OK(blitzdb_set_many(db, 1, &(blitzdb_key){T("key"), 0},
                        &(blitzdb_element){.data = value, .size = strlen(value)}, &options));
}

/* The first transaction inserts its key, then replaces it, and then overwrites it. */
Test(striped, table_changes_under_a_transaction) {
    const char *const texts[] = {"short", "longer", "LONGER"};
    choose_other_keys(0);
    for (size_t i = 0; i < 3; i++) {
        struct bzd_distinct own;
        struct bzd_txn txn;
        OK(bzd_distinct_init(&own, &db->core->store, 1));
        bzd_distinct_add(&own, 0, bzd_slice_of(T("key")));
        OK(bzd_striped_begin(&txn, db, &own, 1, BZD_STRIPED_IGNORES_VALUES));
        cr_assert(txn.is_striped);
        OK(bzd_striped_set(&txn, own.txn_keys, bzd_slice_of(T(texts[i])), &(blitzdb_set_options){0}));
        cr_assert_eq(own.txn_keys->staged == 0, i == 2);

        OK(i == 1 ? blitzdb_del_many(db, MANY, keys, NULL, NULL)
                  : blitzdb_set_many(db, MANY, keys, values, NULL));
        OK(bzd_striped_end(&txn, BLITZDB_OK, BLITZDB_DURABILITY_DEFAULT));

        bzd_distinct_deinit(&own);
        cr_assert_str_eq(get_text(db, "key"), texts[i]);
        cr_assert_eq(count_keys(db), i == 1 ? 1 : MANY + 1);
    }
}

Test(striped, expiry_changes_in_place) {
    int64_t expire_at_ms;
    set_for("one", 100);
    set_for("two", 1000000);
    reopen_with_one_shard();
    OK(blitzdb_expire_time(db, T("key"), &expire_at_ms));
    cr_assert_eq(expire_at_ms, mem_env_now_ms(disk) + 1000000);

    set_for("new", 200);

    cr_assert_str_eq(get_text(db, "key"), "new");
    mem_env_advance_ms(disk, 201);
    for (int i = 0; i < 10; i++)
        OK(blitzdb_pump(db, NULL));
    cr_assert_eq(count_keys(db), 0);
}

/* The second value has the size of the first, but not that of the stored value. */
Test(striped, last_value_wins) {
    const blitzdb_key twice[] = {{T("key"), 0}, {T("key"), 0}};
    const blitzdb_element texts[] = {{.data = "first", .size = 5}, {.data = "later", .size = 5}};
    set_for("old", 0);
    OK(blitzdb_set_many(db, 2, twice, texts, NULL));
    cr_assert_str_eq(get_text(db, "key"), "later");
}

Test(striped, past_expiry_deletes) {
    const blitzdb_set_options options = {.struct_size = sizeof options, .expire_at_ms = 1};
    set_for("old", 100);
    OK(blitzdb_set_many(db, 1, &(blitzdb_key){T("key"), 0}, &(blitzdb_element){.data = "new", .size = 3},
                        &options));
    cr_assert_eq(count_keys(db), 0);
}

/* An empty table is usually freed, but not while another transaction is about to insert into it. */
Test(striped, promised_table_stays) {
    choose_other_keys(1);
    OK(blitzdb_set_many(db, MANY, keys, values, NULL));
    struct bzd_table *table = bzd_shard_table(db->core->store.shards, 1);
    OK(bzd_table_reserve(table, MANY));
    table->promised_inserts = MANY;
    const uint32_t bucket_count = table->bucket_count;

    OK(blitzdb_del_many(db, MANY, keys, NULL, NULL));

    cr_assert_eq(table->bucket_count, bucket_count);
    cr_assert_geq(bzd_places_capacity(&table->overflow), MANY);
    table->promised_inserts = 0;
}

Test(striped, table_shrinks_after_the_last_insert) {
    blitzdb_batch *batch;
    choose_other_keys(0);
    OK(blitzdb_set_many(db, MANY, keys, values, NULL));
    const struct bzd_table *table = bzd_shard_table(db->core->store.shards, 0);
    cr_assert_lt(bzd_places_capacity(&table->overflow), MANY / 2);
    OK(blitzdb_batch_create(db, &batch));
    for (size_t i = 0; i < MANY; i++)
        OK(blitzdb_batch_del(batch, keys[i].data, keys[i].size));
    OK(blitzdb_batch_set(batch, T("key"), T("new"), NULL));

    OK(blitzdb_batch_commit(batch, BLITZDB_DURABILITY_DEFAULT, NULL));

    cr_assert_eq(table->bucket_count, 1);
    blitzdb_batch_destroy(batch);
}

/* Large slabs count as memory only when they are used, so freeing one does not change the table's size. */
Test(striped, large_batch_leaves_no_spare_slabs) {
    enum { COUNT = 20000 };
    blitzdb_batch *batch;
    OK(blitzdb_batch_create(db, &batch));
    for (unsigned i = 0; i < COUNT; i++)
        OK(blitzdb_batch_set(batch, &i, sizeof i, T("new"), NULL));

    OK(blitzdb_batch_commit(batch, BLITZDB_DURABILITY_DEFAULT, NULL));

    cr_assert_lt(bzd_places_capacity(&bzd_shard_table(db->core->store.shards, 0)->overflow), COUNT / 8);
    blitzdb_batch_destroy(batch);
}

Test(striped, failure_withdraws_promises) {
    choose_other_keys(1);
    uint64_t nth = 0;
    for (blitzdb_status status = BLITZDB_NO_MEMORY; status != BLITZDB_OK;) {
        cr_assert_eq(status, BLITZDB_NO_MEMORY);
        cr_assert_eq(bzd_shard_table(db->core->store.shards, 1)->bucket_count, 0);
        mem_env_fail(disk, &(struct mem_env_fault){
                               .call = MEM_CALL_ANY_MEMORY, .nth = ++nth, .error = ENOMEM, .for_good = true});
        status = blitzdb_set_many(db, MANY, keys, values, NULL);
        mem_env_disarm(disk);
        cr_assert_eq(bzd_shard_table(db->core->store.shards, 1)->promised_inserts, 0);
    }
    cr_assert_gt(nth, 3);
    cr_assert_eq(bzd_shard_table(db->core->store.shards, 1)->entry_count, MANY);
}

/* A promise that is left over would keep its table from ever shrinking. */
Test(striped, other_transactions_end_their_promises) {
    const blitzdb_section_options options = {.struct_size = sizeof options, .keys = keys, .key_count = MANY};
    const struct bzd_table *table = bzd_shard_table(db->core->store.shards, 0);
    blitzdb_section *section;
    blitzdb *inside;
    choose_other_keys(0);
    OK(blitzdb_section_begin_optimistic(db, &options, &section));
    OK(blitzdb_section_handle(section, 0, &inside));

    OK(blitzdb_set_many(inside, MANY, keys, values, NULL));
    cr_expect_eq(table->promised_inserts, 0);
    OK(blitzdb_section_pause(section));
    OK(blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT));

    cr_assert_geq(table->entry_count, MANY);
    cr_assert_eq(table->promised_inserts, 0);
}
