/**
 * @file
 * @brief The state that running backups (backup/backup.h) share with the server: statistics and a condition
 *        variable.
 */
#ifndef BLITZDB_SERVER_BACKUPS_H
#define BLITZDB_SERVER_BACKUPS_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>

struct bzs_backups {
    _Atomic unsigned running;
    _Atomic uint64_t memory_bytes; /**< The memory of the running backups' read views and output. */
    _Atomic uint64_t completed, failed;
    _Atomic unsigned awaiting_raft; /**< The backups that must be woken when the Raft status changes. */
    pthread_mutex_t mutex;          /**< No other lock is taken while it is held. */
    pthread_cond_t woken;
};

void bzs_backups_init(struct bzs_backups *backups);
void bzs_backups_deinit(struct bzs_backups *backups);

/** Waits for bzs_backups_wake() or for the time to pass. A wakeup can be missed, so the time must be short.
 */
void bzs_backups_wait(struct bzs_backups *backups, int time_ms);

void bzs_backups_wake(struct bzs_backups *backups);

#endif
