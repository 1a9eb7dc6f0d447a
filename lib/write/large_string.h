/**
 * @file
 * @brief Sets a large string on a leader. The value is copied and logged before its key is locked.
 */
#ifndef BZD_LARGE_STRING_H
#define BZD_LARGE_STRING_H

#include "write/parts_log.h"
#include "write/txn.h"

/**
 * A large string that is being set. The caller zeroes it first, and must call bzd_large_string_end() last.
 */
struct bzd_large_string {
    struct bzd_string_blob *blob;     /**< the copy of the value, or NULL if the value was not prepared */
    struct bzd_string_blob *replaced; /**< the key's old value, which is freed after the key is unlocked */
    struct bzd_parts_log parts;       /**< the parts of a SET record without an expiry */
    unsigned keyspace;                /**< the stored keyspace (see store/keyspaces.h) in that record */
    /** The transaction's record refers to the parts. The caller clears this if the commit fails. */
    bool is_joined;
};

/** Returns true if a value of this size should be written with bzd_large_string_prepare(). */
static inline bool bzd_large_string_applies(const blitzdb *db, size_t size) {
    return size >= BLITZDB_LARGE_CHANGE_BYTES && db->core->uses_consensus && db->section == NULL;
}

/** Copies and logs the value if that is possible. A failure is ignored, because an ordinary SET follows. */
void bzd_large_string_prepare(struct bzd_large_string *large, const blitzdb *db, struct bzd_slice key,
                              struct bzd_slice value);
/** Works like bzd_change_set() for a prepared value. */
blitzdb_status bzd_large_string_stage(struct bzd_large_string *large, struct bzd_txn *txn,
                                      struct bzd_txn_key *txn_key, const blitzdb_set_options *options);
/**
 * Drops the references to both blobs and calls bzd_parts_log_end(). Call it after the transaction has ended.
 */
void bzd_large_string_end(struct bzd_large_string *large, struct bzd_core *core);

#endif
