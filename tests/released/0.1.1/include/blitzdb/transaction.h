#ifndef BLITZDB_TRANSACTION_H
#define BLITZDB_TRANSACTION_H 
#include <stddef.h>
#include <stdint.h>
#include <blitzdb/types.h>
#ifdef __cplusplus
extern "C" {
#endif
typedef struct blitzdb_txn blitzdb_txn;
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_txn_begin(blitzdb *db, const blitzdb_key *keys,
                                                               size_t count, blitzdb_txn **txn_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_txn_get(blitzdb_txn *txn, size_t index,
                                                             const void **value_out, size_t *value_size_out,
                                                             int64_t *expire_at_ms_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_txn_set(blitzdb_txn *txn, size_t index,
                                                             const void *value, size_t value_size,
                                                             int64_t expire_at_ms);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_txn_expire_at(blitzdb_txn *txn, size_t index,
                                                                   int64_t expire_at_ms);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_txn_del(blitzdb_txn *txn, size_t index);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_txn_commit(blitzdb_txn *txn, unsigned durability);
BLITZDB_API void blitzdb_txn_abort(blitzdb_txn *txn);
#ifdef __cplusplus
}
#endif
#endif
