#include "base/deadlines.h"

void bzs_deadlines_init(struct bzs_deadlines *deadlines) {
    deadlines->earliest_ms = INT64_MAX;
    for (unsigned i = 0; i < BZS_DEADLINE_BUCKETS; i++) {
        bzs_link_init(&deadlines->buckets[i].links);
        deadlines->buckets[i].earliest_ms = INT64_MAX;
    }
}

static void lower(int64_t *earliest_ms, int64_t until_ms) {
    if (until_ms < *earliest_ms)
        *earliest_ms = until_ms;
}

void bzs_deadlines_add(struct bzs_deadlines *deadlines, struct bzs_link *link, int64_t until_ms,
                       int64_t now_ms) {
    const int i = until_ms > now_ms ? 64 - __builtin_clzll((uint64_t)(until_ms ^ now_ms)) : 0;
    bzs_link_append(&deadlines->buckets[i].links, link);
    lower(&deadlines->buckets[i].earliest_ms, until_ms);
    lower(&deadlines->earliest_ms, until_ms);
}

void bzs_deadlines_take(struct bzs_deadlines *deadlines, int64_t now_ms, struct bzs_link *taken) {
    deadlines->earliest_ms = INT64_MAX;
    for (unsigned i = 0; i < BZS_DEADLINE_BUCKETS; i++) {
        if (deadlines->buckets[i].earliest_ms <= now_ms) {
            deadlines->buckets[i].earliest_ms = INT64_MAX;
            while (!bzs_link_is_alone(&deadlines->buckets[i].links))
                bzs_link_append(taken, deadlines->buckets[i].links.next);
        }
        lower(&deadlines->earliest_ms, deadlines->buckets[i].earliest_ms);
    }
}
