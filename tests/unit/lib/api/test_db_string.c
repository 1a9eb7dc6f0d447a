/* GET and SET by their short paths: whatever they leave to the general calls, nobody can tell which it was.
 */
#include <stdio.h>

#include "db_fixture.h"
#include "rng.h"

enum { KEYS_MAX = 64, KEY_MAX = 300, VALUE_MAX = 300 };

/** Without a log: with one, a SET has more to do than its short path does. */
static void open_in_memory(void) {
    disk = mem_env_create(1);
    blitzdb_options options = fixture_options();
    cr_assert_eq(blitzdb_open(NULL, &options, &db), BLITZDB_OK);
}

TestSuite(db_string, .init = open_in_memory, .fini = fixture_close, .timeout = 60);

/** What a key ought to have. */
struct expected {
    char key[KEY_MAX];
    size_t key_size;
    char value[VALUE_MAX];
    size_t value_size;
    bool is_there;
};

static void fill_bytes(struct rng *rng, char *to, size_t size) {
    for (size_t i = 0; i < size; i++)
        to[i] = (char)rng_below(rng, 256);
}

/** Every size around those of names, and some up to what needs more than a byte. */
static size_t size_of_pair(size_t pair) {
    return pair < 16 ? 3 + pair : 19 + (pair - 16) * 17;
}

/** Two keys of the same size differ in one byte, anywhere. */
static void invent_keys(struct rng *rng, struct expected *keys) {
    for (size_t i = 0; i < KEYS_MAX; i++) {
        keys[i] = (struct expected){.key_size = size_of_pair(i / 2)};
        if (i % 2 == 0)
            fill_bytes(rng, keys[i].key, keys[i].key_size);
        else
            memcpy(keys[i].key, keys[i - 1].key, keys[i].key_size);
        keys[i].key[rng_below(rng, keys[i].key_size)] ^= (char)(1 + i);
    }
}

/** As blitzdb_get(), by the call for many keys. */
static blitzdb_status get_among_many(blitzdb *handle, const void *key, size_t key_size, void *buffer,
                                     size_t room, size_t *size_out) {
    blitzdb_status status;
    cr_assert_eq(blitzdb_mget(handle, 1, &key, &key_size, &buffer, &room, size_out, &status), BLITZDB_OK);
    return status;
}

static void check_get(blitzdb *handle, const struct expected *key, size_t room) {
    char buffer[VALUE_MAX + 1];
    size_t size = 12345;
    memset(buffer, '#', sizeof buffer);
    blitzdb_status status =
        (room % 2 == 0 ? blitzdb_get : get_among_many)(handle, key->key, key->key_size, buffer, room, &size);
    if (!key->is_there) {
        cr_assert_eq(status, BLITZDB_NOT_FOUND);
        return;
    }
    size_t copied = key->value_size < room ? key->value_size : room;
    cr_assert_eq(status, key->value_size <= room ? BLITZDB_OK : BLITZDB_BUFFER_TOO_SMALL);
    cr_assert_eq(size, key->value_size);
    cr_assert_eq(memcmp(buffer, key->value, copied), 0);
    cr_assert_eq(buffer[copied], '#', "nothing is written behind the value");
}

/** Sets a value, half of the time one as long as the present one; sometimes it expires later. */
static void change(blitzdb *handle, struct rng *rng, struct expected *key) {
    if (!key->is_there || rng_below(rng, 2) == 0)
        key->value_size = rng_below(rng, rng_below(rng, 4) == 0 ? VALUE_MAX : 80);
    fill_bytes(rng, key->value, key->value_size);
    key->is_there = true;
    cr_assert_eq(blitzdb_set(handle, key->key, key->key_size, key->value, key->value_size), BLITZDB_OK);
    if (rng_below(rng, 8) == 0)
        cr_assert_eq(blitzdb_expire(handle, key->key, key->key_size, 1000000), BLITZDB_OK);
}

static void remove_key(blitzdb *handle, struct expected *key) {
    cr_assert_eq(blitzdb_del(handle, key->key, key->key_size),
                 key->is_there ? BLITZDB_OK : BLITZDB_NOT_FOUND);
    key->is_there = false;
}

/** Returns what all keys have in the end. */
static const struct expected *use_at_random(void) {
    static struct expected keys[KEYS_MAX];
    uint64_t seed = rng_seed(NULL);
    fprintf(stderr, "db_string: TEST_SEED=%llu\n", (unsigned long long)seed);
    struct rng rng = {seed};
    invent_keys(&rng, keys);
    for (unsigned step = 0; step < 20000; step++) {
        struct expected *key = &keys[rng_below(&rng, KEYS_MAX)];
        uint64_t what = rng_below(&rng, 8);
        if (what == 0)
            remove_key(db, key);
        else if (what < 4)
            change(db, &rng, key);
        else
            check_get(db, key, rng_below(&rng, VALUE_MAX));
    }
    return keys;
}

/* Keys and values of every size. */
Test(db_string, agrees_with_a_model) {
    use_at_random();
}

/* What the short path has logged is read back as any record is. */
Test(db_string, agrees_with_a_model_and_logs) {
    blitzdb_options options = fixture_options();
    fixture_reopen(&options);
    const struct expected *keys = use_at_random();

    fixture_reopen(&options);

    for (size_t i = 0; i < KEYS_MAX; i++)
        check_get(db, &keys[i], VALUE_MAX);
}

/* The thread's syncs are not enough for a handle that asks for more. */
Test(db_string, syncs_for_a_handle_that_always_does) {
    blitzdb_options options = fixture_options();
    options.background = BLITZDB_BACKGROUND_THREAD;
    fixture_reopen(&options);
    blitzdb *always;
    cr_assert_eq(blitzdb_with_durability(db, BLITZDB_DURABILITY_ALWAYS, &always), BLITZDB_OK);
    cr_assert_eq(set_text(db, "session:1", "old"), BLITZDB_OK);

    cr_assert_eq(set_text(always, "session:1", "new"), BLITZDB_OK);

    cr_assert_eq(blitzdb_durable_position(db), blitzdb_log_position(db));
}

/* Under a memory limit entries are marked as used, and values of the same size are written over. */
Test(db_string, agrees_with_a_model_under_a_limit) {
    cr_assert_eq(blitzdb_set_memory_limit(db, 64 << 20, BLITZDB_EVICTION_ALLKEYS_LRU), BLITZDB_OK);
    use_at_random();
}

/* A short key and its value, as the short path likes them best. */
#define KEY "session:00000001", 16

static void expect_value(blitzdb *handle, const char *value) {
    char buffer[16];
    size_t size;
    cr_assert_eq(blitzdb_get(handle, KEY, buffer, sizeof buffer, &size), BLITZDB_OK);
    cr_assert_eq(size, strlen(value));
    cr_assert_eq(memcmp(buffer, value, size), 0);
}

/* A value is read and written in the keyspace that its number means now. */
Test(db_string, follows_exchanged_keyspaces) {
    blitzdb *second;
    cr_assert_eq(blitzdb_keyspace(db, 5, &second), BLITZDB_OK);
    cr_assert_eq(blitzdb_set(db, KEY, "first", 5), BLITZDB_OK);
    cr_assert_eq(blitzdb_set(second, KEY, "other", 5), BLITZDB_OK);
    expect_value(db, "first");

    cr_assert_eq(blitzdb_swap_keyspaces(db, 0, 5), BLITZDB_OK);

    expect_value(db, "other");
    expect_value(second, "first");
    cr_assert_eq(blitzdb_set(db, KEY, "OTHER", 5), BLITZDB_OK);
    expect_value(db, "OTHER");
    expect_value(second, "first");
}

/* Writing over a value is a change for who watches the key, and is counted. */
Test(db_string, overwriting_is_noticed) {
    blitzdb_watch *watch;
    blitzdb_section *section;
    blitzdb_section_options options = BLITZDB_SECTION_OPTIONS_INIT;
    blitzdb_stats_info stats = BLITZDB_STATS_INFO_INIT;
    cr_assert_eq(blitzdb_set(db, KEY, "value", 5), BLITZDB_OK);
    cr_assert_eq(blitzdb_watch_create(db, KEY, &watch), BLITZDB_OK);
    cr_assert_eq(blitzdb_stats(db, &stats), BLITZDB_OK);
    uint64_t writes = stats.writes;

    cr_assert_eq(blitzdb_set(db, KEY, "other", 5), BLITZDB_OK);

    options.watches = &watch;
    options.watch_count = 1;
    cr_assert_eq(blitzdb_section_begin(db, &options, &section), BLITZDB_CONDITION_FAILED);
    cr_assert_eq(blitzdb_stats(db, &stats), BLITZDB_OK);
    cr_assert_eq(stats.writes, writes + 1);
    blitzdb_watch_destroy(watch);
}

/* An expired value is not there, whatever its size. */
Test(db_string, expired_is_absent) {
    char buffer[16];
    size_t size;
    cr_assert_eq(blitzdb_set(db, KEY, "value", 5), BLITZDB_OK);
    cr_assert_eq(blitzdb_expire(db, KEY, 100), BLITZDB_OK);
    expect_value(db, "value");

    mem_env_advance_ms(disk, 101);

    cr_assert_eq(blitzdb_get(db, KEY, buffer, sizeof buffer, &size), BLITZDB_NOT_FOUND);
}

/* What cannot be: no handle, no key, no room for the answer. */
Test(db_string, refuses_what_is_missing) {
    char buffer[16];
    size_t size;
    cr_assert_eq(blitzdb_get(NULL, KEY, buffer, sizeof buffer, &size), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_get(db, NULL, 16, buffer, sizeof buffer, &size), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_get(db, KEY, NULL, 16, &size), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_set(NULL, KEY, "value", 5), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_set(db, NULL, 16, "value", 5), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_set(db, KEY, NULL, 5), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_set(db, KEY, "value", 5), BLITZDB_OK);
    cr_assert_eq(blitzdb_get(db, KEY, buffer, sizeof buffer, NULL), BLITZDB_OK);
}

/* Among so many keys of one size, some share a bucket and a tag, and others are in overflow nodes. */
Test(db_string, tells_keys_with_the_same_tag_apart) {
    enum { KEY_COUNT = 5000 };
    char key[KEY_MAX] = {0};
    for (size_t key_size = 16; key_size <= 48; key_size += 32) {
        for (uint32_t number = 0; number < KEY_COUNT; number++) {
            memcpy(key, &number, sizeof number);
            cr_assert_eq(blitzdb_set(db, key, key_size, &number, sizeof number), BLITZDB_OK);
        }
        for (uint32_t number = 0; number < 2 * KEY_COUNT; number++) {
            uint32_t value = number;
            size_t size;
            memcpy(key, &number, sizeof number);
            cr_assert_eq(blitzdb_get(db, key, key_size, &value, sizeof value, &size),
                         number < KEY_COUNT ? BLITZDB_OK : BLITZDB_NOT_FOUND);
            cr_assert_eq(value, number);
        }
    }
}
