/**
 * @file
 * @brief One write to a stream: how it becomes a request, and the rows that it puts and removes.
 *
 * After an edit has failed the later ones do nothing and the call fails, so they answer no status. Until the
 * *last* edit (editing.h) the stream as it was stays whole: a write walks through that while it makes the new
 * one.
 */
#ifndef BZD_STREAM_UPDATE_H
#define BZD_STREAM_UPDATE_H

#include "collections/request.h"
#include "streams/rows.h"

struct bzd_stream_update;

/** What a write is told, but for bytes and ids. */
struct bzd_stream_operation {
    blitzdb_status (*run)(struct bzd_stream_update *update);
    bool grows;       /**< it is refused at the memory limit */
    bool needs_group; /**< which is looked up before `run`: NOT_FOUND */
    unsigned flags;
    union {
        blitzdb_stream_options options;
        blitzdb_stream_delivery delivery;
        blitzdb_stream_info info;
        struct bzd_stream_group group;
        struct bzd_stream_consumer consumer;
        struct bzd_stream_pending pending;
    };
};

/** A write, and where its results go, each of which may be NULL. */
struct bzd_stream_call {
    const struct bzd_stream_operation *operation;
    union {
        struct {
            struct bzd_slice group, consumer;
        };
        struct {
            struct bzd_slice list, values; /**< of a new entry */
        };
    };
    size_t count;
    const blitzdb_stream_id *ids;
    int32_t *results;
    struct bzd_buffer *shown; /**< for `run` to fill */
};

/** What follows an edit. */
enum bzd_next_edit {
    BZD_THEN_ANYTHING,
    BZD_THEN_A_PUT, /**< of a later row, on which it may ride (editing.h); nothing is read before that */
    BZD_THEN_NOTHING,
};

struct bzd_stream_update {
    struct bzd_stream_call call;
    struct bzd_editing *editing;
    struct bzd_value before;
    const struct bzd_value *now;
    struct bzd_stream_group group;
    blitzdb_status status;        /**< of the edits */
    enum bzd_next_edit next_edit; /**< of the next edit */
    blitzdb_stream_outcome outcome;
    uint8_t piggybacks[BZD_PIGGYBACKS_MAX][BZD_BLOB_MARK / 2]; /**< their bytes */
};

blitzdb_status bzd_stream_update_submit(const struct bzd_stream_call *call, blitzdb *db, const void *key,
                                        size_t key_size, blitzdb_stream_outcome *outcome_out);

static inline bool bzd_stream_update_has(const struct bzd_stream_update *update, unsigned flags) {
    return (update->call.operation->flags & flags) != 0;
}

/** Whether the stream is absent and may not be made. */
static inline bool bzd_stream_update_lacks_stream(const struct bzd_stream_update *update) {
    return update->before.trees->root == 0 && bzd_stream_update_has(update, BLITZDB_STREAM_EXISTING);
}

/** Puts a row whose value is some parts. An entry has to be behind all others. */
void bzd_stream_update_put(struct bzd_stream_update *update, struct bzd_row_name name,
                           const struct bzd_slice *parts, size_t count);
/** Returns whether it was there. */
bool bzd_stream_update_remove(struct bzd_stream_update *update, struct bzd_row_name name);
/** With ::BZD_THEN_A_PUT it is one entry. */
void bzd_stream_update_cut(struct bzd_stream_update *update, struct bzd_ranks ranks);

/* The group and the consumer are those of the call. */
void bzd_stream_update_put_head(struct bzd_stream_update *update, const struct bzd_stream_head *head);
void bzd_stream_update_put_group(struct bzd_stream_update *update);
void bzd_stream_update_put_consumer(struct bzd_stream_update *update,
                                    const struct bzd_stream_consumer *consumer);
void bzd_stream_update_put_pending(struct bzd_stream_update *update,
                                   const struct bzd_stream_pending *pending);
/** Finds the consumer, or gives it a number; bzd_stream_update_put_consumer() follows. */
struct bzd_stream_consumer bzd_stream_update_find_or_add_consumer(struct bzd_stream_update *update);

#endif
