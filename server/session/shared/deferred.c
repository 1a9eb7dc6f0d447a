#include "session/shared/deferred.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/** A script's queue takes no diagnostic actions once it is larger than this. */
enum { DIAGNOSTIC_BYTES_MAX = 32 * 1024 * 1024 };

/** A copy of an action. The bytes of its parts follow `parts`. */
struct entry {
    struct bzs_link link;
    size_t size_bytes;
    struct entry *earlier; /* The previous entry of the same thread that has no position yet. */
    uint64_t role_epoch, position;
    bool has_position;
    struct bzs_action action;
    struct bzs_slice parts[];
};

static _Thread_local struct bzs_deferred_queue *script_queue;
static _Thread_local uint64_t thread_epoch;
static _Thread_local struct entry *unpositioned;

static struct entry *entry_of(struct bzs_link *link) {
    return BZS_LINK_OWNER(link, struct entry, link);
}

/** Returns NULL if memory ran out or the copy would be larger than `size_max`. */
static struct entry *copy(const struct bzs_action *action, size_t size_max) {
    size_t size = sizeof(struct entry) + action->part_count * sizeof(struct bzs_slice);
    for (size_t i = 0; i < action->part_count; i++)
        size += action->parts[i].size;
    struct entry *entry = size <= size_max ? malloc(size) : NULL;
    if (entry == NULL)
        return NULL;
    *entry = (struct entry){.size_bytes = size, .action = *action};
    bzs_link_init(&entry->link);
    entry->action.parts = entry->parts;
    char *bytes = (char *)&entry->parts[action->part_count];
    for (size_t i = 0; i < action->part_count; bytes += action->parts[i++].size) {
        entry->parts[i] = (struct bzs_slice){bytes, action->parts[i].size};
        if (action->parts[i].size > 0)
            memcpy(bytes, action->parts[i].data, action->parts[i].size);
    }
    return entry;
}

static void append(struct bzs_deferred_queue *queue, struct entry *entry) {
    bzs_link_append(&queue->entries, &entry->link);
    queue->size_bytes += entry->size_bytes;
}

static void drop(struct bzs_deferred_queue *queue, struct entry *entry) {
    assert(queue->size_bytes >= entry->size_bytes);
    bzs_link_remove(&entry->link);
    queue->size_bytes -= entry->size_bytes;
    free(entry);
}

static bool add_to_script(struct bzs_deferred_queue *queue, const struct bzs_action *action) {
    if (action->is_diagnostic && queue->size_bytes > DIAGNOSTIC_BYTES_MAX)
        return true;
    struct entry *entry = queue->failed ? NULL : copy(action, BZS_REPLY_SIZE_MAX - queue->size_bytes);
    queue->failed = entry == NULL;
    if (entry != NULL)
        append(queue, entry);
    return entry != NULL;
}

static bool add_to_commit_queue(struct bzs_server *server, const struct bzs_action *action) {
    struct entry *entry = copy(action, SIZE_MAX);
    if (entry == NULL)
        return false;
    entry->role_epoch = thread_epoch;
    entry->earlier = unpositioned;
    unpositioned = entry;
    pthread_mutex_lock(&server->commit_queue_mutex);
    append(&server->commit_queue, entry);
    server->actions_queued++;
    pthread_mutex_unlock(&server->commit_queue_mutex);
    return true;
}

bool bzs_defer(struct bzs_server *server, const struct bzs_action *action) {
    if (script_queue != NULL)
        return add_to_script(script_queue, action);
    if (action->after_commit && thread_epoch != 0)
        return add_to_commit_queue(server, action);
    action->run(server, action);
    return true;
}

void bzs_deferred_truncate(struct bzs_deferred_queue *queue, size_t size_bytes) {
    while (queue->size_bytes > size_bytes)
        drop(queue, entry_of(queue->entries.previous));
}

void bzs_deferred_capture(struct bzs_deferred_queue *queue) {
    script_queue = queue;
}

bool bzs_deferred_is_capturing(void) {
    return script_queue != NULL;
}

bool bzs_deferred_has_messages(const struct bzs_deferred_queue *queue) {
    for (struct bzs_link *link = queue->entries.next; link != &queue->entries; link = link->next)
        if (entry_of(link)->action.after_commit)
            return true;
    return false;
}

void bzs_deferred_release(struct bzs_server *server, const struct bzs_deferred_queue *queue,
                          bool after_unlock) {
    assert(script_queue == NULL);
    for (struct bzs_link *link = queue->entries.next; link != &queue->entries; link = link->next)
        if (entry_of(link)->action.after_unlock == after_unlock)
            bzs_defer(server, &entry_of(link)->action);
}

uint64_t bzs_deferred_set_epoch(uint64_t role_epoch) {
    uint64_t before = thread_epoch;
    thread_epoch = role_epoch;
    return before;
}

void bzs_deferred_assign_position(struct bzs_server *server) {
    if (unpositioned == NULL)
        return;
    /* The position is read before the epoch. It is valid for an entry only if the entry's epoch has not
     * ended. */
    uint64_t position = blitzdb_log_position(server->db);
    uint64_t role_epoch = server->raft_status->role_epoch;
    pthread_mutex_lock(&server->commit_queue_mutex);
    for (; unpositioned != NULL; unpositioned = unpositioned->earlier) {
        unpositioned->position = unpositioned->role_epoch == role_epoch ? position : UINT64_MAX;
        unpositioned->has_position = true;
    }
    pthread_mutex_unlock(&server->commit_queue_mutex);
}

void bzs_deferred_release_committed(struct bzs_server *server) {
    struct bzs_deferred_queue *queue = &server->commit_queue;
    if (queue->size_bytes == 0)
        return;
    pthread_mutex_lock(&server->commit_queue_mutex);
    while (queue->size_bytes > 0 && entry_of(queue->entries.next)->has_position) {
        struct entry *first = entry_of(queue->entries.next);
        struct bzs_commit_progress progress =
            bzs_raft_status_progress(server->raft_status, first->role_epoch, 0);
        if (first->position <= progress.committed)
            first->action.run(server, &first->action);
        else if (!progress.is_over)
            break;
        drop(queue, first);
        server->actions_finished++;
    }
    pthread_mutex_unlock(&server->commit_queue_mutex);
}
