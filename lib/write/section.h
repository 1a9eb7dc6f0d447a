/**
 * @file
 * @brief A section: several calls of one thread, which other threads see as one atomic step.
 *
 *     begin: lock the shards of all keys --> calls through the section's handles --> end: one log record,
 *                                            find their shards locked already,         unlock, settle
 *                                            change them at once, collect their records
 *
 * A handle whose `section` is not NULL belongs to a section. Calls check for this where they would lock, read
 * the clock, evict or log; otherwise they run the same code as outside a section. Their changes go into the
 * tables at once, so that later calls see them, and no other thread can look until the locks are released.
 * The section collects the records, and txn_log.h appends them as one batch before the locks are released.
 *
 * One thread uses a section from its beginning to its end. The section holds the locks of `shards`, or of all
 * shards if `whole` is true.
 */
#ifndef BZD_SECTION_H
#define BZD_SECTION_H

#include "write/core.h"

/** The time of a section that replays changes. No deadline is earlier, and 0 would mean no time at all. */
enum { BZD_REPLAY_MS = 1 };

struct bzd_section {
    struct bzd_core *core;
    unsigned durability;       /**< of the handle it was begun with */
    unsigned kind;             /**< ::blitzdb_section_kind */
    bool whole;                /**< every shard is locked */
    bool shares_locks;         /**< The locks are held for reading. */
    bool may_grow;             /**< there was room at begin, or it can be made behind the end */
    bool frees_flushed;        /**< The end of the section waits until the flushed keys have been freed. */
    bool leaves_flushed;       /**< A flush has left its keys to maintenance, even if there is no thread. */
    bool passes_limit;         /**< No call is refused because of the memory limit. */
    int64_t now_ms;            /**< the moment at which all of its calls take place */
    struct bzd_buffer records; /**< encoded one behind the other */
    uint8_t *records_room;     /**< the memory for the first records, which needs no allocation of its own */
    uint32_t record_count;
    bool is_lost;                      /**< the log has failed since the first of them */
    size_t promised;                   /**< bytes that the log keeps free for them; 0: nothing was logged */
    struct bzd_optimistic *optimistic; /**< NULL unless this is an optimistic transaction (optimistic.h) */
    struct bzd_guard *held_guard;      /**< the guard to release when the section ends, or NULL */
    const char *refusal;               /**< the text for blitzdb_handle_error() */
    /** Indexed by keyspace. Only the first handle and those that were requested are filled in. */
    struct blitzdb *handles;
    /** An array of the `struct bzd_parts_log` of its ADOPT records, which end with the section. */
    struct bzd_buffer adopted;
    struct bzd_shard_set shards;
};

static inline blitzdb *bzd_section_handle(struct bzd_section *section, unsigned keyspace) {
    section->handles[keyspace] = (struct blitzdb){.core = section->core,
                                                  .keyspace = keyspace,
                                                  .section = section,
                                                  .fast_path = &bzd_fast_path_closed,
                                                  .refusal = &section->refusal};
    return &section->handles[keyspace];
}

/** The moment at which a call through this handle takes place. */
static inline int64_t bzd_clock_ms(const blitzdb *db) {
    return db->section == NULL ? bzd_now_ms(db->core) : db->section->now_ms;
}

/** Returns true if the handle belongs to a section that has lifted the memory limit. */
static inline bool bzd_passes_limit(const blitzdb *db) {
    return db->section != NULL && db->section->passes_limit;
}

/** Finds the location of a key. Returns INVALID if the handle's section has not locked the key's shard. */
blitzdb_status bzd_section_find_spot(const blitzdb *db, struct bzd_slice key, struct bzd_spot *spot_out);

/** Refuses a call because the handle's section has not locked one of its keys. */
static inline blitzdb_status bzd_section_refuse_key(const blitzdb *db) {
    return bzd_refuse(db, bzd_reason_key_outside_section);
}

/** True if the section has locked all of these shards. */
bool bzd_section_has_shards(const struct bzd_section *section, const struct bzd_shard_set *shards);

/** True if a call through this handle may look at, or with `writes` change, any key of the database. */
bool bzd_may_use_all(const blitzdb *db, bool writes);

/** As bzd_enter(), for calls that a section has no place for: they wait for the disk or for all locks. */
static inline blitzdb_status bzd_enter_outside(const blitzdb *db) {
    blitzdb_status status = bzd_enter(db);
    if (status == BLITZDB_OK && db->section != NULL)
        return bzd_refuse(db, bzd_reason_needs_no_section);
    return status;
}

/**
 * Makes room for `size` more bytes in the section's records. A failure (TOO_LARGE, NO_MEMORY, LOG_FAILED)
 * changes nothing. After a success, a second call for the same size succeeds too, unless records were written
 * in between.
 */
blitzdb_status bzd_section_append_begin(struct bzd_section *section, size_t size, uint8_t **to_out);
/** Ends it; `count` records were written. */
void bzd_section_append_end(struct bzd_section *section, size_t size, uint32_t count);

#endif
