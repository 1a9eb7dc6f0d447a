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

#include <stdatomic.h>

#include <blitzdb/index.h>

#include "types/value.h"
#include "json/path_match.h"
#include "json/unchanged.h"

struct bzd_json_field {
    struct bzd_json_path path;
    /* These two parts of `path` borrow its terms. */
    struct bzd_json_path scope; /**< the single names and indexes with which it begins */
    struct bzd_json_path rest;  /**< the steps after the step that follows `scope` */
    const blitzdb_field *declared;
    struct bzd_heap *heap;
    const blitzdb_env *env;
    bool takes_any_kind; /**< the index does not declare the field, and its value is its first match */
    /** Some document has had several values. It is set before a view can contain that document, and is never
     * cleared, so a query may see it change but can rely on either answer. */
    _Atomic bool has_several;
};

/** Receives one value of a field, which is valid until the function returns. It returns false to stop. */
typedef bool (*bzd_field_value_fn)(void *user, struct bzd_slice bytes);

/** A document that is borrowed from its entry. The structure must not be moved. */
struct bzd_json_document {
    struct bzd_value value;
    struct bzd_json_node root;
};

/** How the values of a field differ between two documents. */
struct bzd_json_difference {
    /** If the field's `scope` matches an array, the values of these elements are the same, and are left out.
     */
    struct bzd_json_common_ends ends;
    size_t common; /**< the number of other values at the start that are known to be the same */
    bool removes;  /**< the old document may have values after those */
    bool adds;     /**< the new document may have values after those */
};

void bzd_json_document_init(struct bzd_json_document *document, struct bzd_heap *heap, const uint8_t *entry);

/** Compiles the source of a field, which is borrowed. It can return INVALID or NO_MEMORY. */
blitzdb_status bzd_json_field_create(const blitzdb_field *declared, struct bzd_heap *heap,
                                     const blitzdb_env *env, struct bzd_json_field **field_out,
                                     blitzdb_error *error);
void bzd_json_field_destroy(struct bzd_json_field *field);

/**
 * Passes the values to `fn`, except those that `difference`, which may be NULL, knows to be the same. It can
 * return NO_MEMORY, CANCELED if `fn` stops it, or TOO_LARGE if the path reaches its work limit before the
 * last value.
 */
blitzdb_status bzd_json_field_each_value(struct bzd_json_field *field, const uint8_t *entry,
                                         const struct bzd_json_difference *difference, bzd_field_value_fn fn,
                                         void *user);
/** Works like bzd_json_field_each_value() for all values. A string that is stored in pieces is joined in
 * `scratch`, and every other string is valid as long as the entry. It returns false if memory has run out, or
 * if `scratch` is NULL and there is such a string. */
bool bzd_json_field_read(struct bzd_json_field *field, const uint8_t *entry, struct bzd_buffer *scratch,
                         bzd_field_value_fn fn, void *user);

/** Converts each vector of a document into `scratch`, and passes it to `fn`. A vector is a match that is an
 * array of the declared number of numbers, or else all matches together. Returns false if memory runs out. */
bool bzd_json_field_each_vector(struct bzd_json_field *field, const uint8_t *entry, void *scratch,
                                bzd_field_value_fn fn, void *user);
/** Converts the first vector of a document into `vector_out`, which may be NULL. Returns false if it has
 * none. */
bool bzd_json_field_vector(struct bzd_json_field *field, const uint8_t *entry, void *vector_out);

/** Returns true if a JSON value is of a kind that counts as a value of the field. */
bool bzd_json_field_is_suitable(const struct bzd_json_field *field, const struct bzd_json_node *node);

/**
 * Returns true if the first value of a definite path is neither null nor of a suitable kind. Other paths and
 * values are not checked, because that would make each write read all of them.
 */
bool bzd_json_field_has_wrong_type(const struct bzd_json_field *field, const uint8_t *entry);

/** Compares the values of two documents, either of which may be NULL. */
struct bzd_json_difference bzd_json_field_compare(struct bzd_json_field *field, const uint8_t *before,
                                                  const uint8_t *after);

#endif
