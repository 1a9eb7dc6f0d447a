/**
 * @file
 * @brief The edits that one call makes to one collection: all of them take place, as one record, or none.
 *
 * They are made to a frozen view, which copies the pages that it changes, and that is staged in the end. Most
 * calls make a single edit, which is atomic by itself: it is made *in place*, when its record has room. So
 * is a PUT with *riders*: edits that follow it and need no memory, and so cannot fail.
 */
#ifndef BZD_EDITING_H
#define BZD_EDITING_H

#include "collections/scope.h"
#include "types/value_load.h"

/** What is edited: a draft of a transaction, or a value without a key. */
struct bzd_subject {
    struct bzd_txn *txn;
    struct bzd_txn_key *txn_key;
    bool is_all; /**< the transaction is committed right after this call, and has no other change */
    struct blitzdb_value *keyless;
};

enum { BZD_PIGGYBACKS_MAX = 2 };

struct bzd_editing {
    struct bzd_subject subject;
    struct bzd_core *core;
    struct bzd_value value;  /**< as the edits have left it; has a type if one was asked for */
    bool has_read_view;      /**< it is retained */
    struct bzd_buffer edits; /**< so far, if they are logged */
    struct bzd_buffer taken; /**< elements that the caller is shown afterwards, as PUTs */
    uint64_t ways;           /**< from a root to a page, that the edits may have copied */
    uint32_t expired_fields; /**< that the edits have overwritten or dropped */
    unsigned piggyback_count;
    struct bzd_edit piggybacks[BZD_PIGGYBACKS_MAX];
    blitzdb_outcome outcome;
    union {
        int64_t integer;
        double real;
    } sum; /**< what an increment hands out */
};

/** Begins with a collection of a ::blitzdb_type, or of any. WRONG_TYPE. bzd_editing_end() follows in any
 * case. */
blitzdb_status bzd_editing_begin(struct bzd_editing *editing, struct bzd_subject subject, unsigned type);
int64_t bzd_editing_now_ms(struct bzd_editing *editing);
/** Searches for a name; returns its element unless it is absent or has expired. */
const blitzdb_element *bzd_editing_find(struct bzd_editing *editing, struct bzd_slice name,
                                        struct bzd_found *found_out);
/** Keeps a copy of an element in `taken`: a ::blitzdb_element_fn that answers a status. */
int bzd_editing_keep(void *editing, const blitzdb_element *element);

/** Makes an edit, as `apply` of type.h does. `is_last`: nothing follows that edits or can fail. */
blitzdb_status bzd_editing_apply(struct bzd_editing *editing, const struct bzd_edit *edit,
                                 struct bzd_found *found, bool is_last);
/** Makes a PUT of each element that bzd_value_load() takes. The collection is empty. */
blitzdb_status bzd_editing_load(struct bzd_editing *editing, struct bzd_load *load);
/** Keeps an edit, whose bytes stay, as a rider of the next, which leaves its `rank` as it is and, if it is
 * the last, is a PUT. It is a PUT of an item of the same size that is no blob or, as the last, a CUT of one;
 * the second tree has nothing of it. False: that is of no use here, and the caller makes the edit. */
bool bzd_editing_piggyback(struct bzd_editing *editing, const struct bzd_edit *edit);
/** As bzd_editing_apply() for a REMOVE of a name, and for a CUT, which are counted in the outcome. They may
 * find nothing. */
blitzdb_status bzd_editing_remove(struct bzd_editing *editing, struct bzd_slice name, bool is_last);
blitzdb_status bzd_editing_cut(struct bzd_editing *editing, uint64_t rank, uint64_t count, bool is_last);

/** Stages the edits if `status` is OK, else drops them and answers that. `taken` is left to the caller. */
blitzdb_status bzd_editing_end(struct bzd_editing *editing, blitzdb_status status);

/** Whether an element can leave a collection without names in place, and without memory. */
bool bzd_editing_can_move(const struct bzd_editing *editing, uint64_t rank);
/** Moves it, in place, to another one that is not empty. That is all that their transaction does. */
blitzdb_status bzd_editing_move(struct bzd_editing *from, uint64_t rank, struct bzd_editing *to,
                                const struct bzd_edit *put);

#endif
