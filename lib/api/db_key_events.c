/** Registers the callback that is called when a key is created, expires or is evicted. */
#include "store/key_events.h"

#include "write/section.h"

blitzdb_status blitzdb_watch_keys(blitzdb *db, blitzdb_key_fn key_fn, void *user) {
    blitzdb_status status = bzd_enter(db);
    if (status != BLITZDB_OK)
        return status;
    if (!bzd_may_use_all(db, true))
        return BLITZDB_INVALID;
    bzd_key_events_choose(&db->core->store, key_fn, user, db->section != NULL);
    return BLITZDB_OK;
}
