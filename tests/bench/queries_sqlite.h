// The items in SQLite, in memory, with indexes on time and user: no journal, no mutexes, no statistics of
// memory, prepared statements, and ANALYZE has run. Pages of 16 KiB halve the time of an insert; a larger
// cache or temp_store = MEMORY would make GROUP BY slower.
#ifndef BLITZDB_BENCH_QUERIES_SQLITE_H
#define BLITZDB_BENCH_QUERIES_SQLITE_H

#include <sqlite3.h>

#include "queries.h"

namespace bench {

// Its parameters are ?1 time, ?2 user, ?3 amount, ?4 region, ?5 note, ?6 key.
class Statement {
  public:
    Statement(sqlite3 *db, const std::string &text);
    // Returns the digest of the rows, which depends on their order only if `is_ordered`. `columns` has a
    // letter for each column: t for text, n for a number.
    uint64_t ask(const Item &item, std::string_view columns, bool is_ordered) const;
    // Returns the number of changed rows. Without an item, ?1 is the key.
    uint64_t change(const Key &key, const Item *item) const;

  private:
    void bind(const Item &item) const;
    bool step() const;
    std::shared_ptr<sqlite3_stmt> statement_;
};

class Sqlite {
  public:
    // With rowids, an index finds its rows faster. Without them, the index contains the keys.
    Sqlite(bool has_rowids, uint64_t items);
    void execute(const std::string &text) const;
    Statement prepare(const std::string &text) const {
        return {db_.get(), text};
    }
    std::string name;

  private:
    std::shared_ptr<sqlite3> db_;
};

inline const char INSERT_ITEM[] = "INSERT INTO items VALUES (?6, ?1, ?2, ?3, ?4, ?5)";

} // namespace bench

#endif
