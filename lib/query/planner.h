/**
 * @file
 * @brief The query planner. It validates a filter and builds the query plan, which says where in the index
 * the candidate keys are.
 *
 * The candidates of a predicate (a *test*) are a range of its field's tree. An AND uses the candidates of its
 * cheapest part, and an OR uses those of all parts. The trees give exact counts by rank, so the planner needs
 * no statistics. A plan that looks for words in the inverted index is evaluated by text_search.h.
 */
#ifndef BZD_PLANNER_H
#define BZD_PLANNER_H

#include "query/circle_cover.h"
#include "query/field_distance.h"
#include "query/lookup_table.h"
#include "query/text_term.h"

/**
 * As a cost, this value means that no tree can supply the candidates. As a count, it means that the keys must
 * be examined to count the matches.
 */
#define BZD_UNKNOWN UINT64_MAX

struct bzd_plan {
    const blitzdb_filter *filter;
    const struct bzd_plan *parent;
    uint64_t cost;       /**< the number of candidates */
    uint64_t count;      /**< the number of keys that would match if nothing had expired */
    bool has_duplicates; /**< a key may be a candidate more than once */
    bool has_text;       /**< this plan or one of its parts uses the inverted index */
    bool is_listed;      /**< this is the root, and its candidates are the keys that the query lists */
    bool has_score;      /**< the plan uses the inverted index outside of any NOT */
    /* These members describe a predicate. */
    bool is_exact;     /**< every candidate matches */
    bool is_in_values; /**< the predicate is found through the `values` of its parent */
    const struct bzd_field *field;
    const struct bzd_field_distance *measure;
    double radius;
    struct bzd_circle_cover *cover; /**< the candidates of a circle, used instead of `first`; or NULL */
    uint64_t low, high;             /**< the range of sort codes that a matching key can have */
    struct bzd_pair_run first;      /**< the run of pairs that begins with the first candidate */
    struct bzd_word_test *words;    /**< set for a predicate on words */
    struct bzd_term *terms;         /**< set for a predicate on the inverted index */
    uint64_t text_fields;           /**< the fields of such a predicate, as a bit mask */
    /* These members describe a node that has parts: AND, OR, NOT, OPTIONAL or WEIGHT. */
    float weight; /**< for WEIGHT, the factor by which scores are multiplied */
    struct bzd_plan *parts;
    size_t part_count;
    const struct bzd_plan *cheapest;
    /**
     * A hash table of the parts of a long OR that compare `values_field` with a single value. Its keys are
     * computed by bzd_plan_hash_code().
     */
    struct bzd_lookup_table values;
    const struct bzd_field *values_field;
    /* A text search changes these members. */
    uint64_t seeks;        /**< the number of dictionary lookups so far for the words of `terms` */
    struct bzd_hit *cache; /**< all matches of the plan, or NULL */
    size_t cache_count;
};

struct bzd_index_scan;

/**
 * The functions of text_search.h that replace bzd_plan_select() and bzd_index_scan() if a plan uses the
 * inverted index.
 */
struct bzd_text_hooks {
    uint64_t (*select)(const struct bzd_plan *plan, struct bzd_key_batch *batch, uint64_t keys);
    void (*scan)(struct bzd_index_scan *scan);
    const struct bzd_plan *root;
};

static inline bool bzd_plan_is_and(const struct bzd_plan *plan) {
    return plan->filter->test == BLITZDB_TEST_AND || plan->filter->test == BLITZDB_TEST_WEIGHT;
}

static inline uint64_t bzd_plan_hash_code(uint64_t code) {
    return bzd_lookup_table_mix(code) | BZD_CODE_SIGN;
}

/** Returns true if every key that has this field has exactly one pair in the field's tree. */
static inline bool bzd_has_one_pair(const struct bzd_view *view, const struct bzd_field *field) {
    return field->is_sorted && (view->list_fields >> (field - view->fields) & 1) == 0;
}

/** Fails the query and returns false if a filter is nested too deeply. The whole filter has the depth 1. */
bool bzd_plan_check_depth(struct bzd_execution *execution, unsigned depth);

/** Plans the filter of the query. Returns NULL if the query has failed. */
const struct bzd_plan *bzd_plan_create(struct bzd_execution *execution);

/** Returns those of `keys` that match the plan. */
uint64_t bzd_plan_select(const struct bzd_plan *plan, struct bzd_key_batch *batch, uint64_t keys);
/**
 * Works like bzd_plan_select(), but always reads the entries. The plan must either not use the inverted
 * index, or be a single predicate.
 */
uint64_t bzd_plan_select_by_entries(const struct bzd_plan *plan, struct bzd_key_batch *batch, uint64_t keys);
/** Returns those candidates of `test` that match it, and that match the other parts of every AND up to
 * `root`. */
uint64_t bzd_plan_recheck(const struct bzd_plan *root, const struct bzd_plan *test,
                          struct bzd_key_batch *batch, uint64_t keys);

#endif
