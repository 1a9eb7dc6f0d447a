/**
 * @file
 * @brief A value of any type: what the store, the log and the snapshots do with it, without asking which.
 *
 * In the place of a string's bytes the entry of a collection has an *anchor*: its version and the roots of
 * its trees, 6 bytes each. The entry is an owner of these roots. A `struct bzd_value` is an anchor taken
 * apart; it is borrowed from the entry unless it was retained, and then it is a frozen view.
 *
 * The *version* counts the records that have changed the collection; see record.h.
 */
#ifndef BZD_VALUE_H
#define BZD_VALUE_H

#include "types/entry.h"
#include "types/type.h"

enum {
    BZD_ANCHOR_SIZE_MAX = 6 + 6 * BZD_TREES_MAX,
    BZD_FEW_ELEMENTS = 1024,    /**< so many may be gone through while others wait for a lock */
    BZD_PART_BYTES = 16 * 1024, /**< a collection that takes more is written in parts of this size */
};

#define BZD_VERSION_MAX (((uint64_t)1 << 48) - 1)

struct bzd_value {
    const struct bzd_type *type; /**< NULL: it is empty, and may become anything */
    uint64_t version;
    struct bzd_tree trees[BZD_TREES_MAX];
};

/** The descriptor of a ::blitzdb_type; NULL: there is none. */
const struct bzd_type *bzd_type_at(unsigned number);
/** Whether these are one or more valid edits that a type takes; with `only_puts`, of that kind. */
bool bzd_edits_are_valid(const struct bzd_type *type, struct bzd_slice edits, bool only_puts);

/** Makes an empty one. */
void bzd_value_init(struct bzd_value *value, struct bzd_home home, const struct bzd_type *type);
/** Borrows that of an entry. A string has no trees, and no elements. */
void bzd_value_of_entry(struct bzd_value *value, struct bzd_home home, const struct bzd_entry *entry);
/** Writes the anchor, and returns it. */
struct bzd_slice bzd_value_anchor(const struct bzd_value *value, uint8_t room[BZD_ANCHOR_SIZE_MAX]);

void bzd_value_retain(const struct bzd_value *value);
void bzd_value_release(const struct bzd_value *value);
/* The same for the collection or the large string that an entry with an anchor owns. */
void bzd_value_retain_anchor(struct bzd_home home, const uint8_t *block);
void bzd_value_release_anchor(struct bzd_home home, const uint8_t *block);

/** Elements, expired ones included. */
static inline uint64_t bzd_value_count(const struct bzd_value *value) {
    return bzd_tree_count(value->trees->home.heap, value->trees->root);
}

/** The same as users are told it: of a stream, the entries. */
static inline uint64_t bzd_value_shown_count(const struct bzd_value *value) {
    return bzd_type_hides_elements(value->type) ? value->type->length(value->trees) : bzd_value_count(value);
}

/** Memory beside the entry, shared or not. */
uint64_t bzd_value_bytes(const struct bzd_value *value);

static inline bool bzd_value_has_deadlines(const struct bzd_value *value) {
    return value->trees->shape->deadline != NULL &&
           bzd_tree_due_ms(value->trees->home.heap, value->trees->root) != BZD_NEVER;
}

/** Elements; expired ones only if there are more than a few in all. */
uint64_t bzd_value_length(const struct bzd_value *value, int64_t now_ms);
/** Whether that is 0. */
bool bzd_value_is_spent(const struct bzd_value *value, int64_t now_ms);

/** Searches for a name, in a type that has `find`; returns its element unless it is absent or has expired. */
static inline const blitzdb_element *bzd_value_find(const struct bzd_value *value, struct bzd_slice name,
                                                    int64_t now_ms, struct bzd_found *found_out) {
    if (value->type == NULL)
        return NULL;
    value->type->find(value->trees, name, found_out);
    const blitzdb_element *element = &found_out->it.element;
    return found_out->is_there && !bzd_is_past(element->expire_at_ms, now_ms) ? element : NULL;
}

/** Reads the element of a rank that exists. */
void bzd_value_at(const struct bzd_value *value, uint64_t rank, struct bzd_decoded *out);

/** Makes valid edits; those of a name or rank that is not there do nothing. After a failure some are made. */
blitzdb_status bzd_value_apply(struct bzd_value *value, struct bzd_slice edits);
/** Appends the PUTs of the elements from `*rank` on, which moves on, until there are so many bytes.
 * NO_MEMORY. */
blitzdb_status bzd_value_save(const struct bzd_value *value, uint64_t *rank, size_t bytes,
                              struct bzd_buffer *edits);

#endif
