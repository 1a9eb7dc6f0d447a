/** The calls of stream.h that append an entry, or that set the stream's last id. */
#include "streams/db_stream_add.h"

#include "streams/db_stream_remove.h"

/**
 * Entries with the same field names share one list of those names. A list is kept as long as its stream
 * exists, so the number and the size of the lists are limited.
 */
enum { LISTS_MAX = 32, LIST_SIZE_MAX = 2048 };

static blitzdb_status choose_id(struct bzd_stream_update *update, blitzdb_stream_id last,
                                blitzdb_stream_id *id_out) {
    const blitzdb_stream_id given = update->call.operation->options.id;
    blitzdb_stream_id next = last;
    if (!bzd_id_advance(&next))
        return BLITZDB_OUT_OF_RANGE;
    if (bzd_stream_update_has(update, BLITZDB_STREAM_GIVEN_ID)) {
        *id_out = given;
    } else if (bzd_stream_update_has(update, BLITZDB_STREAM_GIVEN_MS)) {
        *id_out = given.ms == next.ms ? next : (blitzdb_stream_id){given.ms, 0};
    } else {
        const uint64_t now_ms = (uint64_t)bzd_editing_timestamp_ms(update->editing);
        *id_out = now_ms > last.ms ? (blitzdb_stream_id){now_ms, 0} : next;
    }
    return bzd_id_is_less(last, *id_out) ? BLITZDB_OK : BLITZDB_CONDITION_FAILED;
}

/** The result of a search for a field list. */
struct list_number {
    uint8_t number; /**< 0 if the list is not shared */
    bool is_new;    /**< The row of the list has yet to be added. */
};

static struct list_number find_list(const struct bzd_value *stream, struct bzd_slice list) {
    struct bzd_place place;
    uint8_t number = 1;
    if (list.size > LIST_SIZE_MAX)
        return (struct list_number){0};
    for (bzd_place_at_rank(&place, stream->trees, 0); bzd_place_step(&place, false); number++) {
        const blitzdb_element row = bzd_row_at(&place);
        if (*(const uint8_t *)row.data != BZD_ROW_FIELDS)
            break;
        if (bzd_slice_equal(list, bzd_row_value(&row)))
            return (struct list_number){number, false};
        if (number == LISTS_MAX)
            return (struct list_number){0};
    }
    return (struct list_number){number, true};
}

/**
 * Returns the number of the shared list with the entry's field names, and adds the list if it is new. Returns
 * 0 if the list is not shared. In a new stream it first writes the head row, because the lists come after
 * that row.
 */
static uint8_t share_list(struct bzd_stream_update *update) {
    if (update->before.trees->root == 0)
        bzd_stream_update_put_head(update, &(struct bzd_stream_head){0});
    if (update->status != BLITZDB_OK)
        return 0;
    const struct list_number found = find_list(update->now, update->call.list);
    if (found.is_new)
        bzd_stream_update_put(update,
                              (struct bzd_row_name){.size = 2, .bytes = {BZD_ROW_FIELDS, found.number}},
                              &update->call.list, 1);
    return found.number;
}

/** Puts an entry whose field names are not shared, so that it holds the list itself. */
static void put_entry_with_list(struct bzd_stream_update *update, blitzdb_stream_id id) {
    uint8_t front[1 + BZD_VARINT_MAX] = {0};
    const uint8_t *end = bzd_put_varint(front + 1, update->call.list.size);
    const struct bzd_slice parts[] = {{front, (size_t)(end - front)}, update->call.list, update->call.values};
    bzd_stream_update_put(update, bzd_name_of_entry(id), parts, 3);
}

static blitzdb_status run_add(struct bzd_stream_update *update) {
    if (bzd_stream_update_lacks_stream(update))
        return BLITZDB_NOT_FOUND;
    struct bzd_stream_head head = bzd_rows_head(update->now);
    blitzdb_status status = choose_id(update, head.last_id, &update->outcome.id);
    if (status != BLITZDB_OK)
        return status;
    head.last_id = update->outcome.id;
    const uint8_t list = share_list(update);
    const struct bzd_ranks excess = bzd_stream_excess(update, &head.last_id);
    const bool is_trimmed = bzd_stream_trim_ahead(update, head, excess);
    update->next_edit = is_trimmed ? BZD_THEN_NOTHING : BZD_THEN_ANYTHING;
    if (list != 0)
        bzd_stream_update_put_entry(update, head.last_id, list, update->call.values);
    else
        put_entry_with_list(update, head.last_id);
    if (!is_trimmed)
        bzd_stream_trim(update, &head, excess);
    return BLITZDB_OK;
}

/** Checks the fields, and computes a size that is enough for encode_fields(). */
static blitzdb_status measure_fields(size_t count, const blitzdb_element fields[], size_t *size_out) {
    enum { SIZES_MAX = 2 * 5 };
    blitzdb_status status = count > 0 && fields != NULL ? BLITZDB_OK : BLITZDB_INVALID;
    *size_out = BZD_VARINT_MAX;
    for (size_t i = 0; i < count && status == BLITZDB_OK; i++) {
        status = bzd_check_bytes(fields[i].data, fields[i].size);
        if (status == BLITZDB_OK)
            status = bzd_check_bytes(fields[i].value, fields[i].value_size);
        *size_out += SIZES_MAX + fields[i].size + fields[i].value_size;
        if (status == BLITZDB_OK && *size_out > BLITZDB_SIZE_MAX)
            status = BLITZDB_TOO_LARGE;
    }
    return status;
}

static void encode_fields(size_t count, const blitzdb_element fields[], uint8_t *bytes,
                          struct bzd_stream_call *call) {
    const struct bzd_slice last = bzd_row_value(&fields[count - 1]);
    uint8_t *to = bzd_put_varint(bytes, count);
    for (size_t i = 0; i < count; i++)
        to = bzd_put_sized(to, bzd_element_name(&fields[i]));
    call->list = bzd_slice_of(bytes, (size_t)(to - bytes));
    const uint8_t *values = to;
    for (size_t i = 0; i + 1 < count; i++)
        to = bzd_put_sized(to, bzd_row_value(&fields[i]));
    call->values = count > 1 ? bzd_slice_of(values, (size_t)(to - values) + last.size) : last;
    if (count > 1 && last.size > 0)
        memcpy(to, last.data, last.size);
}

blitzdb_status blitzdb_stream_add(blitzdb *db, const void *key, size_t key_size, size_t count,
                                  const blitzdb_element fields[], const blitzdb_stream_options *options,
                                  blitzdb_stream_outcome *outcome_out) {
    struct bzd_stream_operation operation = {.run = run_add, .grows = true};
    struct bzd_stream_call call = {.operation = &operation};
    uint8_t room[1024];
    size_t size;
    blitzdb_status status = bzd_enter_any(db);
    if (status == BLITZDB_OK)
        status = bzd_stream_take_options(options, &operation) ? measure_fields(count, fields, &size)
                                                              : BLITZDB_INVALID;
    if (status != BLITZDB_OK)
        return status;
    if (count == 1) /* A single value is not copied. */
        size -= fields->value_size;
    uint8_t *bytes = size <= sizeof room ? room : bzd_alloc(&db->core->env, size);
    if (bytes == NULL)
        return BLITZDB_NO_MEMORY;
    encode_fields(count, fields, bytes, &call);
    status = bzd_stream_update_submit(&call, db, key, key_size, outcome_out);
    if (bytes != room)
        bzd_free(&db->core->env, bytes);
    return status;
}

static blitzdb_status run_share_list(struct bzd_stream_update *update) {
    *update->call.results = share_list(update);
    return BLITZDB_OK;
}

blitzdb_status bzd_stream_share_list(blitzdb *stream, struct bzd_slice list, int32_t *number_out) {
    const struct bzd_value *value = &stream->scope->value->value;
    if (value->trees->root != 0) {
        const struct list_number found = find_list(value, list);
        *number_out = found.number;
        if (!found.is_new)
            return BLITZDB_OK;
    }
    const struct bzd_stream_operation operation = {.run = run_share_list, .grows = true};
    const struct bzd_stream_call call = {.operation = &operation, .list = list, .results = number_out};
    return bzd_stream_update_submit(&call, stream, NULL, 0, NULL);
}

static blitzdb_status run_set_ids(struct bzd_stream_update *update) {
    const blitzdb_stream_info *info = &update->call.operation->info;
    const bool keeps = (update->call.operation->flags & BLITZDB_STREAM_KEEP_COUNTERS) != 0;
    struct bzd_rows entries;
    if (bzd_stream_update_lacks_stream(update))
        return BLITZDB_NOT_FOUND;
    const struct bzd_stream_head old = bzd_rows_head(update->now);
    bzd_rows_of_entries(&entries, update->now, BZD_ID_MIN, info->last_id);
    if (entries.ranks.end < bzd_value_count(update->now) ||
        (keeps && bzd_id_is_less(info->last_id, old.max_removed_id)))
        return BLITZDB_CONDITION_FAILED;
    if (info->added < bzd_rows_left(&entries))
        return BLITZDB_OUT_OF_RANGE;
    const bool keeps_added = keeps && info->added == UINT64_MAX;
    const bool keeps_removed_id = keeps && !bzd_id_is_less(BZD_ID_MIN, info->max_removed_id);
    const struct bzd_stream_head head = {
        keeps_added ? old.gone : info->added - bzd_rows_left(&entries), info->last_id,
        keeps_removed_id ? old.max_removed_id : info->max_removed_id, old.groups_ever};
    update->next_edit = BZD_THEN_NOTHING;
    bzd_stream_update_put_head(update, &head);
    return BLITZDB_OK;
}

blitzdb_status blitzdb_stream_set_ids(blitzdb *db, const void *key, size_t key_size,
                                      const blitzdb_stream_info *info, unsigned flags) {
    if (info == NULL || (flags & ~(unsigned)(BLITZDB_STREAM_EXISTING | BLITZDB_STREAM_KEEP_COUNTERS)) != 0)
        return BLITZDB_INVALID;
    const struct bzd_stream_operation operation = {
        .run = run_set_ids, .grows = true, .flags = flags, .info = *info};
    return bzd_stream_update_submit(&(struct bzd_stream_call){.operation = &operation}, db, key, key_size,
                                    NULL);
}
