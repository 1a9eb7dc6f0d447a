/**
 * @file
 * @brief The state of a database and of its handles, and the checks with which every public call begins.
 *
 * `struct blitzdb` is a handle for one keyspace, and `struct bzd_core` is the database. Its fields are
 * grouped by the lock that guards them. The store holds the data in memory, and the log makes it durable. The
 * files of this folder connect the two, and know no file format.
 *
 * Locks are taken in this order: the mutex of reclaim.h, the shard locks in ascending order, the locks of the
 * indexes, an arena's mutex, the log's mutex. The wake mutex of the background thread and the mutex that
 * paces a snapshot are never held together with another lock.
 */
#ifndef BZD_CORE_H
#define BZD_CORE_H

#include <blitzdb/blitzdb.h>

#include "base/alloc.h"
#include "base/logger.h"
#include "log/consensus_log.h"
#include "order/orders.h"
#include "os/event.h"
#include "os/path.h"
#include "recovery/recovery.h"
#include "snapshot/checkpoint.h"
#include "store/compact.h"
#include "store/defrag_schedule.h"
#include "write/fast_path.h"

/** The number of values of ::blitzdb_durability. */
enum { BZD_DURABILITIES = BLITZDB_DURABILITY_ALWAYS + 1 };

struct bzd_core;
struct bzd_scope;
struct bzd_section;

/**
 * A handle, which selects a keyspace of a database and the durability of writes. All handles are stored in
 * the core, except those of a section or a scope.
 */
struct blitzdb {
    struct bzd_core *core;
    unsigned keyspace;           /**< the selected number, not the stored one (store/keyspaces.h) */
    unsigned durability;         /**< for writes that specify none; DEFAULT means the database's */
    struct bzd_section *section; /**< the section that this handle's calls run in, or NULL */
    /** The handles of sections and scopes have a fast path that is always refused (fast_path.h). */
    const struct bzd_fast_path *_Atomic fast_path;
    const struct bzd_scope *scope; /**< the transaction, batch or value of this handle, or NULL */
    /** Receives the text for blitzdb_handle_error(). It is NULL in a handle that threads may share. */
    const char **refusal;
};

/** How far a replica has got in applying the changes of its primary. */
struct bzd_replica {
    _Atomic uint64_t complete_to; /**< `position` once the snapshot is complete, and 0 before that */
    _Atomic int64_t sweep_ms;     /**< No later change needs a key that had expired by this time. */
    _Atomic bool is_busy;         /**< Only the thread that sets this flag may use the fields below. */
    bool has_begun;               /**< The next three fields are valid. */
    uint32_t link;
    uint64_t position;
    uint8_t source_id[BZD_DATABASE_ID_SIZE];
    uint32_t keyspaces_needed; /**< the number of keyspaces that the last warning asked for, or 0 */
    struct bzd_buffer arrived; /**< the bytes of the next frame that have arrived so far */
    /* The following fields are used in consensus mode, where snapshots read them. */
    /**
     * The log position from which the data is consistent, or UINT64_MAX while a snapshot is being received.
     */
    _Atomic uint64_t complete_at;
    /** The log position after the frame that is being applied, or was applied last. */
    _Atomic uint64_t reach;
    /** The frame that is being applied has a record that depends on more than its own key. */
    _Atomic bool needs_other_keys;
};

/** Counters for the calls of blitzdb/wait.h that were given a timeout. */
struct bzd_waits {
    _Atomic uint64_t calls;   /**< see waiting/closing.c */
    _Atomic uint64_t queued;  /**< calls that are in the queues of their keys */
    _Atomic uint64_t tickets; /**< calls that have ever joined queues */
    /** blitzdb_close() waits for this event until the last call has returned */
    struct bzd_event last_has_left;
};

/** The state of reclaim.h. It is zeroed at first. */
struct bzd_reclaim {
    /* changed under `mutex`, and reset by a new limit; writes read them without it */
    /** A write helps to reclaim memory if it would take the footprint above this. */
    _Atomic uint64_t threshold_bytes;
    _Atomic uint64_t overhead_bytes;
    struct bzd_mutex mutex; /**< It is taken before the lock of any shard. */
    /* guarded by `mutex` */
    uint64_t limit_bytes;   /**< the limit that the other fields belong to */
    uint64_t last_bytes;    /**< the footprint after the last write that helped */
    uint64_t planned_claim; /**< the claimed bytes when runs were last chosen */
    uint64_t step_credit;   /**< what each step of compaction adds to `threshold_bytes` */
    uint64_t credit_left;   /**< what the rest of the pass may add to the threshold */
    bool has_passed;        /**< A pass has ended, and the memory that it freed is not used up yet. */
    unsigned plans_left;    /**< the compaction plans that may still follow the last compression */
    unsigned next_arena;    /**< the next arena to return idle pages to the system */
    struct bzd_compaction pass;
};

/** The state of blitzdb/large_change.h; see parts_log.h. */
struct bzd_large_changes {
    /* guarded by all shards' write locks; read under any of them */
    blitzdb_large_change_fn fn;
    void *user;
    bool has_delayed_snapshot; /**< The last attempt to begin a snapshot was refused because of `delaying`. */
    /** The number of changes that delay snapshots. It is raised under the lock of a shard. */
    _Atomic uint32_t delaying;
};

struct bzd_core {
    /* constant after open */
    uint32_t keyspace_count;
    /** Indexed by selected keyspace; they are stored in `handle_room`. */
    struct blitzdb *handles[BZD_DURABILITIES];
    struct bzd_fast_paths *fast_paths;
    uint32_t durability;
    bool has_thread; /**< the background thread runs */
    bool has_log;    /**< The database has a WAL, so writes are always logged. */
    /** The log has no files (log/consensus_log.h), and the database is a replica while it is a follower. */
    bool uses_consensus;
    char *dir; /**< NULL if the database is only in memory */
    blitzdb_env env;
    uint32_t sync_interval_ms;
    uint32_t snapshot_interval_s;
    uint64_t snapshot_min_changes;
    uint64_t snapshot_log_bytes;
    blitzdb_file *lock_file;
    void *allocation;     /**< the block in which the core was aligned to a cache line */
    blitzdb_stem_fn stem; /**< may be NULL */
    void *stem_user;
    struct bzd_logger logger;
    struct bzd_recovery_result recovered;
    /* atomic; every call reads these, so they are kept apart from the fields that calls write */
    _Atomic uint64_t memory_limit;
    _Atomic uint32_t eviction;
    _Atomic bool tracks_use; /**< There is a memory limit, and the policy is LRU or LFU. */
    _Atomic bool is_replica; /**< The database admits no writes. */
    /* These have their own locks. */
    struct bzd_store store;
    struct bzd_log log; /**< Without `has_log`, it is used only while a snapshot is written. */
    struct bzd_orders orders;
    struct bzd_checkpoint checkpoint;
    struct bzd_compaction compaction;
    struct bzd_reclaim reclaim;
    /* guarded by all shards' write locks; read under any of them */
    bool logging;           /**< Writes append records now; but see bzd_core_set_replica(). */
    bool logs_whole_values; /**< No record of format 7 may be written; see blitzdb_format_limit(). */
    uint32_t unique_indexes_made;
    /* atomic */
    struct bzd_guard *_Atomic indexes; /**< NULL until the first index is created */
    /** The next shard to search for a victim. It is 0 until the first eviction, and after a flush of all
     * keys. */
    _Atomic uint32_t evict_shard;
    /** The claimed bytes that admitted writes account for, or UINT64_MAX under a new limit; see evict.c. */
    _Atomic uint64_t expected_claim;
    _Atomic uint32_t sweep_shard;  /**< the next shard to search for entries to move */
    _Atomic uint32_t expire_shard; /**< next shard to search for expired entries */
    /** The last tick in which the sweep sampled idle shards during a compaction. */
    _Atomic int64_t sweep_tick;
    struct bzd_defrag_schedule defrag_schedule;
    /** The log position of the newest write that relies on an interval sync; see txn_log.c. */
    _Atomic uint64_t interval_position;
    _Atomic uint64_t values; /**< a counter that numbers the collections without a key */
    _Atomic uint64_t random; /**< the counter that bzd_random() hashes */
    struct bzd_waits waits;
    struct bzd_large_changes large_changes;
    /* guarded by `wake_mutex` */
    struct bzd_mutex wake_mutex;
    struct bzd_condition wake;
    bool stopping;
    struct bzd_thread thread;
    struct bzd_pace compression_pace;
    /* With BLITZDB_OPEN_WITH_THREAD, the database closes when its owning thread exits. Only that thread uses
     * these fields. */
    struct bzd_thread_end owner;
    blitzdb_txn *own_txn;         /**< the transaction that this thread has open */
    blitzdb_section *own_section; /**< the section that this thread has open */
    /* These fields are used while the database is a replica, or is in consensus mode. */
    struct bzd_replica replica;
    struct bzd_proposal proposal; /**< used by a leader in consensus mode; guarded by `replica.is_busy` */
    struct blitzdb handle_room[];
};

/**
 * Points the handles of a keyspace to its fast path. The caller has locked every shard for writing, or no
 * other thread uses the database yet.
 */
void bzd_core_choose_fast_path(struct bzd_core *core, unsigned selected);

/**
 * Makes the database a replica or a primary. The caller has locked every shard for writing, or no other
 * thread uses the database yet. The fast path of a write is taken only if `logging` equals `has_log`. A
 * replica makes them differ, so the fast path needs no separate check for replicas.
 */
static inline void bzd_core_set_replica(struct bzd_core *core, bool is_replica) {
    core->logging = core->has_log != is_replica;
    core->is_replica = is_replica;
}

/**
 * Checks a handle of any kind. Returns INVALID for NULL, and FORKED in a forked child process. The caller
 * must return any status other than OK unchanged.
 */
static inline blitzdb_status bzd_enter_any(const blitzdb *db) {
    if (db == NULL)
        return BLITZDB_INVALID;
    return db->core->fast_paths->is_alive == 1 ? BLITZDB_OK : BLITZDB_FORKED;
}

/* Texts that inline functions pass to bzd_refuse(). As literals, they would be duplicated in the library. */
extern const char bzd_reason_needs_database[], bzd_reason_needs_no_section[], bzd_reason_batch_cannot_read[],
    bzd_reason_key_outside_section[], bzd_reason_key_outside_transaction[];

/** Stores `reason`, a static text, for blitzdb_handle_error(), and returns INVALID. */
static inline blitzdb_status bzd_refuse(const blitzdb *db, const char *reason) {
    if (db->refusal != NULL)
        *db->refusal = reason;
    return BLITZDB_INVALID;
}

/** Works like bzd_enter_any(), but also refuses the handle of a scope (a transaction, batch or value). */
static inline blitzdb_status bzd_enter(const blitzdb *db) {
    if (db != NULL && db->scope != NULL)
        return bzd_refuse(db, bzd_reason_needs_database);
    return bzd_enter_any(db);
}

static inline bool bzd_size_is_valid(const void *data, size_t size) {
    return data != NULL || size == 0;
}

/** Returns TOO_LARGE if `size` exceeds the maximum, INVALID if `data` is NULL but `size` is not 0, or OK. */
static inline blitzdb_status bzd_check_bytes(const void *data, size_t size) {
    if (size > BLITZDB_SIZE_MAX)
        return BLITZDB_TOO_LARGE;
    return bzd_size_is_valid(data, size) ? BLITZDB_OK : BLITZDB_INVALID;
}

static inline blitzdb_status bzd_check_key(const struct bzd_core *core, const blitzdb_key *key) {
    blitzdb_status status = key != NULL ? bzd_check_bytes(key->data, key->size) : BLITZDB_INVALID;
    return status == BLITZDB_OK && key->keyspace >= core->keyspace_count ? BLITZDB_INVALID : status;
}

static inline int64_t bzd_now_ms(const struct bzd_core *core) {
    return core->env.now_ms(core->env.user);
}

/** Returns the milliseconds that have passed since a time of the monotonic clock. */
static inline uint64_t bzd_ms_since(const struct bzd_core *core, uint64_t then_ns) {
    return (core->env.monotonic_ns(core->env.user) - then_ns) / 1000000;
}

/** Marks an entry as used, if the eviction policy is LRU or LFU. The entry's shard is locked. */
static inline void bzd_touch(struct bzd_core *core, struct bzd_shard *shard, unsigned keyspace, uint64_t hash,
                             bzd_ref ref) {
    if (atomic_load_explicit(&core->tracks_use, memory_order_relaxed))
        bzd_table_touch(bzd_shard_table(shard, keyspace), hash, ref);
}

/**
 * Asks maintenance to remove an expired key that a call has met, ahead of other keys. The key's shard is
 * locked.
 */
void bzd_core_report_expired(struct bzd_core *core, struct bzd_shard *shard, unsigned keyspace,
                             uint64_t hash);

/**
 * Has the background thread free the tables that a flush has detached, or frees them now if there is no such
 * thread. The caller holds no lock.
 */
void bzd_core_free_detached(struct bzd_core *core);

/** Returns a pseudorandom number, which is the hash of a counter under the database's secret key. */
static inline uint64_t bzd_random(struct bzd_core *core) {
    uint64_t count = atomic_fetch_add_explicit(&core->random, 1, memory_order_relaxed);
    return bzd_hash(&core->store.hash_key, BLITZDB_KEYSPACES_MAX, bzd_slice_of(&count, sizeof count));
}

/** Sets the codec for compression, or turns compression off if it is NULL. */
void bzd_core_set_codec(struct bzd_core *core, const blitzdb_codec *codec);

#endif
