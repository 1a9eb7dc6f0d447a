/** The calls of compression.h on an open database. */
#include <blitzdb/compression.h>

#include "api/db_options.h"
#include "base/struct_size.h"
#include "store/compression.h"
#include "write/core.h"

blitzdb_status blitzdb_set_codec(blitzdb *db, const blitzdb_codec *codec) {
    const blitzdb_status status = bzd_codec_is_valid(codec) ? bzd_enter(db) : BLITZDB_INVALID;
    if (status == BLITZDB_OK)
        bzd_core_set_codec(db->core, codec);
    return status;
}

blitzdb_status blitzdb_compression_stats(blitzdb *db, blitzdb_compression_info *info) {
    const blitzdb_status status = bzd_enter(db);
    if (status != BLITZDB_OK)
        return status;
    if (info == NULL || info->struct_size != sizeof *info)
        return BLITZDB_INVALID;
    struct bzd_dictionaries *all = &db->core->store.dictionaries;
    *info = (blitzdb_compression_info){.struct_size = sizeof *info,
                                       .is_busy = bzd_compression_has_work(&db->core->store)};
    bzd_mutex_acquire(&all->mutex);
    for (const struct bzd_dictionary *at = all->slots; at < all->slots + BZD_ENTRY_DICTIONARIES; at++) {
        if (at->handle == NULL)
            continue;
        info->values += at->values;
        info->plain_bytes += at->plain_bytes;
        info->compressed_bytes += at->compressed_bytes;
        info->dictionary_bytes += at->memory_bytes;
        info->dictionaries++;
    }
    bzd_mutex_release(&all->mutex);
    return BLITZDB_OK;
}
