/**
 * @file
 * @brief Edits: the six kinds of change of which every write to a collection consists, and their encoding in
 * files.
 *
 * An edit is a byte with its kind, followed by these fields (v = varint):
 *
 *     1 PUT      element             replaces the element of that name, or is appended to a list
 *     2 REMOVE   v size  name
 *     3 INSERT   v rank  element
 *     4 REPLACE  v rank  element
 *     5 CUT      v rank  v count
 *     6 EXPIRE   element             a name and its new expiry, without a value; since format 7
 *
 *     element:   v size  name, then what the byte's upper bits announce:
 *                0x10 v size  value     0x20 score, IEEE 754, 8 bytes     0x40 v expiry (Unix ms)
 *
 * An edit is valid if its sizes are at most 512 MiB, its score is not NaN, and its expiry is at most 2^47.
 */
#ifndef BZD_EDIT_H
#define BZD_EDIT_H

#include <blitzdb/collection.h>

#include "base/codec.h"

/** The most bytes that an edit takes in addition to its name and value. */
enum { BZD_EDIT_NUMBERS_MAX = 2 + 4 * BZD_VARINT_MAX + 8 };

enum bzd_edit_kind {
    BZD_EDIT_PUT = 1,
    BZD_EDIT_REMOVE = 2,
    BZD_EDIT_INSERT = 3,
    BZD_EDIT_REPLACE = 4,
    BZD_EDIT_CUT = 5,
    BZD_EDIT_EXPIRE = 6,
};

static inline bool bzd_edit_has_rank(unsigned kind) {
    return kind >= BZD_EDIT_INSERT && kind <= BZD_EDIT_CUT;
}

/** Bits for the parts that an element may have in addition to its name. */
enum bzd_element_parts {
    BZD_PART_VALUE = 0x10,
    BZD_PART_SCORE = 0x20,
    BZD_PART_EXPIRY = 0x40,
};

/**
 * An edit. Its bytes are borrowed. Fields that its kind or the type of its collection does not use are zero.
 */
struct bzd_edit {
    enum bzd_edit_kind kind;
    /**
     * If this is not 0, it is the first byte of the value, and `element.value` holds the other bytes. This
     * lets a stream put an entry without first copying its value behind the number of its field list.
     */
    uint8_t value_prefix;
    blitzdb_element element;
    uint64_t rank;
    uint64_t count;
    /** In a list, this may be the stub of a blob with the element, which is then shared and not copied. */
    const uint8_t *stub;
};

/** Returns the most bytes that the encoding of an edit can take. */
static inline size_t bzd_edit_size_max(const struct bzd_edit *edit) {
    return BZD_EDIT_NUMBERS_MAX + edit->element.size + edit->element.value_size;
}

static inline struct bzd_slice bzd_element_name(const blitzdb_element *element) {
    return bzd_slice_of(element->data, element->size);
}

static inline struct bzd_edit bzd_edit_of_removal(const void *name, size_t size) {
    return (struct bzd_edit){.kind = BZD_EDIT_REMOVE, .element = {.data = name, .size = size}};
}

/** Returns an edit that copies the expiry of `element` to the existing element with the same name. */
static inline struct bzd_edit bzd_edit_of_expiry(const blitzdb_element *element) {
    return (struct bzd_edit){
        .kind = BZD_EDIT_EXPIRE,
        .element = {.data = element->data, .size = element->size, .expire_at_ms = element->expire_at_ms}};
}

/**
 * Returns a copy of an element that keeps the name and the given ::bzd_element_parts. All other fields are
 * zero.
 */
static inline blitzdb_element bzd_element_with_parts(const blitzdb_element *given, unsigned parts) {
    blitzdb_element element = {.data = given->data, .size = given->size};
    if ((parts & BZD_PART_VALUE) != 0) {
        element.value = given->value;
        element.value_size = given->value_size;
    }
    element.score = (parts & BZD_PART_SCORE) != 0 ? given->score : 0;
    element.expire_at_ms = (parts & BZD_PART_EXPIRY) != 0 ? given->expire_at_ms : 0;
    return element;
}

/** Returns a bit mask of the ::bzd_element_parts that are not empty or zero in an element. */
unsigned bzd_element_parts(const blitzdb_element *element);

/** Encodes an edit at the end of a buffer. If it returns NO_MEMORY, the buffer is unchanged. */
blitzdb_status bzd_edit_append(struct bzd_buffer *edits, const struct bzd_edit *edit);
/** Decodes the next edit. Returns false if there is none, or if it is not valid. */
bool bzd_edit_decode(struct bzd_cursor *cursor, struct bzd_edit *edit_out);
/**
 * Calls `see` with the element of each encoded edit, until `see` returns a value other than 0. The edits must
 * be valid. It does nothing if `see` is NULL.
 */
void bzd_edits_show(const struct bzd_buffer *edits, blitzdb_element_fn see, void *user);

#endif
