#include "sharding/recovered_shard.h"

#include <stdlib.h>

#include "sharding/cluster_state.h"

static blitzdb_status read_map(blitzdb *db, struct bzs_slot_map *map_out) {
    struct bzs_cluster_message message;
    void *bytes = NULL;
    size_t size = 0;
    blitzdb_status status = blitzdb_attachment_get(db, BZS_SLOT_MAP_ATTACHMENT, &bytes, &size);
    if (status == BLITZDB_OK &&
        !bzs_cluster_message_decode((struct bzs_slice){bytes, size}, &message, map_out))
        status = BLITZDB_CORRUPT;
    blitzdb_free(db, bytes);
    return status;
}

static blitzdb_status delete_foreign_keys(blitzdb *db, const struct bzs_slot_map *map, uint64_t *count_out) {
    struct bzs_hash_key secret;
    struct bzs_key_set keys = {.secret = &secret};
    struct bzs_slot_scan scan = {db, bzs_slot_map_is_foreign, map, 0};
    blitzdb_status status;
    bzs_hash_key_init(&secret);
    do {
        status = bzs_key_set_scan(&keys, &scan);
        for (const struct bzs_key_name *key = keys.first; key != NULL && status == BLITZDB_OK;
             key = key->next) {
            status = blitzdb_del(db, key->data, key->size);
            *count_out += status == BLITZDB_OK;
            status = status == BLITZDB_NOT_FOUND ? BLITZDB_OK : status; /* The key has just expired. */
        }
        bzs_key_set_clear(&keys);
    } while (status == BLITZDB_OK && scan.cursor != 0);
    return status;
}

blitzdb_status bzs_recovered_shard_detach(blitzdb *db, uint64_t *deleted_count_out) {
    *deleted_count_out = 0;
    struct bzs_slot_map *map = calloc(1, sizeof(*map));
    if (map == NULL)
        return BLITZDB_NO_MEMORY;
    blitzdb_status status = read_map(db, map);
    if (status == BLITZDB_OK)
        status = delete_foreign_keys(db, map, deleted_count_out);
    if (status == BLITZDB_OK)
        status = blitzdb_attachment_set(db, BZS_SLOT_MAP_ATTACHMENT, "", 0);
    free(map);
    return status == BLITZDB_NOT_FOUND ? BLITZDB_OK : status;
}
