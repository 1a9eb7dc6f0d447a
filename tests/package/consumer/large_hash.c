/* Checks that an optimized library keeps the nodes of a tree up to date: a field of a hash with many pages
 * must expire. gcc has removed those updates without -fno-delete-null-pointer-checks. */
#include <stdio.h>

#include <blitzdb/blitzdb.h>

enum { FIELDS = 5000 };

static int64_t clock_ms = 1000000;

static int64_t read_clock(void *user) {
    (void)user;
    return clock_ms;
}

/** Returns the length of the hash after one of its fields has expired, or 0 if a call has failed. */
static uint64_t length_after_expiry(blitzdb *db) {
    const blitzdb_element field = {"1234", 4, NULL, 0, 0, 0};
    uint64_t length;
    int32_t result;
    for (int i = 0; i < FIELDS; i++) {
        char name[16];
        int size = snprintf(name, sizeof name, "%d", i);
        if (blitzdb_hash_set(db, "hash", 4, name, (size_t)size, "value", 5) != BLITZDB_OK)
            return 0;
    }
    if (blitzdb_hash_expire_at(db, "hash", 4, 1, &field, clock_ms + 1000, 0, &result, NULL) != BLITZDB_OK)
        return 0;
    clock_ms += 60000;
    for (int i = 0; i < 1000; i++)
        if (blitzdb_pump(db, NULL) != BLITZDB_OK)
            return 0;
    return blitzdb_collection_length(db, "hash", 4, BLITZDB_TYPE_HASH, &length) == BLITZDB_OK ? length : 0;
}

int main(void) {
    blitzdb_env env = *blitzdb_env_default();
    blitzdb_options options = BLITZDB_OPTIONS_INIT;
    blitzdb *db;
    env.now_ms = read_clock;
    options.env = &env;
    if (blitzdb_open(NULL, &options, &db) != BLITZDB_OK)
        return 1;
    uint64_t length = length_after_expiry(db);
    printf("%llu of %d fields are left.\n", (unsigned long long)length, FIELDS);
    return blitzdb_close(db) != BLITZDB_OK || length != FIELDS - 1;
}
