/**
 * @file
 * @brief A transaction that moves money between two accounts, and rolls back if the balance is too low.
 */
#include <stdio.h>

#include <blitzdb/blitzdb.h>

static blitzdb_status transfer(blitzdb *db, int64_t amount) {
    const blitzdb_key keys[] = {{"alice", 5, 0}, {"bob", 3, 0}}; /* name, size, keyspace */
    blitzdb_txn *txn;
    blitzdb_status status = blitzdb_txn_begin(db, keys, 2, &txn);
    if (status != BLITZDB_OK)
        return status;

    blitzdb *handle;
    int64_t balance = 0;
    status = blitzdb_txn_handle(txn, 0, &handle); /* for keyspace 0 */
    if (status == BLITZDB_OK)
        status = blitzdb_increment(handle, "alice", 5, -amount, &balance);
    if (status == BLITZDB_OK)
        status = balance < 0 ? BLITZDB_CONDITION_FAILED : blitzdb_increment(handle, "bob", 3, amount, NULL);
    if (status == BLITZDB_OK)
        return blitzdb_txn_commit(txn, BLITZDB_DURABILITY_DEFAULT);
    blitzdb_txn_abort(txn);
    return status;
}

int main(void) {
    blitzdb *db;
    if (blitzdb_open(NULL, NULL, &db) != BLITZDB_OK || blitzdb_set(db, "alice", 5, "100", 3) != BLITZDB_OK)
        return 1;
    puts(blitzdb_status_name(transfer(db, 70))); /* OK */
    puts(blitzdb_status_name(transfer(db, 70))); /* CONDITION_FAILED: rolled back */
    puts(blitzdb_status_name(transfer(db, 30))); /* OK */
    return blitzdb_close(db) != BLITZDB_OK;
}
