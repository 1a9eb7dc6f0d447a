/** The limit on the format of the log. */
#include <blitzdb/format.h>

#include "write/section.h"

blitzdb_status blitzdb_format_limit(blitzdb *db, uint32_t format) {
    blitzdb_status status = bzd_enter_outside(db);
    if (status != BLITZDB_OK)
        return status;
    if (format != BLITZDB_FORMAT_WHOLE_VALUES && format != BLITZDB_FORMAT_PARTIAL_WRITES)
        return BLITZDB_INVALID;
    bzd_store_write_acquire_all(&db->core->store);
    db->core->logs_whole_values = format == BLITZDB_FORMAT_WHOLE_VALUES;
    bzd_store_write_release_all(&db->core->store);
    return BLITZDB_OK;
}

uint32_t blitzdb_format_used(blitzdb *db) {
    return bzd_enter_any(db) == BLITZDB_OK ? atomic_load(&db->core->log.format) : 0;
}
