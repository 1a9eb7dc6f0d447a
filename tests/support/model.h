/**
 * @file
 * @brief The model: a plain sorted array that does what the database should do, written to be obvious.
 *
 * An entry is (keyspace, key) -> (value or rows, expire_at_ms); the array is sorted by keyspace, then by key.
 * The model knows no clock: entries stay until they are deleted, and the functions that care take the time as
 * argument. A model is used by one thread at a time. Everything is copied in; model_deinit() releases it.
 * When memory runs out the program ends: it is a test.
 */
#ifndef BLITZDB_TESTS_MODEL_H
#define BLITZDB_TESTS_MODEL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <blitzdb/blitzdb.h>

/** Stands for bytes of any length: the first of them, and a checksum of the rest. */
struct model_text {
    char head[16];
    uint32_t size;
    uint32_t sum;
};

/** One element of a collection. */
struct model_row {
    struct model_text name, value;
    double score;
    int64_t expire_at_ms;
};

/** One entry; owned by the model. */
struct model_entry {
    unsigned keyspace;
    uint8_t *key;
    size_t key_size;
    uint8_t *value;
    size_t value_size;
    int64_t expire_at_ms; /**< Unix time in milliseconds, 0: never */
    uint32_t collection;  /**< its ::blitzdb_type, 0 for a string; without a live row it counts as expired */
    struct model_row *rows; /**< of a list or a document in its order, of the others by score and name */
    size_t row_count;
};

/** The model; all zero is an empty one. */
struct model {
    struct model_entry *entries;
    size_t count;
    size_t capacity;
};

/** Releases the entries; the model is empty and usable afterwards. */
void model_deinit(struct model *model);

/** Makes `to` a copy of `from`; what was in it is released. */
void model_copy(struct model *to, const struct model *from);

/** Sets a key; replaces value and expiry. */
void model_set(struct model *model, const blitzdb_key *key, const void *value, size_t value_size,
               int64_t expire_at_ms);

/** Gives a key what an entry has, which may be one of the same model. */
void model_put(struct model *model, const blitzdb_key *key, const struct model_entry *entry);

/** Deletes a key and tells whether it was there. */
bool model_del(struct model *model, const blitzdb_key *key);

/** Finds an entry that is not expired at `now_ms`, or NULL. It is valid until the next change. */
struct model_entry *model_find(struct model *model, const blitzdb_key *key, int64_t now_ms);

/** Removes every entry that is expired at `now_ms`. */
void model_drop_expired(struct model *model, int64_t now_ms);

/** Removes every key of one keyspace. */
void model_flush_keyspace(struct model *model, unsigned keyspace);

/** Exchanges two keyspaces. */
void model_swap_keyspaces(struct model *model, unsigned first, unsigned second);

/** Tells whether both hold the same entries, with the same values and expiries, ignoring expired ones. */
bool model_equal(const struct model *left, const struct model *right, int64_t now_ms);

/** Makes the model what a walk over all keyspaces of the database shows; answers the first failing status. */
blitzdb_status model_read_database(struct model *model, blitzdb *db);

/** Completes the entries that a walk has shown without a value. */
blitzdb_status model_read_collections(struct model *model, blitzdb *db);

/** Tells whether a walk over the database shows what the model holds, ignoring what is expired. */
bool model_matches(const struct model *model, blitzdb *db, int64_t now_ms);

/** Prints the entries to standard error, one per line, for the report of a failure. */
void model_print(const struct model *model, const char *title);

static inline bool model_is_past(int64_t expire_at_ms, int64_t now_ms) {
    return expire_at_ms != 0 && expire_at_ms <= now_ms;
}

/* The rows of one entry */

struct model_text model_text_of(const void *bytes, size_t size);
struct model_row model_row_of(const blitzdb_element *element);
void model_rows_insert(struct model_entry *entry, size_t index, struct model_row row);
void model_rows_remove(struct model_entry *entry, size_t index);
void model_rows_sort(struct model_entry *entry);
/** The first from `index` on that has not expired, or their count. */
size_t model_rows_next(const struct model_entry *entry, size_t index, int64_t now_ms);
/** The same type and the same rows, but for expired ones. */
bool model_rows_equal(const struct model_entry *left, const struct model_entry *right, int64_t now_ms);
/** Gives an entry without rows the type and the rows that its key has behind a handle. */
blitzdb_status model_rows_read(struct model_entry *entry, blitzdb *db);
/** Its part for streams; operation_streams.c says what their rows are. */
blitzdb_status model_stream_read(struct model_entry *rows, blitzdb *db);
/** Its part for JSON documents; operation_json.c says what their rows are. */
blitzdb_status model_json_read(struct model_entry *rows, blitzdb *db);
/** A line for each: type, name, value, score, expiry. */
void model_rows_print(const struct model_entry *entry, FILE *out);

#endif
