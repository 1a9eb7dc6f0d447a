/**
 * @file
 * @brief Reads the fields of an index from JSON documents.
 *
 * The *values* of a field are the matches of its path, and the elements of those matches that are arrays.
 * Only those of a suitable kind count: numbers for a number, strings and booleans for words, and strings for
 * texts and points. A number is passed on as the bytes of a double, and a boolean as `true` or `false`.
 */
#ifndef BZD_JSON_FIELD_H
#define BZD_JSON_FIELD_H

#include <blitzdb/index.h>

#include "types/value.h"
#include "json/path_match.h"
#include "json/unchanged.h"

struct bzd_json_field {
    struct bzd_json_path path;
    /* These two parts of `path` borrow its terms. */
    struct bzd_json_path scope; /**< the leading steps that each select one name or array index */
    struct bzd_json_path rest;  /**< the steps after the step that follows `scope` */
    const blitzdb_field *declared;
    struct bzd_heap *heap;
    const blitzdb_env *env;
    bool takes_any_kind; /**< the field is undeclared, so values of every JSON kind count */
};

/** Receives one value of a field, which is valid until the function returns. It returns false to stop. */
typedef bool (*bzd_field_value_fn)(void *user, struct bzd_slice bytes);

/** Receives a JSON value, which is valid until the function returns. Any result but OK stops the walk. */
typedef blitzdb_status (*bzd_json_node_fn)(void *user, const struct bzd_json_node *node);

/** A document that is borrowed from its entry. The structure must not be moved. */
struct bzd_json_document {
    struct bzd_value value;
    struct bzd_json_node root;
};

/** How the values of a field differ between two documents. */
struct bzd_json_difference {
    /**
     * If the field's `scope` matches a container, this counts the children at its start and at its end that
     * are equal in both documents. Their values are skipped.
     */
    struct bzd_json_common_ends ends;
    size_t common; /**< the number of leading values, apart from `ends`, that are equal in both documents */
    bool removes;  /**< the old document may have more values after the common ones */
    bool adds;     /**< the new document may have more values after the common ones */
};

static inline bool bzd_json_difference_has_unchanged(const struct bzd_json_difference *difference) {
    return difference->common + difference->ends.head + difference->ends.tail > 0;
}

void bzd_json_document_init(struct bzd_json_document *document, struct bzd_heap *heap, const uint8_t *entry);

/** Compiles the source of a field, which is borrowed. It can return INVALID or NO_MEMORY. */
blitzdb_status bzd_json_field_create(const blitzdb_field *declared, struct bzd_heap *heap,
                                     const blitzdb_env *env, struct bzd_json_field **field_out,
                                     blitzdb_error *error);
void bzd_json_field_destroy(struct bzd_json_field *field);

/** Passes each match of the path to `visit`, whatever its kind. An array is replaced by its elements. */
blitzdb_status bzd_json_field_each_element(const struct bzd_json_field *field, const uint8_t *entry,
                                           bzd_json_node_fn visit, void *user);
/**
 * Passes the field's values to `fn`. If `difference` is not NULL, the values that it reports as unchanged are
 * skipped. It can return NO_MEMORY, CANCELED if `fn` stops it, or TOO_LARGE if the path reaches its work
 * limit before the last value.
 */
blitzdb_status bzd_json_field_each_value(struct bzd_json_field *field, const uint8_t *entry,
                                         const struct bzd_json_difference *difference, bzd_field_value_fn fn,
                                         void *user);
/**
 * Passes all of the field's values to `fn`. A string that is stored in chunks is joined in `scratch`, and
 * every other string stays valid as long as the entry does. Returns false if memory runs out, or if a string
 * has to be joined and `scratch` is NULL.
 */
bool bzd_json_field_read(struct bzd_json_field *field, const uint8_t *entry, struct bzd_buffer *scratch,
                         bzd_field_value_fn fn, void *user);

/**
 * Converts each vector of a document into `scratch`, and passes it to `fn`. A vector is a match of the path
 * that is an array of numbers with the declared dimension. If the path matches exactly that many single
 * numbers instead, they form one vector. Returns false if memory runs out.
 */
bool bzd_json_field_each_vector(struct bzd_json_field *field, const uint8_t *entry, void *scratch,
                                bzd_field_value_fn fn, void *user);
/** Converts the first vector of a document into `vector_out`, which may be NULL. Returns false if it has
 * none. */
bool bzd_json_field_vector(struct bzd_json_field *field, const uint8_t *entry, void *vector_out);

/** Returns true if a JSON value is of a kind that counts as a value of the field. */
bool bzd_json_field_is_suitable(const struct bzd_json_field *field, const struct bzd_json_node *node);

/**
 * Returns true if the field's path is definite (has at most one match), and its first value is neither null
 * nor of a suitable type. Indefinite paths and later values are not checked, because each write would then
 * have to read all values.
 */
bool bzd_json_field_has_wrong_type(const struct bzd_json_field *field, const uint8_t *entry);

/** Compares the values of two documents, either of which may be NULL. */
struct bzd_json_difference bzd_json_field_compare(struct bzd_json_field *field, const uint8_t *before,
                                                  const uint8_t *after);

#endif
