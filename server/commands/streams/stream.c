#include "commands/streams/stream.h"

#include "commands/long.h"

bool bzs_stream_count(struct bzs_call *call, size_t index, uint64_t *count_out) {
    int64_t count;
    if (!bzs_arg_integer(call, index, &count))
        return false;
    *count_out = count > 0 ? (uint64_t)count : 0;
    return true;
}

bool bzs_stream_policy(struct bzs_slice word, uint32_t *flags) {
    uint32_t flag = bzs_arg_is(word, "delref")  ? BLITZDB_STREAM_DROP_PENDING
                    : bzs_arg_is(word, "acked") ? BLITZDB_STREAM_ONLY_ACKED
                                                : 0;
    *flags |= flag;
    return flag != 0 || bzs_arg_is(word, "keepref");
}

blitzdb_status bzs_stream_find(const struct bzs_call *call, struct bzs_slice key, struct bzs_slice group) {
    return blitzdb_stream_list_groups(call->db, key.data, key.size, group.data, group.size, NULL, NULL, NULL);
}

bool bzs_stream_found(struct bzs_call *call, blitzdb_status status, struct bzs_slice key,
                      struct bzs_slice group) {
    if (status != BLITZDB_NOT_FOUND)
        return bzs_data_succeeded(call, status);
    bzs_reply_error(call->reply, "NOGROUP No such key '%.*s' or consumer group '%.*s'%s", bzs_shown_size(key),
                    key.data, bzs_shown_size(group), group.data,
                    (call->command->flags & BZS_BLOCKING) != 0 ? " in XREADGROUP with GROUP option" : "");
    return false;
}

bool bzs_stream_found_which(struct bzs_call *call, blitzdb_status status, const char *no_key_error) {
    if (status != BLITZDB_NOT_FOUND)
        return bzs_data_succeeded(call, status);
    struct bzs_slice key = call->argv[2], group = call->argv[3];
    if (bzs_data_type(call, key) == BLITZDB_TYPE_NONE)
        return bzs_refuse(call, no_key_error);
    bzs_reply_error(call->reply, "NOGROUP No such consumer group '%.*s' for key name '%.*s'",
                    bzs_shown_size(group), group.data, bzs_shown_size(key), key.data);
    return false;
}

void bzs_stream_delivered(const struct bzs_call *call, struct bzs_slice key,
                          const blitzdb_stream_outcome *outcome) {
    if (outcome->new_consumers > 0)
        bzs_call_event(call, BZS_EVENTS_STREAM, "xgroup-createconsumer", key);
}

struct bzs_reply *bzs_stream_next_item(struct bzs_listing *listing) {
    struct bzs_reply *reply = listing->call->reply;
    if (listing->shown++ == 0 && listing->count != NULL)
        bzs_reply_array(reply, *listing->count);
    /* The result is ignored, because the caller still writes this item. */
    (void)bzs_listing_may_continue(listing);
    return reply;
}

int bzs_stream_show_entry(void *user, blitzdb_stream_entry *entry) {
    struct bzs_listing *listing = user;
    struct bzs_reply *reply = bzs_stream_next_item(listing);
    blitzdb_element field;
    bzs_reply_array(reply, 2);
    bzs_reply_stream_id(reply, entry->id);
    if (entry->field_count == 0)
        bzs_reply_null_array(reply);
    else
        bzs_reply_array(reply, 2 * entry->field_count);
    while (blitzdb_stream_next_field(entry, &field)) {
        bzs_reply_bulk(reply, field.data, field.size);
        bzs_reply_bulk(reply, field.value, field.value_size);
    }
    return reply->failed || (listing->shape & BZS_RESTARTED) != 0;
}

bool bzs_stream_asks_for_few(const struct bzs_call *call, size_t index) {
    int64_t count;
    return index < call->argc && bzs_parse_integer(call->argv[index], &count) && count > 0 &&
           count < BZS_LONG_ELEMENTS;
}

static int note_pending(void *count, const blitzdb_stream_group *group) {
    *(uint64_t *)count = group->pending;
    return 0;
}

bool bzs_stream_has_many_pending(const struct bzs_call *call) {
    const struct bzs_slice key = call->argv[1], group = call->argv[2];
    uint64_t count = 0;
    return blitzdb_stream_list_groups(call->db, key.data, key.size, group.data, group.size, note_pending,
                                      &count, NULL) == BLITZDB_OK &&
           count >= BZS_LONG_ELEMENTS;
}
