// Compares ordered key scans from a random start with LMDB.
#include <blitzdb/order.h>

#include "queries.h"
#include "store_lmdb.h"

namespace bench {
namespace {

// One transaction and one cursor, which are renewed for each range.
class Lmdb {
  public:
    explicit Lmdb(uint64_t items) : environment_(open_lmdb_environment({items, sizeof(Key), sizeof(Item)})) {
        check(mdb_txn_begin(environment_.env, nullptr, 0, &txn_));
        for (uint64_t i = 0; i < items; i++) {
            Key key = key_of(i);
            Item item = item_of(i, items);
            MDB_val key_bytes = {sizeof key, &key}, value = {sizeof item, &item};
            check(mdb_put(txn_, environment_.dbi, &key_bytes, &value, 0));
        }
        check(mdb_txn_commit(txn_));
        check(mdb_txn_begin(environment_.env, nullptr, MDB_RDONLY, &txn_));
        check(mdb_cursor_open(txn_, environment_.dbi, &cursor_));
        mdb_txn_reset(txn_);
    }
    Lmdb(const Lmdb &) = delete;
    ~Lmdb() {
        mdb_cursor_close(cursor_);
        mdb_txn_abort(txn_);
        mdb_env_close(environment_.env);
    }
    uint64_t scan(Key low, bool has_values) const;

  private:
    Environment environment_;
    MDB_txn *txn_ = nullptr;
    MDB_cursor *cursor_ = nullptr;
};

void see(void *user, const void *key, size_t key_size, const void *value, size_t value_size) {
    static_cast<Answer *>(user)->add(digest(key, key_size) +
                                     (value_size > 0 ? digest(value, value_size) : 0));
}

uint64_t Lmdb::scan(Key low, bool has_values) const {
    check(mdb_txn_renew(txn_));
    check(mdb_cursor_renew(txn_, cursor_));
    Answer answer = {true};
    MDB_val key = {sizeof low, &low}, value = {};
    for (uint64_t i = 0; i < ANSWER_ROWS; i++) {
        if (mdb_cursor_get(cursor_, &key, has_values ? &value : nullptr, i == 0 ? MDB_SET_RANGE : MDB_NEXT) !=
            0)
            break;
        see(&answer, key.mv_data, key.mv_size, value.mv_data, value.mv_size);
    }
    mdb_txn_reset(txn_);
    return answer.row;
}

uint64_t scan(const Database &db, Key low, bool has_values) {
    blitzdb_key_range range = BLITZDB_KEY_RANGE_INIT;
    range.low = &low;
    range.low_size = sizeof low;
    range.limit = ANSWER_ROWS;
    range.flags = has_values ? BLITZDB_KEYS_WITH_VALUES : 0;
    Answer answer = {true};
    auto visit = [](void *user, const blitzdb_scan_entry *entry) {
        see(user, entry->key, entry->key_size, entry->value, entry->value_size);
    };
    must(blitzdb_order_scan(db, &range, visit, &answer, nullptr));
    return answer.row;
}

} // namespace

void measure_order(const Wishes &wishes) {
    std::vector<Database> ours;
    for (uint32_t type : wishes.types()) {
        must(blitzdb_order_set(ours.emplace_back(type), BLITZDB_ORDER_ON)); // grows as LMDB's tree does
        ours.back().fill(wishes.items);
    }
    const Lmdb lmdb(wishes.has("peers") ? wishes.items : 0);
    for (bool has_values : {false, true}) {
        Race race = {has_values ? "100 keys in order, with values" : "100 keys in order", 1.5, 20000};
        for (const Database &db : ours)
            if (!has_values || db.name() == "structs")
                race.ours.push_back(
                    {db.name(), [&](uint64_t i) { return scan(db, key_of(mix(i)), has_values); }});
        if (wishes.has("peers"))
            race.peers.push_back({"LMDB", [&](uint64_t i) { return lmdb.scan(key_of(mix(i)), has_values); }});
        run_race(wishes, race);
    }
}

} // namespace bench
