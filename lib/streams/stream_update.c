#include "streams/stream_update.h"

/* -- As a request ------------------------------------------------------------------------------------ */

/** Receives the results of a request. A request in a batch has no such structure. */
struct stream_results {
    const struct bzd_stream_call *call;
    blitzdb_stream_outcome outcome;
};

static blitzdb_status run(struct bzd_editing *editing, const struct bzd_request *request) {
    const blitzdb_element *parts = request->elements;
    struct stream_results *stream_results = request->results.user;
    struct bzd_stream_update update; /* Zeroing this would take as long as an edit. */
    update.call = stream_results != NULL
                      ? *stream_results->call
                      : (struct bzd_stream_call){.operation = parts[0].data,
                                                 .group = bzd_element_name(&parts[1]),
                                                 .consumer = bzd_row_value(&parts[1]),
                                                 .count = parts[0].value_size / sizeof(blitzdb_stream_id),
                                                 .ids = parts[0].value};
    update.editing = editing;
    update.before = editing->value;
    update.now = &editing->value;
    update.status = BLITZDB_OK;
    update.next_edit = BZD_THEN_ANYTHING;
    update.next_rank = 0;
    update.outcome = (blitzdb_stream_outcome){0};
    if (update.call.operation->needs_group && !bzd_rows_group(update.now, update.call.group, &update.group))
        return BLITZDB_NOT_FOUND;
    blitzdb_status status = update.call.operation->run(&update);
    if (stream_results != NULL)
        stream_results->outcome = update.outcome;
    return update.status != BLITZDB_OK ? update.status : status;
}

blitzdb_status bzd_stream_update_submit(const struct bzd_stream_call *call, blitzdb *db, const void *key,
                                        size_t key_size, blitzdb_stream_outcome *outcome_out) {
    if (call->count > BLITZDB_SIZE_MAX / sizeof *call->ids)
        return BLITZDB_TOO_LARGE;
    /* A batch copies these bytes without gaps, so the parts that must be aligned come first. */
    const blitzdb_element parts[] = {
        {call->operation, sizeof *call->operation, call->ids, call->count * sizeof *call->ids, 0, 0},
        {call->group.data, call->group.size, call->consumer.data, call->consumer.size, 0, 0}};
    struct stream_results stream_results = {.call = call};
    const struct bzd_request request = {.run = run,
                                        .type = BLITZDB_TYPE_STREAM,
                                        .grows = call->operation->grows,
                                        .has_values = true,
                                        .count = 2,
                                        .elements = parts,
                                        .results.user = &stream_results};
    blitzdb_status status = bzd_request_submit(&request, db, key, key_size);
    if (status == BLITZDB_OK && outcome_out != NULL && (db->scope == NULL || db->scope->batch == NULL))
        *outcome_out = stream_results.outcome;
    return status;
}

/* -- Edits ------------------------------------------------------------------------------------------- */

static uint8_t *append(uint8_t *to, struct bzd_slice bytes) {
    if (bytes.size > 0)
        memcpy(to, bytes.data, bytes.size);
    return to + bytes.size;
}

/**
 * Tries to queue a PUT so that it is applied together with the next PUT (see "piggybacked" in
 * collections/editing.h). The row's value must directly follow its name in memory. Returns true if the PUT
 * was queued.
 */
static bool piggyback(struct bzd_stream_update *update, struct bzd_edit edit, const struct bzd_found *found) {
    blitzdb_element *row = &edit.element;
    uint8_t *room = update->piggybacks[update->editing->piggyback_count];
    if (!found->is_there || row->value_size != found->it.element.value_size ||
        row->size + row->value_size > sizeof *update->piggybacks)
        return false;
    row->data = memcpy(room, row->data, row->size + row->value_size);
    row->value = room + row->size;
    edit.rank = bzd_place_rank(found->places);
    return bzd_editing_piggyback(update->editing, &edit);
}

static blitzdb_status put_row(struct bzd_stream_update *update, const struct bzd_row_name *name,
                              const struct bzd_edit *edit) {
    struct bzd_found found;
    found.is_there = update->next_rank != 0;
    if (found.is_there || name->bytes[0] >= BZD_ROW_ENTRY)
        bzd_place_at_rank(found.places, update->now->trees,
                          found.is_there ? update->next_rank : bzd_value_count(update->now));
    else
        bzd_row_find(update->now->trees, name, &found);
    if (update->next_rank != 0)
        found.it.element = bzd_row_at(found.places);
    update->next_rank = 0;
    if (update->next_edit == BZD_THEN_A_PUT && piggyback(update, *edit, &found))
        return BLITZDB_OK;
    return bzd_editing_apply(update->editing, edit, &found, update->next_edit == BZD_THEN_NOTHING);
}

void bzd_stream_update_put(struct bzd_stream_update *update, struct bzd_row_name name,
                           const struct bzd_slice *parts, size_t count) {
    const blitzdb_env *env = &update->editing->core->env;
    const size_t name_size = name.size + name.rest.size;
    size_t size = name_size;
    uint8_t room[1024];
    for (size_t i = 0; i < count; i++)
        size += parts[i].size;
    if (update->status != BLITZDB_OK)
        return;
    uint8_t *bytes = size <= sizeof room ? room : size <= BLITZDB_SIZE_MAX ? bzd_alloc(env, size) : NULL;
    if (bytes == NULL) {
        update->status = size <= BLITZDB_SIZE_MAX ? BLITZDB_NO_MEMORY : BLITZDB_TOO_LARGE;
        return;
    }
    memcpy(bytes, name.bytes, sizeof name.bytes);
    uint8_t *to = append(bytes + name.size, name.rest);
    for (size_t i = 0; i < count; i++)
        to = append(to, parts[i]);
    const struct bzd_edit edit = {.kind = BZD_EDIT_PUT,
                                  .element = {bytes, name_size, bytes + name_size, size - name_size, 0, 0}};
    update->status = put_row(update, &name, &edit);
    if (bytes != room)
        bzd_free(env, bytes);
}

void bzd_stream_update_put_entry(struct bzd_stream_update *update, blitzdb_stream_id id, uint8_t list_number,
                                 struct bzd_slice values) {
    const struct bzd_row_name name = bzd_name_of_entry(id);
    const struct bzd_edit edit = {.kind = BZD_EDIT_PUT,
                                  .value_prefix = list_number,
                                  .element = {name.bytes, name.size, values.data, values.size, 0, 0}};
    if (update->status == BLITZDB_OK)
        update->status =
            name.size + values.size < BLITZDB_SIZE_MAX ? put_row(update, &name, &edit) : BLITZDB_TOO_LARGE;
}

bool bzd_stream_update_remove(struct bzd_stream_update *update, struct bzd_row_name name) {
    struct bzd_found found;
    if (update->status != BLITZDB_OK || bzd_rows_find(update->now, name, &found) == NULL)
        return false;
    const blitzdb_element *row = &found.it.element;
    const struct bzd_edit edit = {
        .kind = BZD_EDIT_REMOVE,
        .element = {.data = name.rest.size > 0 ? row->data : name.bytes, .size = row->size}};
    update->status = bzd_editing_apply(update->editing, &edit, &found, update->next_edit == BZD_THEN_NOTHING);
    return true;
}

void bzd_stream_update_cut(struct bzd_stream_update *update, struct bzd_ranks ranks) {
    const struct bzd_edit cut = {.kind = BZD_EDIT_CUT, .rank = ranks.begin, .count = ranks.end - ranks.begin};
    if (update->status != BLITZDB_OK || cut.count == 0 ||
        (update->next_edit == BZD_THEN_A_PUT && bzd_editing_piggyback(update->editing, &cut)))
        return;
    update->status = bzd_editing_apply(update->editing, &cut, NULL, false);
}

/* -- Rows -------------------------------------------------------------------------------------------- */

enum { NUMBERS_MAX = 6 };

static inline struct bzd_slice encode_numbers(const uint64_t *numbers, size_t count, uint8_t *bytes) {
    uint8_t *to = bytes;
    while (count > 0 && numbers[count - 1] == 0)
        count--;
    for (size_t i = 0; i < count; i++)
        to = bzd_put_varint(to, numbers[i]);
    return bzd_slice_of(bytes, (size_t)(to - bytes));
}

static void put_numbers(struct bzd_stream_update *update, struct bzd_row_name name,
                        const uint64_t numbers[NUMBERS_MAX]) {
    uint8_t bytes[NUMBERS_MAX * BZD_VARINT_MAX];
    const struct bzd_slice value = encode_numbers(numbers, NUMBERS_MAX, bytes);
    bzd_stream_update_put(update, name, &value, 1);
}

void bzd_stream_update_put_head(struct bzd_stream_update *update, const struct bzd_stream_head *head) {
    const blitzdb_stream_id last = head->last_id, removed = head->max_removed_id;
    const uint64_t numbers[NUMBERS_MAX] = {head->gone, last.ms,          last.sequence,
                                           removed.ms, removed.sequence, head->groups_ever};
    put_numbers(update, bzd_row_section(BZD_ROW_HEAD), numbers);
}

void bzd_stream_update_put_group(struct bzd_stream_update *update) {
    const struct bzd_stream_group *group = &update->group;
    const uint64_t numbers[NUMBERS_MAX] = {group->number, group->last_id.ms, group->last_id.sequence,
                                           (uint64_t)group->entries_read + 1, group->consumers_ever};
    put_numbers(update, bzd_name_of_group(update->call.group), numbers);
}

void bzd_stream_update_put_consumer(struct bzd_stream_update *update,
                                    const struct bzd_stream_consumer *consumer) {
    const uint64_t numbers[NUMBERS_MAX] = {consumer->number, (uint64_t)consumer->seen_ms,
                                           (uint64_t)consumer->active_ms + 1};
    put_numbers(update, bzd_name_of_consumer(update->group.number, update->call.consumer), numbers);
}

struct bzd_slice bzd_stream_encode_pending(const struct bzd_stream_pending *pending,
                                           uint8_t bytes[BZD_PENDING_VALUE_MAX]) {
    const uint64_t numbers[] = {pending->consumer, (uint64_t)pending->delivered_ms - pending->id.ms,
                                pending->deliveries - 1};
    return encode_numbers(numbers, sizeof numbers / sizeof *numbers, bytes);
}

void bzd_stream_update_put_pending(struct bzd_stream_update *update,
                                   const struct bzd_stream_pending *pending) {
    uint8_t bytes[BZD_PENDING_VALUE_MAX];
    const struct bzd_slice value = bzd_stream_encode_pending(pending, bytes);
    bzd_stream_update_put(update, bzd_name_of_pending(update->group.number, pending->id), &value, 1);
}

struct bzd_stream_consumer bzd_stream_update_find_or_add_consumer(struct bzd_stream_update *update) {
    struct bzd_stream_group *group = &update->group;
    struct bzd_stream_consumer consumer = {.active_ms = -1};
    if (bzd_rows_consumer(update->now, group->number, update->call.consumer, &consumer))
        return consumer;
    consumer.number = ++group->consumers_ever;
    update->outcome.new_consumers = 1;
    bzd_stream_update_put(update, bzd_name_of_consumer_number(group->number, consumer.number),
                          &update->call.consumer, 1);
    bzd_stream_update_put_group(update);
    return consumer;
}
