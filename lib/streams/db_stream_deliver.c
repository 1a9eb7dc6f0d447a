/**
 * The calls of stream_group.h that deliver entries to a consumer. They work even at the memory limit, so that
 * a queue can drain.
 */
#include "base/struct_size.h"
#include "streams/stream_update.h"

/** The state of one call that delivers entries to a consumer. */
struct delivering {
    struct bzd_stream_update *update;
    const blitzdb_stream_delivery *options;
    struct bzd_stream_consumer consumer;
    struct bzd_stream_entry entry; /**< the entry that was read last */
    uint64_t left;                 /**< how many more entries the limit allows */
    int64_t now_ms;
    bool has_moved; /**< The group has changed, and its row has yet to be written. */
    bool holds;     /**< `held` has yet to be written. */
    struct bzd_stream_pending held;
    uint64_t held_rank; /**< the rank of the row of `held`, or 0 if the row is new or its rank is unknown */
};

/* -- Results ----------------------------------------------------------------------------------------- */

/**
 * Saves a copy of an entry for the caller: its structure, followed by its bytes. `row` is NULL if the entry
 * was removed.
 */
static void save_result(struct delivering *delivering, blitzdb_stream_id id, const blitzdb_element *row) {
    static const uint8_t one_empty_name[] = {1, 0};
    struct bzd_stream_update *update = delivering->update;
    struct bzd_buffer *shown = update->call.shown;
    struct bzd_stream_entry *entry = &delivering->entry;
    delivering->left--;
    if (shown == NULL || update->status != BLITZDB_OK)
        return;
    if (row != NULL && !bzd_stream_update_has(update, BLITZDB_STREAM_IDS_ONLY))
        bzd_entry_of_row(&update->before, row, entry);
    else
        *entry = (struct bzd_stream_entry){.id = id,
                                           .list = {one_empty_name, row != NULL ? sizeof one_empty_name : 0}};
    shown->env = &update->editing->core->env;
    const struct bzd_slice parts[] = {{entry, sizeof *entry}, entry->list, entry->values};
    for (size_t i = 0; i < 3 && update->status == BLITZDB_OK; i++)
        update->status = bzd_buffer_append(shown, parts[i].data, parts[i].size);
}

enum { SHOW_PRESENT = 1, SHOW_REMOVED = 2 };

/**
 * Passes saved entries to `see`. `which` is a mask of SHOW_PRESENT and SHOW_REMOVED that selects them.
 * Returns false if `see` has asked to stop.
 */
static bool show(const struct bzd_buffer *shown, unsigned which, blitzdb_stream_entry_fn see, void *user) {
    struct bzd_stream_entry entry;
    for (size_t at = 0; at < shown->size; at += sizeof entry + entry.list.size + entry.values.size) {
        memcpy(&entry, shown->data + at, sizeof entry);
        entry.list.data = shown->data + at + sizeof entry;
        entry.values.data = shown->data + at + sizeof entry + entry.list.size;
        if ((which & (entry.list.size > 0 ? SHOW_PRESENT : SHOW_REMOVED)) != 0 &&
            bzd_stream_entry_show(&entry, see, user) != 0)
            return false;
    }
    return true;
}

/* -- Delivering -------------------------------------------------------------------------------------- */

static bool can_continue(const struct delivering *delivering) {
    return delivering->left > 0 && delivering->update->status == BLITZDB_OK;
}

static void put_held(struct delivering *delivering) {
    if (!delivering->holds)
        return;
    delivering->holds = false;
    delivering->update->next_rank = delivering->held_rank;
    bzd_stream_update_put_pending(delivering->update, &delivering->held);
}

/**
 * Postpones the write of a pending row, after writing the row that was postponed before. The call's last row
 * is thus written when it is known to be the last, which allows an edit in place.
 */
static void hold(struct delivering *delivering, const struct bzd_stream_pending *pending, uint64_t rank) {
    put_held(delivering);
    delivering->holds = true;
    delivering->held = *pending;
    delivering->held_rank = rank;
}

/** Returns the row of an entry, or NULL if it was removed. `found` is used as in bzd_row_find_next(). */
static const blitzdb_element *find_entry(const struct delivering *delivering, blitzdb_stream_id id,
                                         struct bzd_found *found) {
    const struct bzd_row_name name = bzd_name_of_entry(id);
    bzd_row_find_next(delivering->update->before.trees, &name, found);
    return found->is_there ? &found->it.element : NULL;
}

static void deliver_new(struct delivering *delivering) {
    struct bzd_stream_update *update = delivering->update;
    struct bzd_stream_group *group = &update->group;
    blitzdb_stream_id id = group->last_id;
    struct bzd_rows rows;
    if (!bzd_id_advance(&id))
        return;
    bzd_rows_of_entries(&rows, &update->before, id, BZD_ID_MAX);
    if (bzd_rows_left(&rows) == 0)
        return;
    const blitzdb_stream_info info = bzd_rows_info(&update->before);
    for (; can_continue(delivering) && bzd_rows_next(&rows); update->outcome.delivered++) {
        const blitzdb_element row = bzd_row_at(&rows.place);
        id = bzd_rows_id(&rows);
        group->entries_read = bzd_group_count_read(group, &info, id);
        group->last_id = id;
        save_result(delivering, id, &row);
        if (bzd_stream_update_has(update, BLITZDB_STREAM_NO_ACK))
            continue;
        hold(delivering, &(struct bzd_stream_pending){id, delivering->consumer.number, delivering->now_ms, 1},
             0);
        delivering->consumer.active_ms = delivering->now_ms;
    }
    delivering->has_moved = true;
}

static void deliver_again(struct delivering *delivering) {
    struct bzd_stream_update *update = delivering->update;
    blitzdb_stream_id id = delivering->options->after;
    struct bzd_rows rows;
    struct bzd_found entry, row;
    if (!bzd_id_advance(&id))
        return;
    bzd_rows_of_pending(&rows, &update->before, update->group.number, &delivering->consumer, id, BZD_ID_MAX);
    entry.is_there = row.is_there = false;
    for (; can_continue(delivering) && bzd_rows_next(&rows); update->outcome.delivered++) {
        struct bzd_stream_pending pending;
        id = bzd_rows_id(&rows);
        save_result(delivering, id, find_entry(delivering, id, &entry));
        if (!entry.is_there || !bzd_rows_pending(&update->before, update->group.number, id, &row, &pending))
            continue;
        pending.delivered_ms = delivering->now_ms;
        pending.deliveries += pending.deliveries < INT64_MAX;
        /* Rows are only replaced, so they keep their ranks, unless a new consumer has added a row. */
        hold(delivering, &pending, update->outcome.new_consumers == 0 ? bzd_place_rank(row.places) : 0);
    }
}

/* -- Claiming ---------------------------------------------------------------------------------------- */

static void take_over(struct delivering *delivering, struct bzd_stream_pending pending, uint64_t rank) {
    struct bzd_stream_update *update = delivering->update;
    const int64_t given_ms =
        bzd_stream_update_has(update, BLITZDB_STREAM_GIVEN_TIME) ? delivering->options->delivered_ms : -1;
    pending.consumer = delivering->consumer.number;
    pending.delivered_ms = given_ms >= 0 && given_ms < delivering->now_ms ? given_ms : delivering->now_ms;
    if (bzd_stream_update_has(update, BLITZDB_STREAM_GIVEN_DELIVERIES))
        pending.deliveries = delivering->options->deliveries;
    else if (!bzd_stream_update_has(update, BLITZDB_STREAM_UNCOUNTED))
        pending.deliveries += pending.deliveries < INT64_MAX;
    hold(delivering, &pending, rank);
    delivering->consumer.active_ms = delivering->now_ms;
    update->outcome.delivered++;
}

/**
 * Claims an id if it is idle enough. If its entry was deleted, `row` is NULL, and the id is removed from the
 * pending entries.
 */
static void claim_one(struct delivering *delivering, blitzdb_stream_id id, const blitzdb_element *row) {
    struct bzd_stream_update *update = delivering->update;
    struct bzd_stream_pending pending = {.id = id, .deliveries = 1};
    struct bzd_found found;
    put_held(delivering);
    found.is_there = false;
    const bool is_pending = bzd_rows_pending(update->now, update->group.number, id, &found, &pending);
    const bool is_free =
        is_pending ? bzd_pending_is_idle(&pending, delivering->options->min_idle_ms, delivering->now_ms)
                   : bzd_stream_update_has(update, BLITZDB_STREAM_FORCE);
    if (row != NULL && is_free)
        take_over(delivering, pending, is_pending ? bzd_place_rank(found.places) : 0);
    else if (row == NULL && is_pending)
        update->outcome.settled +=
            bzd_stream_update_remove(update, bzd_name_of_pending(update->group.number, id));
    else
        return;
    save_result(delivering, id, row);
}

static void search_and_claim(struct delivering *delivering, struct bzd_found *entry) {
    enum { LOOKS_FOR_ONE = 10 };
    struct bzd_stream_update *update = delivering->update;
    const uint64_t limit = delivering->left;
    struct bzd_rows rows;
    bzd_rows_of_pending(&rows, &update->before, update->group.number, NULL, delivering->options->start,
                        BZD_ID_MAX);
    for (uint64_t looks = 0;
         looks / LOOKS_FOR_ONE < limit && can_continue(delivering) && bzd_rows_next(&rows); looks++) {
        const blitzdb_element pending_row = bzd_row_at(&rows.place);
        const struct bzd_stream_pending pending = bzd_pending_of_row(&pending_row, bzd_rows_id(&rows));
        const blitzdb_element *row = find_entry(delivering, pending.id, entry);
        /* Most ids are not idle enough. Checking that here saves claim_one() the search for their rows. */
        if (row == NULL ||
            bzd_pending_is_idle(&pending, delivering->options->min_idle_ms, delivering->now_ms))
            claim_one(delivering, pending.id, row);
    }
    if (bzd_rows_next(&rows))
        update->outcome.id = bzd_rows_id(&rows);
}

static void claim(struct delivering *delivering) {
    struct bzd_stream_update *update = delivering->update;
    struct bzd_found entry;
    entry.is_there = false;
    if (bzd_id_is_less(update->group.last_id, delivering->options->last_id)) {
        update->group.last_id = delivering->options->last_id;
        delivering->has_moved = true;
    }
    if (update->call.ids == NULL)
        search_and_claim(delivering, &entry);
    else
        for (size_t i = 0; i < update->call.count; i++)
            claim_one(delivering, update->call.ids[i], find_entry(delivering, update->call.ids[i], &entry));
}

/* -- The calls --------------------------------------------------------------------------------------- */

/** Writes the remaining rows, in an order that lets the delivery of a single entry happen in place. */
static void end_delivery(struct delivering *delivering, bool puts_consumer) {
    struct bzd_stream_update *update = delivering->update;
    const bool puts_pending = delivering->holds;
    if (update->outcome.new_consumers > 0) /* A new consumer's row shifts the ranks of all pending rows. */
        delivering->held_rank = 0;
    update->next_edit = puts_consumer || puts_pending ? BZD_THEN_A_PUT : BZD_THEN_NOTHING;
    if (delivering->has_moved)
        bzd_stream_update_put_group(update);
    update->next_edit = puts_pending ? BZD_THEN_A_PUT : BZD_THEN_NOTHING;
    if (puts_consumer)
        bzd_stream_update_put_consumer(update, &delivering->consumer);
    update->next_edit = BZD_THEN_NOTHING;
    put_held(delivering);
}

static blitzdb_status run_for_consumer(struct bzd_stream_update *update,
                                       void (*give)(struct delivering *delivering)) {
    const blitzdb_stream_delivery *options = &update->call.operation->delivery;
    const struct bzd_stream_consumer before = bzd_stream_update_find_or_add_consumer(update);
    struct delivering delivering = {.update = update,
                                    .options = options,
                                    .consumer = before,
                                    .left = options->limit != 0 ? options->limit : UINT64_MAX,
                                    .now_ms = bzd_editing_timestamp_ms(update->editing)};
    give(&delivering);
    delivering.consumer.seen_ms = delivering.now_ms;
    const bool renews = update->outcome.delivered > 0
                            ? delivering.now_ms != before.seen_ms
                            : !bzd_consumer_was_just_seen(&before, delivering.now_ms);
    end_delivery(&delivering, update->outcome.new_consumers > 0 || renews ||
                                  before.active_ms != delivering.consumer.active_ms);
    return BLITZDB_OK;
}

static blitzdb_status run_deliver(struct bzd_stream_update *update) {
    return run_for_consumer(update, bzd_stream_update_has(update, BLITZDB_STREAM_AGAIN) ? deliver_again
                                                                                        : deliver_new);
}

static blitzdb_status run_claim(struct bzd_stream_update *update) {
    return run_for_consumer(update, claim);
}

/** Claims entries or, without `is_claim`, delivers them. The other parameters are those of
 * blitzdb_stream_claim(). */
static blitzdb_status deliver_or_claim(blitzdb *db, const void *key, size_t key_size,
                                       const blitzdb_stream_reader *reader, size_t count,
                                       const blitzdb_stream_id ids[], const blitzdb_stream_delivery *delivery,
                                       blitzdb_stream_entry_fn see, void *user,
                                       blitzdb_stream_outcome *outcome_out, bool is_claim) {
    enum {
        OF_DELIVERY = BLITZDB_STREAM_NO_ACK | BLITZDB_STREAM_AGAIN,
        OF_CLAIM = BLITZDB_STREAM_FORCE | BLITZDB_STREAM_UNCOUNTED | BLITZDB_STREAM_GIVEN_TIME |
                   BLITZDB_STREAM_GIVEN_DELIVERIES | BLITZDB_STREAM_IDS_ONLY,
    };
    struct bzd_buffer shown = {0};
    struct bzd_stream_operation operation = {
        .run = is_claim ? run_claim : run_deliver, .needs_group = true, .delivery = {0}};
    if (reader == NULL || !bzd_struct_copy(&operation.delivery, delivery, sizeof operation.delivery) ||
        (operation.delivery.flags & ~(unsigned)(is_claim ? OF_CLAIM : OF_DELIVERY)) != 0)
        return BLITZDB_INVALID;
    operation.flags = operation.delivery.flags;
    const struct bzd_stream_call call = {.operation = &operation,
                                         .group = {reader->group, reader->group_size},
                                         .consumer = {reader->consumer, reader->consumer_size},
                                         .count = count,
                                         .ids = ids,
                                         .shown = see != NULL ? &shown : NULL};
    const blitzdb_status status = bzd_stream_update_submit(&call, db, key, key_size, outcome_out);
    /* A claim returns the removed entries after all others. */
    if (status == BLITZDB_OK && (!is_claim || show(&shown, SHOW_PRESENT, see, user)))
        (void)show(&shown, is_claim ? SHOW_REMOVED : SHOW_PRESENT | SHOW_REMOVED, see, user);
    bzd_buffer_deinit(&shown);
    return status;
}

blitzdb_status blitzdb_stream_deliver(blitzdb *db, const void *key, size_t key_size,
                                      const blitzdb_stream_reader *reader,
                                      const blitzdb_stream_delivery *delivery, blitzdb_stream_entry_fn see,
                                      void *user, blitzdb_stream_outcome *outcome_out) {
    return deliver_or_claim(db, key, key_size, reader, 0, NULL, delivery, see, user, outcome_out, false);
}

blitzdb_status blitzdb_stream_claim(blitzdb *db, const void *key, size_t key_size,
                                    const blitzdb_stream_reader *reader, size_t count,
                                    const blitzdb_stream_id ids[], const blitzdb_stream_delivery *delivery,
                                    blitzdb_stream_entry_fn see, void *user,
                                    blitzdb_stream_outcome *outcome_out) {
    return deliver_or_claim(db, key, key_size, reader, count, ids, delivery, see, user, outcome_out, true);
}
