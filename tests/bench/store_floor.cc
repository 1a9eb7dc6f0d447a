// The least work that a thread-safe hash table does for a GET or SET: it takes a lock, reads a bucket, reads
// the item and copies its value. It is a floor and not a store. It has a fixed size, keys of 16 bytes and
// values of 64, a hash function that anybody can attack, and no deletion.
//
// The padded floor adds no-ops until a call has as many instructions as a call of BlitzDB. Fewer calls then
// fit into the processor's reorder window, so fewer of their cache misses overlap.
#include <atomic>
#include <cstdint>
#include <cstring>

#include <sys/mman.h>

#include "stores.h"

namespace bench {
namespace {

struct Item {
    uint64_t key[2];
    char value[64];
};

// A slot of the open-addressed table. `number` is the item's index plus 1, or 0 in an empty slot.
struct Slot {
    uint32_t tag, number;
};

template <class T> class HugeArray {
  public:
    explicit HugeArray(size_t count)
        : size_(count * sizeof(T)),
          data_(mmap(nullptr, size_, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)) {
        if (data_ == MAP_FAILED)
            give_up("no memory for the floor");
        madvise(data_, size_, MADV_HUGEPAGE);
    }
    HugeArray(const HugeArray &) = delete;
    ~HugeArray() {
        munmap(data_, size_);
    }
    T &operator[](size_t index) {
        return static_cast<T *>(data_)[index];
    }

  private:
    size_t size_;
    void *data_;
};

struct Table {
    struct alignas(64) Lock {
        std::atomic<bool> is_held{false};
    } locks[128];
    size_t slot_count;
    uint32_t item_count = 0;
    HugeArray<Slot> slots;
    HugeArray<Item> items;

    explicit Table(size_t count) : slot_count(2 * count), slots(slot_count), items(count) {
    }
};

// One thread fills the table. After that, only values change, under the lock of their key.
template <int NO_OPS> class FloorSession : public Session {
  public:
    explicit FloorSession(Table &table) : table_(table) {
    }
    void set(std::string_view key, std::string_view value) override {
        visit(
            key, true, [&](Item &item) { std::memcpy(item.value, value.data(), sizeof item.value); });
    }
    bool get(std::string_view key, char *value_out, size_t) override {
        return visit(
            key, false, [&](Item &item) { std::memcpy(value_out, item.value, sizeof item.value); });
    }
    bool del(std::string_view) override {
        give_up("the floor cannot delete; choose --loads without churn");
    }

  private:
    template <class Action> bool visit(std::string_view key, bool adds, Action action) {
        asm volatile(".rept %c0; nop; .endr" : : "i"(NO_OPS));
        uint64_t words[2];
        std::memcpy(words, key.data(), sizeof words);
        uint64_t hash = (words[0] * 0x9E3779B97F4A7C15u ^ words[1]) * 0xD6E8FEB86659FD93u;
        hash = (hash ^ hash >> 32) * 0xD6E8FEB86659FD93u;
        std::atomic<bool> &is_held = table_.locks[hash >> 20 & 127].is_held;
        while (is_held.exchange(true, std::memory_order_acquire))
            continue;
        Item *item = find(words, hash, adds);
        if (item != nullptr)
            action(*item);
        is_held.store(false, std::memory_order_release);
        return item != nullptr;
    }
    Item *find(const uint64_t key[2], uint64_t hash, bool adds) {
        const uint32_t tag = static_cast<uint32_t>(hash);
        for (size_t at = (hash >> 32) * table_.slot_count >> 32;;
             at = at + 1 < table_.slot_count ? at + 1 : 0) {
            Slot &slot = table_.slots[at];
            if (slot.number == 0 && !adds)
                return nullptr;
            if (slot.number == 0) {
                slot = {tag, ++table_.item_count};
                std::memcpy(table_.items[slot.number - 1].key, key, sizeof(Item::key));
            }
            Item &item = table_.items[slot.number - 1];
            if (slot.tag == tag && item.key[0] == key[0] && item.key[1] == key[1])
                return &item;
        }
    }

    Table &table_;
};

template <int NO_OPS> std::unique_ptr<Store> open_with(const Plan &plan) {
    if (plan.key_size != sizeof(Item::key) || plan.value_size != sizeof(Item::value))
        give_up("the floor has keys of 16 bytes and values of 64");
    return std::make_unique<StoreOf<Table, FloorSession<NO_OPS>>>(plan.items);
}

} // namespace

std::unique_ptr<Store> open_floor(const Plan &plan) {
    return open_with<0>(plan);
}

std::unique_ptr<Store> open_padded_floor(const Plan &plan) {
    return open_with<90>(
        plan); // With gcc on x86-64, the floor's GET has 60 instructions and BlitzDB's has 150.
}

} // namespace bench
