/**
 * @file
 * @brief Finds the values of a document that a compiled path matches (see path_compile.h).
 *
 * Matches are reported in the same order as in Redis. The search is depth-first, and `..` visits a value
 * before its descendants. A match may occur more than once, as in `$[0,0]`, and one match may contain
 * another.
 *
 * A filter tests the children of a container, or a scalar itself. A comparison holds if it holds for any pair
 * of the operands' matches, and `!=` is the opposite of `==`. Numbers of all kinds compare by value, and
 * strings by their bytes.
 *
 * A short path can visit a document an exponential number of times, so an evaluation has a budget that grows
 * with the document. These functions take no locks. They allocate memory only when a filter compares a string
 * that is stored in several chunks.
 */
#ifndef BZD_JSON_PATH_H
#define BZD_JSON_PATH_H

#include "json/node.h"
#include "json/path_compile.h"

/** The budget of an evaluation. A unit is a visited value, or about as much work. */
enum { BZD_JSON_PATH_WORK_BASE = 1 << 20, BZD_JSON_PATH_WORK_PER_BYTE = 32 };
/**
 * A path may have this many matches, and one more for each byte of the document. Callers keep every match in
 * memory, and only a path that matches values repeatedly can exceed the limit.
 */
enum { BZD_JSON_PATH_MATCHES_BASE = 1 << 16 };

/** A match and its ancestors. They are valid only during the callback. */
struct bzd_json_match {
    const struct bzd_json_match *parent; /**< NULL for the root */
    struct bzd_json_node value;          /**< not set if `is_missing` */
    struct bzd_slice name;               /**< the name, if the parent is an object */
    size_t index;                        /**< the index, if the parent is an array */
    bool is_missing;                     /**< the parent is an object that has no member `name` */
};

/** Receives a match. Any status other than BLITZDB_OK ends the evaluation, which returns that status. */
typedef blitzdb_status (*bzd_json_match_fn)(void *user, const struct bzd_json_match *match);

/**
 * With this flag, if a definite path ends in a name that its object lacks, the missing member is reported as
 * a match with `is_missing` set.
 */
enum { BZD_JSON_PATH_MISSING = 1 };

/** Passes every match to `visit`. It may return NO_MEMORY, or TOO_LARGE when the budget is used up. */
blitzdb_status bzd_json_path_evaluate(const struct bzd_json_path *path, const struct bzd_json_node *root,
                                      unsigned flags, bzd_json_match_fn visit, void *user);

/** Finds the first match, or returns NOT_FOUND. `value_out` may be `root`, and is undefined after a failure.
 */
blitzdb_status bzd_json_path_first(const struct bzd_json_path *path, const struct bzd_json_node *root,
                                   struct bzd_json_node *value_out);

#endif
