/**
 * Implements blitzdb_stream_read(). It checks all streams before it reads any, so that nothing is delivered
 * if one of them lacks the consumer group.
 */
#include "api/key_list.h"
#include "base/struct_size.h"
#include "collections/reading.h"
#include "streams/rows.h"
#include "write/spot.h"

struct read_call {
    struct bzd_operation operation;
    blitzdb_stream_cursor *cursors;
    blitzdb_stream_read_options options;
    blitzdb_stream_read_fn see;
    void *user;
    size_t index;                   /**< the cursor that is being read */
    blitzdb_stream_outcome outcome; /**< the outcome for that cursor */
};

/* -- One attempt ------------------------------------------------------------------------------------- */

static bool has_entries_after(const struct bzd_value *stream, blitzdb_stream_id id) {
    return bzd_id_is_less(id, bzd_rows_last_entry_id(stream));
}

/** Returns true if delivering the new entries of a group to a consumer would return and change nothing. */
static bool is_idle(const struct bzd_value *stream, const struct bzd_stream_group *group,
                    const blitzdb_stream_reader *reader, const blitzdb *db) {
    struct bzd_stream_consumer consumer;
    /* A handle that cannot write is never idle, because the delivery must report that error. */
    const bool may_write =
        db->scope == NULL && db->section != NULL && db->section->kind != BLITZDB_SECTION_READS;
    return may_write && !has_entries_after(stream, group->last_id) &&
           bzd_rows_consumer(stream, group->number, bzd_slice_of(reader->consumer, reader->consumer_size),
                             &consumer) &&
           bzd_consumer_was_just_seen(&consumer, bzd_clock_ms(db));
}

/**
 * Checks that the cursor's stream and consumer group exist. For a read without a group, it replaces START_NEW
 * (`$` in Redis) with the stream's last id. It sets `*is_idle_out` if the stream need not be read.
 */
static blitzdb_status locate(const struct read_call *call, blitzdb *db, blitzdb_stream_cursor *cursor,
                             bool *is_idle_out) {
    const blitzdb_stream_reader *reader = call->options.reader;
    struct bzd_reading reading;
    struct bzd_stream_group group;
    cursor->status = bzd_reading_begin_collection(&reading, db, bzd_slice_of(cursor->key, cursor->key_size),
                                                  BLITZDB_TYPE_STREAM);
    if (cursor->status != BLITZDB_OK)
        return cursor->status;
    const struct bzd_value *stream = &reading.value;
    if (stream->type == NULL ||
        (reader != NULL && !bzd_rows_group(stream, bzd_slice_of(reader->group, reader->group_size), &group)))
        cursor->status = BLITZDB_NOT_FOUND;
    if (reader == NULL && cursor->start == BLITZDB_STREAM_START_NEW) {
        cursor->start = BLITZDB_STREAM_START_AFTER;
        cursor->after = bzd_rows_head(stream).last_id;
    }
    if (cursor->status == BLITZDB_OK)
        *is_idle_out =
            reader != NULL
                ? cursor->start == BLITZDB_STREAM_START_NEW && is_idle(stream, &group, reader, db)
                : cursor->start == BLITZDB_STREAM_START_AFTER && !has_entries_after(stream, cursor->after);
    bzd_reading_end(&reading);
    return reader != NULL ? cursor->status : BLITZDB_OK;
}

static int show(void *user, blitzdb_stream_entry *entry) {
    const struct read_call *call = user;
    blitzdb_stream_cursor *cursor = &call->cursors[call->index];
    cursor->count = call->outcome.delivered;
    if (cursor->start != BLITZDB_STREAM_START_NEW) {
        cursor->start = BLITZDB_STREAM_START_AFTER;
        cursor->after = entry->id;
    }
    return call->see != NULL ? call->see(call->user, call->index, entry) : 0;
}

static blitzdb_status read_alone(struct read_call *call, blitzdb *db, const blitzdb_stream_cursor *cursor) {
    blitzdb_stream_span span = {
        .struct_size = sizeof span, .min = cursor->after, .limit = call->options.limit};
    if (cursor->start == BLITZDB_STREAM_START_LAST)
        span = (blitzdb_stream_span){.struct_size = sizeof span, .flags = BLITZDB_STREAM_REVERSE, .limit = 1};
    if (!bzd_id_advance(&span.min))
        return BLITZDB_OK;
    return blitzdb_stream_range(db, cursor->key, cursor->key_size, &span, show, call,
                                &call->outcome.delivered);
}

static bool wants_pending(const struct read_call *call, const blitzdb_stream_cursor *cursor) {
    return call->options.reader != NULL && cursor->start == BLITZDB_STREAM_START_AFTER;
}

static blitzdb_status read_in_group(struct read_call *call, blitzdb *db, blitzdb_stream_cursor *cursor) {
    const blitzdb_stream_delivery delivery = {.struct_size = sizeof delivery,
                                              .flags = wants_pending(call, cursor) ? BLITZDB_STREAM_AGAIN
                                                                                   : call->options.flags,
                                              .limit = call->options.limit,
                                              .after = cursor->after};
    blitzdb_status status = blitzdb_stream_deliver(db, cursor->key, cursor->key_size, call->options.reader,
                                                   &delivery, show, call, &call->outcome);
    cursor->new_consumers |= call->outcome.new_consumers;
    return status;
}

static blitzdb_status read_all(struct bzd_operation *operation, blitzdb *db) {
    struct read_call *call = (struct read_call *)operation;
    blitzdb_status status = BLITZDB_OK;
    bool has_result = false;
    /* With a single stream, the delivery itself fails if the group is missing, so no check is needed. */
    const bool checks_first = operation->key_count > 1 || call->options.reader == NULL || db->scope != NULL;
    /* Most polled streams have no new entries. Each stream that must be read sets bit (index mod 64). */
    uint64_t busy_bits = !checks_first;
    for (size_t i = 0; checks_first && i < operation->key_count; i++) {
        bool is_skipped = false;
        status = locate(call, db, &call->cursors[i], &is_skipped);
        if (status != BLITZDB_OK)
            return status;
        busy_bits |= (uint64_t)!is_skipped << i % 64;
    }
    for (call->index = 0; call->index < operation->key_count; call->index++) {
        blitzdb_stream_cursor *cursor = &call->cursors[call->index];
        call->outcome = (blitzdb_stream_outcome){0};
        if (status == BLITZDB_OK && (busy_bits >> call->index % 64 & 1) != 0)
            status =
                call->options.reader != NULL ? read_in_group(call, db, cursor) : read_alone(call, db, cursor);
        if (status != BLITZDB_OK)
            cursor->status = status;
        else
            has_result |= cursor->count > 0 || wants_pending(call, cursor);
    }
    if (has_result)
        return BLITZDB_OK;
    return status == BLITZDB_OK ? BLITZDB_TIMED_OUT : status;
}

static blitzdb_status attempt_read(struct bzd_operation *operation, size_t ready_index) {
    const struct read_call *call = (const struct read_call *)operation;
    (void)ready_index;
    return bzd_key_list_run(
        operation, call->options.reader != NULL ? BLITZDB_SECTION_WRITES : BLITZDB_SECTION_READS, read_all);
}

/* -- What ends the wait ------------------------------------------------------------------------------ */

static bool is_ready_alone(const struct bzd_wait_condition *condition, const struct bzd_value *value) {
    return value->type == &bzd_type_stream && has_entries_after(value, condition->after);
}

static bool is_ready_in_group(const struct bzd_wait_condition *condition, const struct bzd_value *value) {
    struct bzd_stream_group group;
    return value->type != &bzd_type_stream || !bzd_rows_group(value, condition->group, &group) ||
           has_entries_after(value, group.last_id);
}

static struct bzd_wait_condition read_condition(const struct bzd_operation *operation, size_t index) {
    const struct read_call *call = (const struct read_call *)operation;
    const blitzdb_stream_cursor *cursor = &call->cursors[index];
    const blitzdb_stream_reader *reader = call->options.reader;
    struct bzd_wait_condition condition = {.key = bzd_slice_of(cursor->key, cursor->key_size),
                                           .is_ready = reader != NULL ? is_ready_in_group : is_ready_alone};
    if (reader != NULL)
        condition.group = bzd_slice_of(reader->group, reader->group_size);
    else if (cursor->start == BLITZDB_STREAM_START_AFTER)
        condition.after = cursor->after;
    return condition;
}

/* -- The call ---------------------------------------------------------------------------------------- */

static blitzdb_status check_options(const blitzdb_stream_read_options *options) {
    const blitzdb_stream_reader *reader = options->reader;
    if (options->reserved != 0 || (options->flags & ~(reader != NULL ? BLITZDB_STREAM_NO_ACK : 0U)) != 0)
        return BLITZDB_INVALID;
    if (reader == NULL)
        return BLITZDB_OK;
    blitzdb_status status = bzd_check_bytes(reader->group, reader->group_size);
    return status == BLITZDB_OK ? bzd_check_bytes(reader->consumer, reader->consumer_size) : status;
}

static blitzdb_status prepare_cursor(blitzdb_stream_cursor *cursor, bool is_in_group) {
    cursor->status = BLITZDB_OK;
    cursor->count = cursor->new_consumers = 0;
    if (cursor->start > (is_in_group ? BLITZDB_STREAM_START_AFTER : BLITZDB_STREAM_START_LAST))
        return BLITZDB_INVALID;
    return bzd_check_bytes(cursor->key, cursor->key_size);
}

blitzdb_status blitzdb_stream_read(blitzdb *db, size_t cursor_count, blitzdb_stream_cursor cursors[],
                                   const blitzdb_stream_read_options *options, const blitzdb_wait *wait,
                                   blitzdb_stream_read_fn see, void *user) {
    struct read_call call = {.operation = {db, cursor_count, attempt_read, read_condition},
                             .cursors = cursors,
                             .see = see,
                             .user = user};
    blitzdb_status status = bzd_enter_any(db);
    if (status != BLITZDB_OK)
        return status;
    if (cursor_count == 0 || cursors == NULL || !bzd_struct_copy(&call.options, options, sizeof call.options))
        return BLITZDB_INVALID;
    status = check_options(&call.options);
    for (size_t i = 0; i < cursor_count && status == BLITZDB_OK; i++)
        status = prepare_cursor(&cursors[i], call.options.reader != NULL);
    return status == BLITZDB_OK ? bzd_wait_run(&call.operation, wait) : status;
}
