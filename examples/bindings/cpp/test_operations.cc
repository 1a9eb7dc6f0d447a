/* Bitmaps, HyperLogLogs, geo, waits and the other calls on keys of the C++ binding, on every handle. */
#include <future>
#include <thread>

#include "blitzdb_bitmap.hpp"
#include "blitzdb_geo.hpp"
#include "blitzdb_hyperloglog.hpp"
#include "blitzdb_queries.hpp"
#include "blitzdb_read_view.hpp"
#include "blitzdb_stream.hpp"
#include "blitzdb_strings.hpp"
#include "blitzdb_values.hpp"
#include "blitzdb_waits.hpp"
#include "expect.hpp"
#include "test_documents.hpp"

using namespace blitzdbpp;
using namespace std::chrono_literals;
using texts = std::vector<std::string>;
using maybe_texts = std::vector<std::optional<std::string>>;

static const std::vector<std::pair<std::string, point>> sicily = {{"Palermo", {13.361389, 38.115556}},
                                                                  {"Catania", {15.087269, 37.502669}}};

static bool is_near(double found, double wanted) {
    return std::fabs(found - wanted) < 1e-4 * wanted;
}

static void bitmaps(keyspace db) {
    bitmap bits(db, "b");
    EXPECT(!*bits.get(9) && *bits.count() == 0 && !*bits.find(true) && *bits.find(false) == 0U);
    EXPECT(!*bits.set(1) && *bits.set(1) && !*bits.set(9) && *bits.get(9) && *db.get("b") == "@@");
    EXPECT(*bits.count() == 2 && *bits.count(bit_range::bytes(-1)) == 1 &&
           *bits.count(bit_range::bits(2, 8)) == 0);
    EXPECT(*bits.find(true, bit_range::bytes(1)) == 9U && db.set("other", "!").ok());
    EXPECT(*bitmap(db, "to").store(BLITZDB_BITMAP_OR, {"b", "other"}) == 2 && *db.get("to") == "a@");
    const bit_field nibble = bit_field::unsigned_at(16, 4);
    const std::vector<std::optional<std::int64_t>> wanted{0, std::nullopt, 15, -1};
    EXPECT(*bits.fields({nibble.set(14), nibble.increment(3, BLITZDB_BITFIELD_FAIL),
                         nibble.increment(3, BLITZDB_BITFIELD_SATURATE), bit_field::signed_at(16, 4)}) ==
           wanted);
    EXPECT(bitmap(db, "none").fields({nibble})->at(0) == 0);
    EXPECT_STATUS(bits.fields({bit_field::unsigned_at(0, 64)}).status(), BLITZDB_INVALID);
    EXPECT_STATUS(bits.set(1ULL << 32).status(), BLITZDB_TOO_LARGE);
}

static void hyperloglogs(keyspace db) {
    hyperloglog one(db, "1"), two(db, "2");
    EXPECT(*one.count() == 0 && *one.add("a") && !*one.add("a") && *two.add_many({"a", "b", "c"}));
    EXPECT(*one.count() == 1 && *one.count({"2", "none"}) == 3 && one.merge({"2"}).ok() && *one.count() == 3);
    EXPECT(db.set("text", "plain").ok());
    EXPECT_STATUS(one.merge({"text"}), BLITZDB_NOT_A_HYPERLOGLOG);
}

static void places(keyspace db) {
    geo towns(db, "g");
    EXPECT(towns.mset(sicily)->added == 2 && towns.set("Palermo", {0, 0}, BLITZDB_ONLY_NEW)->updated == 0);
    EXPECT(is_near(towns.get("Palermo")->latitude, 38.1156) && !towns.mget({"none"})->at(0));
    EXPECT(is_near(*towns.distance("Palermo", "Catania"), 166274) &&
           *towns.geohash("Palermo") == "sqc8b49rny0");
    const auto near = *towns.search(area({15, 37}).circle(200000).at_most(1));
    EXPECT(near.size() == 1 && near[0].name == "Catania" && is_near(near[0].distance, 56441) &&
           is_near(near[0].position.longitude, 15.0873));
    EXPECT(towns.search(area::around("Catania").box(4e5, 4e5).farthest_first())->at(0).name == "Palermo");
    EXPECT(*geo(db, "to").store("g", area::around("Catania").circle(5)) == 1 &&
           geo(db, "to").exists("Catania").ok());
    EXPECT_STATUS(towns.set("pole", {0, 90}).status(), BLITZDB_OUT_OF_RANGE);
    EXPECT_STATUS(towns.geohash("none").status(), BLITZDB_NOT_FOUND);
    EXPECT_STATUS(towns.search(area::around("none").circle(1)).status(), BLITZDB_NOT_FOUND);
}

static void rarer_string_calls(keyspace db) {
    EXPECT(*increment_decimal(db, "n", "10.5") == "10.5" &&
           *hash(db, "h").increment_decimal("f", "2e1") == "20");
    EXPECT_STATUS(increment_decimal(db, "n", "x").status(), BLITZDB_NOT_A_NUMBER);
    EXPECT(db.set("a", "ohmytext").ok() && db.set("b", "mynewtext", set_options().if_not_equal("x")).ok());
    const subsequence common = *lcs(db, "a", "b");
    EXPECT(common.text == "mytext" && common.matches.size() == 2 && common.matches[1].second_offset == 5);
    EXPECT_STATUS(lcs(db, "a", "b", 0, 5).status(), BLITZDB_TOO_LARGE);
    EXPECT_STATUS(del_if(db, "a", "x"), BLITZDB_CONDITION_FAILED);
    EXPECT(del_if(db, "a", "x", BLITZDB_IF_NOT_EQUAL).ok() && *get_and_expire(db, "b", 1h) == "mynewtext" &&
           *db.ttl("b") > 1min);
    EXPECT(get_and_expire(db, "b", std::nullopt) && *db.ttl("b") < 0ms &&
           *get_and_del(db, "b") == "mynewtext");
    EXPECT_STATUS(get_and_del(db, "b").status(), BLITZDB_NOT_FOUND);
    EXPECT(db.set("long", std::string(50000, 'x')).ok() &&
           *db.get_range("long", 10, SIZE_MAX) == std::string(49990, 'x'));
}

static void sort_dump_and_restore(keyspace db) {
    EXPECT(list(db, "l").push_many({"10", "9", "1"}) && db.set("w:1", "3").ok() &&
           db.set("n:10", "ten").ok());
    EXPECT(*sorter("l").run(db) == (maybe_texts{"1", "9", "10"}) && sorter("l").page(0, 0).run(db)->empty());
    EXPECT(*sorter("l", BLITZDB_SORT_DESCENDING).by("w:*").get("#").get("n:*").page(0, 1).run(db) ==
           (maybe_texts{"1", std::nullopt}));
    EXPECT(*sorter("l", BLITZDB_SORT_ALPHA).store(db, "to") == 3 && *list(db, "to").get(1) == "10");
    EXPECT_STATUS(sorter("l").by("n:*").run(db).status(), BLITZDB_NOT_A_NUMBER);
    const std::string payload = *dump(db, "to");
    EXPECT_STATUS(restore(db, "l", payload), BLITZDB_CONDITION_FAILED);
    EXPECT(restore(db, "l", payload, true, 1h).ok() && *list(db, "l").get(0) == "1" && *db.ttl("l") > 1min);
    EXPECT_STATUS(restore(db, "bad", payload.substr(1)), BLITZDB_DAMAGED_PAYLOAD);
    EXPECT_STATUS(dump(db, "bad").status(), BLITZDB_NOT_FOUND);
}

static void query_text(keyspace db) {
    EXPECT(create_index(db, "people", BLITZDB_TYPE_HASH,
                        {field("city", BLITZDB_FIELD_WORD), field("age", BLITZDB_FIELD_NUMBER)})
               .ok());
    EXPECT(hash(db, "ann").mset({{"city", "Bern"}, {"age", "31"}}) &&
           hash(db, "bob").mset({{"city", "Bern"}, {"age", "17"}}));
    query people = query("people").matching("@city:{$city}").parameter("city", "Bern");
    EXPECT(people.execute(db)->size() == 2 &&
           people.where(filter::range("age", 18, {})).execute(db)->at(0).key == "ann");
    blitzdb_error error{};
    people.error = &error;
    EXPECT_STATUS(people.matching("@age:[18").execute(db).status(), BLITZDB_INVALID);
    EXPECT(std::strstr(error.text, "offset") != nullptr);
}

/** Runs a call in another thread, and returns when that call waits. */
template <typename Call> static auto waiting(keyspace db, Call call) {
    const std::uint64_t before = *waiter_count(db);
    auto future = std::async(std::launch::async, call);
    while (*waiter_count(db) == before)
        std::this_thread::yield();
    return future;
}

static void pops_that_wait(keyspace db) {
    EXPECT_STATUS(wait_pop(db, {"l"}, 100us).status(), BLITZDB_TIMED_OUT);
    EXPECT_STATUS(wait_move(db, "l", "to", -1s).status(), BLITZDB_TIMED_OUT);
    auto pop = waiting(
        db,
        [=] {
            return wait_pop(db, {"none", "l"}, std::chrono::hours::max(), BLITZDB_LIST_TAIL, 2);
        });
    auto moved = waiting(
        db, [=] { return wait_move(db, "l", "to"); });
    auto sorted = waiting(db, [=] { return wait_pop_sorted(db, {"z"}, 1h, BLITZDB_SORTED_SET_MAX); });
    EXPECT(list(db, "l").push_many({"a", "b", "c"}) && sorted_set(db, "z").mset({{"a", 1}, {"b", 2}}));
    const auto taken = *pop.get();
    EXPECT(taken.key_index == 1 && taken.items == (texts{"c", "b"}) && *moved.get() == "a");
    EXPECT(sorted.get()->items.at(0) == detail::member("b", 2));
    EXPECT_STATUS(wait_pop(db, {"z"}).status(), BLITZDB_WRONG_TYPE);
}

static void stream_reads(keyspace db) {
    stream_reader reader;
    EXPECT_STATUS(reader.add("x").add("y").wait_read(db, 0s).status(), BLITZDB_TIMED_OUT);
    const auto id = stream(db, "y").append({{"f", "v"}})->id;
    const auto read = *reader.wait_read(db);
    EXPECT(read[0].empty() && read[1].size() == 1 && read[1][0].id.ms == id.ms &&
           read[1][0].fields.at(0).second == "v");
    EXPECT_STATUS(reader.wait_read(db, 1ms).status(), BLITZDB_TIMED_OUT);
    EXPECT(stream(db, "y").create_group("g").ok() &&
           stream_reader("g", "c").add("y").wait_read(db)->at(0).size() == 1);
    EXPECT(stream_reader("g", "c").add_after("y", {}).wait_read(db)->at(0).size() == 1);
    EXPECT_STATUS(stream_reader("g", "c").add("x").wait_read(db).status(), BLITZDB_NOT_FOUND);
}

static void cancel_and_close_end_waits() {
    database db = in_memory();
    const cancel_token token = std::move(*cancel_token::create(db));
    auto canceled = waiting(
        db,
        [&] {
            return wait_pop(db, {"l"}, {1h, token});
        });
    auto closed = waiting(db, [&] { return stream_reader().add("x").wait_read(db); });
    token.cancel();
    EXPECT_STATUS(canceled.get().status(), BLITZDB_CANCELED);
    EXPECT_STATUS(wait_move(db, "l", "to", token).status(), BLITZDB_CANCELED);
    EXPECT(db.close().ok());
    EXPECT_STATUS(closed.get().status(), BLITZDB_CLOSED);
}

template <typename Owner> static void write(Owner &owner) {
    EXPECT(owner.mset(packed(texts{"a", "c"}), packed(texts{"1", "gone"})).ok() &&
           increment_decimal(owner, "a", "0.5"));
    EXPECT(owner.rename("a", "b").ok() && owner.expire("b", 1h).ok() && owner.del("c").ok());
    EXPECT(bitmap(owner, "bits").set(1) && hyperloglog(owner, "hll").add("x") &&
           geo(owner, "geo").mset(sicily));
    EXPECT(sorter("geo", BLITZDB_SORT_ALPHA).store(owner, "sorted"));
}

static void expect_written(keyspace db) {
    EXPECT(!db.get("a") && *db.get("b") == "1.5" && *db.ttl("b") > 1min && !db.get("c"));
    EXPECT(*bitmap(db, "bits").get(1) && *hyperloglog(db, "hll").count() == 1 &&
           *list(db, "sorted").get(0) == "Catania");
}

static void transaction_is_a_keyspace(keyspace db) {
    transaction step = std::move(*db.begin_transaction({"a", "b", "c", "bits", "hll", "geo", "sorted"}));
    write(step);
    expect_written(step);
    EXPECT(*step.get("b") == *step.get(1) && step.handle_error() == nullptr);
    EXPECT(step.increment("other").status().code() == BLITZDB_INVALID && step.handle_error() != nullptr);
    EXPECT(step.commit().ok());
    EXPECT_STATUS(step.set("a", "1"), BLITZDB_INVALID);
    expect_written(db);
}

static void batch_is_a_keyspace(keyspace db) {
    batch changes = std::move(*db.begin_batch());
    write(changes);
    EXPECT(changes.get("a").status().code() == BLITZDB_INVALID && changes.handle_error() != nullptr);
    EXPECT_STATUS(wait_pop(changes, {"l"}).status(), BLITZDB_INVALID);
    EXPECT(*db.count() == 0 && changes.commit().ok());
    expect_written(db);
}

static void number_of_keyspaces() {
    options how;
    how.keyspaces = 1024;
    auto db = database::open(nullptr, how);
    EXPECT(db->select(1023)->set("k", "v").ok() && !db->select(1024));
}

static void many_keys_and_predicates(keyspace db) {
    EXPECT(set_many(db, {{"a", "1"}, {"b", "2"}, {"a", "3"}}, set_options().if_absent()).ok());
    EXPECT_STATUS(set_many(db, {{"b", "x"}, {"c", "x"}}, set_options().if_present()),
                  BLITZDB_CONDITION_FAILED);
    EXPECT(*db.get("a") == "3" && *del_many(db, {"a", "b", "c", "a"}) == 2 && *del_many(db, {}) == 0);
    const auto is_absent = [](std::optional<std::string_view> value) { return !value; };
    EXPECT(set_when(db, "k", "v", is_absent).ok() && !set_when(db, "k", "w", is_absent).ok());
    EXPECT_STATUS(del_when(
                      db, "k", [](std::string_view value) { return value == "w"; }),
                  BLITZDB_CONDITION_FAILED);
    EXPECT(del_when(db, "k", [](std::string_view value) { return value == "v"; }).ok());
}

static void compound_calls(keyspace db) {
    hash fields(db, "h");
    EXPECT(fields.set_and_expire({{"a", "1"}, {"b", "2"}}, 90s, BLITZDB_ONLY_NEW));
    EXPECT(!fields.set_and_expire({{"b", "2"}, {"c", "3"}}, 90s, BLITZDB_ONLY_NEW));
    EXPECT(*fields.get_and_expire({"a", "c"}, std::nullopt) == (maybe_texts{"1", std::nullopt}));
    EXPECT(fields.expire_times({"a"})->front() == 0 && fields.expire_times({"b"})->front() > 0);
    EXPECT(*fields.get_and_del({"b"}) == maybe_texts{"2"} && *fields.size() == 1);
    list items(db, "l");
    EXPECT(items.push_many({"x", "y", "x", "x"}) &&
           *items.indexes_of("x", -2) == (std::vector<std::uint64_t>{2, 0}));
    EXPECT(sorted_set(db, "z").mset({{"a", 1}, {"b", 2}, {"c", 3}}));
    EXPECT(sorted_set(db, "to").store_range("z", range::scores(2, 9))->length == 2);
}

static void stream_administration(keyspace db) {
    stream events(db, "s");
    EXPECT(events.create_group("g").ok());
    const stream::id first = events.append({{"f", "1"}})->id, second = events.append({{"f", "2"}})->id;
    EXPECT(events.read_group("g", "ann")->size() == 2 && events.create_consumer("g", "bob").ok());
    const stream::group_info group = events.groups()->front();
    EXPECT(group.name == "g" && group.last_id.ms == second.ms && group.lag == 0 && group.pending == 2);
    EXPECT(events.claim("g", "bob", {first}, 90s)->empty() && events.claim("g", "bob", {})->empty());
    EXPECT(events.claim("g", "bob", {first})->front().fields[0].second == "1");
    EXPECT(events.pending("g")->front().consumer == "bob" &&
           events.pending("g", "bob")->front().deliveries == 2);
    stream::id start{};
    EXPECT(events.auto_claim("g", "cat", start, 0ms, 1)->size() == 1 && start.ms == second.ms);
    EXPECT(events.consumers("g")->back().pending == 1 && events.del_consumer("g", "ann")->settled == 1);
    EXPECT(events.set_group("g", stream::id{}).ok() && events.read_group("g", "ann")->size() == 2);
    EXPECT(events.del_group("g").ok() && events.del({first})->removed == 1);
    EXPECT(events.set_last_id({UINT64_MAX, 9}).ok() && events.info()->last_id.sequence == 9 &&
           events.info()->added == 2);
}

static void tags_and_deletion(keyspace db) {
    EXPECT(
        create_index(db, "i", BLITZDB_TYPE_HASH, {{"t", BLITZDB_FIELD_WORD, 0, 0, 0, 0, ',', nullptr}}).ok());
    EXPECT(hash(db, "a").set("t", "x, y") && hash(db, "b").set("t", "y,z"));
    EXPECT(query("i").column("t", BLITZDB_COLUMN_TAG).execute(db)->size() == 3);
    EXPECT(!query("i").matching("@t:{x}").del(db) && *query("i").page(0, 0).del(db) == 0);
    EXPECT(*query("i").del(db) == 2 && *db.count() == 0);
}

static void slots_and_lazy_flushes() {
    options how;
    how.flags = BLITZDB_OPEN_COUNT_SLOTS;
    auto db = database::open(nullptr, how);
    EXPECT(db->set("{foo}a", "1").ok() && keyspace::slot_of("foo") == 12182 && *db->count_slot(12182) == 1);
    EXPECT(db->flush(BLITZDB_FLUSH_ASYNC).ok() && *db->count() == 0);
}

static void read_views(std::uint32_t flags) {
    database db = in_memory();
    EXPECT(db.set("text", "old").ok() && hash(*db.select(3), "hash").set("field", "old"));
    auto view = read_view::open(db, 0, flags);
    EXPECT(db.set("text", "new").ok() && db.set("later", "key").ok() && db.select(3)->del("hash").ok());
    if (flags == 0) {
        EXPECT(*view->keys().get("text") == "old" && *hash(view->keys(3), "hash").get("field") == "old");
        EXPECT_STATUS(view->keys().exists("later"), BLITZDB_NOT_FOUND);
        EXPECT_STATUS(view->scan_all([](const view_entry &) noexcept { return false; }), BLITZDB_CANCELED);
    }
    EXPECT_STATUS(view->keys().set("text", "x"), BLITZDB_INVALID);
    EXPECT_STATUS(view->keys(16).exists("text"), BLITZDB_INVALID);
    texts seen;
    const status scanned = view->scan_all([&](const view_entry &found) noexcept {
        const std::string value = found.type == BLITZDB_TYPE_HASH
                                      ? *hash(found.collection, found.key).get("field")
                                      : std::string(found.value);
        seen.push_back(std::to_string(found.keyspace) + " " + std::string(found.key) + " " + value);
        return true;
    });
    std::sort(seen.begin(), seen.end());
    EXPECT(scanned.ok() && seen == texts({"0 text old", "3 hash old"}) && view->info()->keys == 2);
}

static void read_views_fail_and_close() {
    database db = in_memory();
    EXPECT(db.set("key", std::string(50000, 'x')).ok());
    read_view failed = std::move(*read_view::open(db, 10000)), kept = std::move(*read_view::open(db));
    EXPECT(db.set("key", "new").ok());
    EXPECT_STATUS(failed.keys().exists("key"), BLITZDB_MEMORY_LIMIT);
    EXPECT_STATUS(failed.info().status(), BLITZDB_MEMORY_LIMIT);
    failed = std::move(*read_view::open(db));
    failed.close();
    EXPECT_STATUS(failed.keys().exists("key"), BLITZDB_INVALID);
    database moved = std::move(db);
    const list absent(kept, "list");
    EXPECT(kept.keys().get("key")->size() == 50000 && *absent.size() == 0 && moved.close().ok());
    EXPECT_STATUS(absent.size().status(), BLITZDB_INVALID);
    EXPECT_STATUS(kept.scan_all([](const view_entry &) noexcept { return true; }), BLITZDB_INVALID);
    EXPECT_STATUS(read_view::open(moved).status(), BLITZDB_INVALID);
}

/** Three pairs whose strings end with each step of a loop, as those of std::views::transform do. */
template <typename Value> struct generated {
    Value value;
    char letter = 'a';

    generated begin() const {
        return *this;
    }
    generated end() const {
        return {value, 'd'};
    }
    bool operator!=(const generated &other) const {
        return letter != other.letter;
    }
    void operator++() {
        letter++;
    }
    std::pair<std::string, Value> operator*() const {
        return {std::string(1, letter), value};
    }
};

static void temporary_pairs(keyspace db) {
    const generated<std::string> pairs{std::string(100, 'v')};
    EXPECT(set_many(db, pairs).ok() && db.get("a").value_or("") == pairs.value);
    EXPECT(hash(db, "h").mset(pairs)->added == 3 && *hash(db, "h").get("a") == pairs.value);
    EXPECT(hash(db, "e").set_and_expire(pairs, 1h)->added == 3);
    EXPECT(sorted_set(db, "z").mset(generated<double>{1})->added == 3);
    EXPECT(geo(db, "g").mset(generated<point>{{13, 38}})->added == 3);
}

int main() {
    for (auto test : {bitmaps, hyperloglogs, places, rarer_string_calls, sort_dump_and_restore, query_text,
                      pops_that_wait, stream_reads, transaction_is_a_keyspace, batch_is_a_keyspace,
                      many_keys_and_predicates, compound_calls, stream_administration, tags_and_deletion,
                      documents::reads, documents::writes, temporary_pairs}) {
        database db = in_memory();
        test(*db.select(3));
    }
    documents::ranked_search();
    cancel_and_close_end_waits();
    number_of_keyspaces();
    slots_and_lazy_flushes();
    read_views(0);
    read_views(BLITZDB_READ_VIEW_ONE_PASS);
    read_views_fail_and_close();
    return 0;
}
