// Exposes LMDB as store_lmdb.cc opens it, for the benchmarks that need its cursors.
#ifndef BLITZDB_BENCH_STORE_LMDB_H
#define BLITZDB_BENCH_STORE_LMDB_H

#include <lmdb.h>

#include "store.h"

namespace bench {

inline void check(int result) {
    if (result != MDB_SUCCESS)
        give_up(std::string("LMDB: ") + mdb_strerror(result));
}

inline MDB_val value_of(std::string_view bytes) {
    return {bytes.size(), const_cast<char *>(bytes.data())};
}

struct Environment {
    MDB_env *env = nullptr;
    MDB_dbi dbi = 0;
};

Environment open_lmdb_environment(const Plan &plan);

} // namespace bench

#endif
