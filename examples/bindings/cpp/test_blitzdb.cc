/* The C++ binding, call by call: test_blitzdb EMPTY_FOLDER. It is built with and without exceptions. */
#include <cstdio>
#include <cstdlib>
#include <map>
#include <string>
#include <thread>
#include <vector>

#include "expect.hpp"

using namespace std::string_literals;
using blitzdbpp::database;
using blitzdbpp::packed;

static void any_bytes() {
    database db = in_memory();
    const std::map<std::string, std::string> all = {
        {""s, ""s}, {"\0"s, "\0\0x"s}, {"a\0b"s, "\xff\xfe"s}, {"k"s, std::string(1 << 20, 'x')}};
    for (const auto &[key, value] : all) {
        EXPECT(db.set(key, value).ok());
        EXPECT(*db.get(key) == value);
        EXPECT(db.exists(key).ok());
    }
    EXPECT(*db.count() == all.size());
    std::string again;
    for (std::size_t size : {255u, 256u, 257u, 70000u, 3u}) {
        EXPECT(db.set("k", std::string(size, 'y')).ok());
        EXPECT(db.get("k", again).ok() && again == std::string(size, 'y'));
    }
    std::size_t seen = 0;
    EXPECT(db.view("k", [&](std::string_view value) noexcept { seen = value.size(); }).ok());
    EXPECT(seen == 3);
}

static void missing() {
    database db = in_memory();
    auto none = db.get("none");
    EXPECT(!none && none.status() == blitzdbpp::status(BLITZDB_NOT_FOUND));
    EXPECT(none.status().name() == "NOT_FOUND"s && none.value_or("other") == "other");
    EXPECT_STATUS(db.exists("none"), BLITZDB_NOT_FOUND);
    EXPECT_STATUS(db.del("none"), BLITZDB_NOT_FOUND);
    EXPECT_STATUS(db.ttl("none").status(), BLITZDB_NOT_FOUND);
    EXPECT_STATUS(db.view("none", [](std::string_view) noexcept {}), BLITZDB_NOT_FOUND);
    EXPECT_STATUS(db.random_key().status(), BLITZDB_NOT_FOUND);
}

static void conditions_and_numbers() {
    database db = in_memory();
    EXPECT_STATUS(db.set("k", "1", blitzdbpp::set_options().if_present()), BLITZDB_CONDITION_FAILED);
    EXPECT(db.set("k", "1", blitzdbpp::set_options().if_absent().ttl(std::chrono::seconds(100))).ok());
    EXPECT(db.ttl("k")->count() > 90000);
    EXPECT_STATUS(db.set("k", "1", blitzdbpp::set_options().ttl(std::chrono::seconds(0))), BLITZDB_INVALID);
    EXPECT_STATUS(db.set("k", "2", blitzdbpp::set_options().if_equal("other")), BLITZDB_CONDITION_FAILED);
    EXPECT(db.set("k", "2", blitzdbpp::set_options().if_equal("1")).ok());
    EXPECT(db.ttl("k")->count() == -1);
    EXPECT(db.expire("k", std::chrono::seconds(5)).ok() && db.persist("k").ok());
    EXPECT(db.expire_at("k", std::int64_t(1) << 42).ok());
    EXPECT(*db.increment("k", 3) == 5 && *db.increment_double("k", 0.5) == 5.5 && *db.append("k", "x") == 4);
    EXPECT(*db.set_range("part", 2, "ab") == 4 && *db.get_range("part", 1, 9) == "\0ab"s);
    EXPECT(db.del("part").ok() && !db.get_range("part", 0, 1));
    EXPECT_STATUS(db.increment("k").status(), BLITZDB_NOT_A_NUMBER);
    EXPECT(*db.random_key() == "k");
    EXPECT(db.expire("k", blitzdbpp::milliseconds(0)).ok());
    EXPECT_STATUS(db.exists("k"), BLITZDB_NOT_FOUND);
}

static void many_keys() {
    database db = in_memory();
    packed keys, contents;
    for (int i = 0; i < 2000; i++) {
        keys.add("k" + std::to_string(i));
        contents.add(std::string(static_cast<std::size_t>(i), 'v'));
    }
    EXPECT(db.mset(keys, contents).ok());
    keys.add("none");
    auto found = db.mget(keys);
    EXPECT(found && found->size() == 2001);
    for (std::size_t i = 0; i < 2000; i++)
        EXPECT((*found)[i] && (*found)[i]->size() == i);
    EXPECT(!(*found)[2000]);
    EXPECT_STATUS(db.mset(keys, contents), BLITZDB_INVALID);
    EXPECT(db.mget(packed(std::vector<std::string>{}))->size() == 0);
    EXPECT((*db.mget(packed(std::vector<const char *>{"k3", ""})))[0] == "vvv");
}

static void batch_is_all_or_nothing() {
    database db = in_memory();
    auto batch = db.begin_batch();
    EXPECT(batch && batch->set("a", "1").ok() && batch->increment("a", 4).ok());
    EXPECT(batch->set("b", "2", blitzdbpp::set_options().ttl(std::chrono::seconds(9))).ok());
    EXPECT(batch->append("b", "y").ok() && batch->set_range("b", 1, "\0"s).ok() &&
           batch->expire_at("a", std::int64_t(1) << 42).ok());
    EXPECT(batch->check_present("a").ok() && batch->check_absent("x").ok() && batch->del("c").ok());
    EXPECT(batch->size() == 9 && *db.count() == 0);
    EXPECT(batch->commit().ok() && *db.get("a") == "5" && *db.get("b") == "2\0"s);

    batch->clear();
    EXPECT(db.clear().ok() && batch->set("a", "1").ok() && batch->check_present("none").ok());
    blitzdbpp::batch moved = std::move(*batch);
    EXPECT_STATUS(moved.commit(), BLITZDB_CONDITION_FAILED);
    EXPECT(moved.failed_index() == 1 && *db.count() == 0);
    EXPECT_STATUS(batch->set("a", "1"), BLITZDB_INVALID);
    moved.clear();
    EXPECT(moved.del(packed(std::vector<std::string>{"a", "b"})).ok() && moved.commit().ok());
}

static void transaction_and_section() {
    database db = in_memory();
    EXPECT(db.set("a", "10").ok() && db.set("b", "0").ok());
    {
        auto step = db.begin_transaction({"a", "b", "c"});
        EXPECT(step);
        std::string a(*step->get(0)), b(*step->get(1));
        EXPECT(step->set(0, b).ok() && step->set(1, a).ok() && step->expire_at(1, 1LL << 42).ok());
        EXPECT(!step->get(2) && step->set(2, "").ok() && step->get(2)->empty() && step->del(2).ok());
        EXPECT(step->commit().ok());
        EXPECT_STATUS(step->commit(), BLITZDB_INVALID);
    }
    EXPECT(*db.get("a") == "0" && *db.get("b") == "10");
    {
        auto step = db.begin_transaction({"a"});
        EXPECT(step && step->set(0, "lost").ok());
    }
    EXPECT(*db.get("a") == "0");
    {
        auto section = db.begin_section({"a", "b"});
        EXPECT(section && (*section)->set("a", "1").ok() && *(*section)->get("a") == "1");
        std::vector<std::string> others; /* of a single one the lock may be held, too */
        for (int i = 0; i < 100; i++)
            others.push_back(std::to_string(i));
        EXPECT_STATUS((*section)->mget(packed(others)).status(), BLITZDB_INVALID);
    }
    auto whole = db.begin_section();
    EXPECT(whole && (*whole)->clear().ok() && whole->end().ok());
    EXPECT_STATUS(whole->end(), BLITZDB_INVALID);
    EXPECT(*db.count() == 0);
}

static void walks() {
    database db = in_memory();
    std::map<std::string, std::string> all = {{""s, ""s}};
    for (int i = 0; i < 3000; i++)
        all["key:" + std::to_string(i)] = std::string(static_cast<std::size_t>(i % 7), 'x') + "\0"s;
    for (const auto &[key, value] : all)
        EXPECT(db.set(key, value).ok());
    std::map<std::string, std::string> seen;
    auto walk = db.scan();
    for (const blitzdbpp::entry &found : walk) {
        seen.emplace(found.key, found.value);
        EXPECT(db.set("new", "x").ok() && db.del("new").ok());
    }
    EXPECT(walk.status().ok());
    seen.erase("new");
    EXPECT(seen == all);
    std::size_t count = 0;
    for (const blitzdbpp::entry &found : db.scan("key:29??"))
        count += found.key.size() == 8;
    EXPECT(count == 100);
    for (const blitzdbpp::entry &found : db.scan(""))
        EXPECT(found.key.empty());
}

static void keyspaces() {
    database db = in_memory();
    auto other = db.select(1);
    EXPECT(other && other->set("k", "other").ok());
    EXPECT(!db.get("k"));
    {
        auto step = other->begin_transaction({"k"});
        EXPECT(step && *step->get(0) == "other");
    }
    EXPECT(db.swap_keyspaces(0, 1).ok() && *db.get("k") == "other");
    EXPECT(db.with_durability(BLITZDB_DURABILITY_ALWAYS)->set("k", "x").ok());
    EXPECT_STATUS(db.select(16).status(), BLITZDB_INVALID);
    EXPECT(db.clear_all().ok() && db.stats()->keys == 0);
    EXPECT(db.set_memory_limit(1 << 20, BLITZDB_EVICTION_NONE).ok() && db.pump().ok());
    blitzdbpp::options how;
    EXPECT_STATUS(how.compression("gzip"), BLITZDB_INVALID);
    EXPECT(how.compression("zstd").ok() && how.codec != nullptr);
}

static void directory(const std::string &folder) {
    const std::string path = folder + "/db", copy = folder + "/copy";
    blitzdbpp::options how;
    how.flags = BLITZDB_OPEN_MUST_EXIST;
    blitzdb_error error = {};
    auto none = database::open(path.c_str(), how, &error);
    EXPECT_STATUS(none.status(), BLITZDB_NOT_FOUND);
    EXPECT(std::string(error.text).find(path) != std::string::npos);
    how.flags = 0;
    how.background = BLITZDB_BACKGROUND_THREAD;
    {
        auto db = database::open(path.c_str(), how);
        EXPECT(db && db->set("k\0"s, "v\0"s).ok());
        EXPECT_STATUS(database::open(path.c_str()).status(), BLITZDB_LOCKED);
        EXPECT(db->sync().ok() && db->write_out().ok() && db->snapshot().ok());
        EXPECT(db->set("l", "later").ok() && db->snapshot_to(copy.c_str()).ok());
    }
    for (const std::string &name : {path, copy}) {
        auto db = database::open(name.c_str());
        EXPECT(db && *db->get("k\0"s) == "v\0"s && *db->get("l") == "later");
        EXPECT(db->close().ok());
        EXPECT_STATUS(db->get("l").status(), BLITZDB_INVALID);
        EXPECT_STATUS(db->set("l", ""), BLITZDB_INVALID);
        EXPECT(db->close().ok());
    }
}

static void moves() {
    static_assert(!std::is_copy_constructible_v<database> && !std::is_copy_assignable_v<database>);
    static_assert(!std::is_copy_constructible_v<blitzdbpp::batch>);
    static_assert(!std::is_copy_constructible_v<blitzdbpp::transaction>);
    static_assert(!std::is_copy_constructible_v<blitzdbpp::section>);
    static_assert(!std::is_copy_constructible_v<blitzdbpp::walk>);
    static_assert(std::is_nothrow_move_constructible_v<database>);
    database first = in_memory(), second = in_memory();
    EXPECT(first.set("k", "first").ok() && second.set("k", "second").ok());
    second = std::move(first);
    EXPECT(*second.get("k") == "first");
    EXPECT_STATUS(first.get("k").status(), BLITZDB_INVALID);
    database third(std::move(second));
    EXPECT(*third.get("k") == "first");
    EXPECT_STATUS(second.get("k").status(), BLITZDB_INVALID);
}

static void ended_section() {
    database db = in_memory();
    blitzdbpp::section first = std::move(*db.begin_section({"a"})), second = std::move(first);
    EXPECT_STATUS(first->set("a", "1"), BLITZDB_INVALID);
    EXPECT(second.end().ok());
    EXPECT_STATUS(second->set("a", "1"), BLITZDB_INVALID);
}

/* A section releases what was begun in it, however it ends and wherever those objects have been moved. */
static void parts_of_an_ended_section() {
    database db = in_memory(), other = in_memory();
    EXPECT(db.set("a", "old").ok() && db.keep_order().ok());
    for (int ending = 0; ending < 3; ending++) {
        std::optional<blitzdbpp::section> outer = std::move(*db.begin_section());
        blitzdbpp::section &inside = *outer;
        auto committed = inside->begin_batch(), open = inside->select(1)->begin_batch();
        EXPECT(committed->set("b", "kept").ok() && committed->commit().ok() && open->set("a", "new").ok());
        blitzdbpp::walk walks[] = {inside->scan(), inside->ordered()};
        blitzdbpp::transaction step;
        step = std::move(*inside->begin_transaction({"a"}));
        EXPECT(step.set("a", "new").ok());

        if (ending == 0)
            EXPECT(inside.end().ok());
        else if (ending == 1)
            inside = std::move(*other.begin_section());
        else
            outer.reset();

        EXPECT(step.handle() == nullptr && open->handle() == nullptr);
        EXPECT_STATUS(step.commit(), BLITZDB_INVALID);
        EXPECT_STATUS(open->commit(), BLITZDB_INVALID);
        for (blitzdbpp::walk &keys : walks)
            EXPECT(!(keys.begin() != keys.end()) && keys.status().code() == BLITZDB_INVALID);
        EXPECT(*db.get("a") == "old" && *db.get("b") == "kept" && db.del("b").ok());
    }
}

static void staged_mset() {
    database db = in_memory();
    const packed keys(std::vector{"a"s, "bb"s}), contents(std::vector{"11"s, "2"s});
    const auto if_absent = blitzdbpp::set_options().if_absent();
    auto step = db.begin_transaction({"a", "bb"});
    EXPECT(step->set("bb", "old").ok());
    EXPECT_STATUS(step->mset(keys, contents, &if_absent), BLITZDB_CONDITION_FAILED);
    EXPECT_STATUS(step->exists("a"), BLITZDB_NOT_FOUND);
    EXPECT(step->keyspace::mset(keys, contents).ok() && step->handle_error() == nullptr);
    EXPECT(step->commit().ok() && *db.get("a") == "11" && *db.get("bb") == "2");

    auto changes = db.select(1)->begin_batch();
    EXPECT(changes->keyspace::mset(keys, contents).ok() && changes->commit().ok());
    EXPECT(*db.select(1)->get("bb") == "2");
}

static void threads() {
    database db = in_memory();
    std::vector<std::thread> workers;
    for (int i = 0; i < 4; i++)
        workers.emplace_back([&db] {
            for (int round = 0; round < 1000; round++)
                EXPECT(db.increment("sum"));
        });
    for (std::thread &worker : workers)
        worker.join();
    EXPECT(*db.get("sum") == "4000");
}

int main(int argc, char **argv) {
    EXPECT(argc == 2);
    any_bytes();
    missing();
    conditions_and_numbers();
    many_keys();
    batch_is_all_or_nothing();
    transaction_and_section();
    walks();
    keyspaces();
    directory(argv[1]);
    moves();
    ended_section();
    parts_of_an_ended_section();
    staged_mset();
    threads();
    std::puts("all as expected");
    return 0;
}
