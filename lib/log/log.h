/**
 * @file
 * @brief The log of one database: collects records of all threads in memory and commits them in groups.
 *
 * Writers append under their shard locks: a short critical section that copies bytes into the collecting
 * buffer and never waits for the disk. Later, without shard locks, somebody takes the whole buffer as one
 * group and writes it, while the others fill the next buffer.
 *
 * log_append.h has the functions that append. A WAL group may refer to a large string of the database instead
 * of copying it.
 *
 *     position >= written >= durable          positions count bytes since the database was created
 *
 * Who needs a record durable takes part in a *round*: one thread, the leader, writes what was collected,
 * syncs it and wakes all whom that served, the followers. Who comes too late for a round waits for the next,
 * whose leader is one of those who wait. (Leader and followers as in P. Helland et al., "Group commit timers
 * and high volume transaction systems", 1987, without the timer: a leader gives way a few times instead,
 * while fewer threads are waiting than the last round has served.) Who needs a record only written does not
 * wait for a sync: writing goes on beside it, unless a new segment has to be begun. Maintenance syncs
 * most of a segment in advance, so that this wait is short.
 *
 * **Failures.** No space or no memory: the group is kept and the next writer tries again; writers are refused
 * until that works. Any other failed write, and every failed sync, is final: the log has *failed*, nobody
 * waits any more, and every later append is refused. A sync is never repeated.
 */
#ifndef BZD_LOG_H
#define BZD_LOG_H

#include <stdatomic.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/logger.h"
#include "log/key_positions.h"
#include "log/wal_writer.h"
#include "os/spin_mutex.h"

struct bzd_log_waiter;

/** Everything that was appended before the Unix time `time_ms` lies before `position`. */
struct bzd_log_mark {
    uint64_t position;
    int64_t time_ms;
};

struct bzd_log {
    /* constant after init */
    _Alignas(64) const blitzdb_env *env;
    const struct bzd_logger *logger;
    uint64_t buffer_limit;                   /**< unwritten bytes at which writers wait at the door */
    struct bzd_key_positions *key_positions; /**< owned; NULL except in consensus mode */
    /* One cache line holds all that an append writes, from the state of `mutex` to `collecting_records`. */
    struct bzd_spin_mutex mutex;
    _Atomic uint64_t position; /**< end of the newest record; changed under `mutex`, read without */
    /* guarded by `mutex` */
    struct bzd_buffer collecting;
    size_t promised; /**< room in `collecting` that bzd_log_promise() keeps free */
    uint32_t collecting_records;
    uint64_t taken; /**< end of the newest record that is not in `collecting` any more */
    struct bzd_wal_reference collecting_reference; /**< It keeps its blob alive until that is written. */
    /** A thread is writing, and it alone uses the four fields below. This is also read without the mutex. */
    _Atomic bool writing;
    struct bzd_buffer group;
    uint32_t group_records;
    struct bzd_wal_reference group_reference; /**< It keeps its blob alive too. */
    struct bzd_wal_writer writer;             /**< the leader of a round may sync beside one who writes */
    struct bzd_condition changed;   /**< of writing, syncing or rotating, for who waits for one of them */
    bool rotating;                  /**< the one who writes begins a segment: nobody may sync */
    bool syncing;                   /**< the leader syncs: no segment may be begun */
    bool committing;                /**< a round has a leader */
    struct bzd_log_waiter *waiters; /**< of this round, or too late for it; the newest first */
    unsigned waiting;               /**< their number */
    unsigned served;                /**< threads that the last round has served, its leader included */
    /* changed under `mutex`, read without */
    /** Set when more than `buffer_limit` bytes wait, so that admission need not read the line of `position`.
     */
    _Atomic bool is_full;
    _Atomic uint64_t written;
    _Atomic uint64_t durable;
    /** Equals `position` while a thread holds `mutex` to append a large record. */
    _Atomic uint64_t large_record_at;
    /**
     * In consensus mode, `taken` and `durable` change only under this mutex, so that a commit need not wait
     * for an append. It may be taken under `mutex`. It is also the mutex of `changed`.
     */
    struct bzd_mutex commit_mutex;
    _Atomic uint32_t commit_waiters; /**< the threads in bzd_consensus_log_await() */
    _Atomic int status; /**< OK, NO_SPACE or NO_MEMORY (will be tried again) or LOG_FAILED (final) */
    _Atomic int told; /**< the failure that the caller's logger knows of; OK again after a write that works */
    _Atomic uint32_t format;     /**< see bzd_log_need_format() */
    _Atomic uint64_t kept_bytes; /**< the capacity that the two buffers keep between writes */
    _Atomic size_t keep_max;     /**< A buffer with a larger capacity is freed when it is emptied. */
    _Atomic uint64_t syncs;
    _Atomic uint64_t last_sync_ns; /**< monotonic time of the last sync */
    /** The log should soon be durable up to here; see bzd_wal_writer_wants_early_sync(). */
    _Atomic uint64_t early_sync_position;
    /** It is signaled when `early_sync_position` rises. It may be NULL, and is guarded by `mutex`. */
    struct bzd_condition *maintenance_wakeup;
    /** Frees disk space for a WAL group, or returns false. It may be NULL, and is constant after open. */
    bool (*make_room)(void *user);
    void *make_room_user;
    struct bzd_heap *heap; /**< The heap of the referenced values. It is constant after init. */
    /* These fields are guarded by `mutex`, and serve replication. */
    struct bzd_log_mark mark; /**< the mark that waits to become durable */
    int64_t durable_ms;       /**< the time of the last mark that became durable */
    bool is_fresh; /**< In consensus mode, the collected records do not continue an earlier record. */
    /* These fields describe the buffer of the frame that is being proposed or applied. */
    _Atomic size_t frame_keep_max;   /**< the largest capacity that the memory limit allows it to keep */
    _Atomic size_t frame_kept_bytes; /**< the capacity that it has kept from the last frame */
    /** One bit for each recent frame, which is set if it was large. Only the buffer's user accesses this. */
    uint16_t large_frames;
};

/** The capacity that a buffer keeps when it is emptied, unless the memory limit is small. */
enum { BZD_LOG_KEPT_BYTES = 1024 * 1024 };

/** The largest position. Consensus mode uses the bits above it; see consensus_log.h. */
#define BZD_LOG_POSITION_MAX (((uint64_t)1 << 56) - 1)

static inline uint64_t bzd_log_position(const struct bzd_log *log) {
    return atomic_load_explicit(&log->position, memory_order_acquire) & BZD_LOG_POSITION_MAX;
}

/* These functions take and release `mutex`. Only the fast path of an append does that inline. */
void bzd_log_lock(struct bzd_log *log);
void bzd_log_unlock(struct bzd_log *log);
/** Releases `mutex` until `changed` is signaled, for at most `timeout_ns` unless that is 0. */
void bzd_log_wait(struct bzd_log *log, uint64_t timeout_ns);
/** Signals `changed`. The caller holds `mutex`. */
void bzd_log_signal(struct bzd_log *log);

/** Takes over an open or a fresh writer at its position. Referenced values are blocks of `heap`. */
blitzdb_status bzd_log_init(struct bzd_log *log, const struct bzd_wal_writer *writer, struct bzd_heap *heap,
                            uint64_t buffer_limit, const struct bzd_logger *logger);
/** Closes files and frees; nothing is written. */
void bzd_log_deinit(struct bzd_log *log);

/**
 * Waits at the door, before any shard lock: writes the buffer out if too much is waiting or an earlier write
 * found no space. Anything but OK: the log takes no records now.
 */
blitzdb_status bzd_log_admit(struct bzd_log *log);

/**
 * Returns the bytes before a position that wait to be written. It is negative if the log is written beyond
 * it.
 */
static inline int64_t bzd_log_waiting_bytes(const struct bzd_log *log, uint64_t position) {
    return (int64_t)(position - atomic_load_explicit(&log->written, memory_order_relaxed));
}

/** Returns true if bzd_log_admit() has nothing to wait for. */
static inline bool bzd_log_is_ready(const struct bzd_log *log) {
    return atomic_load_explicit(&log->status, memory_order_relaxed) == BLITZDB_OK &&
           !atomic_load_explicit(&log->is_full, memory_order_relaxed);
}

/**
 * Announces, before an append, that the record needs a format later than 1. All later files carry that
 * format.
 */
static inline void bzd_log_need_format(struct bzd_log *log, uint32_t format) {
    uint32_t before = atomic_load_explicit(&log->format, memory_order_relaxed);
    while (before < format && !atomic_compare_exchange_weak(&log->format, &before, format))
        continue;
}

/** Waits until the log is with the operating system, or on disk, up to a position. */
blitzdb_status bzd_log_write_out(struct bzd_log *log, uint64_t position);
blitzdb_status bzd_log_sync(struct bzd_log *log, uint64_t position);
/**
 * Waits up to `wait_ms` for the log to become durable beyond a position, and returns how far it is durable
 * then.
 */
struct bzd_log_mark bzd_log_await(struct bzd_log *log, uint64_t position, uint32_t wait_ms);
/**
 * Returns true if so many bytes before a position are unwritten that a writer should write them to the file.
 */
static inline bool bzd_log_wants_relief(const struct bzd_log *log, uint64_t position) {
    return bzd_log_waiting_bytes(log, position) >= 64 * 1024;
}
/** Writes out if much is waiting and nobody else does; does not wait for others. */
void bzd_log_relieve(struct bzd_log *log);

/**
 * Drops what was not written and begins a segment at the present position, in a directory (borrowed until the
 * next restart or stop) of a database. Nothing is appended meanwhile: the database's switch is off, or the
 * log has failed. A failure stays until bzd_log_clear().
 */
blitzdb_status bzd_log_restart(struct bzd_log *log, const char *dir, const uint8_t *database_id,
                               blitzdb_error *error);
/** Takes records again. */
void bzd_log_clear(struct bzd_log *log);
/** Drops what was not written, frees the buffers and closes the file; nothing waits any more. The switch is
 * off. */
void bzd_log_stop(struct bzd_log *log);

/** Keeps the idle buffers small in proportion to a memory limit. 0 means that there is no limit. */
void bzd_log_follow_memory_limit(struct bzd_log *log, uint64_t limit_bytes);

/** Bytes of the buffers. */
uint64_t bzd_log_buffer_bytes(struct bzd_log *log);

#endif
