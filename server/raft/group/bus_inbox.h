/**
 * @file
 * @brief Delivers received bus messages (messages outside Raft; see group.h) in order, without making the
 * Raft thread copy large ones.
 *
 * A small message is delivered at once. A large one goes to a job, and so does every message that arrives
 * before the job has caught up. Messages are lost if too many wait. Only the Raft thread calls these
 * functions.
 */
#ifndef BLITZDB_SERVER_BUS_INBOX_H
#define BLITZDB_SERVER_BUS_INBOX_H

#include <stdatomic.h>
#include <stdint.h>

#include "base/input.h"
#include "base/slice.h"

struct bzs_job_pool;
struct bzs_messages;

/**
 * An inbox. Its last two fields must start as zero. It needs no cleanup once ::BZS_JOB_BUS has been stopped.
 */
struct bzs_bus_inbox {
    struct bzs_job_pool *jobs;
    const struct bzs_messages *messages;
    void (*deliver)(void *user, const char *from, uint8_t kind, struct bzs_slice message);
    void *user;
    _Atomic size_t waiting_bytes; /**< The memory of the messages that the job has not delivered yet. */
    bool is_dropping;
};

/** Delivers a small message, or queues a copy if earlier messages are still waiting. */
void bzs_bus_inbox_receive(struct bzs_bus_inbox *inbox, const char *from, uint8_t kind,
                           struct bzs_slice message);
/** Queues a message, and takes over its memory unless the message has to be dropped. */
void bzs_bus_inbox_take(struct bzs_bus_inbox *inbox, const char *from, uint8_t kind,
                        struct bzs_input *message);

#endif
