#include "sharding/large_keys.h"

#include <stdlib.h>

static void release(struct bzs_key_name *name) {
    struct bzs_large_key *large = name->value;
    if (large != NULL)
        blitzdb_piece_reader_destroy(large->reader);
    free(large);
    name->value = NULL;
}

blitzdb_status bzs_large_keys_get(struct bzs_key_set *keys, blitzdb *db, struct bzs_slice key,
                                  struct bzs_large_key **large_out) {
    bzs_key_set_add(keys, key);
    struct bzs_key_name *name = bzs_key_set_find(keys, key);
    if (name == NULL || (name->value == NULL && (name->value = calloc(1, sizeof(**large_out))) == NULL))
        return BLITZDB_NO_MEMORY;
    struct bzs_large_key *large = *large_out = name->value;
    return large->reader != NULL
               ? BLITZDB_OK
               : blitzdb_piece_reader_create(db, key.data, key.size, BZS_PIECE_BYTES, &large->reader);
}

void bzs_large_keys_forget(struct bzs_key_set *keys, struct bzs_slice key) {
    struct bzs_key_name *name = keys->first != NULL ? bzs_key_set_find(keys, key) : NULL;
    if (name != NULL)
        release(name);
}

void bzs_large_keys_clear(struct bzs_key_set *keys) {
    for (struct bzs_key_name *name = keys->first; name != NULL; name = name->next)
        release(name);
    bzs_key_set_clear(keys);
}
