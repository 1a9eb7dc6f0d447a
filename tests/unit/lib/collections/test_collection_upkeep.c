/* Fields that expire, and the memory of collections: counted, limited and given back. */
#include "collection_fixture.h"

TestSuite(upkeep, .init = fixture_open, .fini = fixture_close, .timeout = 60);

static uint64_t data_bytes(void) {
    blitzdb_stats_info stats = BLITZDB_STATS_INFO_INIT;
    OK(blitzdb_stats(db, &stats));
    return stats.entry_bytes;
}

/** Pumps until there is nothing left to do, and returns the number of rounds. */
static unsigned pump_until_idle(void) {
    unsigned rounds = 0;
    for (uint32_t next_ms = 0; next_ms == 0; rounds++)
        OK(blitzdb_pump(db, &next_ms));
    return rounds;
}

static void count_event(void *counts, unsigned keyspace, const void *key, size_t key_size, unsigned event) {
    (void)keyspace, (void)key, (void)key_size;
    ((unsigned *)counts)[event]++;
}

/*
 * An expired field is absent for every call before maintenance removes it. The key is absent with its last
 * field.
 */
Test(upkeep, an_expired_field_is_absent) {
    int32_t results[3];
    OK(add(db, "h", HASH, "a=1 b=2 c=3", 0));
    OK(blitzdb_hash_expire_at(db, T("h"), parse("a"), parsed, 10, BLITZDB_EXPIRE_FROM_NOW, NULL, NULL));
    OK(blitzdb_hash_expire_at(db, T("h"), parse("a b z"), parsed, 20,
                              BLITZDB_EXPIRE_FROM_NOW | BLITZDB_EXPIRE_IF_NONE, results, NULL));
    cr_assert(results[0] == BLITZDB_FIELD_REFUSED && results[1] == BLITZDB_FIELD_CHANGED &&
              results[2] == BLITZDB_FIELD_ABSENT);
    OK(blitzdb_hash_increment(db, T("h"), T("b"), 1, NULL));
    reopen();

    mem_env_advance_ms(disk, 10);
    cr_assert_str_eq(all(db, "h"), "b=3 c=3");
    cr_assert_str_eq(part(db, "h", (blitzdb_range){.offset = 1}), "c=3");
    cr_assert_eq(blitzdb_hash_get(db, T("h"), T("a"), NULL, 0, NULL), BLITZDB_NOT_FOUND);
    OK(blitzdb_hash_del(db, T("h"), T("c")));
    cr_assert_eq(length(db, "h"), 1);
    mem_env_advance_ms(disk, 10);

    cr_assert_eq(exists_text(db, "h"), BLITZDB_NOT_FOUND);
    OK(add(db, "h", LIST, "x", 0));
}

/* A large hash loses its expired fields over several rounds, and the key callback is told. */
Test(upkeep, expired_fields_are_removed) {
    unsigned events[8] = {0};
    fill("h", HASH, 0, 20000, mem_env_now_ms(disk) + 10);
    fill("h", HASH, 0, 2000, mem_env_now_ms(disk) + 20);
    OK(blitzdb_watch_keys(db, count_event, events));

    mem_env_advance_ms(disk, 10);
    cr_assert_gt(pump_until_idle(), 1);
    cr_assert_eq(length(db, "h"), 2000);
    cr_assert(events[BLITZDB_KEY_FIELDS_EXPIRED] > 0 && events[BLITZDB_KEY_EMPTIED] == 0);
    mem_env_advance_ms(disk, 10);
    pump_until_idle();

    cr_assert(events[BLITZDB_KEY_EMPTIED] == 1 && count_keys(db) == 0 && data_bytes() == 0);
}

static uint64_t hashes_with_expiry(void) {
    uint64_t ttl_ms = 0, hashes = 0;
    OK(blitzdb_expiry_stats(db, &ttl_ms, &hashes));
    return hashes;
}

/* The count follows the last field with an expiry, however the pages around it are split and merged. */
Test(upkeep, hashes_with_expiring_fields_are_counted_exactly) {
    enum { FIELDS = 6000, STEP = 500 };
    for (unsigned i = 0; i < FIELDS; i += STEP) {
        fill("h", HASH, i, i + 1, mem_env_now_ms(disk) + 1000000);
        fill("h", HASH, i + 1, i + STEP, 0);
    }
    OK(blitzdb_copy(db, &(blitzdb_key){T("h"), 0}, &(blitzdb_key){T("copy"), 0}, 0));
    reopen();

    for (unsigned i = 0; i < FIELDS; i += STEP) {
        cr_assert_eq(hashes_with_expiry(), 2);
        fill("h", HASH, i, i + 1, 0);
    }
    for (unsigned i = 0; i <= FIELDS - STEP; i++) {
        char name[16];
        cr_assert_eq(hashes_with_expiry(), 1);
        OK(blitzdb_hash_del(db, T("copy"), name, (size_t)sprintf(name, "%08u", i)));
    }

    cr_assert_eq(hashes_with_expiry(), 0);
    cr_assert_eq(blitzdb_expiry_stats(db, NULL, NULL), BLITZDB_INVALID);
}

/* A large collection is pending until its memory is back. */
Test(upkeep, lazy_freeing_is_reported) {
    blitzdb_stats_info stats = BLITZDB_STATS_INFO_INIT;
    fill("h", HASH, 0, 20000, 0);

    OK(blitzdb_flush_all(db));
    OK(blitzdb_stats(db, &stats));
    cr_assert(stats.lazy_free_pending == 1 && stats.lazy_free_finished == 0 && stats.entry_bytes > 0);
    pump_until_idle();

    OK(blitzdb_stats(db, &stats));
    cr_assert(stats.lazy_free_pending == 0 && stats.lazy_free_finished == 1 && stats.entry_bytes == 0);
}

/* A copy takes no memory until it differs. Deleted data counts until maintenance has freed it. */
Test(upkeep, memory_is_counted_exactly) {
    blitzdb_key_info info = {.struct_size = sizeof info};
    fill("abcd", HASH, 0, 20000, 0); /* an entry that fills its block */
    OK(blitzdb_inspect(db, T("abcd"), &info));
    cr_assert_eq(info.memory_bytes, data_bytes());

    OK(blitzdb_copy(db, &(blitzdb_key){T("abcd"), 0}, &(blitzdb_key){T("copy"), 1}, 0));
    cr_assert_eq(data_bytes(), info.memory_bytes + 20);
    OK(blitzdb_flush_all(db));

    cr_assert_gt(data_bytes(), info.memory_bytes / 2);
    pump_until_idle();
    cr_assert_eq(data_bytes(), 0);
}

/* Elements are refused, removals are not, and a deletion makes room without a pump. */
Test(upkeep, the_limit_refuses_growth) {
    fill("h", HASH, 0, 20000, 0);
    OK(blitzdb_set_memory_limit(db, data_bytes() / 2, BLITZDB_EVICTION_NONE));

    cr_assert_eq(add(db, "h", HASH, "a=1", 0), BLITZDB_MEMORY_LIMIT);
    OK(blitzdb_hash_del(db, T("h"), T("00000007")));
    OK(del_text(db, "h"));

    OK(add(db, "h", HASH, "a=1", 0));
}

/* Under any policy, a value without a key stops growing where it could not be stored. */
Test(upkeep, the_limit_bounds_a_value) {
    enum { LIMIT = 100000 };
    for (int evicts = 0; evicts < 2; evicts++) {
        blitzdb_value *value;
        blitzdb_status status = BLITZDB_OK;
        OK(blitzdb_set_memory_limit(db, LIMIT,
                                    evicts ? BLITZDB_EVICTION_ALLKEYS_LRU : BLITZDB_EVICTION_NONE));
        OK(blitzdb_value_create(db, &value));

        for (int i = 0; i < LIMIT && status == BLITZDB_OK; i++)
            status = add(blitzdb_value_handle(value), "", LIST, "element", 0);

        cr_assert_eq(status, BLITZDB_MEMORY_LIMIT);
        cr_assert(data_bytes() > LIMIT / 2 && data_bytes() <= LIMIT);
        blitzdb_value_destroy(value);
        pump_until_idle();
    }
}

/* Eviction removes whole collections, and no more of them than necessary. */
Test(upkeep, the_limit_evicts) {
    enum { LIMIT = 300000 };
    OK(blitzdb_set_memory_limit(db, LIMIT, BLITZDB_EVICTION_ALLKEYS_LRU));
    for (unsigned i = 0; i < 100; i++) {
        char key[8];
        sprintf(key, "k%u", i);

        fill(key, HASH + i % 4, 0, 400, 0);

        cr_assert(data_bytes() <= LIMIT && (i < 50 || data_bytes() > LIMIT * 85 / 100), "%u",
                  (unsigned)data_bytes());
    }
}

/*
 * Nine of ten collections are deleted, all over the memory. The pages and blobs of the others are then
 * compacted.
 */
Test(upkeep, memory_goes_back_after_deletions) {
    static char text[1000];
    blitzdb_stats_info stats = BLITZDB_STATS_INFO_INIT;
    OK(blitzdb_close(db));
    blitzdb_options options = fixture_options();
    OK(blitzdb_open(NULL, &options, &db));
    blitzdb_status status = BLITZDB_OK;
    for (unsigned i = 0; i < 20000; i++)
        status |= blitzdb_hash_set(db, &i, sizeof i, T("long"), memcpy(text, &i, sizeof i), sizeof text) |
                  blitzdb_hash_set(db, &i, sizeof i, T("short"), text, 200);
    fill("large", SORTED, 0, 5000, 0);
    for (unsigned i = 0; i < 20000; i++)
        status |= i % 10 != 0 ? blitzdb_del(db, &i, sizeof i) : BLITZDB_OK;

    pump_until_idle();

    OK(blitzdb_stats(db, &stats));
    cr_assert_lt(stats.arena_bytes, 3 * stats.entry_bytes);
    for (unsigned i = 0; i < 20000; i += 10) {
        status |= blitzdb_hash_get(db, &i, sizeof i, T("long"), text, sizeof text, NULL);
        status |= memcmp(text, &i, sizeof i) != 0;
    }
    OK(status);
    cr_assert_str_eq(part(db, "large", (blitzdb_range){.offset = 4999}), "00004999:4999");
}

/* The hash's fields expired without a record, and are too many to be counted by a lookup. */
Test(upkeep, a_spent_hash_does_not_come_back) {
    fill("h", HASH, 0, 2000, mem_env_now_ms(disk) + 10);
    mem_env_advance_ms(disk, 10);
    pump_until_idle();

    reopen();

    cr_assert_eq(exists_text(db, "h"), BLITZDB_NOT_FOUND);
}

/* Pops copy the pages of a copied list, and free the pages of the previous copy. */
Test(upkeep, memory_is_bounded_without_a_pump) {
    fill("a", SET, 0, 30000, 0);
    uint64_t bytes = data_bytes();

    for (unsigned round = 0; round < 10; round++) {
        OK(blitzdb_copy(db, &(blitzdb_key){T("a"), 0}, &(blitzdb_key){T("b"), 0}, BLITZDB_COPY_REPLACE));
        OK(blitzdb_set_pop(db, T("b"), 1000, NULL, NULL, NULL));
    }

    cr_assert_lt(data_bytes(), 3 * bytes);
}
