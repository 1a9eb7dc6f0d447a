// Compares queries, aggregates and writes with SQLite, and measures the memory of an index.
#include <cstdio>

#include "queries_sqlite.h"

namespace bench {
namespace {

// Two fields are sorted, because SQLite has two indexes. Both databases read the other fields from the items.
const std::vector<blitzdb_field> FIELDS = {
    TIME,
    {"user", BLITZDB_FIELD_WORD, 0, offsetof(Item, user), sizeof Item::user, 0, 0, nullptr},
    number_at("amount", offsetof(Item, amount), BLITZDB_FIELD_UNSORTED),
    number_at("region", offsetof(Item, region), BLITZDB_FIELD_UNSORTED),
};

struct Stores {
    const Wishes &wishes;
    std::vector<Database> ours = {};
    std::vector<Sqlite> peers = {};
};

// One query for both BlitzDB and SQLite. Its filter is made from a random item.
struct QueryCase {
    const char *name;
    const char *sql;
    std::string_view sql_columns;
    blitzdb_filter (*filter)(const Item &);
    std::vector<blitzdb_column> columns = {};
    uint64_t top = 0; // the number of rows, which are sorted
};

blitzdb_filter range_of(const char *field, int64_t low, int64_t high) {
    return {BLITZDB_TEST_RANGE,
            0,
            field,
            {BLITZDB_DATUM_INTEGER, low, 0, {}},
            {BLITZDB_DATUM_INTEGER, high, 0, {}},
            nullptr,
            0};
}

blitzdb_filter same_user(const Item &item) {
    return {BLITZDB_TEST_EQUAL,
            0,
            "user",
            {BLITZDB_DATUM_BYTES, 0, 0, {item.user, std::strlen(item.user)}},
            {},
            nullptr,
            0};
}

blitzdb_filter same_time(const Item &item) {
    return {BLITZDB_TEST_EQUAL, 0, "time", {BLITZDB_DATUM_INTEGER, item.time, 0, {}}, {}, nullptr, 0};
}

blitzdb_filter soon_after(const Item &item) {
    return range_of("time", item.time, item.time + 99);
}

blitzdb_filter not_earliest(const Item &) {
    return range_of("time", 100, 1000000000);
}

blitzdb_filter small_amount(const Item &) {
    return range_of("amount", 0, 4999);
}

const std::vector<blitzdb_column> VALUES = {{"amount", BLITZDB_COLUMN_FIELD, 0},
                                            {"region", BLITZDB_COLUMN_FIELD, 0}};
const blitzdb_column COUNT = {nullptr, BLITZDB_COLUMN_COUNT, 0}, SUM = {"amount", BLITZDB_COLUMN_SUM, 0};

const QueryCase QUERIES[] = {
    {"equal number, 1 key", "SELECT key FROM items WHERE time = ?1", "t", same_time},
    {"equal number, 1 key with 2 fields", "SELECT key, amount, region FROM items WHERE time = ?1", "tnn",
     same_time, VALUES},
    {"equal word, 100 keys", "SELECT key FROM items WHERE user = ?2", "t", same_user},
    {"equal word, 100 keys with 2 fields", "SELECT key, amount, region FROM items WHERE user = ?2", "tnn",
     same_user, VALUES},
    {"range, 100 keys", "SELECT key FROM items WHERE time BETWEEN ?1 AND ?1 + 99", "t", soon_after},
    {"range, 100 keys with 2 fields",
     "SELECT key, amount, region FROM items WHERE time BETWEEN ?1 AND ?1 + 99", "tnn", soon_after, VALUES},
};

const QueryCase AGGREGATES[] = {
    {"count by an index", "SELECT count(*) FROM items WHERE time >= 100", "n", not_earliest, {COUNT}},
    {"count by another field", "SELECT count(*) FROM items WHERE amount <= 4999", "n", small_amount, {COUNT}},
    {"sum of an indexed field",
     "SELECT sum(time) FROM items",
     "n",
     nullptr,
     {{"time", BLITZDB_COLUMN_SUM, 0}}},
    {"sum of another field", "SELECT sum(amount) FROM items", "n", nullptr, {SUM}},
    {"group by region: count, sum",
     "SELECT region, count(*), sum(amount) FROM items GROUP BY region",
     "nnn",
     nullptr,
     {{"region", BLITZDB_COLUMN_GROUP, 0}, COUNT, SUM}},
    {"group by user (indexed): top 10 counts",
     "SELECT user, count(*) FROM items GROUP BY user ORDER BY 2 DESC, 1 LIMIT 10",
     "tn",
     nullptr,
     {{"user", BLITZDB_COLUMN_GROUP, 2}, {nullptr, BLITZDB_COLUMN_COUNT, -1}},
     10},
};

uint64_t ask(const Database &db, const QueryCase &asked, const Item &item) {
    const blitzdb_filter filter = asked.filter != nullptr ? asked.filter(item) : blitzdb_filter();
    blitzdb_query query = BLITZDB_QUERY_INIT;
    query.filter = asked.filter != nullptr ? &filter : nullptr;
    query.columns = asked.columns.data();
    query.column_count = asked.columns.size();
    query.limit = asked.top;
    return db.ask(query, asked.top != 0);
}

void race_query(const Stores &stores, const QueryCase &asked, Race race) {
    std::vector<Item> drawn; // not the items that the last race left in the cache
    for (uint64_t i = 0; i < stores.wishes.rounds * race.operations; i++)
        drawn.push_back(item_of(std::hash<std::string>()(race.name) + i, stores.wishes.items));
    for (const Database &db : stores.ours)
        race.ours.push_back({db.name(), [&](uint64_t i) { return ask(db, asked, drawn[i]); }});
    for (const Sqlite &db : stores.peers) {
        auto run = [&, statement = db.prepare(asked.sql)](uint64_t i) {
            return statement.ask(drawn[i], asked.sql_columns, asked.top != 0);
        };
        race.peers.push_back({db.name, run});
    }
    run_race(stores.wishes, race);
}

struct Write {
    const char *name;
    const char *sql;
    bool is_fresh; // It writes keys that did not exist at the start.
    bool has_item;
};

const Write WRITES[] = {
    {"insert", INSERT_ITEM, true, true},
    {"update", "UPDATE items SET time = ?1, user = ?2, amount = ?3, region = ?4, note = ?5 WHERE key = ?6",
     false, true},
    {"delete", "DELETE FROM items WHERE key = ?1", true, false},
};

uint64_t change(const Database &db, const Key &key, const Item *item) {
    if (item == nullptr)
        return blitzdb_del(db, key.data(), key.size()) == BLITZDB_OK;
    db.put(key, *item);
    return 1;
}

// Each BlitzDB write is its own transaction. So is each SQLite write, unless `is_bulk` makes the whole round
// one transaction.
void race_write(const Stores &stores, const Write &write, bool is_bulk) {
    const uint64_t items = stores.wishes.items;
    Race race = {write.name + std::string(is_bulk ? ", SQLite in one transaction" : ", two indexes"),
                 is_bulk ? 0. : 3., items / 200};
    std::vector<std::pair<Key, Item>> drawn;
    for (uint64_t i = 0; i < stores.wishes.rounds * race.operations; i++) {
        const uint64_t seed = std::hash<std::string>()(race.name) + i;
        drawn.emplace_back(key_of(write.is_fresh ? items + 2 * i + is_bulk : mix(seed) % items),
                           item_of(seed, items));
    }
    auto item = [&](uint64_t i) { return write.has_item ? &drawn[i].second : nullptr; };
    for (const Database &db : stores.ours)
        race.ours.push_back({db.name(), [&](uint64_t i) { return change(db, drawn[i].first, item(i)); }});
    for (const Sqlite &db : stores.peers) {
        auto run = [&, statement = db.prepare(write.sql)](uint64_t i) {
            return statement.change(drawn[i].first, item(i));
        };
        race.peers.push_back({db.name, run, [&] { db.execute(is_bulk ? "BEGIN" : ""); },
                              [&] { db.execute(is_bulk ? "COMMIT" : ""); }});
    }
    run_race(stores.wishes, race);
}

void print_memory(const char *name, const Database &db, double bare_bytes) {
    blitzdb_index_info info = {};
    auto keep = [](void *user, const blitzdb_index_info *seen) {
        *static_cast<blitzdb_index_info *>(user) = *seen;
    };
    must(blitzdb_index_describe(db, "items", keep, &info));
    const double keys = static_cast<double>(info.keys), own = static_cast<double>(info.memory_bytes) / keys;
    const double grown = (db.memory_bytes() - bare_bytes) / keys;
    std::printf("| %s | %s | %.1f | %.1f | 8 + 24%s |\n", name, db.name().c_str(), own, grown,
                std::max(own, grown) > 32 ? ", missed" : "");
}

} // namespace

void measure_indexes(const Wishes &wishes) {
    Stores stores = {wishes};
    for (uint32_t type : wishes.types())
        stores.ours.emplace_back(type, wishes.items).index(FIELDS);
    if (wishes.has("peers"))
        stores.peers = {Sqlite(true, wishes.items), Sqlite(false, wishes.items)};
    if (wishes.has("queries"))
        for (const QueryCase &asked : QUERIES)
            race_query(stores, asked, {asked.name, 3, asked.filter == same_time ? 10000u : 500u});
    if (wishes.has("aggregates"))
        for (const QueryCase &asked : AGGREGATES)
            race_query(stores, asked, {asked.name, 2, 1});
    if (!wishes.has("writes"))
        return;
    for (bool is_bulk : {false, true})
        for (const Write &write : WRITES)
            race_write(stores, write, is_bulk);
    for (const QueryCase &asked : {QUERIES[3], QUERIES[5]}) // shows that all have written the same
        race_query(stores, asked, {std::string("then ") + asked.name, 3, 200});
}

void measure_memory(const Wishes &wishes) {
    std::puts("\n| bytes for a key, index of one number | BlitzDB | as it says | the database grows by | "
              "goal |\n|---|---|---|---|---|");
    for (uint32_t type : wishes.types()) {
        const Database built(type, wishes.items), kept(type);
        const double bare_bytes = built.memory_bytes();
        built.index({TIME});
        print_memory("built by sorting", built, bare_bytes);
        kept.index({TIME});
        kept.fill(wishes.items);
        print_memory("kept by random inserts", kept, bare_bytes);
    }
}

} // namespace bench
