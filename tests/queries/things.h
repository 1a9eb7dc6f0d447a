/**
 * @file
 * @brief Things with fields of every kind, stored as structs or hashes, and their copy in plain arrays.
 *
 *     things.c     awkward values, random declarations, reading the copy without an index
 *     writes.c     every way to change a thing
 *     answers.c    what a query must answer, by going through the copy
 *     queries.c  random queries, and the comparison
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

/** All fields there are; `source` is the name in a hash. */
extern const blitzdb_field thing_fields[FIELDS];

/** A declaration. It follows from its seed, which is its note. */
struct schema {
    blitzdb_index index;
    blitzdb_field fields[FIELDS];
    uint64_t seed;
};

/** In a seed: the first field is unique. */
#define SCHEMA_UNIQUE (UINT64_C(1) << 63)

/** What a field or a column holds. */
struct cell {
    enum { ABSENT, NUMBER, BYTES } kind;
    bool ignores_case;
    double slack;       /**< what rounding may add or take */
    long double number; /**< holds every integer and double exactly */
    blitzdb_bytes bytes;
};

/** A key that belongs to an index. */
struct thing {
    char key[KEY_MAX];
    char *value;                  /**< the struct, or the values of the hash, ::VALUE_MAX apart */
    size_t size;                  /**< bytes of the struct, fields of the hash */
    blitzdb_bytes stored[FIELDS]; /**< as ::thing_fields; NULL: missing */
    struct cell cells[FIELDS];    /**< as the schema's fields */
};

/** The copy of all that belongs to an index. */
struct things {
    const struct schema *schema;
    struct thing *all;
    size_t count;
};

/** A row that is expected. */
struct row {
    const struct thing *thing;
    blitzdb_bytes key;
    struct cell cells[COLUMNS + 1]; /**< the last one is the distance for `nearest` */
    bool was_seen;
};

/** All rows, without offset and limit. */
struct answer {
    const blitzdb_query *query;
    struct row *rows; /**< by key or group */
    const struct row **ordered;
    size_t count;
    double slack; /**< the most in a column that orders */
};

/** Who changes things. */
struct writer {
    struct rng rng;
    unsigned keys;
    unsigned variety;     /**< different values; 0: any */
    unsigned struct_size; /**< of most; 0: ::THING_SIZE */
    int64_t now_ms;       /**< 0: nothing is given an expiry */
    bool may_pause;       /**< not if memory is refused for good: the end of the section would wait for it */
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
/** A value of a field as it stands in a struct or a hash; answers its size. */
size_t random_value(struct rng *rng, const blitzdb_field *field, uint32_t type, char value_out[VALUE_MAX]);
void schema_init(struct schema *schema, const char *name, uint64_t seed);
/** The place of a field of a hash in ::thing_fields, or ::FIELDS. */
size_t thing_source(blitzdb_bytes name);
void thing_point(const struct cell *cell, uint32_t type, double point_out[2]);
struct things things_read(blitzdb *db, const struct schema *schema, unsigned keys);
void things_free(struct things *things);
/** Ends the program unless the keys in order are those that plain reads find. */
void things_compare_order(blitzdb *db, unsigned keys);

/** Stores a whole struct or hash. */
blitzdb_status write_thing(struct writer *writer, blitzdb *db, unsigned number);
/** A call, a batch or a transaction, which is done or refused as a whole. */
blitzdb_status write_atom(struct writer *writer, blitzdb *const spaces[SPACES]);
/** A section of some atoms. A tentative one may be discarded, and calls `meanwhile` in its pauses. */
blitzdb_status write_section(struct writer *writer, blitzdb *db, unsigned atoms, void (*meanwhile)(void));

struct cell cell_of(const blitzdb_datum *datum);
bool cells_agree(const struct cell *expected, const struct cell *found, double slack);
bool things_have_duplicate(const struct things *things);
/** Raises `nearest` until no tie decides which keys count. */
struct answer answer_of(const struct things *things, blitzdb_query *query);
struct row *answer_find(const struct answer *answer, const struct row *row);
/** Whether a row may stand at a place; rows that differ by rounding may change places. */
bool answer_has_at(const struct answer *answer, const struct row *row, size_t place);

/** Asks a random query, and ends the program at a wrong row. `meanwhile`, or NULL, runs between rows. */
blitzdb_status ask_and_compare(struct rng *rng, blitzdb *db, const struct things *things,
                               void (*meanwhile)(void));

#endif
