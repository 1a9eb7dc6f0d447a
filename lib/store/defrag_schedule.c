#include "store/defrag_schedule.h"

enum {
    POSTPONEMENTS_MAX = 100,
    /* Nothing is postponed if this much memory is unused, or if the unused memory has grown by more than
     * TOLERATED_BYTES plus an eighth of the data. */
    UNUSED_BYTES_MAX = 32 * 1024 * 1024,
    TOLERATED_BYTES = 512 * 1024,
    /* A growth of this size raises the effort, and a decrease of this size counts as progress. */
    CHANGE_BYTES_MIN = 64 * 1024,
    /* Defragmentation may be postponed again after this many pauses without progress. That is long enough,
     * because the full effort samples each of the usual 128 shards once in 8 pauses. */
    PAUSES_WITHOUT_PROGRESS_MAX = 10,
    FULL_EFFORT_PAUSES = 32,
};

static uint64_t count_unused_bytes(const struct bzd_store *store) {
    uint64_t bytes = 0;
    for (const struct bzd_arena *arena = store->arenas; arena < store->arenas + BZD_ARENAS; arena++) {
        const uint64_t used = arena->used_bytes, held = arena->held_bytes;
        bytes += held > used ? held - used : 0;
    }
    return bytes;
}

enum bzd_defrag_effort bzd_defrag_schedule_effort(struct bzd_defrag_schedule *schedule,
                                                  const struct bzd_store *store) {
    const uint64_t unused = count_unused_bytes(store), least = schedule->unused_bytes;
    if (unused < least)
        schedule->unused_bytes = unused;
    if (schedule->pauses_left == 0) {
        const bool has_writes = bzd_store_count_writes(store) != schedule->writes;
        if (has_writes && schedule->postponements < POSTPONEMENTS_MAX && unused < UNUSED_BYTES_MAX &&
            unused <= least + TOLERATED_BYTES + bzd_store_claimed_bytes(store) / 8)
            return BZD_DEFRAG_POSTPONED;
        schedule->pauses_left = has_writes ? PAUSES_WITHOUT_PROGRESS_MAX : 1;
        schedule->progress_bytes = unused;
        schedule->postponements = 0;
    }
    if (unused >= least + CHANGE_BYTES_MIN) {
        schedule->unused_bytes = unused;
        schedule->pauses = 0;
    }
    return schedule->pauses < FULL_EFFORT_PAUSES ? BZD_DEFRAG_FULL : BZD_DEFRAG_LOW;
}

void bzd_defrag_schedule_pause(struct bzd_defrag_schedule *schedule, const struct bzd_store *store) {
    const uint64_t unused = count_unused_bytes(store);
    const unsigned pauses_left = schedule->pauses_left;
    if (pauses_left == 0) {
        schedule->postponements++;
    } else if (unused + CHANGE_BYTES_MIN <= schedule->progress_bytes) {
        schedule->progress_bytes = unused;
        schedule->pauses_left = PAUSES_WITHOUT_PROGRESS_MAX;
    } else {
        schedule->pauses_left = pauses_left - 1;
        schedule->pauses++;
    }
    schedule->writes = bzd_store_count_writes(store);
}
