/** The calls of stream_group.h that create, set and remove consumer groups, consumers and pending entries. */
#include "streams/stream_update.h"

static blitzdb_status run_set_group(struct bzd_stream_update *update) {
    const struct bzd_stream_group *given = &update->call.operation->group;
    const struct bzd_stream_head head = bzd_rows_head(update->now);
    const uint64_t added = head.gone + bzd_value_shown_count(update->now);
    const bool is_too_high = given->entries_read > 0 && (uint64_t)given->entries_read > added;
    update->group.last_id =
        bzd_stream_update_has(update, BLITZDB_STREAM_AT_END) ? head.last_id : given->last_id;
    update->group.entries_read = is_too_high ? (int64_t)added : given->entries_read;
    update->next_edit = BZD_THEN_NOTHING;
    bzd_stream_update_put_group(update);
    return BLITZDB_OK;
}

static blitzdb_status run_create_group(struct bzd_stream_update *update) {
    if (bzd_stream_update_lacks_stream(update))
        return BLITZDB_NOT_FOUND;
    if (bzd_rows_group(update->now, update->call.group, &update->group))
        return BLITZDB_CONDITION_FAILED;
    struct bzd_stream_head head = bzd_rows_head(update->now);
    update->group = (struct bzd_stream_group){.number = head.groups_ever++};
    /* run_set_group() reads the head too, but not the field that changes here. */
    update->next_edit = BZD_THEN_A_PUT;
    bzd_stream_update_put_head(update, &head);
    return run_set_group(update);
}

static blitzdb_status submit_group(struct bzd_stream_operation operation, blitzdb *db, const void *key,
                                   size_t key_size, const blitzdb_stream_group *group) {
    if (group == NULL || group->entries_read < -1 ||
        (operation.flags & ~(unsigned)(BLITZDB_STREAM_EXISTING | BLITZDB_STREAM_AT_END)) != 0)
        return BLITZDB_INVALID;
    operation.group =
        (struct bzd_stream_group){.last_id = group->last_id, .entries_read = group->entries_read};
    const struct bzd_stream_call call = {.operation = &operation, .group = {group->name, group->name_size}};
    return bzd_stream_update_submit(&call, db, key, key_size, NULL);
}

blitzdb_status blitzdb_stream_create_group(blitzdb *db, const void *key, size_t key_size,
                                           const blitzdb_stream_group *group, unsigned flags) {
    const struct bzd_stream_operation operation = {.run = run_create_group, .grows = true, .flags = flags};
    return submit_group(operation, db, key, key_size, group);
}

blitzdb_status blitzdb_stream_set_group(blitzdb *db, const void *key, size_t key_size,
                                        const blitzdb_stream_group *group, unsigned flags) {
    const struct bzd_stream_operation operation = {.run = run_set_group, .needs_group = true, .flags = flags};
    return submit_group(operation, db, key, key_size, group);
}

static blitzdb_status run_remove_group(struct bzd_stream_update *update) {
    struct bzd_rows rows;
    bzd_rows_of_pending(&rows, update->now, update->group.number, NULL, BZD_ID_MIN, BZD_ID_MAX);
    bzd_stream_update_cut(update, rows.ranks);
    for (unsigned section = BZD_ROW_CONSUMER; section <= BZD_ROW_CONSUMER_NAME; section++) {
        bzd_rows_of_consumers(&rows, update->now, section, update->group.number);
        bzd_stream_update_cut(update, rows.ranks);
    }
    update->next_edit = BZD_THEN_NOTHING;
    (void)bzd_stream_update_remove(update, bzd_name_of_group(update->call.group));
    return BLITZDB_OK;
}

blitzdb_status blitzdb_stream_remove_group(blitzdb *db, const void *key, size_t key_size, const void *group,
                                           size_t group_size) {
    const struct bzd_stream_operation operation = {.run = run_remove_group, .needs_group = true};
    const struct bzd_stream_call call = {.operation = &operation, .group = {group, group_size}};
    return bzd_stream_update_submit(&call, db, key, key_size, NULL);
}

/* -- Consumers --------------------------------------------------------------------------------------- */

static blitzdb_status run_create_consumer(struct bzd_stream_update *update) {
    struct bzd_stream_consumer consumer = update->call.operation->consumer;
    if (consumer.seen_ms == 0 && consumer.active_ms == 0)
        consumer = (struct bzd_stream_consumer){.seen_ms = bzd_editing_timestamp_ms(update->editing),
                                                .active_ms = -1};
    consumer.number = bzd_stream_update_find_or_add_consumer(update).number;
    if (update->outcome.new_consumers == 0)
        return BLITZDB_CONDITION_FAILED;
    bzd_stream_update_put_consumer(update, &consumer);
    return BLITZDB_OK;
}

blitzdb_status blitzdb_stream_create_consumer(blitzdb *db, const void *key, size_t key_size,
                                              const void *group, size_t group_size,
                                              const blitzdb_stream_consumer *consumer) {
    if (consumer == NULL)
        return BLITZDB_INVALID;
    const struct bzd_stream_operation operation = {.run = run_create_consumer,
                                                   .grows = true,
                                                   .needs_group = true,
                                                   .consumer = {0, consumer->seen_ms, consumer->active_ms}};
    const struct bzd_stream_call call = {.operation = &operation,
                                         .group = {group, group_size},
                                         .consumer = {consumer->name, consumer->name_size}};
    return bzd_stream_update_submit(&call, db, key, key_size, NULL);
}

static blitzdb_status run_remove_consumer(struct bzd_stream_update *update) {
    const uint64_t group = update->group.number;
    struct bzd_stream_consumer consumer;
    struct bzd_rows rows;
    if (!bzd_rows_consumer(update->now, group, update->call.consumer, &consumer))
        return BLITZDB_CONDITION_FAILED;
    bzd_rows_of_pending(&rows, &update->before, group, &consumer, BZD_ID_MIN, BZD_ID_MAX);
    while (bzd_rows_next(&rows))
        update->outcome.settled +=
            bzd_stream_update_remove(update, bzd_name_of_pending(group, bzd_rows_id(&rows)));
    (void)bzd_stream_update_remove(update, bzd_name_of_consumer_number(group, consumer.number));
    (void)bzd_stream_update_remove(update, bzd_name_of_consumer(group, update->call.consumer));
    return BLITZDB_OK;
}

blitzdb_status blitzdb_stream_remove_consumer(blitzdb *db, const void *key, size_t key_size,
                                              const blitzdb_stream_reader *reader,
                                              blitzdb_stream_outcome *outcome_out) {
    const struct bzd_stream_operation operation = {.run = run_remove_consumer, .needs_group = true};
    if (reader == NULL)
        return BLITZDB_INVALID;
    const struct bzd_stream_call call = {.operation = &operation,
                                         .group = {reader->group, reader->group_size},
                                         .consumer = {reader->consumer, reader->consumer_size}};
    return bzd_stream_update_submit(&call, db, key, key_size, outcome_out);
}

static blitzdb_status run_set_pending(struct bzd_stream_update *update) {
    const struct bzd_slice name = update->call.consumer;
    struct bzd_stream_pending pending = update->call.operation->pending;
    struct bzd_stream_consumer consumer = {0};
    if (name.data != NULL && !bzd_rows_consumer(update->now, update->group.number, name, &consumer))
        return BLITZDB_CONDITION_FAILED;
    pending.consumer = consumer.number;
    update->next_edit = BZD_THEN_NOTHING;
    bzd_stream_update_put_pending(update, &pending);
    return BLITZDB_OK;
}

blitzdb_status blitzdb_stream_set_pending(blitzdb *db, const void *key, size_t key_size, const void *group,
                                          size_t group_size, const blitzdb_stream_pending *pending) {
    if (pending == NULL)
        return BLITZDB_INVALID;
    const struct bzd_stream_operation operation = {
        .run = run_set_pending,
        .grows = true,
        .needs_group = true,
        .pending = {pending->id, 0, pending->delivered_ms, pending->deliveries}};
    const struct bzd_stream_call call = {.operation = &operation,
                                         .group = {group, group_size},
                                         .consumer = {pending->consumer, pending->consumer_size}};
    return bzd_stream_update_submit(&call, db, key, key_size, NULL);
}
