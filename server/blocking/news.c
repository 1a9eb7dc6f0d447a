#include "blocking/news.h"

#include <string.h>

uint64_t bzs_news_count(blitzdb *db, struct bzs_slice key, blitzdb_stream_id after) {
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

bool bzs_news_of_group(blitzdb *db, struct bzs_slice key, struct bzs_slice group,
                       blitzdb_stream_id *after_out) {
    return blitzdb_stream_list_groups(db, key.data, key.size, group.data, group.size, note_last_id, after_out,
                                      NULL) == BLITZDB_OK;
}

bool bzs_news_exist(blitzdb *db, const struct bzs_place *place) {
    struct bzs_slice key = {place->queue->key, place->queue->size}, group = place->waiter->group;
    blitzdb_stream_id after = place->after;
    return (group.data != NULL && !bzs_news_of_group(db, key, group, &after)) ||
           bzs_news_count(db, key, after) > 0;
}

bool bzs_news_are_shared(const struct bzs_place *a, const struct bzs_place *b) {
    struct bzs_slice one = a->waiter->group, other = b->waiter->group;
    if (one.data == NULL || other.data == NULL)
        return one.data == other.data && a->after.ms == b->after.ms && a->after.sequence == b->after.sequence;
    return one.size == other.size && memcmp(one.data, other.data, one.size) == 0;
}
