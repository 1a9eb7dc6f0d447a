/* Which entries go: one shard, searched by hand under each policy. */
#include "write/core.h"

#include <stdlib.h>

#include "store/victim.h"

#include "db_fixture.h"

static void open_one_shard(void) {
    fixture_open();
    blitzdb_options options = fixture_options();
    options.shard_count = 1;
    options.memory_limit_bytes = 1 << 30;
    options.eviction = BLITZDB_EVICTION_ALLKEYS_LRU;
    fixture_reopen(&options);
}

TestSuite(victim, .init = open_one_shard, .fini = fixture_close);

static struct bzd_shard *the_shard(void) {
    return &db->core->store.shards[0];
}

/** Keys `<letter>0` to `<letter>(count - 1)`; key i expires at `expire_at_ms` + i, 0: none does. */
static void set_keys(char letter, int count, int64_t expire_at_ms) {
    blitzdb_set_options options = BLITZDB_SET_OPTIONS_INIT;
    for (int i = 0; i < count; i++) {
        char key[16];
        size_t size = (size_t)snprintf(key, sizeof key, "%c%d", letter, i);
        options.expire_at_ms = expire_at_ms == 0 ? 0 : expire_at_ms + i;
        cr_assert_eq(blitzdb_set_with(db, key, size, "value", 5, &options), BLITZDB_OK);
    }
}

static void read_keys(char letter, int count) {
    for (int i = 0; i < count; i++) {
        char key[16];
        snprintf(key, sizeof key, "%c%d", letter, i);
        cr_assert_str_eq(get_text(db, key), "value");
    }
}

static struct bzd_victims search(unsigned eviction, size_t wanted) {
    static uint64_t dice = 1;
    struct bzd_victims made = {.eviction = eviction, .dice = dice++ << 40, .wanted = wanted};
    bzd_rwlock_write_acquire(&the_shard()->lock);
    bzd_victim_search(&made, the_shard());
    bzd_rwlock_write_release(&the_shard()->lock);
    return made;
}

/** The key of an entry; valid until the next call. */
static const char *key_of(bzd_ref ref) {
    static char text[16];
    struct bzd_entry entry;
    bzd_entry_decode(bzd_arena_at(the_shard()->arena, ref), &entry);
    cr_assert_lt(entry.key.size, sizeof text);
    memcpy(text, entry.key.data, entry.key.size);
    text[entry.key.size] = '\0';
    return text;
}

static unsigned count_mark(void *user, bzd_ref ref, unsigned marks) {
    (void)ref;
    *(unsigned *)user += marks != 0;
    return marks;
}

/** Entries with a mark. */
static unsigned count_marked(void) {
    unsigned marked = 0;
    struct bzd_table *table = &the_shard()->first.table;
    uint32_t hand_bucket = table->hand_bucket;
    uint32_t hand_place = table->hand_place;
    table->hand_place = 0;
    for (table->hand_bucket = 0; table->hand_bucket < table->bucket_count;)
        bzd_table_clock(table, count_mark, &marked);
    table->hand_bucket = hand_bucket;
    table->hand_place = hand_place;
    return marked;
}

/** How many of `rounds` searches' finds have a key with this letter. */
static unsigned count_found(unsigned eviction, unsigned rounds, char letter) {
    unsigned found = 0;
    for (unsigned i = 0; i < rounds; i++) {
        struct bzd_victims made = search(eviction, 1);
        found += made.count == 1 && key_of(made.refs[0])[0] == letter;
    }
    return found;
}

/* No search names an entry twice, also where the hand goes round the whole table in one search. */
Test(victim, no_entry_twice) {
    set_keys('k', 5, MEM_ENV_START_MS + 1000);
    for (unsigned eviction = BLITZDB_EVICTION_ALLKEYS_LRU; eviction <= BLITZDB_EVICTION_VOLATILE_LFU;
         eviction++) {
        struct bzd_victims made = search(eviction, BZD_VICTIMS_MAX);
        cr_assert(made.count > 0 && made.count <= 5, "policy %u found %zu", eviction, made.count);
        for (size_t i = 0; i < made.count; i++)
            for (size_t k = 0; k < i; k++)
                cr_assert_neq(made.refs[i], made.refs[k], "policy %u", eviction);
    }
}

/* An empty shard has nothing to give, and asking costs nothing. */
Test(victim, empty_shard) {
    struct bzd_victims made = search(BLITZDB_EVICTION_ALLKEYS_LRU, 1);
    cr_assert_eq(made.count, 0);
    cr_assert_eq(made.buckets_read, 0);
}

/* What was not used goes before what was; the hand goes on where it stopped, so that every entry has its
 * turn. */
Test(victim, unused_first) {
    set_keys('a', 500, 0);
    set_keys('b', 500, 0);
    read_keys('a', 500);
    bool seen[500] = {false};
    for (unsigned found = 0; found < 500;) {
        struct bzd_victims made = search(BLITZDB_EVICTION_ALLKEYS_LRU, 7);
        for (size_t i = 0; i < made.count && found < 500; i++, found++) {
            const char *key = key_of(made.refs[i]);
            cr_assert_eq(key[0], 'b', "found %u", found);
            int number = (int)strtol(key + 1, NULL, 10);
            cr_assert_not(seen[number], "in one round nothing is found twice");
            seen[number] = true;
        }
    }
}

/* What was used is kept for some rounds after; LFU forgets more slowly than LRU. */
Test(victim, used_is_proven) {
    set_keys('a', 200, 0);
    const unsigned evictions[2] = {BLITZDB_EVICTION_ALLKEYS_LRU, BLITZDB_EVICTION_ALLKEYS_LFU};
    unsigned rounds[2] = {0, 0};
    for (unsigned k = 0; k < 2; k++) {
        read_keys('a', 200);
        cr_assert_eq(search(evictions[k], 1).count, 1, "a round that proves them all, and gives the weakest");
        while (count_marked() > 100) {
            (void)search(evictions[k], BZD_VICTIMS_MAX);
            rounds[k]++;
        }
    }
    cr_assert_gt(rounds[0], 1, "LRU forgets half of them in %u searches", rounds[0]);
    cr_assert_gt(rounds[1], rounds[0], "LFU takes longer: %u", rounds[1]);
}

/* If everything is in use one entry goes all the same, after a bounded look. */
Test(victim, all_in_use) {
    set_keys('a', 5000, 0);
    read_keys('a', 5000);
    struct bzd_victims made = search(BLITZDB_EVICTION_ALLKEYS_LFU, 4);
    cr_assert_eq(made.count, 1);
    cr_assert_leq(made.buckets_read, 64);
}

/* If everything is in use, what was not used since the last round goes, wherever it stands. Five entries: a
 * bucket can prove seven. */
Test(victim, weakest_of_those_in_use) {
    set_keys('a', 5, 0);
    for (int weakest = 0; weakest < 5; weakest++) {
        read_keys('a', 5);
        cr_assert_eq(search(BLITZDB_EVICTION_ALLKEYS_LRU, 1).count, 1, "a round that proves them all");
        for (int i = 0; i < 5; i++) {
            char key[3] = {'a', (char)('0' + i), '\0'};
            cr_assert(i == weakest || strcmp(get_text(db, key), "value") == 0);
        }

        struct bzd_victims made = search(BLITZDB_EVICTION_ALLKEYS_LRU, 1);

        cr_assert_eq(made.count, 1);
        cr_assert_eq(key_of(made.refs[0])[1], '0' + weakest);
    }
}

/* Writing is using; without a policy that asks, nothing is marked. */
Test(victim, marks_by_policy) {
    set_keys('a', 1, 0);
    set_keys('b', 1, 0);
    set_keys('b', 1, 0);
    cr_assert_eq(count_found(BLITZDB_EVICTION_ALLKEYS_LRU, 1, 'a'), 1);

    cr_assert_eq(blitzdb_flush_all(db), BLITZDB_OK);
    cr_assert_eq(blitzdb_set_memory_limit(db, 1 << 30, BLITZDB_EVICTION_ALLKEYS_RANDOM), BLITZDB_OK);
    set_keys('a', 100, 0);
    read_keys('a', 100);
    cr_assert_gt(search(BLITZDB_EVICTION_ALLKEYS_LRU, BZD_VICTIMS_MAX).count, 10, "no hit left a mark");
    cr_assert_eq(blitzdb_set_memory_limit(db, 0, BLITZDB_EVICTION_ALLKEYS_LRU), BLITZDB_OK);
    read_keys('a', 100);
    cr_assert_gt(search(BLITZDB_EVICTION_ALLKEYS_LRU, BZD_VICTIMS_MAX).count, 10, "nor without a limit");
}

/* Policies for keys with an expiry find the one there is and spare all others. */
Test(victim, volatile_finds_the_needle) {
    set_keys('a', 3000, 0);
    set_keys('b', 1, MEM_ENV_START_MS + 1000);
    const unsigned evictions[] = {BLITZDB_EVICTION_VOLATILE_LRU, BLITZDB_EVICTION_VOLATILE_LFU,
                                  BLITZDB_EVICTION_VOLATILE_RANDOM, BLITZDB_EVICTION_VOLATILE_TTL};
    for (unsigned i = 0; i < 4; i++) {
        cr_assert_gt(count_found(evictions[i], 100, 'b'), 0, "policy %u", evictions[i]);
        cr_assert_eq(count_found(evictions[i], 100, 'a'), 0, "policy %u", evictions[i]);
    }
    struct bzd_victims made = search(BLITZDB_EVICTION_VOLATILE_TTL, 1);
    cr_assert_eq(made.count, 1);
    cr_assert_leq(made.buckets_read, 2, "only the range of that key is read");
}

/* Of a sample, those that expire first, in order. */
Test(victim, ttl_order) {
    set_keys('k', 20, MEM_ENV_START_MS + 1000);
    set_keys('p', 20, 0);
    struct bzd_victims made = search(BLITZDB_EVICTION_VOLATILE_TTL, 3);
    cr_assert_eq(made.count, 3);
    for (size_t i = 0; i < 3; i++) {
        char expected[3] = {'k', (char)('0' + i), '\0'};
        cr_assert_str_eq(key_of(made.refs[i]), expected, "place %zu", i);
    }
    cr_assert_eq(search(BLITZDB_EVICTION_VOLATILE_TTL, BZD_VICTIMS_MAX).count, 4,
                 "a part of the sample only");
}

/* By chance every key can be found, used or not. */
Test(victim, random_finds_everything) {
    set_keys('a', 50, 0);
    set_keys('b', 50, 0);
    read_keys('a', 50);
    unsigned used = count_found(BLITZDB_EVICTION_ALLKEYS_RANDOM, 1000, 'a');
    cr_assert(used > 300 && used < 700, "%u of 1000", used);
}

static blitzdb *handle_of(unsigned keyspace) {
    blitzdb *handle;
    cr_assert_eq(blitzdb_keyspace(db, keyspace, &handle), BLITZDB_OK);
    return handle;
}

/* A keyspace is drawn by its share of the candidates, whichever group of keyspaces it is in. */
Test(victim, keyspaces_are_drawn_by_their_candidates) {
    static const unsigned keyspaces[] = {0, 1, 15, 16, 500, 1023};
    blitzdb_options options = fixture_options();
    options.shard_count = 1;
    options.keyspaces = BLITZDB_KEYSPACES_MAX;
    fixture_reopen(&options);
    for (unsigned i = 0; i < 6; i++)
        for (unsigned key = 0; key < 60; key++) { /* Keyspace i has 10 * i keys that expire. */
            blitzdb_set_options how = BLITZDB_SET_OPTIONS_INIT;
            how.ttl_ms = key < 10 * i ? 100000 : 0;
            cr_assert_eq(blitzdb_set_with(handle_of(keyspaces[i]), &key, sizeof key, "v", 1, &how),
                         BLITZDB_OK);
        }
    cr_assert_eq(blitzdb_flush_keyspace(handle_of(15)), BLITZDB_OK);

    int all[BLITZDB_KEYSPACES_MAX] = {0}, expiring[BLITZDB_KEYSPACES_MAX] = {0};
    for (unsigned i = 0; i < 2600; i++) {
        all[bzd_entry_keyspace(
            bzd_arena_at(the_shard()->arena, search(BLITZDB_EVICTION_ALLKEYS_RANDOM, 1).refs[0]))]++;
        expiring[bzd_entry_keyspace(
            bzd_arena_at(the_shard()->arena, search(BLITZDB_EVICTION_VOLATILE_RANDOM, 1).refs[0]))]++;
    }

    for (int i = 0; i < 6; i++) {
        cr_assert_leq(abs(all[keyspaces[i]] - (i == 2 ? 0 : 520)), 100, "keyspace %u", keyspaces[i]);
        cr_assert_leq(abs(expiring[keyspaces[i]] - (i == 2 ? 0 : 200 * i)), 100, "keyspace %u", keyspaces[i]);
    }
}

/** Searches for one victim and then skips `count` entries. Returns how many were skipped. */
static size_t search_and_skip(unsigned eviction, size_t count) {
    struct bzd_victims made = search(eviction, 1);
    cr_assert_not_null(made.skippable);
    bzd_rwlock_write_acquire(&the_shard()->lock);
    const size_t skipped = bzd_victim_skip(&made, count);
    bzd_rwlock_write_release(&the_shard()->lock);
    return skipped;
}

/* A round of skipping keeps the used entries, and each further round forgets the policy's share of them. */
Test(victim, skipping_ages_marks) {
    enum { USED = 8000, KEYS = 2 * USED };
    set_keys('a', USED, 0);
    set_keys('b', USED, 0);
    read_keys('a', USED);

    cr_assert_geq(search_and_skip(BLITZDB_EVICTION_ALLKEYS_LRU, KEYS), KEYS);
    const unsigned proven = count_marked();
    (void)search_and_skip(BLITZDB_EVICTION_ALLKEYS_LRU, KEYS);
    const unsigned after_lru = count_marked();
    (void)search_and_skip(BLITZDB_EVICTION_ALLKEYS_LFU, KEYS);

    cr_assert_gt(proven, USED * 85 / 100); /* A few slots of a table have no room for that mark. */
    cr_assert_float_eq((double)after_lru / proven, 0.75, 0.04);
    cr_assert_float_eq((double)count_marked() / after_lru, 0.875, 0.04);
}

/* The hand never skips a bucket with a collection, so the next search can still choose that key. */
Test(victim, skipping_stops_before_a_collection) {
    set_keys('a', 4000, 0);
    cr_assert_eq(blitzdb_hash_set(db, "hash", 4, "field", 5, "value", 5), BLITZDB_OK);

    cr_assert_lt(search_and_skip(BLITZDB_EVICTION_ALLKEYS_LRU, 4000), 1000);

    const struct bzd_table *table = &the_shard()->first.table;
    cr_assert(bzd_partition_may_have_anchor(&the_shard()->first, table->hand_bucket % table->bucket_count));
}
