/**
 * @file
 * @brief The database behind the handle: fields grouped by what guards them, and the door every call comes
 * through.
 *
 * `struct blitzdb` is one keyspace of a database; `struct bzd_core` is the database. The store holds the
 * data, the log what must survive; the files of this folder tie the two together and know no file format.
 *
 * Lock order: the mutex of reclaim.h, then shard locks ascending, then those of the indexes, then arena
 * mutex, then log mutex. The wake mutex of the background thread and the mutex of a snapshot's pace are never
 * held together with another one.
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
#include "write/fast_path.h"

/** Values of ::blitzdb_durability. */
enum { BZD_DURABILITIES = BLITZDB_DURABILITY_ALWAYS + 1 };

struct bzd_core;
struct bzd_scope;
struct bzd_section;

/** A handle: one keyspace of a database, and how durable writes through it are. All handles live in the core,
 * but for those of a section or a scope. */
struct blitzdb {
    struct bzd_core *core;
    unsigned keyspace;           /**< as selected, not as stored */
    unsigned durability;         /**< of writes that do not say; default: the database's */
    struct bzd_section *section; /**< that calls through it are part of; NULL: none. See section.h. */
    const struct bzd_fast_path *_Atomic fast_path; /**< closed for those */
    const struct bzd_scope *scope;                 /**< of a transaction, a batch or a value; NULL: none */
    const char **refusal; /**< for blitzdb_handle_error(); NULL: threads may share it */
};

/** How far a copy has followed its source. */
struct bzd_replica {
    _Atomic uint64_t complete_to; /**< `position` once the snapshot is complete, 0 before */
    _Atomic int64_t sweep_ms;     /**< what had expired by then is needed by no later change */
    _Atomic bool is_busy;         /**< who sets it may use the rest */
    bool has_begun;               /**< the next three are known */
    uint32_t link;
    uint64_t position;
    uint8_t source_id[BZD_DATABASE_ID_SIZE];
    struct bzd_buffer arrived; /**< of the next frame */
    /* of an agreed database, whose snapshots read them */
    _Atomic uint64_t complete_at;  /**< where its data mean something; UINT64_MAX amid a snapshot's frames */
    _Atomic uint64_t reach;        /**< behind the frame that is being applied, or was last */
    _Atomic bool needs_other_keys; /**< a frame is being applied with a record that needs more than its key */
};

/** The calls of blitzdb/wait.h that were given a timeout. */
struct bzd_waits {
    _Atomic uint64_t calls;         /**< see waiting/closing.c */
    _Atomic uint64_t queued;        /**< calls that are in the queues of their keys */
    _Atomic uint64_t tickets;       /**< calls that have ever joined queues */
    struct bzd_event last_has_left; /**< blitzdb_close() waits for it */
};

/** The state of reclaim.h. It is zeroed at first. */
struct bzd_reclaim {
    /* changed under `mutex`, and reset by a new limit; writes read them without it */
    _Atomic uint64_t threshold_bytes; /**< A write helps if it would take the footprint above this. */
    _Atomic uint64_t overhead_bytes;
    struct bzd_mutex mutex; /**< It is taken before the lock of any shard. */
    /* guarded by `mutex` */
    uint64_t limit_bytes;   /**< the limit that the other fields belong to */
    uint64_t last_bytes;    /**< the footprint after the last write that helped */
    uint64_t planned_claim; /**< the claimed bytes when runs were last chosen */
    uint64_t piece_credit;  /**< what one piece of the pass adds to the threshold */
    uint64_t credit_left;   /**< what the rest of the pass may add to it */
    bool has_passed;        /**< A pass has ended, and the footprint has not outgrown its gain yet. */
    unsigned next_arena;    /**< the arena that gives idle pages back next */
    struct bzd_compaction pass;
};

struct bzd_core {
    /* constant after open */
    blitzdb_env env;
    struct bzd_logger logger;
    uint32_t keyspace_count;
    struct blitzdb *handles[BZD_DURABILITIES]; /**< by selected keyspace; they are in `handle_room` */
    struct bzd_fast_paths *fast_paths;
    uint32_t durability;
    uint32_t sync_interval_ms;
    uint32_t snapshot_interval_s;
    uint64_t snapshot_min_changes;
    uint64_t snapshot_log_bytes;
    bool has_thread;     /**< the background thread runs */
    bool has_log;        /**< writes are logged at all times */
    bool uses_consensus; /**< its log has no files (log/consensus_log.h); it is a copy while it follows */
    char *dir;           /**< NULL: memory only */
    blitzdb_file *lock_file;
    struct bzd_recovery_result recovered;
    /* atomic; every call reads them, so they stand apart from what calls write */
    _Atomic uint64_t memory_limit;
    _Atomic uint32_t eviction;
    _Atomic bool tracks_use; /**< there is a limit, and its policy asks which entries are used */
    _Atomic bool is_replica; /**< no write is admitted */
    /* locks of their own */
    struct bzd_store store;
    struct bzd_log log; /**< without `has_log` used only while a snapshot is written */
    struct bzd_orders orders;
    struct bzd_checkpoint checkpoint;
    struct bzd_compaction compaction;
    struct bzd_reclaim reclaim;
    /* guarded by all shards' write locks; read under any of them */
    bool logging;           /**< writes append records now */
    bool logs_whole_values; /**< no record of format 7 may be written: see blitzdb_format_limit() */
    uint32_t unique_indexes_made;
    /* atomic */
    struct bzd_guard *_Atomic indexes;  /**< NULL until the first one is made */
    _Atomic uint32_t evict_shard;       /**< next shard to search for something to evict */
    _Atomic uint32_t sweep_shard;       /**< next shard to search for entries to move */
    _Atomic uint32_t expire_shard;      /**< next shard to search for expired entries */
    _Atomic int64_t sweep_tick;         /**< when it last looked around beside a compaction */
    _Atomic uint64_t interval_position; /**< newest write that counts on an interval sync; see txn_log.c */
    _Atomic uint64_t values;            /**< counter behind the numbers of collections without a key */
    _Atomic uint64_t random;            /**< counter behind the choice of random keys */
    struct bzd_waits waits;
    /* guarded by `wake_mutex` */
    struct bzd_mutex wake_mutex;
    struct bzd_condition wake;
    bool stopping;
    struct bzd_thread thread;
    /* used by the thread whose end closes the database, if there is one (BLITZDB_OPEN_WITH_THREAD) */
    struct bzd_thread_end owner;
    blitzdb_txn *own_txn;         /**< that it is in */
    blitzdb_section *own_section; /**< that it is in */
    /* while `is_replica` */
    struct bzd_replica replica;
    struct bzd_proposal proposal; /**< while an agreed one leads; for who has set `copy.is_busy` */
    struct blitzdb handle_room[];
};

/** Points all handles to the lanes of their keyspaces. Every shard is locked for writing, or nobody else uses
 * the database yet. */
void bzd_core_choose_fast_paths(struct bzd_core *core);

/** Under the same condition. The short path of a write asks for no admission, but is left where `logging` is
 * not `has_log`: so copies cost it nothing. */
static inline void bzd_core_set_replica(struct bzd_core *core, bool is_replica) {
    core->logging = core->has_log != is_replica;
    core->is_replica = is_replica;
}

/** Checks a handle of any kind; anything but OK must be returned as it is. */
static inline blitzdb_status bzd_enter_any(const blitzdb *db) {
    if (db == NULL)
        return BLITZDB_INVALID;
    return db->core->fast_paths->is_alive == 1 ? BLITZDB_OK : BLITZDB_FORKED;
}

/** Returns INVALID for a call that this handle cannot take, and keeps the reason, which is a static text. */
static inline blitzdb_status bzd_refuse(const blitzdb *db, const char *reason) {
    if (db->refusal != NULL)
        *db->refusal = reason;
    return BLITZDB_INVALID;
}

/** As bzd_enter_any(), for a call that no scope takes. */
static inline blitzdb_status bzd_enter(const blitzdb *db) {
    if (db != NULL && db->scope != NULL)
        return bzd_refuse(db, "a transaction or a batch only takes calls on keys, and this call concerns the "
                              "database; make it on the database's handle, outside of the transaction");
    return bzd_enter_any(db);
}

static inline bool bzd_size_is_valid(const void *data, size_t size) {
    return data != NULL || size == 0;
}

/** Checks key arguments: INVALID or TOO_LARGE. */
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

/** Time that has passed since a monotonic moment. */
static inline uint64_t bzd_ms_since(const struct bzd_core *core, uint64_t then_ns) {
    return (core->env.monotonic_ns(core->env.user) - then_ns) / 1000000;
}

/** Notes that an entry is used, for the policies that want to know. Its shard is locked. */
static inline void bzd_touch(struct bzd_core *core, struct bzd_shard *shard, unsigned keyspace, uint64_t hash,
                             bzd_ref ref) {
    if (atomic_load_explicit(&core->tracks_use, memory_order_relaxed))
        bzd_table_touch(bzd_shard_table(shard, keyspace), hash, ref);
}

/** Has the upkeep remove an expired key that a call has met, before any other one. Its shard is locked. */
void bzd_core_report_expired(struct bzd_core *core, struct bzd_shard *shard, unsigned keyspace,
                             uint64_t hash);

/** Has the tables freed that a flush has detached: by the background thread, or else now. No lock is held. */
void bzd_core_free_detached(struct bzd_core *core);

/** A well-mixed number from a counter, under the database's secret. */
static inline uint64_t bzd_random(struct bzd_core *core) {
    uint64_t count = atomic_fetch_add_explicit(&core->random, 1, memory_order_relaxed);
    return bzd_hash(&core->store.hash_key, BLITZDB_KEYSPACES_MAX, bzd_slice_of(&count, sizeof count));
}

#endif
