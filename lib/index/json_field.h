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

struct bzd_json_field {
    struct bzd_json_path path;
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

void bzd_json_document_init(struct bzd_json_document *document, struct bzd_heap *heap, const uint8_t *entry);

/** Compiles the source of a field, which is borrowed. It can return INVALID or NO_MEMORY. */
blitzdb_status bzd_json_field_create(const blitzdb_field *declared, struct bzd_heap *heap,
                                     const blitzdb_env *env, struct bzd_json_field **field_out,
                                     blitzdb_error *error);
void bzd_json_field_destroy(struct bzd_json_field *field);

/** Passes the values after the first `skipped` to `fn`. It can return NO_MEMORY, CANCELED if `fn` stops it,
 * or TOO_LARGE if the path reaches its work limit before the last value. */
blitzdb_status bzd_json_field_each_value(struct bzd_json_field *field, const uint8_t *entry, size_t skipped,
                                         bzd_field_value_fn fn, void *user);
/** Works like bzd_json_field_each_value(). A string that is stored in pieces is joined in `scratch`, and
 * every other string is valid as long as the entry. It returns false if memory has run out, or if `scratch`
 * is NULL and there is such a string. */
bool bzd_json_field_read(struct bzd_json_field *field, const uint8_t *entry, struct bzd_buffer *scratch,
                         bzd_field_value_fn fn, void *user);

/** Converts each vector of a document into `scratch`, and passes it to `fn`. A vector is a match that is an
 * array of the declared number of numbers, or else all matches together. Returns false if memory runs out. */
bool bzd_json_field_each_vector(struct bzd_json_field *field, const uint8_t *entry, void *scratch,
                                bzd_field_value_fn fn, void *user);
/** Converts the first vector of a document into `vector_out`, which may be NULL. Returns false if it has
 * none. */
bool bzd_json_field_vector(struct bzd_json_field *field, const uint8_t *entry, void *vector_out);

/**
 * Returns true if the first value of a definite path is neither null nor of a suitable kind. Other paths and
 * values are not checked, because that would make each write read all of them.
 */
bool bzd_json_field_has_wrong_type(const struct bzd_json_field *field, const uint8_t *entry);

/** How the values of a field differ between two documents. */
struct bzd_json_difference {
    size_t common; /**< the number of values at the start that are known to be the same */
    bool removes;  /**< the old document may have values after those */
    bool adds;     /**< the new document may have values after those */
};

struct bzd_json_difference bzd_json_field_compare(struct bzd_json_field *field, const uint8_t *before,
                                                  const uint8_t *after);

#endif
