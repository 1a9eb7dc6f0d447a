/** The calls of stream.h that give entries to a consumer. They work at the memory limit, so that a queue
 * drains. */
#include "streams/revision.h"

/** One turn of a consumer. */
struct turn {
    struct bzd_revision *revision;
    const blitzdb_stream_delivery *asked;
    struct bzd_stream_consumer consumer;
    struct bzd_stream_entry entry; /**< the latest */
    uint64_t left;                 /**< of the limit */
    int64_t now_ms;
    bool has_moved;                 /**< the group is yet to be put */
    struct bzd_stream_pending held; /**< so is this, if it has deliveries */
};

/* -- What is shown afterwards ------------------------------------------------------------------------ */

/** Keeps a copy of an entry of the stream as it was: its structure, then its bytes. NULL: it was removed. */
static void hand_out(struct turn *turn, blitzdb_stream_id id, const blitzdb_element *row) {
    struct bzd_revision *revision = turn->revision;
    struct bzd_buffer *shown = revision->call.shown;
    struct bzd_stream_entry *entry = &turn->entry;
    turn->left--;
    if (shown == NULL || revision->status != BLITZDB_OK)
        return;
    if (row != NULL)
        bzd_entry_of_row(&revision->before, row, entry);
    else
        *entry = (struct bzd_stream_entry){.id = id};
    shown->env = &revision->editing->core->env;
    const struct bzd_slice parts[] = {{entry, sizeof *entry}, entry->list, entry->values};
    for (size_t i = 0; i < 3 && revision->status == BLITZDB_OK; i++)
        revision->status = bzd_buffer_append(shown, parts[i].data, parts[i].size);
}

enum { SHOW_PRESENT = 1, SHOW_REMOVED = 2 };

/** Returns whether more are wanted. */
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

static bool goes_on(const struct turn *turn) {
    return turn->left > 0 && turn->revision->status == BLITZDB_OK;
}

static void deliver_new(struct turn *turn) {
    struct bzd_revision *revision = turn->revision;
    struct bzd_stream_group *group = &revision->group;
    blitzdb_stream_id id = group->last_id;
    struct bzd_rows rows;
    if (!bzd_id_advance(&id))
        return;
    bzd_rows_of_entries(&rows, &revision->before, id, BZD_ID_MAX);
    if (bzd_rows_left(&rows) == 0)
        return;
    const blitzdb_stream_info info = bzd_rows_info(&revision->before);
    for (; goes_on(turn) && bzd_rows_next(&rows); revision->outcome.delivered++) {
        const blitzdb_element row = bzd_row_at(&rows.place);
        id = bzd_rows_id(&rows);
        group->entries_read = bzd_group_count_read(group, &info, id);
        group->last_id = id;
        hand_out(turn, id, &row);
        if (bzd_revision_has(revision, BLITZDB_STREAM_NO_ACK))
            continue;
        if (turn->held.deliveries > 0)
            bzd_revision_put_pending(revision, &turn->held);
        turn->held = (struct bzd_stream_pending){id, turn->consumer.number, turn->now_ms, 1};
        turn->consumer.active_ms = turn->now_ms;
    }
    turn->has_moved = true;
}

static void deliver_again(struct turn *turn) {
    struct bzd_revision *revision = turn->revision;
    blitzdb_stream_id id = turn->asked->after;
    struct bzd_rows rows;
    if (!bzd_id_advance(&id))
        return;
    bzd_rows_of_pending(&rows, &revision->before, revision->group.number, &turn->consumer, id, BZD_ID_MAX);
    for (; goes_on(turn) && bzd_rows_next(&rows); revision->outcome.delivered++) {
        struct bzd_found found;
        struct bzd_stream_pending pending;
        id = bzd_rows_id(&rows);
        hand_out(turn, id, bzd_rows_find(&revision->before, bzd_name_of_entry(id), &found));
        if (!found.is_there || !bzd_rows_pending(revision->now, revision->group.number, id, &pending))
            continue;
        pending.delivered_ms = turn->now_ms;
        pending.deliveries += pending.deliveries < INT64_MAX;
        bzd_revision_put_pending(revision, &pending);
    }
}

/* -- Claiming ---------------------------------------------------------------------------------------- */

static void take_over(struct turn *turn, struct bzd_stream_pending pending) {
    struct bzd_revision *revision = turn->revision;
    const int64_t given_ms =
        bzd_revision_has(revision, BLITZDB_STREAM_GIVEN_TIME) ? turn->asked->delivered_ms : -1;
    pending.consumer = turn->consumer.number;
    pending.delivered_ms = given_ms >= 0 && given_ms < turn->now_ms ? given_ms : turn->now_ms;
    if (bzd_revision_has(revision, BLITZDB_STREAM_GIVEN_DELIVERIES))
        pending.deliveries = turn->asked->deliveries;
    else if (!bzd_revision_has(revision, BLITZDB_STREAM_UNCOUNTED))
        pending.deliveries += pending.deliveries < INT64_MAX;
    bzd_revision_put_pending(revision, &pending);
    turn->consumer.active_ms = turn->now_ms;
    revision->outcome.delivered++;
}

static void claim_one(struct turn *turn, blitzdb_stream_id id) {
    struct bzd_revision *revision = turn->revision;
    struct bzd_stream_pending pending = {.id = id, .deliveries = 1};
    struct bzd_found found;
    const bool is_pending = bzd_rows_pending(revision->now, revision->group.number, id, &pending);
    const blitzdb_element *row = bzd_rows_find(&revision->before, bzd_name_of_entry(id), &found);
    const bool is_free = is_pending ? bzd_pending_is_idle(&pending, turn->asked->min_idle_ms, turn->now_ms)
                                    : bzd_revision_has(revision, BLITZDB_STREAM_FORCE);
    if (row != NULL && is_free)
        take_over(turn, pending);
    else if (row == NULL && is_pending)
        revision->outcome.settled +=
            bzd_revision_remove(revision, bzd_name_of_pending(revision->group.number, id));
    else
        return;
    hand_out(turn, id, row);
}

static void search_and_claim(struct turn *turn) {
    enum { LOOKS_FOR_ONE = 10 };
    struct bzd_revision *revision = turn->revision;
    const uint64_t limit = turn->left;
    struct bzd_rows rows;
    bzd_rows_of_pending(&rows, &revision->before, revision->group.number, NULL, turn->asked->start,
                        BZD_ID_MAX);
    for (uint64_t looks = 0; looks / LOOKS_FOR_ONE < limit && goes_on(turn) && bzd_rows_next(&rows); looks++)
        claim_one(turn, bzd_rows_id(&rows));
    if (bzd_rows_next(&rows))
        revision->outcome.id = bzd_rows_id(&rows);
}

static void claim(struct turn *turn) {
    struct bzd_revision *revision = turn->revision;
    if (bzd_id_is_less(revision->group.last_id, turn->asked->last_id)) {
        revision->group.last_id = turn->asked->last_id;
        turn->has_moved = true;
    }
    if (revision->call.ids == NULL)
        search_and_claim(turn);
    else
        for (size_t i = 0; i < revision->call.count; i++)
            claim_one(turn, revision->call.ids[i]);
}

/* -- The calls --------------------------------------------------------------------------------------- */

/** Puts what is left, so that the delivery of a single entry is made in place. */
static void end_turn(struct turn *turn, bool puts_consumer) {
    struct bzd_revision *revision = turn->revision;
    const bool puts_pending = turn->held.deliveries > 0;
    revision->sequel = puts_consumer || puts_pending ? BZD_THEN_A_PUT : BZD_THEN_NOTHING;
    if (turn->has_moved)
        bzd_revision_put_group(revision);
    revision->sequel = puts_pending ? BZD_THEN_A_PUT : BZD_THEN_NOTHING;
    if (puts_consumer)
        bzd_revision_put_consumer(revision, &turn->consumer);
    revision->sequel = BZD_THEN_NOTHING;
    if (puts_pending)
        bzd_revision_put_pending(revision, &turn->held);
}

static blitzdb_status take_turn(struct bzd_revision *revision, void (*give)(struct turn *turn)) {
    const blitzdb_stream_delivery *asked = &revision->call.order->delivery;
    const struct bzd_stream_consumer before = bzd_revision_enrol(revision);
    struct turn turn = {.revision = revision,
                        .asked = asked,
                        .consumer = before,
                        .left = asked->limit != 0 ? asked->limit : UINT64_MAX,
                        .now_ms = bzd_editing_now_ms(revision->editing)};
    give(&turn);
    turn.consumer.seen_ms = turn.now_ms;
    end_turn(&turn, revision->outcome.new_consumers > 0 || before.seen_ms != turn.now_ms ||
                        before.active_ms != turn.consumer.active_ms);
    return BLITZDB_OK;
}

static blitzdb_status run_deliver(struct bzd_revision *revision) {
    return take_turn(revision,
                     bzd_revision_has(revision, BLITZDB_STREAM_AGAIN) ? deliver_again : deliver_new);
}

static blitzdb_status run_claim(struct bzd_revision *revision) {
    return take_turn(revision, claim);
}

/** Completes a call and its order; false: what was given is not valid. */
static bool prepare(struct bzd_stream_call *call, struct bzd_stream_order *order,
                    const blitzdb_stream_reader *reader, const blitzdb_stream_delivery *delivery) {
    enum {
        OF_DELIVERY = BLITZDB_STREAM_NO_ACK | BLITZDB_STREAM_AGAIN,
        OF_CLAIM = BLITZDB_STREAM_FORCE | BLITZDB_STREAM_UNCOUNTED | BLITZDB_STREAM_GIVEN_TIME |
                   BLITZDB_STREAM_GIVEN_DELIVERIES,
    };
    if (reader == NULL || !bzd_stream_take_struct(delivery, &order->delivery, sizeof order->delivery))
        return false;
    order->needs_group = true;
    order->flags = order->delivery.flags;
    call->order = order;
    call->group = bzd_slice_of(reader->group, reader->group_size);
    call->consumer = bzd_slice_of(reader->consumer, reader->consumer_size);
    return (order->flags & ~(unsigned)(order->run == run_claim ? OF_CLAIM : OF_DELIVERY)) == 0;
}

blitzdb_status blitzdb_stream_deliver(blitzdb *db, const void *key, size_t key_size,
                                      const blitzdb_stream_reader *reader,
                                      const blitzdb_stream_delivery *delivery, blitzdb_stream_entry_fn see,
                                      void *user, blitzdb_stream_outcome *outcome_out) {
    struct bzd_buffer shown = {0};
    struct bzd_stream_order order = {.run = run_deliver, .delivery = {0}};
    struct bzd_stream_call call = {.shown = see != NULL ? &shown : NULL};
    if (!prepare(&call, &order, reader, delivery))
        return BLITZDB_INVALID;
    blitzdb_status status = bzd_revision_submit(&call, db, key, key_size, outcome_out);
    if (status == BLITZDB_OK)
        (void)show(&shown, SHOW_PRESENT | SHOW_REMOVED, see, user);
    if (shown.data != NULL)
        bzd_buffer_deinit(&shown);
    return status;
}

blitzdb_status blitzdb_stream_claim(blitzdb *db, const void *key, size_t key_size,
                                    const blitzdb_stream_reader *reader, size_t count,
                                    const blitzdb_stream_id ids[], const blitzdb_stream_delivery *delivery,
                                    blitzdb_stream_entry_fn see, void *user,
                                    blitzdb_stream_outcome *outcome_out) {
    struct bzd_buffer shown = {0};
    struct bzd_stream_order order = {.run = run_claim, .delivery = {0}};
    struct bzd_stream_call call = {.count = count, .ids = ids, .shown = see != NULL ? &shown : NULL};
    if (!prepare(&call, &order, reader, delivery))
        return BLITZDB_INVALID;
    blitzdb_status status = bzd_revision_submit(&call, db, key, key_size, outcome_out);
    if (status == BLITZDB_OK && show(&shown, SHOW_PRESENT, see, user))
        (void)show(&shown, SHOW_REMOVED, see, user);
    if (shown.data != NULL)
        bzd_buffer_deinit(&shown);
    return status;
}
