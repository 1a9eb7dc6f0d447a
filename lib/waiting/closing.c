#include "waiting/closing.h"

/*
 * The lowest bit of `waits.calls` is set while the database is being closed. The other bits count the calls.
 */
enum { CLOSING_BIT = 1, ONE_CALL = 2 };

void bzd_closing_enter(struct bzd_core *core) {
    atomic_fetch_add(&core->waits.calls, ONE_CALL);
}

void bzd_closing_leave(struct bzd_core *core) {
    if (atomic_fetch_sub(&core->waits.calls, ONE_CALL) == ONE_CALL + CLOSING_BIT)
        bzd_event_set(&core->waits.last_has_left);
}

bool bzd_closing_has_begun(const struct bzd_core *core) {
    return (atomic_load(&core->waits.calls) & CLOSING_BIT) != 0;
}

void bzd_closing_end_waits(struct bzd_core *core) {
    if (atomic_fetch_or(&core->waits.calls, CLOSING_BIT) == 0)
        return;
    /* This wakes the first waiter of every queue. Each waiter wakes the next one when it leaves. */
    for (uint32_t i = 0; i < core->store.shard_count; i++) {
        struct bzd_shard *shard = &core->store.shards[i];
        bzd_rwlock_write_acquire(&shard->lock);
        if (shard->watchers != NULL)
            bzd_watchers_note_flush(shard->watchers);
        bzd_rwlock_write_release(&shard->lock);
    }
    while (bzd_event_wait(&core->waits.last_has_left, UINT64_MAX) != BZD_EVENT_SET)
        continue;
}
