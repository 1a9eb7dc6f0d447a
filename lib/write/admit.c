#include "write/admit.h"

#include "store/flush.h"
#include "write/evict.h"
#include "write/txn_log.h"

/**
 * Checks that a write in a section may proceed and add `growth` bytes. Nothing is evicted here, because the
 * section holds locks. Eviction happens after the section has ended.
 */
static blitzdb_status admit_to_section(const blitzdb *db, size_t growth) {
    const struct bzd_section *section = db->section;
    if (section->kind == BLITZDB_SECTION_READS)
        return bzd_refuse(db, "the section only reads; begin one that writes");
    if (growth == 0 || section->passes_limit || bzd_evict_has_room(section->core, growth))
        return BLITZDB_OK;
    /* The section may have flushed a keyspace to make room, so free the flushed keys now. */
    while (bzd_flush_await_step(&section->core->store) > 0 && !bzd_evict_has_room(section->core, growth))
        continue;
    bool may_grow = bzd_evict_has_room(section->core, growth) ||
                    (section->may_grow && bzd_evict_can_make_room(section->core, growth));
    return may_grow ? BLITZDB_OK : BLITZDB_MEMORY_LIMIT;
}

blitzdb_status bzd_admit(const blitzdb *db, size_t growth) {
    if (db->section != NULL)
        return admit_to_section(db, growth);
    blitzdb_status status = bzd_txn_log_admit(db->core);
    if (status != BLITZDB_OK)
        return status;
    bzd_store_prepare_if_asked(&db->core->store);
    status = bzd_evict_make_room(db->core, growth);
    /* A write that only frees memory or sets an expiry is never refused for lack of memory. */
    return growth == 0 ? BLITZDB_OK : status;
}

void bzd_admit_after_write(const blitzdb *db) {
    if (db->section == NULL)
        (void)bzd_evict_make_room(db->core, 0);
}

void bzd_admit_after_expiry(const blitzdb *db, uint64_t claim_before) {
    uint64_t claim = db->core->store.table_claim;
    if (db->section == NULL && claim > claim_before && !bzd_evict_has_room(db->core, 0))
        (void)bzd_evict_make_room(db->core, (size_t)(claim - claim_before));
}

bool bzd_admit_may_grow(const blitzdb *db) {
    return db->section != NULL ? db->section->may_grow : bzd_evict_make_room(db->core, 0) == BLITZDB_OK;
}
