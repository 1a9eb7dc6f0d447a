/** The callback for large changes. */
#include "write/section.h"

blitzdb_status blitzdb_watch_large_changes(blitzdb *db, blitzdb_large_change_fn fn, void *user) {
    blitzdb_status status = bzd_enter_outside(db);
    if (status != BLITZDB_OK)
        return status;
    bzd_store_write_acquire_all(&db->core->store);
    db->core->large_changes.fn = fn;
    db->core->large_changes.user = user;
    bzd_store_write_release_all(&db->core->store);
    return BLITZDB_OK;
}
