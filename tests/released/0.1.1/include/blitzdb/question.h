#ifndef BLITZDB_QUESTION_H
#define BLITZDB_QUESTION_H 
#include <blitzdb/index.h>
#ifdef __cplusplus
extern "C" {
#endif
enum blitzdb_datum_kind {
    BLITZDB_DATUM_NONE = 0,
    BLITZDB_DATUM_INTEGER = 1,
    BLITZDB_DATUM_UNSIGNED = 2,
    BLITZDB_DATUM_REAL = 3,
    BLITZDB_DATUM_BYTES = 4,
};
typedef struct blitzdb_datum {
    uint32_t kind;
    int64_t integer;
    double real;
    blitzdb_bytes bytes;
} blitzdb_datum;
enum blitzdb_test {
    BLITZDB_TEST_EQUAL = 1,
    BLITZDB_TEST_RANGE = 2,
    BLITZDB_TEST_PREFIX = 3,
    BLITZDB_TEST_WITHIN = 4,
    BLITZDB_TEST_PRESENT = 5,
    BLITZDB_TEST_AND = 6,
    BLITZDB_TEST_OR = 7,
    BLITZDB_TEST_NOT = 8,
};
enum blitzdb_filter_flags {
    BLITZDB_FILTER_ABOVE = 1,
    BLITZDB_FILTER_BELOW = 2,
};
typedef struct blitzdb_filter {
    uint32_t test;
    uint32_t flags;
    const char *field;
    blitzdb_datum value;
    blitzdb_datum upper;
    const struct blitzdb_filter *parts;
    size_t part_count;
} blitzdb_filter;
enum blitzdb_column_kind {
    BLITZDB_COLUMN_FIELD = 0,
    BLITZDB_COLUMN_VALUE = 1,
    BLITZDB_COLUMN_DISTANCE = 2,
    BLITZDB_COLUMN_GROUP =
        3,
    BLITZDB_COLUMN_COUNT = 4,
    BLITZDB_COLUMN_SUM = 5,
    BLITZDB_COLUMN_LEAST = 6,
    BLITZDB_COLUMN_GREATEST = 7,
    BLITZDB_COLUMN_MEAN = 8,
};
typedef struct blitzdb_column {
    const char *field;
    uint32_t kind;
    int32_t order;
} blitzdb_column;
enum blitzdb_question_flags {
    BLITZDB_QUESTION_WHOLE_HASH = 1,
};
typedef int (*blitzdb_cancel_fn)(void *user);
typedef struct blitzdb_question {
    size_t struct_size;
    const char *index;
    const blitzdb_filter *filter;
    const blitzdb_column *columns;
    size_t column_count;
    uint64_t offset;
    uint64_t limit;
    blitzdb_bytes near;
    const char *near_field;
    uint64_t nearest;
    uint32_t timeout_ms;
    uint32_t flags;
    uint64_t effort;
    uint64_t *total_out;
    blitzdb_error *error;
    uint64_t max_memory_bytes;
    blitzdb_cancel_fn cancel;
    void *cancel_user;
} blitzdb_question;
#define BLITZDB_QUESTION_INIT BLITZDB_INIT(blitzdb_question)
typedef struct blitzdb_row {
    blitzdb_bytes key;
    const blitzdb_datum *columns;
    size_t column_count;
} blitzdb_row;
typedef int (*blitzdb_row_fn)(void *user, const blitzdb_row *row);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_ask(blitzdb *db, const blitzdb_question *question,
                                                         blitzdb_row_fn fn, void *user);
#ifdef __cplusplus
}
#endif
#endif
