/* Repeats a call that should be short, so that instructions.sh can count its instructions: instructions
 * get|set|mget|new|del|batch COUNT [DIR]
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "blitzdb.h"

enum { KEYS = 50000, KEY_SIZE = 16, VALUE_SIZE = 64, AT_ONCE = 16 };

static char names[KEYS + AT_ONCE][KEY_SIZE + 1];

static int get(blitzdb *db, const char *key) {
    char value[VALUE_SIZE];
    size_t size;
    return blitzdb_get(db, key, KEY_SIZE, value, sizeof value, &size);
}

static int set(blitzdb *db, const char *key) {
    static const char value[VALUE_SIZE];
    return blitzdb_set(db, key, KEY_SIZE, value, sizeof value);
}

static int get_many(blitzdb *db, const char *key) {
    static char values[AT_ONCE][VALUE_SIZE];
    const void *keys[AT_ONCE];
    void *buffers[AT_ONCE];
    size_t key_sizes[AT_ONCE];
    size_t buffer_sizes[AT_ONCE];
    size_t sizes[AT_ONCE];
    blitzdb_status statuses[AT_ONCE];
    for (size_t i = 0; i < AT_ONCE; i++) {
        keys[i] = key + i * sizeof names[0];
        key_sizes[i] = KEY_SIZE;
        buffers[i] = values[i];
        buffer_sizes[i] = VALUE_SIZE;
    }
    return blitzdb_mget(db, AT_ONCE, keys, key_sizes, buffers, buffer_sizes, sizes, statuses);
}

static int set_new(blitzdb *db, const char *key) {
    char other[KEY_SIZE];
    memcpy(other, key, KEY_SIZE);
    other[0] = 'n';
    return set(db, other);
}

static int del(blitzdb *db, const char *key) {
    return blitzdb_del(db, key, KEY_SIZE);
}

static int set_many(blitzdb *db, const char *key) {
    static const char value[VALUE_SIZE];
    static blitzdb_batch *batch;
    int status = batch == NULL ? blitzdb_batch_create(db, &batch) : BLITZDB_OK;
    for (size_t i = 0; i < AT_ONCE && status == BLITZDB_OK; i++)
        status = blitzdb_batch_set(batch, key + i * sizeof names[0], KEY_SIZE, value, sizeof value, NULL);
    if (status == BLITZDB_OK)
        status = blitzdb_batch_commit(batch, BLITZDB_DURABILITY_DEFAULT, NULL);
    blitzdb_batch_clear(batch);
    return status;
}

static const struct {
    const char *name;
    int (*run)(blitzdb *db, const char *key);
} calls[] = {{"get", get},     {"set", set}, {"mget", get_many},
             {"new", set_new}, {"del", del}, {"batch", set_many}};

int main(int argc, char **argv) {
    blitzdb *db;
    blitzdb_options options = BLITZDB_OPTIONS_INIT;
    if (argc > 3)
        options.background = BLITZDB_BACKGROUND_THREAD;
    if (argc < 3 || blitzdb_open(argv[3], &options, &db) != BLITZDB_OK)
        return 2;
    size_t call = 0;
    while (strcmp(calls[call].name, argv[1]) != 0)
        if (++call == sizeof calls / sizeof calls[0])
            return 2;
    int failures = 0;
    for (size_t i = 0; i < KEYS + AT_ONCE; i++) {
        snprintf(names[i], sizeof names[i], "%016zx", i);
        failures += set(db, names[i]) != BLITZDB_OK;
    }
    long count = atol(argv[2]);
    for (long i = 0; i < count; i++)
        failures += calls[call].run(db, names[i % KEYS]) != BLITZDB_OK;
    failures += blitzdb_close(db) != BLITZDB_OK;
    return failures != 0;
}
