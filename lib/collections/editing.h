/**
 * @file
 * @brief Applies the edits of one call to one collection atomically, and logs them as one record.
 *
 * In general the edits are applied to a copy-on-write copy of the collection, which replaces it at the end.
 * Most calls make a single edit, which is atomic by itself, so it is applied *in place* once its record has
 * room. The same holds for a PUT with *piggybacked* edits, which follow it and cannot fail because they need
 * no memory. Several edits are also made in place in three cases. They may all add new elements, which can be
 * removed again without allocating. The other cases are described in remove_in_place.h and put_in_place.h.
 */
#ifndef BZD_EDITING_H
#define BZD_EDITING_H

#include "collections/scope.h"
#include "types/value_load.h"

/** The target of the edits: a key of a transaction, or a value without a key. */
struct bzd_subject {
    struct bzd_txn *txn;
    struct bzd_txn_key *txn_key;
    bool is_all; /**< The transaction commits right after this call, and has no other change. */
    struct blitzdb_value *keyless;
};

enum { BZD_PIGGYBACKS_MAX = 2, BZD_EDITING_ROOM = 256 };

struct bzd_editing {
    struct bzd_subject subject;
    struct bzd_core *core;
    /**
     * The collection with the edits applied so far. Even if it is empty, it has the type that the caller
     * named.
     */
    struct bzd_value value;
    bool has_read_view;      /**< `value` is retained, so edits copy the pages that they change. */
    bool has_taken_blob;     /**< `taken` is empty, and `taken_room` holds the stub of a retained blob. */
    struct bzd_buffer edits; /**< the encoded edits so far, if they are logged */
    /** If this is not NULL, a COPY_ELEMENT record that names this key is logged instead of the edits. */
    const struct bzd_txn_key *source;
    uint32_t source_flags; /**< the flags of that record */
    /** The elements that are passed to the caller afterwards, encoded as PUTs, or else an undo log. */
    struct bzd_buffer taken;
    uint64_t ways;           /**< an upper bound on the root-to-leaf paths that the edits have copied */
    uint32_t expired_fields; /**< the expired fields that the edits have overwritten or dropped */
    struct bzd_puts *puts;   /**< NULL except during bzd_put_in_place() */
    uint64_t reversed_bytes; /**< the size of the edits that would undo this call */
    size_t callback_count;   /**< the fields that a change of expiries has passed to its callback so far */
    unsigned piggyback_count;
    struct bzd_edit piggybacks[BZD_PIGGYBACKS_MAX];
    blitzdb_outcome outcome;
    union {
        int64_t integer;
        double real;
    } sum; /**< the result of an increment */
    /** Initial storage for `edits` and `taken`. It is large enough that most calls need no allocation. */
    uint8_t edits_room[BZD_EDITING_ROOM], taken_room[BZD_EDITING_ROOM];
};

/**
 * Begins to edit a collection of a ::blitzdb_type, or of any type for NONE. bzd_editing_end() must follow,
 * even if this returns WRONG_TYPE.
 */
blitzdb_status bzd_editing_begin(struct bzd_editing *editing, struct bzd_subject subject, unsigned type);
int64_t bzd_editing_now_ms(struct bzd_editing *editing);

/** A value without a key is never logged. It is edited without locks, so `logging` must not be read for it.
 */
static inline bool bzd_editing_is_logged(const struct bzd_editing *editing) {
    return editing->subject.txn != NULL && editing->core->logging;
}
/** Returns the time to record in a stream. It is the real time even in a section that replays changes. */
int64_t bzd_editing_timestamp_ms(struct bzd_editing *editing);
/** Appends an encoded edit to a buffer. The buffer uses `room` as its storage until it outgrows it. */
blitzdb_status bzd_editing_append(struct bzd_buffer *buffer, uint8_t room[BZD_EDITING_ROOM],
                                  const struct bzd_edit *edit);
/** Searches for a name. Returns its element, or NULL if it is absent or has expired. */
const blitzdb_element *bzd_editing_find(struct bzd_editing *editing, struct bzd_slice name,
                                        struct bzd_found *found_out);
/**
 * Keeps a copy of an element in `taken`, which may then point to `taken_room`. It is a ::blitzdb_element_fn
 * that returns a status.
 */
int bzd_editing_keep(void *editing, const blitzdb_element *element);

/**
 * Applies an edit, like the function `apply` in types/type.h. With `is_last`, the caller promises that no
 * further edit follows, and that nothing after this edit can fail.
 */
blitzdb_status bzd_editing_apply(struct bzd_editing *editing, const struct bzd_edit *edit,
                                 struct bzd_found *found, bool is_last);
/**
 * Bulk-loads the elements that bzd_value_load_begin() accepts, as the first edits of a call. If it accepts
 * all elements, no further edit may follow.
 */
blitzdb_status bzd_editing_load(struct bzd_editing *editing, struct bzd_load *load);
/**
 * Queues an edit to be applied right after the next edit. The queued edit's bytes are borrowed. The next edit
 * must not change the queued edit's `rank`, and must be a PUT if it is the call's last edit.
 *
 * The queued edit must be a PUT of an item that keeps its size and is not a blob. The last queued edit may
 * also be a CUT of one item. Neither may affect the second tree (types/type.h). Returns false if piggybacking
 * does not help here; the caller then applies the edit itself.
 */
bool bzd_editing_piggyback(struct bzd_editing *editing, const struct bzd_edit *edit);
/**
 * These functions apply a REMOVE of a name, or a CUT of a range of ranks, as bzd_editing_apply() does. They
 * count the removed elements in the outcome. It is not an error if there is nothing to remove.
 */
blitzdb_status bzd_editing_remove(struct bzd_editing *editing, struct bzd_slice name, bool is_last);
blitzdb_status bzd_editing_cut(struct bzd_editing *editing, uint64_t rank, uint64_t count, bool is_last);
/**
 * Removes the members of a set at distinct ranks, which are in descending order. With `is_last`, the caller
 * promises the same as for bzd_editing_apply().
 */
blitzdb_status bzd_editing_remove_ranks(struct bzd_editing *editing, const uint32_t ranks[], size_t count,
                                        bool is_last);
/** Drops all elements. Further edits may follow only if the removal was logged. */
void bzd_editing_clear(struct bzd_editing *editing);
/**
 * Records a CUT as the call's only edit, and replaces the collection with `result`. `result` is a copy of the
 * collection to which the caller has already applied the CUT.
 */
blitzdb_status bzd_editing_cut_to(struct bzd_editing *editing, uint64_t rank, uint64_t count,
                                  const struct bzd_value *result);

/**
 * Stages the edits if `status` is OK. Otherwise it drops them and returns `status`. The caller frees `taken`
 * with bzd_editing_free_taken(). If the subject has `is_all`, the transaction may borrow the edits, so the
 * caller frees them with bzd_editing_free_edits() after the transaction has ended.
 */
blitzdb_status bzd_editing_end(struct bzd_editing *editing, blitzdb_status status);

static inline void bzd_editing_free_edits(struct bzd_editing *editing) {
    if (editing->edits.data != NULL && editing->edits.data != editing->edits_room)
        bzd_buffer_deinit(&editing->edits);
}

static inline void bzd_editing_free_taken(struct bzd_editing *editing) {
    bzd_buffer_free_beyond(&editing->taken, editing->taken_room);
}

/* The following functions make several edits in place. These must be the only edits of the call. */

/** Returns true if the collection may be edited in place. The caller must make its edits atomic, and call
 * bzd_editing_prepare() before each. */
bool bzd_editing_allows_in_place(const struct bzd_editing *editing);
/** Records an edit of a named element for the log and for a rollback, without applying it. It may return
 * NO_MEMORY, or BUSY if pages should be copied instead. */
blitzdb_status bzd_editing_prepare(struct bzd_editing *editing, const struct bzd_edit *edit,
                                   const struct bzd_found *found);
/** Adds an edit to `taken`. It may return NO_MEMORY. */
blitzdb_status bzd_editing_keep_edit(struct bzd_editing *editing, const struct bzd_edit *edit);
/** Adds an edit, and those piggybacked on it, to `edits`. It may return NO_MEMORY. */
blitzdb_status bzd_editing_log(struct bzd_editing *editing, const struct bzd_edit *edit);
/** Returns the record of the edits so far, which borrows their bytes. */
struct bzd_record bzd_editing_record(const struct bzd_editing *editing);
/** Reserves room for the record of the edits, if they are logged. */
blitzdb_status bzd_editing_begin_in_place(struct bzd_editing *editing, struct bzd_record *record_out);
/**
 * Records the edits if `status` is OK. The trees' roots are stored even after a failure, because a failed
 * edit may have replaced them.
 */
blitzdb_status bzd_editing_end_in_place(struct bzd_editing *editing, const struct bzd_record *record,
                                        blitzdb_status status);

#endif
