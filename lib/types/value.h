/**
 * @file
 * @brief Operations on a value of any type, for the store, the log and snapshots.
 *
 * The entry of a string holds the string's bytes. The entry of a collection holds an *anchor* instead, which
 * consists of its version and the roots of its trees, in 6 bytes each. The entry is an owner of these roots.
 * A `struct bzd_value` is a decoded anchor. It is borrowed from the entry unless it was retained, which makes
 * it a *read view*: later writes copy the pages that they change (copy-on-write), so the view stays as it
 * was.
 *
 * The *version* counts the records that have changed the collection; see record.h.
 */
#ifndef BZD_VALUE_H
#define BZD_VALUE_H

#include "types/entry.h"
#include "types/type.h"

enum {
    BZD_ANCHOR_SIZE_MAX = 6 + 6 * BZD_TREES_MAX,
    BZD_FEW_ELEMENTS = 1024,      /**< This many elements may be read while other threads wait for a lock. */
    BZD_PART_BYTES = 16 * 1024,   /**< A larger collection is written in parts of this size. */
    BZD_SLOW_CUT_ELEMENTS = 4096, /**< Removing this many members of a sorted set takes milliseconds. */
};

#define BZD_VERSION_MAX (((uint64_t)1 << 48) - 1)

struct bzd_value {
    const struct bzd_type *type; /**< NULL if the value is empty and may take any type */
    uint64_t version;
    struct bzd_tree trees[BZD_TREES_MAX];
};

/** Returns the descriptor of a ::blitzdb_type, or NULL if the number is unknown. */
const struct bzd_type *bzd_type_at(unsigned number);
/**
 * Returns true if the bytes are one or more valid edits that the type accepts. With `only_puts`, all must be
 * PUTs.
 */
bool bzd_edits_are_valid(const struct bzd_type *type, struct bzd_slice edits, bool only_puts);

/** Initializes an empty value. */
void bzd_value_init(struct bzd_value *value, struct bzd_home home, const struct bzd_type *type);
/** Borrows the value of an entry. The value of a string or of a compressed entry has no elements. */
void bzd_value_of_entry(struct bzd_value *value, struct bzd_home home, const struct bzd_entry *entry);
/** Encodes the anchor of a value into `room`, and returns it. */
struct bzd_slice bzd_value_anchor(const struct bzd_value *value, uint8_t room[BZD_ANCHOR_SIZE_MAX]);

void bzd_value_retain(const struct bzd_value *value);
void bzd_value_release(const struct bzd_value *value);
/* These retain and release the collection, large string or dictionary of an entry with an anchor. */
void bzd_value_retain_anchor(struct bzd_home home, const uint8_t *block);
void bzd_value_release_anchor(struct bzd_home home, const uint8_t *block);

/** Returns the number of elements, including expired ones. */
static inline uint64_t bzd_value_count(const struct bzd_value *value) {
    return bzd_tree_count(value->trees->home.heap, value->trees->root);
}

/** Returns the number of elements that users see, which for a stream is the number of its entries. */
static inline uint64_t bzd_value_shown_count(const struct bzd_value *value) {
    return bzd_type_hides_elements(value->type) ? value->type->length(value->trees) : bzd_value_count(value);
}

/** Returns true if removing a range of `count` elements is too slow to be done under a lock. */
static inline bool bzd_value_cuts_slowly(const struct bzd_value *value, uint64_t count) {
    return count >= BZD_SLOW_CUT_ELEMENTS && value->type == &bzd_type_sorted_set;
}

/** Returns the memory of the value outside its entry, including blocks that are shared. */
uint64_t bzd_value_bytes(const struct bzd_value *value);

static inline bool bzd_value_has_deadlines(const struct bzd_value *value) {
    return value->trees->shape->deadline != NULL &&
           bzd_tree_due_ms(value->trees->home.heap, value->trees->root) != BZD_NEVER;
}

/**
 * Returns the number of elements. Expired elements are subtracted only if the collection has at most
 * ::BZD_FEW_ELEMENTS elements, and `now_ms` is not 0.
 */
uint64_t bzd_value_length(const struct bzd_value *value, int64_t now_ms);
/** Returns true if bzd_value_length() would return 0. */
bool bzd_value_is_spent(const struct bzd_value *value, int64_t now_ms);

/**
 * Searches for a name in a type that has `find`. Returns its element, or NULL if it is absent or has expired.
 */
static inline const blitzdb_element *bzd_value_find(const struct bzd_value *value, struct bzd_slice name,
                                                    int64_t now_ms, struct bzd_found *found_out) {
    if (value->type == NULL)
        return NULL;
    value->type->find(value->trees, name, found_out);
    const blitzdb_element *element = &found_out->it.element;
    return found_out->is_there && !bzd_is_past(element->expire_at_ms, now_ms) ? element : NULL;
}

/** Reads the element at a rank, which must exist. */
void bzd_value_at(const struct bzd_value *value, uint64_t rank, struct bzd_decoded *out);

/**
 * Returns true if the name or the ranks that an edit needs exist. The result of the search for the name is
 * written to `found_out`.
 */
bool bzd_value_can_apply(const struct bzd_value *value, const struct bzd_edit *edit,
                         struct bzd_found *found_out);
/**
 * Applies valid edits, and skips those whose name or rank does not exist. After a failure some may have been
 * applied.
 */
blitzdb_status bzd_value_apply(struct bzd_value *value, struct bzd_slice edits);
/**
 * Appends PUTs for the elements from `*rank` on until the buffer has at least `bytes` bytes or no element is
 * left, and advances `*rank`. It may return NO_MEMORY.
 */
blitzdb_status bzd_value_save(const struct bzd_value *value, uint64_t *rank, size_t bytes,
                              struct bzd_buffer *edits);

#endif
