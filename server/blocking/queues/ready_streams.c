#include "blocking/queues/ready_streams.h"

#include <string.h>

uint64_t bzs_stream_count_after(blitzdb *db, struct bzs_slice key, blitzdb_stream_id after) {
    blitzdb_stream_span span = {.struct_size = sizeof(span), .min = after};
    uint64_t count = 0;
    if (++span.min.sequence == 0 && ++span.min.ms == 0)
        return 0;
    return blitzdb_stream_range(db, key.data, key.size, &span, NULL, NULL, &count) == BLITZDB_OK ? count : 0;
}

static int note_last_id(void *id, const blitzdb_stream_group *group) {
    *(blitzdb_stream_id *)id = group->last_id;
    return 0;
}

bool bzs_stream_last_delivered(blitzdb *db, struct bzs_slice key, struct bzs_slice group,
                               blitzdb_stream_id *after_out) {
    return blitzdb_stream_list_groups(db, key.data, key.size, group.data, group.size, note_last_id, after_out,
                                      NULL) == BLITZDB_OK;
}

bool bzs_stream_is_ready(blitzdb *db, const struct bzs_key_queue_entry *entry) {
    struct bzs_slice key = {entry->queue->key, entry->queue->size}, group = entry->client->group;
    blitzdb_stream_id after = entry->after;
    return (group.data != NULL && !bzs_stream_last_delivered(db, key, group, &after)) ||
           bzs_stream_count_after(db, key, after) > 0;
}

bool bzs_stream_waits_are_equal(const struct bzs_key_queue_entry *a, const struct bzs_key_queue_entry *b) {
    struct bzs_slice one = a->client->group, other = b->client->group;
    if (one.data == NULL || other.data == NULL)
        return one.data == other.data && a->after.ms == b->after.ms && a->after.sequence == b->after.sequence;
    return one.size == other.size && memcmp(one.data, other.data, one.size) == 0;
}
