#include "waiting/wait_queue.h"

#include "waiting/closing.h"
#include "write/spot.h"

/** The calls that wait for one condition on one key. A queue is never empty. */
struct bzd_wait_queue {
    struct bzd_watch watch;
    struct bzd_shard *shard;
    struct bzd_waiter *first, *last;
};

static void wake_first(void *user) {
    const struct bzd_wait_queue *queue = user;
    queue->first->is_due = true;
    bzd_event_set(queue->first->event);
}

static bool is_same(const struct bzd_wait_condition *a, const struct bzd_wait_condition *b) {
    return a->is_ready == b->is_ready && a->after.ms == b->after.ms &&
           a->after.sequence == b->after.sequence && bzd_slice_equal(a->group, b->group) &&
           bzd_slice_equal(a->key, b->key);
}

static struct bzd_wait_queue *find(const struct bzd_waiter *waiter, const struct bzd_spot *spot) {
    for (struct bzd_watch *watch = bzd_watchers_chain(spot->shard->watchers, spot->hash); watch != NULL;
         watch = watch->next) {
        struct bzd_wait_queue *queue = watch->user;
        if (watch->notify == wake_first && watch->hash == spot->hash &&
            watch->selected == waiter->db->keyspace && is_same(&queue->first->condition, &waiter->condition))
            return queue;
    }
    return NULL;
}

static struct bzd_wait_queue *create(const blitzdb *db, const struct bzd_spot *spot) {
    const blitzdb_env *env = &db->core->env;
    struct bzd_wait_queue *queue = bzd_alloc_zeroed(env, sizeof *queue);
    if (queue == NULL)
        return NULL;
    queue->shard = spot->shard;
    queue->watch.hash = spot->hash;
    queue->watch.selected = db->keyspace;
    queue->watch.notify = wake_first;
    queue->watch.user = queue;
    queue->watch.owner = BZD_WATCH_OF_QUEUE;
    queue->watch.was_present = true; /* The key may be created later, and its removal must wake the queue. */
    if (bzd_shard_watch(spot->shard, env, &queue->watch) == BLITZDB_OK)
        return queue;
    bzd_free(env, queue);
    return NULL;
}

static void insert(struct bzd_wait_queue *queue, struct bzd_waiter *waiter) {
    struct bzd_waiter *previous = queue->last;
    while (previous != NULL && previous->ticket > waiter->ticket)
        previous = previous->previous;
    waiter->queue = queue;
    waiter->previous = previous;
    waiter->next = previous != NULL ? previous->next : queue->first;
    *(previous != NULL ? &previous->next : &queue->first) = waiter;
    *(waiter->next != NULL ? &waiter->next->previous : &queue->last) = waiter;
    waiter->is_due = previous == NULL;
}

blitzdb_status bzd_wait_queue_join(struct bzd_waiter *waiter) {
    struct bzd_spot spot;
    bzd_spot_lock_outside(waiter->db, waiter->condition.key, bzd_rwlock_write_acquire,
                          bzd_rwlock_write_release, &spot);
    struct bzd_wait_queue *queue = find(waiter, &spot);
    if (queue == NULL)
        queue = create(waiter->db, &spot);
    if (queue != NULL)
        insert(queue, waiter);
    bzd_rwlock_write_release(&spot.shard->lock);
    return queue != NULL ? BLITZDB_OK : BLITZDB_NO_MEMORY;
}

enum key_state {
    KEY_IS_NOT_READY,
    KEY_IS_READY,
    KEY_HAS_MOVED, /**< keyspaces were swapped, so the watch is in the wrong place */
};

/**
 * Checks whether the key is ready for the first waiter, and resets the watch so that the next write wakes
 * that waiter. The caller has locked the shard.
 */
static enum key_state examine(struct bzd_wait_queue *queue) {
    const struct bzd_waiter *waiter = queue->first;
    const struct bzd_store *store = &waiter->db->core->store;
    struct bzd_spot spot;
    struct bzd_value value;
    const uint8_t *block;
    queue->watch.changed = false;
    bzd_store_find_spot(store, waiter->db->keyspace, waiter->condition.key, &spot);
    if (spot.hash != queue->watch.hash)
        return KEY_HAS_MOVED;
    bzd_ref ref = bzd_spot_find(waiter->db, &spot, waiter->condition.key, &block);
    if (ref != 0)
        bzd_shard_value(spot.shard, ref, &value);
    else
        bzd_value_init(&value, spot.shard->home, NULL);
    return waiter->condition.is_ready(&waiter->condition, &value) ? KEY_IS_READY : KEY_IS_NOT_READY;
}

blitzdb_status bzd_wait_queue_poll(struct bzd_waiter *waiter, bool *is_ready_out) {
    blitzdb_status status = BLITZDB_OK;
    *is_ready_out = false;
    while (status == BLITZDB_OK && !*is_ready_out && waiter->is_due) {
        struct bzd_wait_queue *queue = waiter->queue;
        bzd_rwlock_write_acquire(&queue->shard->lock);
        enum key_state state = queue->first == waiter ? examine(queue) : KEY_IS_NOT_READY;
        waiter->is_due = *is_ready_out = state == KEY_IS_READY;
        bzd_rwlock_write_release(&queue->shard->lock);
        if (state == KEY_HAS_MOVED) {
            bzd_wait_queue_leave(waiter);
            status = bzd_wait_queue_join(waiter);
        }
    }
    return status;
}

void bzd_wait_queue_leave(struct bzd_waiter *waiter) {
    struct bzd_wait_queue *queue = waiter->queue;
    if (queue == NULL)
        return;
    struct bzd_core *core = waiter->db->core;
    struct bzd_shard *shard = queue->shard;
    bzd_rwlock_write_acquire(&shard->lock);
    *(waiter->previous != NULL ? &waiter->previous->next : &queue->first) = waiter->next;
    *(waiter->next != NULL ? &waiter->next->previous : &queue->last) = waiter->previous;
    waiter->queue = NULL;
    if (queue->first == NULL) {
        bzd_shard_unwatch(shard, &core->env, &queue->watch);
        bzd_free(&core->env, queue);
    } else if (waiter->previous == NULL &&
               (bzd_closing_has_begun(core) || examine(queue) != KEY_IS_NOT_READY)) {
        wake_first(queue);
    }
    bzd_rwlock_write_release(&shard->lock);
}
