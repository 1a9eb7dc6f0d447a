/**
 * @file
 * @brief The calls on strings and whole keys, for the handle of a transaction, a batch or a read view.
 *
 * A public function calls these if bzd_is_scoped() is true, and otherwise uses its own fast path through the
 * store.
 */
#ifndef BZD_SCOPED_H
#define BZD_SCOPED_H

#include "api/entry_read.h"
#include "collections/scope.h"

static inline bool bzd_is_scoped(const blitzdb *db) {
    return db != NULL && __builtin_expect(db->scope != NULL, 0);
}

/** A key as a transaction or a read view sees it. */
struct bzd_scoped_entry {
    struct bzd_entry entry;
    const uint8_t *block; /**< the entry's block; in a transaction it may lack a short staged value */
    struct bzd_shard *shard;
    bool is_locked; /**< The shard is locked for reading until bzd_scoped_end(). */
};

/**
 * Checks the handle and the key, and finds the key. Returns NOT_FOUND if the key is absent. After OK, the
 * caller must call bzd_scoped_end().
 */
blitzdb_status bzd_scoped_find(const blitzdb *db, struct bzd_slice key, struct bzd_scoped_entry *found_out);

static inline void bzd_scoped_end(const struct bzd_scoped_entry *found) {
    if (found->is_locked)
        bzd_rwlock_read_release(&found->shard->lock);
}

/*
 * These functions implement the public functions of the same names. The caller has checked their arrays and
 * callbacks.
 */
blitzdb_status bzd_scoped_get(blitzdb *db, const void *key, size_t key_size, void *buffer, size_t buffer_size,
                              size_t *value_size_out);
blitzdb_status bzd_scoped_view(blitzdb *db, size_t count, const void *const keys[], const size_t key_sizes[],
                               blitzdb_view_fn view, void *user);
blitzdb_status bzd_scoped_mget(blitzdb *db, size_t count, const void *const keys[], const size_t key_sizes[],
                               void *const buffers[], const size_t buffer_sizes[], size_t value_sizes_out[],
                               blitzdb_status statuses_out[]);
blitzdb_status bzd_scoped_set_with(blitzdb *db, const void *key, size_t key_size, const void *value,
                                   size_t value_size, const blitzdb_set_options *given);
blitzdb_status bzd_scoped_del(blitzdb *db, const void *key, size_t key_size);
blitzdb_status bzd_scoped_increment(blitzdb *db, const void *key, size_t key_size, int64_t delta,
                                    int64_t *result_out);
blitzdb_status bzd_scoped_increment_double(blitzdb *db, const void *key, size_t key_size, double delta,
                                           double *result_out);
blitzdb_status bzd_scoped_append(blitzdb *db, const void *key, size_t key_size, const void *data,
                                 size_t data_size, size_t *value_size_out);
blitzdb_status bzd_scoped_set_range(blitzdb *db, const void *key, size_t key_size, size_t offset,
                                    const void *data, size_t data_size, size_t *value_size_out);
blitzdb_status bzd_scoped_expire_at(blitzdb *db, const void *key, size_t key_size, int64_t expire_at_ms,
                                    unsigned flags);
blitzdb_status bzd_scoped_persist(blitzdb *db, const void *key, size_t key_size);

#endif
