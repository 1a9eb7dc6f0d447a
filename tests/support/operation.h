/**
 * @file
 * @brief One writing call of the public API as data, so that the same call can be made on a database and on
 * the model, printed, and made again.
 *
 * An operation is a kind and up to ::OPERATION_STEPS_MAX steps; a step changes one key. A single call has one
 * step, a batch and a transaction have several. Operations are plain values: copy them, compare them, keep
 * them.
 */
#ifndef BLITZDB_TESTS_OPERATION_H
#define BLITZDB_TESTS_OPERATION_H

#include <stdio.h>
#include <string.h>

#include "model.h"
#include "rng.h"

/** Most steps of a batch or transaction. */
#define OPERATION_STEPS_MAX 4
/** Room for the text of a key and for the pattern of a value. */
#define OPERATION_TEXT_MAX 24

/** The value that a set on condition of equality expects. */
#define OPERATION_EXPECTED "expected"

/** Types of collections, from ::BLITZDB_TYPE_HASH on. */
#define OPERATION_TYPES 4
/** Those, streams and JSON documents. */
#define OPERATION_ALL_TYPES 6
/** An element is a number in decimal; from this one on, filled up with dots to as many bytes as it says. */
#define OPERATION_LONG 240
/** The move of a list element of this size is logged as a COPY_ELEMENT record. */
#define OPERATION_REFERENCED 800

/** What a step does to its key. */
enum step_kind {
    STEP_SET,
    STEP_DEL,
    STEP_INCREMENT,
    STEP_INCREMENT_DOUBLE,
    STEP_APPEND,
    STEP_SET_RANGE, /**< `number` is the offset */
    STEP_EXPIRE,
    STEP_EXPIRE_AT,
    STEP_PERSIST,
    STEP_CHECK_PRESENT,
    STEP_CHECK_ABSENT,
    STEP_ADD,    /**< the first of those on collections; step_takes() tells their types */
    STEP_REMOVE, /**< of a list: all that are equal to the first element */
    STEP_RAISE,  /**< increments the first element */
    STEP_EXPIRE_FIELDS,
    STEP_PUSH,    /**< at the head */
    STEP_REPLACE, /**< the first element takes the `count`-th place */
    STEP_CUT,     /**< `first` and `count` are ranks; a stream keeps `first` entries */
    STEP_GROUP,   /**< makes the group of a stream, which the next three need */
    STEP_DELIVER,
    STEP_CLAIM,
    STEP_ACKNOWLEDGE,
    STEP_SET_ROOT, /**< replaces a JSON document; operation_json.c says what the other steps do to one */
    STEP_CONCAT,
    STEP_STORE, /**< a value of the elements; the first that no batch or transaction takes */
    STEP_MOVE,  /**< the first element, or the head of a list; the first that has another key */
    STEP_COPY,
    STEP_RENAME,
    STEP_UNITE, /**< the other key gets the union of both */
    STEP_KINDS,
};

/** A change of one key. */
struct step {
    enum step_kind kind;
    unsigned keyspace;
    char key[OPERATION_TEXT_MAX];
    char text[OPERATION_TEXT_MAX]; /**< value or data: repeated up to `value_size` bytes */
    size_t value_size;
    int64_t number;        /**< increment (in quarters for a double), or time to live of a set or an expiry */
    int64_t expire_at_ms;  /**< of a set or an expiry; 0: never */
    uint32_t condition;    /**< of a set: ::blitzdb_condition */
    bool keep_ttl;         /**< of a set */
    unsigned flags;        /**< of an expiry: ::blitzdb_expire_flags, not in a batch or transaction */
    uint32_t type;         /**< of a collection */
    unsigned first, count; /**< its elements, at least one; fields get `text`, a number, and the expiry */
    unsigned other_keyspace;
    char other[OPERATION_TEXT_MAX];
};

/** What kind of call it is. */
enum operation_kind {
    OPERATION_SINGLE, /**< the call of its one step */
    OPERATION_BATCH,
    OPERATION_TXN,
    OPERATION_SECTION, /**< the single calls of all steps in one section; their answers do not matter */
    OPERATION_ABORTED_TXN,
    OPERATION_FLUSH_KEYSPACE, /**< the keyspace of step 0 */
    OPERATION_FLUSH_ALL,
    OPERATION_SWAP_KEYSPACES, /**< those of the steps 0 and 1 */
    OPERATION_SNAPSHOT,
    OPERATION_SYNC,
    OPERATION_WRITE_OUT,
    OPERATION_PUMP,
    OPERATION_KINDS,
};

/** One call. */
struct operation {
    enum operation_kind kind;
    uint32_t durability; /**< ::blitzdb_durability of a single set, a batch or a transaction */
    size_t step_count;
    struct step steps[OPERATION_STEPS_MAX];
    bool is_optimistic; /**< a section or an aborted transaction is made as an optimistic transaction */
    unsigned pauses;    /**< a bit for each step after which that transaction pauses */
};

/** A call with one step, whose value is the text; an increment adds 7. Change what should be different. */
struct operation operation_single(enum step_kind kind, unsigned keyspace, const char *key, const char *text);

/** A write of a text at an offset of a string in keyspace 0. */
struct operation operation_range(const char *key, size_t offset, const char *text);

/** A copy or rename of a key of any type in keyspace 0. */
struct operation operation_between(enum step_kind kind, const char *key, const char *other);

/** The same call with a value of another size. */
struct operation operation_sized(struct operation operation, size_t value_size);

/** A batch or transaction of the first steps of two operations. */
struct operation operation_joined(enum operation_kind kind, struct operation first, struct operation second);

/** A step on the key "h0", "s0", "z0", "l0", "x0" or "j0", as the type says; the other key ends in 1. */
struct operation operation_elements(enum step_kind kind, uint32_t type, unsigned first, unsigned count);

/** The same with four elements that take two PART records. */
struct operation operation_large(enum step_kind kind, uint32_t type);

/** A batch, transaction or section with the same step for each type. */
struct operation operation_each_type(enum operation_kind kind, enum step_kind step, unsigned first,
                                     unsigned count);

/** A batch, transaction or section that gives a stream a group and two entries, and delivers one. */
struct operation operation_queue(enum operation_kind kind);

/** A batch, transaction or section that writes a JSON document of several pieces, and changes three of them.
 */
struct operation operation_document(enum operation_kind kind);

/**
 * A section that pushes two elements onto the list "l0", moves up to two elements to "l1", and rotates "l1".
 * The elements have `size` bytes or one more.
 */
struct operation operation_moves(unsigned size);

/** Makes the call; `db` is the handle of keyspace 0. */
blitzdb_status operation_run(blitzdb *db, const struct operation *operation);

/** Whether a status says that a call did what its keys allowed. */
bool operation_is_answer(blitzdb_status status);

/** Makes the same call on the model and answers what the database must answer. */
blitzdb_status operation_apply(struct model *model, const struct operation *operation, int64_t now_ms);

/** Writes the value of a step out in full; release it with free(). */
uint8_t *operation_value(const struct step *step);

/** Whether the call writes: after an acknowledged write in mode always, it is on disk. */
bool operation_is_write(const struct operation *operation);

/** An operation drawn at random; few keys, so that operations meet. */
struct operation operation_random(struct rng *rng, int64_t now_ms);

/** Prints an operation in one line. */
void operation_print(const struct operation *operation, FILE *out);

/* Steps on collections */

static inline blitzdb_key step_key(const struct step *step) {
    return (blitzdb_key){step->key, strlen(step->key), step->keyspace};
}

static inline blitzdb_key step_other(const struct step *step) {
    return (blitzdb_key){step->other, strlen(step->other), step->other_keyspace};
}

static inline char operation_initial(uint32_t type) {
    return "hszlxj"[type - BLITZDB_TYPE_HASH];
}

bool step_takes(enum step_kind kind, uint32_t type);
/** Release them with free(). */
blitzdb_element *step_elements(const struct step *step);
/** `db` is a handle of any kind for the keyspace of the step. */
blitzdb_status step_run_elements(blitzdb *db, const struct step *step);
blitzdb_status step_apply_elements(struct model *model, const struct step *step, int64_t now_ms);

/* Their parts for streams. STEP_ADD makes one entry of all elements, STEP_STORE one of each, and the group.
 */

blitzdb_status step_fill_stream(blitzdb *value, const struct step *step, const blitzdb_element *fields);
blitzdb_status step_run_stream(blitzdb *db, const struct step *step, const blitzdb_element *fields);
blitzdb_status step_apply_stream(struct model_entry *rows, const struct step *step,
                                 const blitzdb_element *fields, int64_t now_ms);

/* Their parts for JSON documents. STEP_STORE fills the handle of a value. */

blitzdb_status step_run_json(blitzdb *db, const struct step *step, const blitzdb_element *elements);
blitzdb_status step_apply_json(struct model_entry *rows, const struct step *step,
                               const blitzdb_element *elements);

#endif
