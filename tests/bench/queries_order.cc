// Compares ordered key scans from a random start with LMDB, and with a floor.
#include <algorithm>
#include <array>
#include <atomic>

#include <sys/mman.h>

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
    uint64_t scan(Key low, size_t rows, bool has_values) const;

  private:
    Environment environment_;
    MDB_txn *txn_ = nullptr;
    MDB_cursor *cursor_ = nullptr;
};

void see(void *user, const void *key, size_t key_size, const void *value, size_t value_size) {
    static_cast<Answer *>(user)->add(digest(key, key_size) +
                                     (value_size > 0 ? digest(value, value_size) : 0));
}

uint64_t Lmdb::scan(Key low, size_t rows, bool has_values) const {
    check(mdb_txn_renew(txn_));
    check(mdb_cursor_renew(txn_, cursor_));
    Answer answer = {true};
    MDB_val key = {sizeof low, &low}, value = {};
    for (uint64_t i = 0; i < rows; i++) {
        if (mdb_cursor_get(cursor_, &key, has_values ? &value : nullptr, i == 0 ? MDB_SET_RANGE : MDB_NEXT) !=
            0)
            break;
        see(&answer, key.mv_data, key.mv_size, value.mv_data, value.mv_size);
    }
    mdb_txn_reset(txn_);
    return answer.row;
}

// The least work for a store that keeps its values in a hash table: it reads sorted keys, and then a slot and
// an item for each, all of which it prefetches. It has fixed sizes, a weak hash and no writes.
//
// The plain floor has no locks and uses huge pages. The locked floor takes the read locks of the keys'
// shards, which an atomic scan beside writers needs. It uses ordinary pages, as a database of under 128 MiB
// does.
class Floor {
  public:
    Floor(uint64_t items, bool is_locked)
        : is_locked_(is_locked), slot_count_(2 * items),
          size_(slot_count_ * sizeof(Slot) + items * sizeof(Entry)),
          slots_(static_cast<Slot *>(
              mmap(nullptr, size_, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0))) {
        if (slots_ == MAP_FAILED)
            give_up("no memory for the floor");
        madvise(slots_, size_, is_locked && size_ < (128 << 20) ? MADV_NOHUGEPAGE : MADV_HUGEPAGE);
        entries_ = reinterpret_cast<Entry *>(slots_ + slot_count_);
        for (uint32_t i = 0; i < items; i++) {
            entries_[i] = {keys_.emplace_back(key_of(i)), item_of(i, items)};
            const uint64_t hash = hash_of(keys_.back());
            *find(home_of(hash), 0) = {tag_of(hash), i};
        }
        std::sort(keys_.begin(), keys_.end(), precedes);
        for (size_t i = STRIDE; i < items; i += STRIDE)
            separators_.push_back(keys_[i]);
    }
    Floor(const Floor &) = delete;
    ~Floor() {
        munmap(slots_, size_);
    }
    uint64_t scan(Key low, size_t rows) const; // at most ANSWER_ROWS

  private:
    static constexpr size_t STRIDE = 64; // keys between two separators
    static constexpr size_t SHARDS = 128;
    using ShardSet = std::array<uint64_t, SHARDS / 64>;
    struct alignas(64) Lock {
        std::atomic<int> readers{0};
    };
    struct Slot {
        uint32_t tag, index; // The tag is 0 in an empty slot.
    };
    struct Entry {
        Key key;
        Item item;
    };

    static uint64_t word_of(const Key &key, size_t index) {
        uint64_t word;
        std::memcpy(&word, &key[8 * index], 8);
        return word;
    }
    static bool precedes(const Key &a, const Key &b) {
        const size_t index = word_of(a, 0) == word_of(b, 0);
        return __builtin_bswap64(word_of(a, index)) < __builtin_bswap64(word_of(b, index));
    }
    static uint64_t hash_of(const Key &key) {
        return mix(word_of(key, 0) * 0x9E3779B97F4A7C15u ^ word_of(key, 1));
    }
    static uint32_t tag_of(uint64_t hash) {
        return static_cast<uint32_t>(hash) | 1;
    }
    Slot *home_of(uint64_t hash) const {
        return &slots_[(hash >> 32) * slot_count_ >> 32];
    }
    Slot *find(Slot *slot, uint32_t tag) const {
        while (slot->tag != tag)
            slot = slot + 1 < slots_ + slot_count_ ? slot + 1 : slots_;
        return slot;
    }

    /** Adds `change` to the reader count of each shard in a set. */
    void count_readers(const ShardSet &shards, int change) const {
        for (size_t word = 0; word < shards.size(); word++)
            for (uint64_t bits = shards[word]; bits != 0; bits &= bits - 1)
                locks_[64 * word + __builtin_ctzll(bits)].readers += change;
    }

    bool is_locked_;
    mutable Lock locks_[SHARDS];
    size_t slot_count_, size_;
    Slot *slots_;
    Entry *entries_;
    std::vector<Key> keys_, separators_;
};

uint64_t Floor::scan(Key low, size_t rows) const {
    const size_t leaf =
        std::upper_bound(separators_.begin(), separators_.end(), low, precedes) - separators_.begin();
    const Key *first = &keys_[leaf * STRIDE], *end = keys_.data() + keys_.size();
    for (const Key *key = first; key < end && key < first + STRIDE; key += 4)
        __builtin_prefetch(key);
    first = std::lower_bound(first, first + std::min<size_t>(STRIDE, end - first), low, precedes);
    const size_t count = std::min<size_t>(rows, end - first);
    uint64_t hashes[ANSWER_ROWS];
    const Entry *found[ANSWER_ROWS];
    ShardSet shards = {};
    for (size_t i = 0; i < count; i++) {
        __builtin_prefetch(home_of(hashes[i] = hash_of(first[i])));
        shards[hashes[i] % SHARDS / 64] |= uint64_t{is_locked_} << hashes[i] % 64;
    }
    count_readers(shards, 1);
    for (size_t i = 0; i < count; i++) {
        found[i] = &entries_[find(home_of(hashes[i]), tag_of(hashes[i]))->index];
        __builtin_prefetch(found[i]);
        __builtin_prefetch(&found[i]->item.note[sizeof Item::note - 1]);
    }
    Answer answer = {true};
    for (size_t i = 0; i < count; i++)
        see(&answer, &found[i]->key, sizeof(Key), &found[i]->item, sizeof(Item));
    count_readers(shards, -1);
    return answer.row;
}

uint64_t scan(const Database &db, Key low, size_t rows, bool has_values) {
    blitzdb_key_range range = BLITZDB_KEY_RANGE_INIT;
    range.low = &low;
    range.low_size = sizeof low;
    range.limit = rows;
    range.flags = has_values ? BLITZDB_KEYS_WITH_VALUES : 0;
    Answer answer = {true};
    auto visit = [](void *user, const blitzdb_scan_entry *entry) {
        see(user, entry->key, entry->key_size, entry->value, entry->value_size);
    };
    must(blitzdb_order_scan(db, &range, visit, &answer, nullptr));
    return answer.row;
}

struct Range {
    const char *name;
    size_t rows;
    bool has_values;
    double goal;
};
constexpr Range RANGES[] = {{"100 keys in order", ANSWER_ROWS, false, 1.5},
                            {"100 keys in order, with values", ANSWER_ROWS, true, 1},
                            {"10 keys in order, with values", 10, true, 1}};

} // namespace

void measure_order(const Wishes &wishes) {
    std::vector<Database> ours;
    for (uint32_t type : wishes.types()) {
        must(blitzdb_order_set(ours.emplace_back(type), BLITZDB_ORDER_ON)); // grows as LMDB's tree does
        ours.back().fill(wishes.items);
    }
    const Lmdb lmdb(wishes.has("peers") ? wishes.items : 0);
    const Floor floor(wishes.has("peers") ? wishes.items : 1, false);
    const Floor locked(wishes.has("peers") ? wishes.items : 1, true);
    for (const Range &range : RANGES) {
        const size_t rows = range.rows;
        const bool has_values = range.has_values;
        Race race = {range.name, range.goal, 20000};
        for (const Database &db : ours)
            if (!has_values || db.name() == "structs")
                race.ours.push_back(
                    {db.name(), [&](uint64_t i) { return scan(db, key_of(mix(i)), rows, has_values); }});
        if (has_values && wishes.has("peers")) {
            race.ours.push_back({"floor", [&](uint64_t i) { return floor.scan(key_of(mix(i)), rows); }});
            race.ours.push_back({"locked", [&](uint64_t i) { return locked.scan(key_of(mix(i)), rows); }});
        }
        if (wishes.has("peers"))
            race.peers.push_back(
                {"LMDB", [&](uint64_t i) { return lmdb.scan(key_of(mix(i)), rows, has_values); }});
        run_race(wishes, race);
    }
}

} // namespace bench
