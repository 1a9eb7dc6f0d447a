/** Renames and moves of keys, which are copies that remove their source. */
#include "write/core.h"

static blitzdb_status rename_key(blitzdb *db, struct bzd_slice key, struct bzd_slice new_key,
                                 unsigned flags) {
    if (db == NULL)
        return BLITZDB_INVALID;
    return blitzdb_copy(db, &(blitzdb_key){key.data, key.size, db->keyspace},
                        &(blitzdb_key){new_key.data, new_key.size, db->keyspace}, flags | BLITZDB_COPY_MOVE);
}

blitzdb_status blitzdb_rename(blitzdb *db, const void *key, size_t key_size, const void *new_key,
                              size_t new_key_size) {
    return rename_key(db, bzd_slice_of(key, key_size), bzd_slice_of(new_key, new_key_size),
                      BLITZDB_COPY_REPLACE);
}

blitzdb_status blitzdb_rename_if_absent(blitzdb *db, const void *key, size_t key_size, const void *new_key,
                                        size_t new_key_size) {
    return rename_key(db, bzd_slice_of(key, key_size), bzd_slice_of(new_key, new_key_size), 0);
}

blitzdb_status blitzdb_move(blitzdb *db, const void *key, size_t key_size, unsigned keyspace) {
    if (db == NULL)
        return BLITZDB_INVALID;
    return blitzdb_copy(db, &(blitzdb_key){key, key_size, db->keyspace},
                        &(blitzdb_key){key, key_size, keyspace}, BLITZDB_COPY_MOVE);
}
