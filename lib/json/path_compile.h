/**
 * @file
 * @brief Compiles the text of a JSON path into terms, which path_match.h evaluates.
 *
 * A path that is `$` or begins with `$.` or `$[` is a JSONPath, and any other is a *legacy path*. Both have
 * the same steps, but a legacy path omits the `$` and may omit the first dot. The root is `$` or `.`.
 *
 *     step     = "." (name | "*") | ["."] bracket | ".." (name | "*" | bracket)
 *     bracket  = "[" ("*" | "?" or | selector {"," selector}) "]"
 *     selector = string | index | [index] ":" [index] [":" [stride]]
 *     or       = and {"||" and}
 *     and      = test {"&&" test}
 *     test     = ["!"] ("(" or ")" | operand [("==" | "!=" | "<" | "<=" | ">" | ">=" | "=~") operand])
 *     operand  = ("@" | "$") {step} | string | number | "true" | "false" | "null"
 *
 * A string is in single or double quotes. As in Redis, a backslash escapes only a quote or a backslash.
 *
 * The terms are in prefix order: the children of a term follow it, and `span` skips them. A compiled path is
 * never changed, so any number of threads may evaluate it.
 */
#ifndef BZD_JSON_PATH_COMPILE_H
#define BZD_JSON_PATH_COMPILE_H

#include <blitzdb/json.h>

#include "base/bytes.h"

enum {
    BZD_JSON_PATH_SIZE_MAX = 16384, /**< the limit on the bytes of a path's text */
    BZD_JSON_PATH_STEPS_MAX = 256,  /**< the limit on consecutive steps */
    BZD_JSON_PATH_NESTING_MAX = 16, /**< the limit on nested filters and parentheses */
    BZD_JSON_PATH_INLINE_TERMS = 8, /**< the number of terms that need no allocation */
};

enum bzd_json_term_kind {
    /* Steps. */
    BZD_JSON_TERM_NAME,     /**< selects the member named by `text` and `size` */
    BZD_JSON_TERM_INDEX,    /**< selects the element at `integer`, from the end if it is negative */
    BZD_JSON_TERM_SLICE,    /**< selects the elements in `range`, with the stride in `size` */
    BZD_JSON_TERM_WILDCARD, /**< selects every child */
    BZD_JSON_TERM_DESCENT,  /**< selects the value and all of its descendants */
    BZD_JSON_TERM_UNION,    /**< has names, indexes and slices as children */
    BZD_JSON_TERM_FILTER,   /**< has one OR as its child */
    /* Conditions. */
    BZD_JSON_TERM_OR,
    BZD_JSON_TERM_AND,
    BZD_JSON_TERM_TEST, /**< has two operands and a `relation`, or one operand that must exist */
    /* Operands. */
    BZD_JSON_TERM_CURRENT, /**< has steps as children */
    BZD_JSON_TERM_ROOT,    /**< has steps as children */
    BZD_JSON_TERM_STRING,  /**< a literal in `text` and `size` */
    BZD_JSON_TERM_INTEGER,
    BZD_JSON_TERM_UNSIGNED, /**< the bits of a number above INT64_MAX in `integer` */
    BZD_JSON_TERM_REAL,
    BZD_JSON_TERM_NULL,
    BZD_JSON_TERM_FALSE,
    BZD_JSON_TERM_TRUE,
};

/** The bits of a condition's `relation`. For example, `<=` is LESS and EQUAL. */
enum {
    BZD_JSON_LESS = 1,
    BZD_JSON_EQUAL = 2,
    BZD_JSON_GREATER = 4,
    BZD_JSON_MATCHES = 8,
    BZD_JSON_NEGATED = 16,
};

struct bzd_json_term {
    uint8_t kind;
    uint8_t relation;
    uint16_t span; /**< the number of terms in this subtree */
    uint32_t size;
    union {
        const char *text;
        int64_t integer;
        double real;
        struct {
            int32_t start, end;
        } range;
    };
};

/** A compiled path. It may be moved, and it borrows its text. */
struct bzd_json_path {
    bool is_legacy;
    bool is_definite;    /**< it has only single names and indexes, and so at most one match */
    uint32_t step_count; /**< 0 for the root */
    uint32_t term_count;
    const blitzdb_env *env;
    struct bzd_json_term *allocated_terms; /**< NULL while `inline_terms` suffices */
    char *unescaped;                       /**< the strings that had escape sequences, or NULL */
    struct bzd_json_term inline_terms[BZD_JSON_PATH_INLINE_TERMS];
};

/**
 * Compiles a path. The text must outlive the compiled path. A path of up to eight plain steps allocates
 * nothing.
 * @param[out] error_out receives the offset and the reason of BLITZDB_INVALID; may be NULL
 * @return BLITZDB_INVALID for a malformed path or one beyond the limits, or BLITZDB_NO_MEMORY
 */
blitzdb_status bzd_json_path_init(struct bzd_json_path *path, const blitzdb_env *env, struct bzd_slice text,
                                  blitzdb_json_error *error_out);

/** Frees the memory of a path. It also accepts a zeroed path, and a path whose compilation failed. */
void bzd_json_path_deinit(struct bzd_json_path *path);

/** Returns true if a text has the legacy syntax. For example, `$ref` is the name of a member. */
static inline bool bzd_json_path_is_legacy(struct bzd_slice text) {
    const char *bytes = text.data;
    return text.size == 0 || bytes[0] != '$' || (text.size > 1 && bytes[1] != '.' && bytes[1] != '[');
}

static inline const struct bzd_json_term *bzd_json_path_terms(const struct bzd_json_path *path) {
    return path->allocated_terms != NULL ? path->allocated_terms : path->inline_terms;
}

#endif
