/**
 * @file
 * @brief The structures and flags that the calls of stream.h and stream_group.h share.
 */
#ifndef BLITZDB_STREAM_TYPES_H
#define BLITZDB_STREAM_TYPES_H

#include <blitzdb/collection.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The id of an entry. No entry has the id 0-0. */
typedef struct blitzdb_stream_id {
    uint64_t ms;       /**< usually the Unix time in milliseconds at which the entry was added */
    uint64_t sequence; /**< orders the entries of the same millisecond */
} blitzdb_stream_id;

/** An entry, as a callback receives it. */
typedef struct blitzdb_stream_entry {
    blitzdb_stream_id id; /**< the id of the entry */
    /**
     * The number of fields that blitzdb_stream_next_field() has not returned yet. It is 0 from the start if
     * the entry was removed.
     */
    size_t field_count;
    const void *opaque[4]; /**< the private position of the next field */
} blitzdb_stream_entry;

/** A summary of a stream. An id that does not apply is 0-0. */
typedef struct blitzdb_stream_info {
    uint64_t length;                  /**< the number of entries */
    uint64_t added;                   /**< the number of entries that were ever added */
    uint64_t groups;                  /**< the number of consumer groups */
    blitzdb_stream_id first_id;       /**< the id of the first entry */
    blitzdb_stream_id last_id;        /**< the last id that was assigned; the next one is greater */
    blitzdb_stream_id max_removed_id; /**< the greatest id that was removed explicitly */
} blitzdb_stream_info;

/** Receives an entry. */
typedef int (*blitzdb_stream_entry_fn)(void *user, blitzdb_stream_entry *entry);
/** Options of the stream calls, combined with `|`. Each function lists the flags that it accepts. */
enum blitzdb_stream_flags {
    BLITZDB_STREAM_EXISTING = 0x1,      /**< does not create an absent stream (NOMKSTREAM) */
    BLITZDB_STREAM_GIVEN_ID = 0x2,      /**< gives the entry the id `id` */
    BLITZDB_STREAM_GIVEN_MS = 0x4,      /**< gives the entry `id.ms` and the next sequence number */
    BLITZDB_STREAM_MAX_LENGTH = 0x8,    /**< trims the oldest entries until `max_length` remain */
    BLITZDB_STREAM_MIN_ID = 0x10,       /**< trims the entries before `min_id` */
    BLITZDB_STREAM_DROP_PENDING = 0x20, /**< also drops removed entries from all pending lists (DELREF) */
    /** removes only entries that all groups have read and acknowledged (ACKED) */
    BLITZDB_STREAM_ONLY_ACKED = 0x40,
    BLITZDB_STREAM_REMOVE = 0x80,  /**< also removes the acknowledged entries (XACKDEL) */
    BLITZDB_STREAM_NO_ACK = 0x100, /**< does not make delivered entries pending */
    /** delivers the consumer's pending entries after `after`, not new entries */
    BLITZDB_STREAM_AGAIN = 0x200,
    BLITZDB_STREAM_AT_END = 0x400,     /**< uses the stream's last id as the group's last id (`$`) */
    BLITZDB_STREAM_FORCE = 0x800,      /**< also claims entries that are not pending */
    BLITZDB_STREAM_UNCOUNTED = 0x1000, /**< does not count a claim as a delivery (JUSTID) */
    /** Sets the delivery time of claimed entries to `delivered_ms`, unless that is negative or in the
     * future. */
    BLITZDB_STREAM_GIVEN_TIME = 0x2000,
    /** sets the delivery count of claimed entries to `deliveries` */
    BLITZDB_STREAM_GIVEN_DELIVERIES = 0x4000,
    BLITZDB_STREAM_REVERSE = 0x8000,        /**< iterates from the greatest id to the smallest */
    BLITZDB_STREAM_UP_TO = 0x10000,         /**< ends the range at `max` */
    BLITZDB_STREAM_KEEP_COUNTERS = 0x20000, /**< see blitzdb_stream_set_ids(). Since 0.1.2 */
    /**
     * Shows each claimed entry with a single empty field, instead of copying its fields. In a span of pending
     * entries, it saves looking up the consumers' names, which are then NULL. Since 0.1.2
     */
    BLITZDB_STREAM_IDS_ONLY = 0x40000,
    /**
     * Takes the entries of a span from its two ends in turn: the first, the last, the second, and so on.
     * With ::BLITZDB_STREAM_REVERSE it begins with the last. A pending entry that is skipped because it has
     * not been idle long enough still uses up a turn. Since 0.1.2
     */
    BLITZDB_STREAM_BOTH_ENDS = 0x80000,
};

/** How an entry is added, and how a stream is trimmed. */
typedef struct blitzdb_stream_options {
    size_t struct_size; /**< sizeof(blitzdb_stream_options) */
    uint32_t flags;     /**< ::blitzdb_stream_flags from EXISTING to ONLY_ACKED */
    /**
     * Trimming removes entries in whole steps of this many, or removes all entries. This is approximate
     * trimming (`~` in Redis), which is cheaper than exact trimming. The default is 1, which is exact.
     */
    uint32_t step;
    blitzdb_stream_id id;     /**< the id for GIVEN_ID or GIVEN_MS; by default it comes from the clock */
    blitzdb_stream_id min_id; /**< the smallest id that MIN_ID keeps */
    uint64_t max_length;      /**< the length to which MAX_LENGTH trims */
    uint64_t limit;           /**< the maximum number of entries to trim; default: no limit */
    /** A trimming step ends before it reaches about this many bytes, but always has at least one entry. By
     * default there is no such limit. Since 0.1.2 */
    uint64_t step_bytes;
} blitzdb_stream_options;

/** Initializer for blitzdb_stream_options: the id comes from the clock, and nothing is trimmed. */
#define BLITZDB_STREAM_OPTIONS_INIT BLITZDB_INIT(blitzdb_stream_options)

/** A range of entries or of pending entries. Both bounds are inclusive. */
typedef struct blitzdb_stream_span {
    size_t struct_size;    /**< sizeof(blitzdb_stream_span) */
    uint32_t flags;        /**< REVERSE, UP_TO, IDS_ONLY and BOTH_ENDS of ::blitzdb_stream_flags */
    uint32_t reserved;     /**< must be zero */
    blitzdb_stream_id min; /**< the smallest id */
    blitzdb_stream_id max; /**< the greatest id, if ::BLITZDB_STREAM_UP_TO is set */
    uint64_t limit;        /**< the maximum number of entries; default: all */
    int64_t min_idle_ms;   /**< selects only pending entries that were delivered at least this long ago */
} blitzdb_stream_span;

/** Initializer for blitzdb_stream_span: all entries, first to last. */
#define BLITZDB_STREAM_SPAN_INIT BLITZDB_INIT(blitzdb_stream_span)

/** A summary of what a write to a stream changed. */
typedef struct blitzdb_stream_outcome {
    /** The id of the added entry. After a claim, it is the id at which the search continues, or 0-0 if
     * the search is complete. */
    blitzdb_stream_id id;
    uint64_t delivered;     /**< the number of delivered or claimed entries */
    uint64_t removed;       /**< the number of removed entries */
    uint64_t settled;       /**< the number of entries that are no longer pending in the call's group */
    uint64_t new_consumers; /**< 1 if the consumer was created */
} blitzdb_stream_outcome;

/** The result for one id. The numbers are those of XDELEX and XACKDEL. */
enum blitzdb_stream_result {
    BLITZDB_ENTRY_ABSENT = -1, /**< the entry does not exist, or was not pending when acknowledged */
    BLITZDB_ENTRY_DONE = 1,    /**< the entry was removed or acknowledged */
    BLITZDB_ENTRY_KEPT = 2,    /**< the entry was kept because of ::BLITZDB_STREAM_ONLY_ACKED */
};

#ifdef __cplusplus
}
#endif

#endif
