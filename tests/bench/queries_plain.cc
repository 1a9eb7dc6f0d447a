// Measures a keyspace without an index or a key order, both alone and next to a keyspace that has both. The
// peer is an earlier library. Without one, the peer is this library again, and "alone" shows the measurement
// error.
#include <dlfcn.h>

#include <blitzdb/order.h>

#include "queries.h"

namespace bench {
namespace {

// Every library is called through pointers, so that the call overhead is the same.
struct Library {
    const char *name;
    decltype(&blitzdb_open) open = blitzdb_open;
    decltype(&blitzdb_close) close = blitzdb_close;
    decltype(&blitzdb_get) get = blitzdb_get;
    decltype(&blitzdb_set) set = blitzdb_set;
    decltype(&blitzdb_del) del = blitzdb_del;
    decltype(&blitzdb_hash_set) hash_set = blitzdb_hash_set;
    blitzdb *db = nullptr;
};

Library load(const std::string &path) {
    void *file = dlopen(path.c_str(), RTLD_NOW | RTLD_LOCAL | RTLD_DEEPBIND);
    auto find = [&](const char *name, auto &function) {
        void *address = file != nullptr ? dlsym(file, name) : nullptr;
        if (address == nullptr)
            give_up(dlerror());
        std::memcpy(&function, &address, sizeof address);
    };
    Library library = {"the earlier library"};
    find("blitzdb_open", library.open);
    find("blitzdb_close", library.close);
    find("blitzdb_get", library.get);
    find("blitzdb_set", library.set);
    find("blitzdb_del", library.del);
    find("blitzdb_hash_set", library.hash_set);
    return library;
}

uint64_t get(const Library &library, uint64_t number) {
    const uint64_t key[2] = {number, 0};
    Item item;
    size_t size = 0;
    must(library.get(library.db, key, sizeof key, &item, sizeof item, &size));
    return item.time;
}

uint64_t set(const Library &library, uint64_t number) {
    const uint64_t key[2] = {number, 0};
    const Item item = {static_cast<int64_t>(number), 0, 0, "", ""};
    must(library.set(library.db, key, sizeof key, &item, sizeof item));
    return 0;
}

uint64_t renew(const Library &library, uint64_t number) {
    const uint64_t key[2] = {number, 0};
    must(library.del(library.db, key, sizeof key));
    return set(library, number);
}

uint64_t set_field(const Library &library, uint64_t number) {
    const uint64_t key[2] = {number / 10, 1}, field = number % 10;
    must(library.hash_set(library.db, key, sizeof key, &field, sizeof field, &number, sizeof number));
    return 0;
}

void add_neighbour(blitzdb *db) {
    blitzdb *other = nullptr;
    must(blitzdb_keyspace(db, 1, &other));
    must(blitzdb_order_set(other, BLITZDB_ORDER_ON));
    create_index(other, BLITZDB_TYPE_STRING, {TIME});
}

} // namespace

void measure_plain(const Wishes &wishes) {
    Library all[] = {
        {"alone"}, {"beside"}, wishes.before.empty() ? Library{"this library"} : load(wishes.before)};
    for (Library &library : all)
        must(library.open(nullptr, nullptr, &library.db));
    add_neighbour(all[1].db);
    for (uint64_t i = 0; i < wishes.items; i++)
        for (const Library &library : all)
            set(library, i);
    Wishes finer = wishes; // A difference of 1 % shows only in many short rounds.
    finer.rounds *= 30;
    for (const auto &work :
         {std::pair{"GET", get}, {"SET", set}, {"DEL and SET", renew}, {"HSET", set_field}}) {
        auto runner = [&](const Library &library) {
            return Runner{library.name,
                          [&](uint64_t i) { return work.second(library, mix(i) % wishes.items); }};
        };
        run_race(finer, {std::string("no index: ") + work.first,
                         0.99,
                         5000,
                         {runner(all[0]), runner(all[1])},
                         {runner(all[2])}});
    }
    for (const Library &library : all)
        library.close(library.db);
}

} // namespace bench
