/**
 * @file
 * @brief Counts the keys while another thread overwrites them. No key is added or removed, and none gains or
 * loses its expiry, so every count must be the same.
 */
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <string.h>

#include <blitzdb/blitzdb.h>

#include "expect.h"

enum { STRINGS = 16, HASHES = 8, KEYSPACES = 2, ROUNDS = 500, VALUE_MAX = 300, HOUR_MS = 3600000 };

static blitzdb *keyspaces[KEYSPACES];
static atomic_bool is_over;

/** Gives each string another size, so that it needs a new entry. Every second string has an expiry. */
static void overwrite_strings(blitzdb *db, uint32_t round) {
    char value[VALUE_MAX];
    memset(value, 'v', sizeof value);
    for (uint32_t key = 0; key < STRINGS; key++) {
        const blitzdb_set_options options = {sizeof options, .ttl_ms = key % 2 != 0 ? HOUR_MS : 0};
        check(blitzdb_set_with(db, &key, sizeof key, value, (round * 37 + key) % VALUE_MAX, &options), "set");
    }
}

/** Keyspace 0 has an index, for which every change of a hash makes a new entry. */
static void change_hashes(blitzdb *db, uint32_t round) {
    for (uint32_t key = STRINGS; key < STRINGS + HASHES; key++)
        check(blitzdb_hash_set(db, &key, sizeof key, "f", 1, round % 2 != 0 ? "a" : "b", 1), "set a field");
}

static void write_round(uint32_t round) {
    for (size_t i = 0; i < KEYSPACES; i++) {
        overwrite_strings(keyspaces[i], round);
        change_hashes(keyspaces[i], round);
    }
}

static void *write_on(void *unused) {
    for (uint32_t round = 1; round < ROUNDS; round++)
        write_round(round);
    is_over = true;
    return unused;
}

int main(void) {
    const blitzdb_options options = {.struct_size = sizeof options, .shard_count = 2};
    const blitzdb_field field = {.name = "f", .kind = BLITZDB_FIELD_WORD};
    const blitzdb_index index = {sizeof index, "i", BLITZDB_TYPE_HASH, .fields = &field, .field_count = 1};
    pthread_t writer;
    check(blitzdb_open(NULL, &options, &keyspaces[0]), "open");
    check(blitzdb_keyspace(keyspaces[0], 1, &keyspaces[1]), "select");
    check(blitzdb_index_create(keyspaces[0], &index, NULL), "create the index");
    write_round(0);
    expect(pthread_create(&writer, NULL, write_on, NULL) == 0, "start the writer");
    for (size_t i = 0; !is_over; i++) {
        uint64_t keys, expiring;
        check(blitzdb_count(keyspaces[i % KEYSPACES], &keys, &expiring), "count");
        expect(keys == STRINGS + HASHES, "the number of keys stays the same");
        expect(expiring == STRINGS / 2, "the number of expiring keys stays the same");
    }
    expect(pthread_join(writer, NULL) == 0, "join the writer");
    check(blitzdb_close(keyspaces[0]), "close");
    return 0;
}
