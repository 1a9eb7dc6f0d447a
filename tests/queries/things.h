/**
 * @file
 * @brief The test data. A *thing* has fields of every kind, is stored as a struct or a hash, and has a copy
 * in plain arrays.
 *
 *     things.c     edge-case values, random declarations, reading the copy without an index
 *     writes.c     every way to change a thing
 *     results.c    the expected result of a query, computed from the copy
 *     queries.c    random queries, and the comparison
 */
#ifndef BLITZDB_TESTS_THINGS_H
#define BLITZDB_TESTS_THINGS_H

#include <stdbool.h>
#include <string.h>

#include <blitzdb/blitzdb.h>

#include "expect.h"
#include "rng.h"

#define OK(call) check(call, #call)
#define COUNT(array) (sizeof(array) / sizeof *(array))
#define ONE_OF(rng, array) (array)[rng_below(rng, COUNT(array))]

enum { SPACES = 2, FIELDS = 12, DIMENSIONS = 5, VALUE_MAX = 96, THING_SIZE = 183, COLUMNS = 4, KEY_MAX = 48 };

/** All fields of a thing. `source` is the name in a hash. */
extern const blitzdb_field thing_fields[FIELDS];

/** A declaration. It is generated from its seed, which is stored as its note. */
struct schema {
    blitzdb_index index;
    blitzdb_field fields[FIELDS];
    uint64_t seed;
};

/** This bit of a seed makes the first field unique. */
#define SCHEMA_UNIQUE (UINT64_C(1) << 63)

/** The value of a field or a column. */
struct cell {
    enum { ABSENT, NUMBER, BYTES } kind;
    bool ignores_case;
    double slack;       /**< the possible rounding error */
    long double number; /**< holds every integer and double exactly */
    blitzdb_bytes bytes;
};

/** A key that belongs to an index. */
struct thing {
    char key[KEY_MAX];
    char *value;                  /**< the struct, or the values of the hash, ::VALUE_MAX apart */
    size_t size;                  /**< the bytes of the struct, or the fields of the hash */
    blitzdb_bytes stored[FIELDS]; /**< indexed like ::thing_fields; NULL if missing */
    struct cell cells[FIELDS];    /**< indexed like the schema's fields */
};

/** The copy of all keys that belong to an index. */
struct things {
    const struct schema *schema;
    struct thing *all;
    size_t count;
};

/** An expected row. */
struct row {
    const struct thing *thing;
    blitzdb_bytes key;
    struct cell cells[COLUMNS + 1]; /**< the last one is the distance for `nearest` */
    bool was_seen;
};

/** All rows, without offset and limit. */
struct answer {
    const blitzdb_query *query;
    struct row *rows; /**< sorted by key or group */
    const struct row **ordered;
    size_t count;
    double slack; /**< the greatest slack in a sort column */
};

/** The state of a generator of random writes. */
struct writer {
    struct rng rng;
    unsigned keys;
    unsigned variety;     /**< the number of different values; 0 for no limit */
    unsigned struct_size; /**< the size of most structs; 0 means ::THING_SIZE */
    int64_t now_ms;       /**< with 0, nothing gets an expiry */
    /** false if allocations fail permanently, because the end of the section would wait for memory */
    bool may_pause;
};

static inline bool one_in(struct rng *rng, uint64_t count) {
    return rng_below(rng, count) == 0;
}

static inline blitzdb *space_of(blitzdb *db, unsigned space) {
    OK(blitzdb_keyspace(db, space, &db));
    return db;
}

void *zeroed(size_t count, size_t size);
size_t thing_key(unsigned number, char key_out[KEY_MAX]);
blitzdb_datum random_number(struct rng *rng);
/** Generates the value of a field as a struct or a hash stores it, and returns its size. */
size_t random_value(struct rng *rng, const blitzdb_field *field, uint32_t type, char value_out[VALUE_MAX]);
void schema_init(struct schema *schema, const char *name, uint64_t seed);
/** Returns the index of a hash field in ::thing_fields, or ::FIELDS. */
size_t thing_source(blitzdb_bytes name);
void thing_point(const struct cell *cell, uint32_t type, double point_out[2]);
struct things things_read(blitzdb *db, const struct schema *schema, unsigned keys);
void things_free(struct things *things);
/** Ends the program unless the keys in order are those that plain reads find. */
void things_compare_order(blitzdb *db, unsigned keys);

/** Stores a whole struct or hash. */
blitzdb_status write_thing(struct writer *writer, blitzdb *db, unsigned number);
/** Makes one atomic write: a call, a batch or a transaction. */
blitzdb_status write_atom(struct writer *writer, blitzdb *const spaces[SPACES]);
/** Runs a section of several atomic writes. An optimistic one may be rolled back, and calls `meanwhile` in
 * its pauses. */
blitzdb_status write_section(struct writer *writer, blitzdb *db, unsigned atoms, void (*meanwhile)(void));

struct cell cell_of(const blitzdb_datum *datum);
bool cells_agree(const struct cell *expected, const struct cell *found, double slack);
bool things_have_duplicate(const struct things *things);
/** Computes the expected result. It raises `nearest` until no tie decides which keys are included. */
struct answer answer_of(const struct things *things, blitzdb_query *query);
struct row *answer_find(const struct answer *answer, const struct row *row);
/** Returns true if a row may be at this position. Rows that differ only by rounding may swap positions. */
bool answer_has_at(const struct answer *answer, const struct row *row, size_t place);

/** Executes a random query, and ends the program at a wrong row. `meanwhile` runs between rows, unless it is
 * NULL. */
blitzdb_status ask_and_compare(struct rng *rng, blitzdb *db, const struct things *things,
                               void (*meanwhile)(void));

#endif
