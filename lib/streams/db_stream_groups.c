/** The calls of stream.h that make, set and remove groups, consumers and pending entries. */
#include "streams/revision.h"

static blitzdb_status run_set_group(struct bzd_revision *revision) {
    const struct bzd_stream_group *given = &revision->call.order->group;
    const struct bzd_stream_head head = bzd_rows_head(revision->now);
    const uint64_t added = head.gone + bzd_value_shown_count(revision->now);
    const bool is_too_high = given->entries_read > 0 && (uint64_t)given->entries_read > added;
    revision->group.last_id =
        bzd_revision_has(revision, BLITZDB_STREAM_AT_END) ? head.last_id : given->last_id;
    revision->group.entries_read = is_too_high ? (int64_t)added : given->entries_read;
    bzd_revision_put_group(revision);
    return BLITZDB_OK;
}

static blitzdb_status run_create_group(struct bzd_revision *revision) {
    if (bzd_revision_lacks_stream(revision))
        return BLITZDB_NOT_FOUND;
    if (bzd_rows_group(revision->now, revision->call.group, &revision->group))
        return BLITZDB_CONDITION_FAILED;
    struct bzd_stream_head head = bzd_rows_head(revision->now);
    revision->group = (struct bzd_stream_group){.number = head.groups_ever++};
    bzd_revision_put_head(revision, &head);
    return run_set_group(revision);
}

static blitzdb_status submit_group(struct bzd_stream_order order, blitzdb *db, const void *key,
                                   size_t key_size, const blitzdb_stream_group *group) {
    if (group == NULL || group->entries_read < -1 ||
        (order.flags & ~(unsigned)(BLITZDB_STREAM_EXISTING | BLITZDB_STREAM_AT_END)) != 0)
        return BLITZDB_INVALID;
    order.group = (struct bzd_stream_group){.last_id = group->last_id, .entries_read = group->entries_read};
    const struct bzd_stream_call call = {.order = &order, .group = {group->name, group->name_size}};
    return bzd_revision_submit(&call, db, key, key_size, NULL);
}

blitzdb_status blitzdb_stream_create_group(blitzdb *db, const void *key, size_t key_size,
                                           const blitzdb_stream_group *group, unsigned flags) {
    const struct bzd_stream_order order = {.run = run_create_group, .grows = true, .flags = flags};
    return submit_group(order, db, key, key_size, group);
}

blitzdb_status blitzdb_stream_set_group(blitzdb *db, const void *key, size_t key_size,
                                        const blitzdb_stream_group *group, unsigned flags) {
    const struct bzd_stream_order order = {.run = run_set_group, .needs_group = true, .flags = flags};
    return submit_group(order, db, key, key_size, group);
}

static blitzdb_status run_remove_group(struct bzd_revision *revision) {
    struct bzd_rows rows;
    bzd_rows_of_pending(&rows, revision->now, revision->group.number, NULL, BZD_ID_MIN, BZD_ID_MAX);
    bzd_revision_cut(revision, rows.ranks);
    for (unsigned section = BZD_ROW_CONSUMER; section <= BZD_ROW_CONSUMER_NAME; section++) {
        bzd_rows_of_consumers(&rows, revision->now, section, revision->group.number);
        bzd_revision_cut(revision, rows.ranks);
    }
    (void)bzd_revision_remove(revision, bzd_name_of_group(revision->call.group));
    return BLITZDB_OK;
}

blitzdb_status blitzdb_stream_remove_group(blitzdb *db, const void *key, size_t key_size, const void *group,
                                           size_t group_size) {
    static const struct bzd_stream_order order = {.run = run_remove_group, .needs_group = true};
    const struct bzd_stream_call call = {.order = &order, .group = {group, group_size}};
    return bzd_revision_submit(&call, db, key, key_size, NULL);
}

/* -- Consumers --------------------------------------------------------------------------------------- */

static blitzdb_status run_create_consumer(struct bzd_revision *revision) {
    struct bzd_stream_consumer consumer = revision->call.order->consumer;
    if (consumer.seen_ms == 0 && consumer.active_ms == 0)
        consumer =
            (struct bzd_stream_consumer){.seen_ms = bzd_editing_now_ms(revision->editing), .active_ms = -1};
    consumer.number = bzd_revision_enrol(revision).number;
    if (revision->outcome.new_consumers == 0)
        return BLITZDB_CONDITION_FAILED;
    bzd_revision_put_consumer(revision, &consumer);
    return BLITZDB_OK;
}

blitzdb_status blitzdb_stream_create_consumer(blitzdb *db, const void *key, size_t key_size,
                                              const void *group, size_t group_size,
                                              const blitzdb_stream_consumer *consumer) {
    if (consumer == NULL)
        return BLITZDB_INVALID;
    const struct bzd_stream_order order = {.run = run_create_consumer,
                                           .grows = true,
                                           .needs_group = true,
                                           .consumer = {0, consumer->seen_ms, consumer->active_ms}};
    const struct bzd_stream_call call = {
        .order = &order, .group = {group, group_size}, .consumer = {consumer->name, consumer->name_size}};
    return bzd_revision_submit(&call, db, key, key_size, NULL);
}

static blitzdb_status run_remove_consumer(struct bzd_revision *revision) {
    const uint64_t group = revision->group.number;
    struct bzd_stream_consumer consumer;
    struct bzd_rows rows;
    if (!bzd_rows_consumer(revision->now, group, revision->call.consumer, &consumer))
        return BLITZDB_CONDITION_FAILED;
    bzd_rows_of_pending(&rows, &revision->before, group, &consumer, BZD_ID_MIN, BZD_ID_MAX);
    while (bzd_rows_next(&rows))
        revision->outcome.settled +=
            bzd_revision_remove(revision, bzd_name_of_pending(group, bzd_rows_id(&rows)));
    (void)bzd_revision_remove(revision, bzd_name_of_consumer_number(group, consumer.number));
    (void)bzd_revision_remove(revision, bzd_name_of_consumer(group, revision->call.consumer));
    return BLITZDB_OK;
}

blitzdb_status blitzdb_stream_remove_consumer(blitzdb *db, const void *key, size_t key_size,
                                              const blitzdb_stream_reader *reader,
                                              blitzdb_stream_outcome *outcome_out) {
    static const struct bzd_stream_order order = {.run = run_remove_consumer, .needs_group = true};
    if (reader == NULL)
        return BLITZDB_INVALID;
    const struct bzd_stream_call call = {.order = &order,
                                         .group = {reader->group, reader->group_size},
                                         .consumer = {reader->consumer, reader->consumer_size}};
    return bzd_revision_submit(&call, db, key, key_size, outcome_out);
}

static blitzdb_status run_set_pending(struct bzd_revision *revision) {
    const struct bzd_slice name = revision->call.consumer;
    struct bzd_stream_pending pending = revision->call.order->pending;
    struct bzd_stream_consumer consumer = {0};
    if (name.data != NULL && !bzd_rows_consumer(revision->now, revision->group.number, name, &consumer))
        return BLITZDB_CONDITION_FAILED;
    pending.consumer = consumer.number;
    revision->sequel = BZD_THEN_NOTHING;
    bzd_revision_put_pending(revision, &pending);
    return BLITZDB_OK;
}

blitzdb_status blitzdb_stream_set_pending(blitzdb *db, const void *key, size_t key_size, const void *group,
                                          size_t group_size, const blitzdb_stream_pending *pending) {
    if (pending == NULL)
        return BLITZDB_INVALID;
    const struct bzd_stream_order order = {
        .run = run_set_pending,
        .grows = true,
        .needs_group = true,
        .pending = {pending->id, 0, pending->delivered_ms, pending->deliveries}};
    const struct bzd_stream_call call = {.order = &order,
                                         .group = {group, group_size},
                                         .consumer = {pending->consumer, pending->consumer_size}};
    return bzd_revision_submit(&call, db, key, key_size, NULL);
}
