/**
 * @file
 * @brief Turns one write to a stream into a request (collections/request.h), and puts and removes the
 *     stream's rows.
 *
 * After an edit has failed, later edits do nothing and the call fails, so the functions for edits return no
 * status. The old state of the stream stays intact until the *last* edit (editing.h), so a write can iterate
 * over it while it builds the new state.
 */
#ifndef BZD_STREAM_UPDATE_H
#define BZD_STREAM_UPDATE_H

#include "collections/request.h"
#include "streams/rows.h"

struct bzd_row_loader;
struct bzd_stream_update;

/** The parameters of a write, except its byte strings and ids. */
struct bzd_stream_operation {
    blitzdb_status (*run)(struct bzd_stream_update *update);
    bool grows; /**< The operation is refused at the memory limit. */
    /** The consumer group is looked up before `run`, and the call returns NOT_FOUND if it is absent. */
    bool needs_group;
    unsigned flags;
    union {
        blitzdb_stream_options options;
        blitzdb_stream_delivery delivery;
        blitzdb_stream_info info;
        struct bzd_stream_group group;
        struct bzd_stream_consumer consumer;
        struct bzd_stream_pending pending;
        struct bzd_row_loader *loader;
    };
};

/** A write, and the destinations of its results, each of which may be NULL. */
struct bzd_stream_call {
    const struct bzd_stream_operation *operation;
    union {
        struct {
            struct bzd_slice group, consumer;
        };
        struct {
            struct bzd_slice list, values; /**< the encoded fields of a new entry */
        };
    };
    size_t count;
    const blitzdb_stream_id *ids;
    int32_t *results;
    struct bzd_buffer *shown; /**< `run` saves the entries for the caller here */
};

/** What the write does after its next edit. */
enum bzd_next_edit {
    BZD_THEN_ANYTHING,
    /**
     * A PUT follows that does not change the rank of this row, so this edit may be queued and applied
     * together with that PUT ("piggybacked" in editing.h). Until then, a read of the row returns its old
     * value.
     */
    BZD_THEN_A_PUT,
    BZD_THEN_NOTHING,
};

struct bzd_stream_update {
    struct bzd_stream_call call;
    struct bzd_editing *editing;
    const struct bzd_value *now;
    blitzdb_status status; /**< the first failure of an edit */
    enum bzd_next_edit next_edit;
    uint64_t next_rank; /**< the rank of the row that the next PUT replaces, or 0 if it has to search */
    blitzdb_stream_outcome outcome;
    struct bzd_stream_group group;
    struct bzd_value before;
    uint8_t piggybacks[BZD_PIGGYBACKS_MAX][BZD_BLOB_MARK / 2]; /**< the bytes of the piggybacked edits */
};

blitzdb_status bzd_stream_update_submit(const struct bzd_stream_call *call, blitzdb *db, const void *key,
                                        size_t key_size, blitzdb_stream_outcome *outcome_out);

static inline bool bzd_stream_update_has(const struct bzd_stream_update *update, unsigned flags) {
    return (update->call.operation->flags & flags) != 0;
}

/** Returns true if the stream is absent and the call may not create it. */
static inline bool bzd_stream_update_lacks_stream(const struct bzd_stream_update *update) {
    return update->before.trees->root == 0 && bzd_stream_update_has(update, BLITZDB_STREAM_EXISTING);
}

/** Puts a row whose value is the concatenation of `parts`. An entry must come after all other entries. */
void bzd_stream_update_put(struct bzd_stream_update *update, struct bzd_row_name name,
                           const struct bzd_slice *parts, size_t count);
/** Appends an entry whose value is the number of a shared field list, followed by `values`. */
void bzd_stream_update_put_entry(struct bzd_stream_update *update, blitzdb_stream_id id, uint8_t list_number,
                                 struct bzd_slice values);
/** Removes a row, and returns true if it existed. */
bool bzd_stream_update_remove(struct bzd_stream_update *update, struct bzd_row_name name);
/** Removes a range of rows. With ::BZD_THEN_A_PUT the range must be a single entry. */
void bzd_stream_update_cut(struct bzd_stream_update *update, struct bzd_ranks ranks);

enum { BZD_PENDING_VALUE_MAX = 3 * BZD_VARINT_MAX };

/** Encodes the value of a pending row into `bytes`, and returns it. */
struct bzd_slice bzd_stream_encode_pending(const struct bzd_stream_pending *pending,
                                           uint8_t bytes[BZD_PENDING_VALUE_MAX]);

/* These functions write a row. The names of the consumer group and the consumer are taken from the call. */
void bzd_stream_update_put_head(struct bzd_stream_update *update, const struct bzd_stream_head *head);
void bzd_stream_update_put_group(struct bzd_stream_update *update);
void bzd_stream_update_put_consumer(struct bzd_stream_update *update,
                                    const struct bzd_stream_consumer *consumer);
void bzd_stream_update_put_pending(struct bzd_stream_update *update,
                                   const struct bzd_stream_pending *pending);
/**
 * Returns the call's consumer. If the consumer is new, this assigns it a number, and the caller must then
 * write its row with bzd_stream_update_put_consumer().
 */
struct bzd_stream_consumer bzd_stream_update_find_or_add_consumer(struct bzd_stream_update *update);

#endif
