#include "settings/compact_limits.h"

#include <blitzdb/collection.h>

#include "settings/config_embedded.h"

/**
 * Converts a setting to a limit for the library. The library reads 0 as its default, so a setting of 0
 * becomes 1. OBJECT ENCODING still reports correctly, because it also checks the setting itself.
 */
static uint32_t to_limit(int64_t setting) {
    return setting < 1 ? 1 : setting < UINT32_MAX ? (uint32_t)setting : UINT32_MAX;
}

void bzs_compact_limits_fill(const struct bzs_config *config, blitzdb_options *options) {
    options->compact_hash_length = to_limit(config->hash_packed.length_max);
    options->compact_hash_size = to_limit(config->hash_packed.size_max);
    options->compact_set_length = to_limit(config->set_packed.length_max);
    options->compact_set_size = to_limit(config->set_packed.size_max);
}

static bool is_ours(const struct bzs_config *config, const char *length_name, const char *size_name) {
    return config->host_db == NULL || bzs_config_embedded_is_given(config, length_name) ||
           bzs_config_embedded_is_given(config, size_name);
}

blitzdb_status bzs_compact_limits_set(const struct bzs_config *config, blitzdb *db, uint32_t type,
                                      int64_t length_max, int64_t size_max) {
    const bool applies = type == BLITZDB_TYPE_HASH
                             ? is_ours(config, "hash-max-listpack-entries", "hash-max-listpack-value")
                             : is_ours(config, "set-max-listpack-entries", "set-max-listpack-value");
    return applies ? blitzdb_set_compact_limit(db, type, to_limit(length_max), to_limit(size_max))
                   : BLITZDB_OK;
}

blitzdb_status bzs_compact_limits_apply(const struct bzs_config *config, blitzdb *db) {
    const struct bzs_packed_limit *hash = &config->hash_packed, *set = &config->set_packed;
    blitzdb_status status =
        bzs_compact_limits_set(config, db, BLITZDB_TYPE_HASH, hash->length_max, hash->size_max);
    if (status == BLITZDB_OK)
        status = bzs_compact_limits_set(config, db, BLITZDB_TYPE_SET, set->length_max, set->size_max);
    return status;
}
