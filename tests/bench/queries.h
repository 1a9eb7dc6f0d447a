// Shared parts of bench_queries: the items, and races in which all contestants must return the same results.
#ifndef BLITZDB_BENCH_QUERIES_H
#define BLITZDB_BENCH_QUERIES_H

#include <array>
#include <cstring>
#include <functional>

#include <blitzdb/blitzdb.h>
#include <blitzdb/query.h>

#include "store.h"

namespace bench {

struct Wishes {
    std::vector<std::string> parts = {"order", "queries", "aggregates", "writes",
                                      "plain", "memory",  "vectors"};
    std::vector<std::string> stores = {"structs", "hashes", "peers"};
    std::string rows;   // Only rows whose names contain this text run.
    std::string before; // the shared library of an earlier version
    uint64_t items = 1000000;
    uint64_t rounds = 5;

    bool has(const std::string &part_or_store) const;
    std::vector<uint32_t> types() const; // of BlitzDB's values
};

constexpr uint64_t ANSWER_ROWS = 100;
constexpr uint64_t REGIONS = 16;

// The finaliser of SplitMix64.
inline uint64_t mix(uint64_t x) {
    x = (x ^ x >> 30) * 0xBF58476D1CE4E5B9u;
    x = (x ^ x >> 27) * 0x94D049BB133111EBu;
    return x ^ x >> 31;
}

// "item:" and 11 digits, which are scattered: items are not stored in the order of their keys.
using Key = std::array<char, 16>;
Key key_of(uint64_t number);

// The fields are independent of each other and of the key.
struct Item {
    int64_t time;   // below the number of items
    int64_t amount; // below 10,000
    int64_t region;
    char user[16]; // ANSWER_ROWS items share a user, on average
    char note[24];
};
Item item_of(uint64_t seed, uint64_t items);

constexpr blitzdb_field number_at(const char *name, uint32_t offset, uint32_t flags) {
    return {name, BLITZDB_FIELD_NUMBER, BLITZDB_NUMBER_SIGNED, offset, sizeof(int64_t), flags, 0, nullptr};
}
constexpr blitzdb_field TIME = number_at("time", offsetof(Item, time), 0);

// Hashes the first and the last 8 bytes. The size must be at least 8.
inline uint64_t digest(const void *data, size_t size) {
    uint64_t first, last;
    std::memcpy(&first, data, 8);
    std::memcpy(&last, static_cast<const char *>(data) + size - 8, 8);
    return first + last * 3 + size;
}

// The digest of rows.
struct Answer {
    bool is_ordered; // else their order does not matter
    uint64_t rows = 0, row = 0;

    void add(uint64_t column) {
        row = row * 31 + column;
    }
    void end_row() {
        rows = rows * (is_ordered ? 31 : 1) + mix(row);
        row = 0;
    }
};

void must(blitzdb_status status);
// Creates the index "items", which replaces the previous one.
void create_index(blitzdb *db, uint32_t type, std::vector<blitzdb_field> fields);

// BlitzDB in memory with all defaults, holding structs or hashes.
class Database {
  public:
    explicit Database(uint32_t type, uint64_t items = 0);
    operator blitzdb *() const {
        return db_.get();
    }
    std::string name() const {
        return type_ == BLITZDB_TYPE_HASH ? "hashes" : "structs";
    }
    void fill(uint64_t items) const;
    void put(const Key &key, const Item &item) const;
    void index(std::vector<blitzdb_field> fields) const {
        create_index(*this, type_, std::move(fields));
    }
    uint64_t ask(blitzdb_query query, bool is_ordered) const; // the digest
    double memory_bytes() const;

  private:
    std::shared_ptr<blitzdb> db_;
    uint32_t type_;
};

// A contestant. It runs the operation with a given number, and returns a digest of the result.
struct Runner {
    std::string name;
    std::function<uint64_t(uint64_t number)> run;
    std::function<void()> begin = [] {}, end = [] {}; // of a round, measured with it
};

struct Race {
    std::string name;
    double goal;         // for the peer's time divided by ours; 0: none
    uint64_t operations; // in a round
    std::vector<Runner> ours = {}, peers = {};
};

// Prints a row for each BlitzDB runner, compared with the fastest peer. Different results end the program.
void run_race(const Wishes &wishes, const Race &race);

void measure_order(const Wishes &wishes);
void measure_indexes(const Wishes &wishes); // queries, aggregates and writes
void measure_plain(const Wishes &wishes);
void measure_vectors(const Wishes &wishes);
void measure_memory(const Wishes &wishes);

} // namespace bench

#endif
