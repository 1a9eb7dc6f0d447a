/**
 * @file
 * @brief A section: many calls of one thread that all others see as one.
 *
 *     begin: lock the shards of all keys --> calls through the section's handles --> end: one log record,
 *                                            find their shards locked already,         unlock, settle
 *                                            change them at once, collect their records
 *
 * A handle whose `section` is not NULL belongs to a section. The calls ask for it where they would lock, read
 * the clock, make room or log; everything else is the same code as outside. What they change is in the tables
 * at once, so that the calls behind them see it; nobody else can look before the locks are given back. The
 * records are collected in the section; the journal appends them as one batch at its end, before the locks
 * go.
 *
 * One thread, from begin to end. It holds the locks of `shards`, all of them if `whole`.
 */
#ifndef BZD_SECTION_H
#define BZD_SECTION_H

#include "write/core.h"

struct bzd_section {
    struct bzd_core *core;
    unsigned durability; /**< of the handle it was begun with */
    unsigned kind;       /**< ::blitzdb_section_kind */
    bool whole;          /**< every shard is locked */
    bool shares_locks;   /**< they are held for reading */
    bool may_grow;       /**< there was room at begin, or it can be made behind the end */
    bool passes_limit;   /**< no call is refused for lack of room */
    int64_t now_ms;      /**< the moment at which all of its calls take place */
    struct bzd_shard_set shards;
    struct bzd_buffer records; /**< encoded one behind the other */
    uint32_t record_count;
    bool is_lost;                      /**< the log has failed since the first of them */
    size_t promised;                   /**< bytes that the log keeps free for them; 0: nothing was logged */
    struct bzd_optimistic *optimistic; /**< NULL: it is not; see optimistic.h */
    struct bzd_guard *held_guard;      /**< to be released at the end */
    const char *refusal;               /**< for blitzdb_handle_error() */
    struct blitzdb *handles; /**< by keyspace; the first, and those that were asked for, are filled in */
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

/** The place of a key whose shard the handle's section has locked; INVALID: it has not. */
blitzdb_status bzd_section_find_spot(const blitzdb *db, struct bzd_slice key, struct bzd_spot *spot_out);

/** Refuses a call because the handle's section has not locked one of its keys. */
static inline blitzdb_status bzd_section_refuse_key(const blitzdb *db) {
    return bzd_refuse(db, "the section has not locked this key in this keyspace; name it in its options");
}

/** True if the section has locked all of these shards. */
bool bzd_section_has_shards(const struct bzd_section *section, const struct bzd_shard_set *shards);

/** True if a call through this handle may look at, or with `writes` change, any key of the database. */
static inline bool bzd_may_use_all(const blitzdb *db, bool writes) {
    const struct bzd_section *section = db->section;
    if (section == NULL || (section->whole && !(writes && section->kind == BLITZDB_SECTION_READS)))
        return true;
    (void)bzd_refuse(db,
                     "this call needs a section that has locked all keys, for writing if the call writes");
    return false;
}

/** As bzd_enter(), for calls that a section has no place for: they wait for the disk or for all locks. */
static inline blitzdb_status bzd_enter_outside(const blitzdb *db) {
    blitzdb_status status = bzd_enter(db);
    if (status == BLITZDB_OK && db->section != NULL)
        return bzd_refuse(db,
                          "this call waits for the disk or for all locks; make it outside of the section");
    return status;
}

/** Opens the section's records for `size` more bytes. TOO_LARGE, NO_MEMORY, LOG_FAILED: nothing was changed.
 * Once it has worked, it works again for as many until some are written. */
blitzdb_status bzd_section_append_begin(struct bzd_section *section, size_t size, uint8_t **to_out);
/** Ends it; `count` records were written. */
void bzd_section_append_end(struct bzd_section *section, size_t size, uint32_t count);

#endif
