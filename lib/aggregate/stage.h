/**
 * @file
 * @brief The stages that execute the steps of a pipeline, and the rows that pass between them.
 *
 *     query -> APPLY, FILTER, LIMIT ... -> GROUP or SORT -> APPLY, FILTER, LIMIT ... -> callback
 *
 * The stages process one row at a time. The current row is stored in a schema, which all stages up to the
 * next GROUP share, and its strings are valid only until the next row. GROUP and SORT copy what they need,
 * and emit their rows when their input has ended. All memory comes from the arena of the query's execution.
 */
#ifndef BZD_STAGE_H
#define BZD_STAGE_H

#include "expression/evaluation.h"
#include "query/execution.h"

/**
 * Before the first GROUP, each row represents a key. Such a row has two fixed slots before its 128
 * properties: one for the key, and one for the list of all fields of a hash.
 */
enum { BZD_SLOT_KEY, BZD_SLOT_HASH, BZD_SLOTS_MAX = 130 };

/** Where the value of a property comes from. */
enum bzd_provenance {
    BZD_FROM_STAGE,      /**< A GROUP stage computes the value. */
    BZD_FROM_EXPRESSION, /**< An APPLY stage computes the value. */
    BZD_FROM_KEY,
    BZD_FROM_COLUMN,        /**< The value is a column of the query. */
    BZD_FROM_JSON_ELEMENTS, /**< The value is the list of all matches of a JSON path. */
    BZD_FROM_JSON_FIRST,    /**< The value is the first match of a JSON path. */
};

struct bzd_property {
    const char *name; /**< NULL if the property is not returned */
    blitzdb_column column;
    const struct bzd_field *field; /**< the index field that its values come from, if known */
    uint16_t since;                /**< the first step that can read it */
    uint8_t origin;                /**< ::bzd_provenance */
    uint8_t position;              /**< the index of its column in the query */
    bool is_read;                  /**< A step reads this property. */
    bool is_identity;              /**< The property is the key, or the rows are grouped by it. */
};

/** The properties of the rows before the first GROUP or after a GROUP, and the values of the current row. */
struct bzd_schema {
    size_t count;
    struct bzd_property properties[BZD_SLOTS_MAX];
    blitzdb_datum values[BZD_SLOTS_MAX];
};

struct bzd_stage {
    const blitzdb_step *step;
    uint32_t kind; /**< the kind of the step, or 0 if the query executes the step */
    struct bzd_schema *input, *output;
    /**
     * The slots that the stage reads. An expression has one slot for each of its properties. GROUP and SORT
     * have two slots for each term, which hold its `source` and its `by`.
     */
    uint8_t *slots;
    uint8_t target; /**< the slot that APPLY sets */
    struct bzd_expression *expression;
    uint64_t received; /**< the number of input rows so far */
    uint64_t wanted;   /**< the number of rows that SORT has to keep */
    void *state;       /**< the rows that GROUP or SORT holds */
};

#endif
