/**
 * @file
 * @brief The job pool: the threads that do the server's background work.
 *
 * Every job belongs to a class. A class has a queue, a scheduling priority, and a limit on the number of its
 * jobs that run at the same time. The jobs of a class start in the order in which they were submitted.
 *
 * A class borrows an idle thread of its priority, or starts a new one, when it has more jobs than threads.
 * It gives the thread back when its queue is empty. A job is accepted only if its class has a thread, so no
 * job ever waits for a job of another class. Work that must never be refused has a reserved class, which
 * keeps one thread from bzs_job_pool_reserve() until it is stopped.
 *
 * Any thread may call these functions. No other lock is taken while the pool's mutex is held.
 *
 * Password hashes, long commands and long scripts run on their worker if the pool cannot create a thread.
 */
#ifndef BLITZDB_SERVER_JOB_POOL_H
#define BLITZDB_SERVER_JOB_POOL_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/link.h"
#include "settings/config.h"

/** The classes of jobs. A class runs one job at a time unless its comment gives another limit. */
enum bzs_job_class {
    /* These classes have a reserved thread with normal priority. */
    BZS_JOB_SYNC,          /**< syncs the WAL */
    BZS_JOB_MAINTENANCE,   /**< starts background snapshots and does the periodic work */
    BZS_JOB_RAFT_LOG,      /**< writes and syncs the Raft log */
    BZS_JOB_RAFT_DATA,     /**< applies Raft entries */
    BZS_JOB_RAFT_SNAPSHOT, /**< writes and closes Raft snapshots */
    BZS_JOB_RAFT_READ,     /**< reads old Raft entries and snapshot chunks for a follower */
    BZS_JOB_RAFT_HISTORY,  /**< records commit times for point-in-time recovery, and removes old Raft files */
    BZS_JOB_BUS,           /**< delivers large messages from other servers */
    BZS_JOB_USERS,         /**< applies changes to the users and scripts of a Raft group */
    /* These classes get threads on demand, with normal priority. */
    BZS_JOB_LOAD,    /**< opens the database */
    BZS_JOB_SAVE,    /**< writes a background snapshot */
    BZS_JOB_STOP,    /**< prepares the shutdown of a member of a Raft group */
    BZS_JOB_CONSOLE, /**< closes idle console sessions */
    BZS_JOB_BACKUP,  /**< streams a backup to a client; the limit is ::BZS_JOB_BACKUPS_MAX */
    /* These classes get threads on demand, with low priority. */
    BZS_JOB_PASSWORD, /**< computes a slow password hash */
    BZS_JOB_COMMAND,  /**< runs a long command; the limit is the number of workers plus one */
    BZS_JOB_SCRIPT,   /**< runs a long script, which may never end; the limit is ::BZS_JOB_SCRIPTS_MAX */
    BZS_JOB_CLASSES
};

enum { BZS_JOB_SCRIPTS_MAX = 64, BZS_JOB_BACKUPS_MAX = 4 };

/** A job. It is embedded in the structure that it works on, and `run` may free that structure. */
struct bzs_job {
    struct bzs_link link; /**< zero while the job is not queued */
    void (*run)(struct bzs_job *job);
    int64_t due_ms; /**< the earliest start on the monotonic clock, or 0 */
};

/** The pool. Its mutex guards all fields. */
struct bzs_job_pool {
    pthread_mutex_t mutex;
    pthread_cond_t drained; /**< Signaled when a class has finished its jobs or has returned a thread. */
    bool is_closing;

    /**
     * The threads of normal and of low priority are kept apart, because an unprivileged thread cannot raise
     * its priority again.
     */
    struct bzs_job_priority {
        struct bzs_job_pool *pool;
        pthread_cond_t borrowed;
        unsigned idle_count;
    } priorities[2];

    struct bzs_job_queue {
        struct bzs_link jobs;
        pthread_cond_t changed;
        struct bzs_job_priority *priority;
        unsigned limit;
        size_t job_count;         /**< The jobs that are queued or running. */
        unsigned thread_count;    /**< The threads that the class has borrowed. */
        unsigned pending_threads; /**< The borrowed threads that have not begun to serve the queue. */
        bool is_reserved;
        _Atomic bool is_stopping;
    } queues[BZS_JOB_CLASSES];

    unsigned thread_count;
    /** The array is large enough for the sum of the limits of all classes. */
    pthread_t threads[BZS_THREADS_MAX + BZS_JOB_SCRIPTS_MAX + BZS_JOB_BACKUPS_MAX + BZS_JOB_CLASSES];
};

/** Initializes a pool without threads. */
void bzs_job_pool_init(struct bzs_job_pool *pool);

/** Stops all classes, joins the threads and releases the pool. */
void bzs_job_pool_deinit(struct bzs_job_pool *pool);

/** Sets the limit of ::BZS_JOB_COMMAND from the number of workers. It is called before any thread runs. */
void bzs_job_pool_set_workers(struct bzs_job_pool *pool, unsigned worker_count);

/**
 * Gives a reserved class its thread. Jobs that were submitted earlier start now. Returns false if no thread
 * could be created.
 */
bool bzs_job_pool_reserve(struct bzs_job_pool *pool, enum bzs_job_class job_class);

/**
 * Queues a job. Returns false if the class has been stopped, or if it needs a thread and none could be
 * created. A job that is already queued keeps its place. A job that is running will run again.
 */
bool bzs_job_pool_submit(struct bzs_job_pool *pool, enum bzs_job_class job_class, struct bzs_job *job);

/**
 * Works like bzs_job_pool_submit(), but the job starts after a delay. If the job is already queued, the
 * earlier time applies. The job must be the only one of its class.
 */
bool bzs_job_pool_schedule(struct bzs_job_pool *pool, enum bzs_job_class job_class, struct bzs_job *job,
                           int64_t delay_ms);

/** Waits until a class has no jobs. Returns false after `timeout_ms`, unless that is negative. */
bool bzs_job_pool_wait(struct bzs_job_pool *pool, enum bzs_job_class job_class, int timeout_ms);

/**
 * Makes a class refuse new jobs, and waits until its queued jobs have run. A job whose delay has not passed
 * is dropped, and so is the job of a reserved class that never got its thread. The call may be repeated.
 */
void bzs_job_pool_stop(struct bzs_job_pool *pool, enum bzs_job_class job_class);

/** Returns true once bzs_job_pool_stop() has been called for the class. Its jobs may then end early. */
static inline bool bzs_job_pool_is_stopping(const struct bzs_job_pool *pool, enum bzs_job_class job_class) {
    return pool->queues[job_class].is_stopping;
}

#endif
