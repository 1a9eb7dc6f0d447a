/**
 * @file
 * @brief The database's own memory for entries: size classes in 2 MiB regions, named by 40-bit references.
 *
 * A region is a 2 MiB mapping cut into spans of 16 KiB; a run of spans holds blocks of one size class, or one
 * block of up to 512 KiB. Larger blocks have a region of their own. A reference is `region << 19 | offset /
 * 4` and is never 0, so that a table slot needs five bytes. Empty runs go back to their region, empty regions
 * to the system; once an arena holds many regions it asks for huge pages. What is lent stands in regions of
 * its own, because it cannot be moved: every other region can be emptied (see bzd_arena_begin_drain()).
 *
 *     arena ── region table ──> region 1: [run of class 3 | run of class 12 | free ...]
 *                               region 2: [one large block ...]
 *
 * Allocating and freeing take the arena's own mutex: several shards share one arena. Threads that compete for
 * it get caches (arena_cache.h). bzd_arena_at() takes no lock: whoever learned a reference under a shard's
 * lock may follow it there. Addresses never move.
 */
#ifndef BZD_ARENA_H
#define BZD_ARENA_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <blitzdb/env.h>
#include <blitzdb/status.h>

#include "os/spin_mutex.h"

struct bzd_arena_cache;
struct bzd_region;

/** Names a block; 0 is none, 40 bits are used. */
typedef uint64_t bzd_ref;

enum {
    BZD_REGION_BITS = 21,               /**< a region is 2 MiB */
    BZD_UNIT_BITS = 2,                  /**< blocks are aligned to a unit of 4 bytes ... */
    BZD_UNIT_SIZE = 1 << BZD_UNIT_BITS, /**< ... and named by it */
    BZD_REF_OFFSET_BITS = BZD_REGION_BITS - BZD_UNIT_BITS,
    BZD_REGION_TABLES = 21, /**< table k names regions 2^k to 2^(k+1) - 1 */
    BZD_REGION_SPANS = 128,
    BZD_ARENA_CLASSES = 272,
    BZD_ARENA_CACHES = 8,
    BZD_RUN_PART_BLOCKS = 256, /**< see bzd_arena_visit_run() */
    BZD_LEND_MIN = 16 * 1024,
    BZD_LEND_MAX = 64 * 1024,
};

/** What a region of spans is for. */
enum bzd_region_use {
    BZD_REGION_BLOCKS,
    BZD_REGION_LENT,
    BZD_REGION_USES,
};

/** How scarce memory is. The scarcer it is, the less an arena trades memory for speed. */
enum bzd_scarcity {
    BZD_UNLIMITED,
    BZD_LIMITED, /**< Runs that leave pages untouched get no huge pages. */
    /**
     * Only a very large arena asks for huge pages. The arena neither drains nor tidies, keeps no spare runs,
     * and ignores `kept_idle_bytes`. A block may come from a slightly larger class.
     */
    BZD_NEARLY_FULL,
};

/**
 * Some workloads free many megabytes and soon allocate them again, for example when they rebuild a collection
 * in a loop. Faulting the pages in each time would double their cost. So an arena that has had to fault
 * returned pages in again keeps as many idle pages from then on, until the current period of a second ends.
 */
struct bzd_arena_reuse {
    uint64_t returned_bytes;  /**< returned to the system in this period, and not yet needed again */
    uint64_t refaulted_bytes; /**< returned to the system in this period, and then needed again */
    uint64_t peak_bytes;      /**< the most `used_bytes` in this period */
    uint64_t period_end_ns;   /**< 0 unless bzd_arena_allow_reuse() has allowed the reuse */
};

struct bzd_arena {
    /* constant after init */
    const blitzdb_env *env;
    /**
     * The arena from which this arena's hash tables borrow their large segments (table/table_places.h). It is
     * this arena, unless the owner sets another.
     */
    struct bzd_arena *lender;
    /** This many of the smallest size classes keep a spare run. It is 0 unless the owner sets it. */
    uint16_t spare_classes;
    bool may_cache;          /**< See arena_cache.h. It is false unless the owner sets it. */
    _Atomic bool is_caching; /**< Unlike its neighbors, it changes under `mutex`, but rarely. */
    uint32_t page_parts;     /**< the number of 4 KiB pages in a page of the system: 1, 4 or 16 */
    /* written under `mutex`; a reader sees what the lock that gave it the reference ordered before */
    uint8_t **_Atomic bases;                                  /**< addresses of the regions, by index */
    struct bzd_arena_cache *_Atomic caches[BZD_ARENA_CACHES]; /**< by processor, or NULL; kept until deinit */
    /**
     * Table k describes regions 2^k to 2^(k+1) - 1, and is followed by the addresses of all regions up to
     * there. `bases` points to the addresses in the last table. Earlier tables are kept, because readers may
     * still use them. The end of this array is unused unless the arena is huge. It therefore also serves as
     * padding between the mutex and the fields above, which every lookup reads.
     */
    struct bzd_region **regions[BZD_REGION_TABLES];
    /* guarded by `mutex` */
    struct bzd_spin_mutex mutex;
    uint32_t partial_runs[BZD_ARENA_CLASSES]; /**< heads of lists: runs of a class with room, 0: none */
    /** heads of lists, by use and by the longest stretch of free spans */
    uint32_t regions_by_room[BZD_REGION_USES][BZD_REGION_SPANS + 1];
    uint32_t drained_regions;    /**< head of a list: regions being emptied */
    uint32_t region_count;       /**< regions of all kinds */
    uint32_t large_count;        /**< the regions that hold one large block */
    uint32_t empty_region_count; /**< kept regions without a block: one, or more for `reuse` */
    uint32_t index_low;          /**< every region index below is taken; 0 is never used */
    uint32_t index_end;          /**< every region index from here on was never taken */
    uint32_t trim_index;         /**< region where giving idle pages back goes on */
    uint32_t drain_index;        /**< where the next drain of a very large arena goes on */
    uint32_t drain_region_count; /**< regions there were when the drain began */
    uint32_t drain_wanted;       /**< regions it set out to empty */
    uint32_t drain_pause;        /**< calls to begin a drain that will not */
    uint32_t drain_last_pause;   /**< what it was after the last drain, if that gained little */
    /** The ready regions: mapped and touched in advance, but not yet entered in `regions`. */
    struct bzd_region *ready[BZD_REGION_USES];
    uint32_t ready_count;
    bool ready_was_useless; /**< A ready region was given back since the last region was taken. */
    uint32_t filling_uses;  /**< a bit for each use whose regions were filling up at the last check */
    bool leaves_pages;      /**< The run that was taken last leaves some of its pages untouched. */
    /** The time at which bzd_arena_trim() unmaps the ready regions. Taking a run resets it to 0. */
    uint64_t ready_until_ns;
    struct bzd_arena_reuse reuse;
    /** The regions that bzd_arena_unlock() will unmap. The list is empty while the mutex is free. */
    struct bzd_region *destroyed;
    struct bzd_condition *call; /**< signalled when a region should be made ready, or NULL */
    /** If `call` is NULL, a contended arena sets this flag to ask a writer for the region. It may be NULL. */
    _Atomic bool *writer_request;
    bool is_contended; /**< An allocation has had to wait for the mutex at some time. */
    /* atomic, for looking without a lock */
    /**
     * Unless the memory is nearly full, freeing keeps up to this many idle bytes, so that the next blocks
     * need not fault them in again. Maintenance returns them later. It is 0 unless the owner sets it.
     */
    _Atomic uint32_t kept_idle_bytes;
    _Atomic uint32_t drain;      /**< number of the present drain, 0: none */
    _Atomic uint32_t drains;     /**< number of the last one */
    _Atomic bool wants_region;   /**< The arena should have another region ready. */
    _Atomic bool is_evacuating;  /**< see bzd_arena_begin_evacuation() */
    _Atomic uint8_t scarcity;    /**< ::bzd_scarcity */
    _Atomic uint64_t used_bytes; /**< blocks in use, rounded to their class */
    _Atomic uint32_t sweeps;     /**< sweeps at work now: they give idle pages back themselves */
    _Atomic uint64_t mappings;   /**< regions mapped and unmapped so far */
    _Atomic uint64_t held_bytes; /**< memory held: touched pages of 4 KiB, headers, region tables */
    _Atomic uint64_t idle_bytes; /**< touched pages in free spans, a part of `held_bytes` */
    _Atomic uint64_t gone_bytes; /**< blocks freed while they were pinned, a part of `held_bytes` */
    /** The next unused region in a batch of regions that were mapped together, or NULL. */
    uint8_t *_Atomic mapped_ahead;
    /** Keeps the counters above out of the cache line of the next arena's `bases`, which every lookup reads.
     */
    uint8_t padding[64];
};

blitzdb_status bzd_arena_init(struct bzd_arena *arena, const blitzdb_env *env);
void bzd_arena_deinit(struct bzd_arena *arena);

/**
 * Allocates `size` (1 to 2^31) bytes aligned to 4. BLITZDB_NO_MEMORY changes nothing. A block that is larger
 * than a region is a new mapping, and so consists of zeros.
 */
blitzdb_status bzd_arena_alloc(struct bzd_arena *arena, size_t size, bzd_ref *ref_out);
/** Allocates a block only if a run of its class has room, and returns whether it did. */
bool bzd_arena_alloc_in_run(struct bzd_arena *arena, size_t size, bzd_ref *ref_out);
/**
 * Allocates a block with a mapping of its own, in which bzd_arena_grow() can extend it. Returns false if the
 * block is too small for that, or if there is no memory. The caller then uses bzd_arena_alloc(). With
 * `allows_huge`, the block gets huge pages if bzd_arena_alloc() would use them.
 */
bool bzd_arena_alloc_growable(struct bzd_arena *arena, size_t size, bool allows_huge, bzd_ref *ref_out);
/**
 * Extends a block to `size` bytes without moving it. Returns false if its mapping has no room for that. The
 * block must not be pinned.
 */
bool bzd_arena_grow(struct bzd_arena *arena, bzd_ref ref, size_t size);
/** Starts to load the cache lines that freeing a block will change. It takes no lock. */
void bzd_arena_prefetch_free(const struct bzd_arena *arena, bzd_ref ref);
/** Frees a block; `size` is what was asked for. */
void bzd_arena_free(struct bzd_arena *arena, bzd_ref ref, size_t size);

/**
 * Keeps the bytes of a block where they are until bzd_arena_unpin(), also if it is freed meanwhile. Only a
 * block with a region of its own can be kept; NULL: it has none. Called under the lock that allows to follow
 * `ref`; before a deinit every pin must be taken back.
 */
struct bzd_region *bzd_arena_pin(struct bzd_arena *arena, bzd_ref ref, size_t size);
/** Gives up one pin. No lock is needed. */
void bzd_arena_unpin(struct bzd_arena *arena, struct bzd_region *region);
/** Whether somebody keeps the bytes of a block; `size` is at least what was asked for. */
bool bzd_arena_is_pinned(struct bzd_arena *arena, bzd_ref ref, size_t size);

/** Whether the arena holds an eighth more than is used, and is so small that single runs are worth emptying.
 * No lock. */
bool bzd_arena_needs_defrag(const struct bzd_arena *arena);

/**
 * Maps and touches the next region in advance if the arena is large and its regions are filling up, and one
 * more if the regions for lending are filling up too. The first touch of a huge page may take milliseconds,
 * which no writer should have to wait for. The caller holds no lock. Returns true if it prepared a region.
 * bzd_arena_trim() gives back a region that is not needed.
 */
bool bzd_arena_prepare(struct bzd_arena *arena);
/** Sets the condition that is signalled when there is a region to prepare. It may be NULL. */
void bzd_arena_set_call(struct bzd_arena *arena, struct bzd_condition *call);

/** Returns true if bzd_arena_prepare() has something to do. It needs no lock. */
static inline __attribute__((always_inline)) bool bzd_arena_wants_region(const struct bzd_arena *arena) {
    return atomic_load_explicit(&arena->wants_region, memory_order_relaxed);
}

/**
 * Sets about emptying the regions with least in them, if what they hold fits into the others: nothing new is
 * put there, and bzd_arena_should_move() says so of their blocks. Deletions scattered over everything leave
 * such a state, and only the owner of the references can cure it: allocate again, copy, free. A region leaves
 * as a whole, so no huge page is broken up. Returns whether a drain goes on now. It may call
 * bzd_arena_prepare() first, so the caller holds no shard's lock.
 */
bool bzd_arena_begin_drain(struct bzd_arena *arena);
/** Ends the drain with this number if it still goes on: every block was asked about. What is left in the
 * regions stays. A drain that gained little is not repeated at once, and later and later if the next ones are
 * no better.
 */
void bzd_arena_end_drain(struct bzd_arena *arena, uint32_t number);

/**
 * Begins an evacuation, and returns the bytes that it will free. It chooses runs whose blocks fit into the
 * free blocks of other runs, and runs that are mostly empty. No new block is put into these runs, and
 * bzd_arena_should_move() returns true for their blocks. An evacuation is finer than a drain and needs no
 * extra memory, but it frees single pages instead of regions. It ends a running drain, and no drain begins
 * until the evacuation has ended. Only one thread at a time may begin or end an evacuation.
 */
uint64_t bzd_arena_begin_evacuation(struct bzd_arena *arena);
/** Ends the evacuation, so that new blocks may use the evacuated runs that still exist. */
void bzd_arena_end_evacuation(struct bzd_arena *arena);
/**
 * Returns true if a block is in a run that is being evacuated. It reads no byte of the block and takes no
 * lock.
 */
bool bzd_arena_is_evacuated(const struct bzd_arena *arena, bzd_ref ref);
/**
 * Returns the first block, used or not, of the first run that is being evacuated and begins after `ref`, or 0
 * if there is no such run. A `ref` of 0 stands for the start of the arena.
 */
bzd_ref bzd_arena_next_evacuated(struct bzd_arena *arena, bzd_ref ref);
/**
 * Calls `visit`, under the mutex, for the blocks in use in one part of the run that contains `ref`. Parts
 * have ::BZD_RUN_PART_BLOCKS blocks and are numbered from 0. Returns true if another part follows. `ref` may
 * have been freed; nothing is visited unless it now lies in the run of a size class. No other thread may
 * allocate meanwhile, because the caches (arena_cache.h) have to stay empty.
 */
bool bzd_arena_visit_run(struct bzd_arena *arena, bzd_ref ref, unsigned part,
                         void (*visit)(void *user, bzd_ref ref), void *user);
/**
 * Gives about `wanted` bytes of idle pages back to the system, even pages that the arena would otherwise
 * keep. Returns the number of bytes given back.
 */
uint64_t bzd_arena_discard_idle(struct bzd_arena *arena, uint64_t wanted);

void bzd_arena_set_scarcity(struct bzd_arena *arena, enum bzd_scarcity scarcity);

/**
 * Releases the spare runs. A run would often be created and released for a single block: for a page that
 * grows from class to class, or for a key that is created and deleted again. So an arena can keep an empty
 * run until this call, if it is the only run with room in its class. Returns false if it stopped early,
 * because releasing a run unmapped a region.
 */
bool bzd_arena_release_spare_runs(struct bzd_arena *arena);

/** Between these two, idle pages stay while blocks are freed: soon whole regions may be empty. */
void bzd_arena_begin_sweep(struct bzd_arena *arena);
void bzd_arena_end_sweep(struct bzd_arena *arena);
/**
 * Gives some idle pages and one empty region back if there are too many, and returns whether it did. It also
 * gives back a ready region if no run has been taken for a second.
 */
bool bzd_arena_trim(struct bzd_arena *arena);

/**
 * Allows or forbids keeping idle pages for reuse (::bzd_arena_reuse). Allowing it also begins a new period if
 * the current one is over, so maintenance must repeat that call. This function returns no pages itself.
 */
void bzd_arena_allow_reuse(struct bzd_arena *arena, bool is_allowed);

/** The number of the drain that goes on, 0: none. No lock. */
static inline __attribute__((always_inline)) uint32_t bzd_arena_drain(const struct bzd_arena *arena) {
    return atomic_load_explicit(&arena->drain, memory_order_relaxed);
}

/**
 * Whether moving this block helps to give memory back: it stands in a region that is being emptied, or, in a
 * small sparse arena, in a run with much room. Cheap enough to ask for every entry a sweep passes.
 */
bool bzd_arena_should_move(struct bzd_arena *arena, bzd_ref ref, size_t size);

/**
 * Lends memory for something other than blocks, so that it shares the huge pages of the regions: `size` is a
 * power of two from ::BZD_LEND_MIN to ::BZD_LEND_MAX, the alignment a page. The bytes are undefined and not
 * touched yet; the borrower accounts them, not the arena. BLITZDB_NO_MEMORY changes nothing.
 */
blitzdb_status bzd_arena_lend(struct bzd_arena *arena, size_t size, bzd_ref *ref_out);
/** Takes back memory that was lent. All lent memory must be taken back before bzd_arena_deinit(). */
void bzd_arena_take_back(struct bzd_arena *arena, bzd_ref ref, size_t size);

/** Returns a number above every reference that the arena has handed out so far. It takes the mutex. */
bzd_ref bzd_arena_ref_end(struct bzd_arena *arena);

/** Bytes a block of this size really takes. */
size_t bzd_arena_block_size(size_t size);

/** Lists, counts and bytes agree with what stands in the regions. For asserts and tests; takes the mutex. */
bool bzd_arena_is_valid(struct bzd_arena *arena);

/** How often the system was asked to map or unmap a region, which takes far longer than anything else here.
 * No lock. */
static inline __attribute__((always_inline)) uint64_t bzd_arena_mappings(const struct bzd_arena *arena) {
    return atomic_load_explicit(&arena->mappings, memory_order_relaxed);
}

/** Address of a block. */
static inline uint8_t *bzd_arena_at(const struct bzd_arena *arena, bzd_ref ref) {
    uint64_t unit = ref & (((uint64_t)1 << BZD_REF_OFFSET_BITS) - 1);
    uint8_t **bases = atomic_load_explicit(&arena->bases, memory_order_acquire);
    return bases[ref >> BZD_REF_OFFSET_BITS] + unit * BZD_UNIT_SIZE;
}

#endif
