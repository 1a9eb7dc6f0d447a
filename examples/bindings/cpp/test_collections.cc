/* The collections of the C++ binding; run in an empty folder. */
#include "blitzdb_queries.hpp"
#include "blitzdb_stream.hpp"
#include "blitzdb_strings.hpp"
#include "expect.hpp"

using namespace blitzdbpp;
using texts = std::vector<std::string>;
using scores = std::vector<std::pair<std::string, double>>;

static void fill(place where) {
    EXPECT(hash(where, "h").mset({{"a", "1"}, {"b", "2"}}));
    EXPECT(set(where, "s").add_many({"a", "b"}));
    EXPECT(sorted_set(where, "z").mset(scores{{"a", 1}, {"b", 2}, {"c", 3}, {"d", 4}}));
    EXPECT(list(where, "l").push_many({"a", "b", "c", "d"}));
}

static void hashes(keyspace db) {
    hash fields(db, "h");
    const std::string zeros(70001, '\0');
    const std::int64_t far = std::int64_t{1} << 42;
    EXPECT(fields.set({}, zeros, 0, far)->added == 1 && fields.set("a", "x", BLITZDB_ONLY_NEW)->updated == 0);
    auto found = *fields.mget({"", "x", "a"});
    EXPECT(found[0] == zeros && !found[1] && found[2] == "1");
    EXPECT(*fields.increment("a", 2) == 3 && *fields.increment_double("b", 0.5) == 2.5 &&
           *fields.get("b") == "2.5");
    EXPECT(fields.expire_times({""})->at(0) == far &&
           fields.persist({"a"})->at(0) == BLITZDB_FIELD_NO_EXPIRY);
    EXPECT(fields.expire({"a"}, std::chrono::hours(1))->at(0) == BLITZDB_FIELD_CHANGED);
    EXPECT(fields.exists("b").ok() && fields.del("b")->removed == 1 && *fields.size() == 2);
    EXPECT_STATUS(fields.get("b").status(), BLITZDB_NOT_FOUND);
}

static void sets(keyspace db) {
    set one(db, "s"), two(db, "t");
    EXPECT_STATUS(two.pop().status(), BLITZDB_NOT_FOUND);
    EXPECT(two.add("b") && *one.combine(BLITZDB_DIFFERENCE, {"t"}) == texts{"a"});
    EXPECT(one.move("t", "a").ok() && *one.sample(-2) == texts(2, "b"));
    EXPECT(!one.exists_many({"a", "b"})->at(0) && one.exists_many({"a", "b"})->at(1));
    EXPECT(two.store(BLITZDB_INTERSECTION, {"s", "t"})->length == 1 && *two.pop() == "b");
}

static std::string joined(const sorted_set &of, const range &which) {
    std::string all;
    for (const auto &[member, score] : of.items(which))
        all += member;
    EXPECT(*of.count(which) == all.size() && of.slice(which)->size() == all.size());
    return all;
}

static void sorted_sets(keyspace db) {
    sorted_set board(db, "z"), words(db, "w");
    EXPECT(words.store(BLITZDB_UNION, {"z"}, {{0}}));
    EXPECT(joined(board, range::ranks(0, 1).reversed()) == "dc" && joined(board, range().page(0, 0)) == "");
    EXPECT(joined(board, range::scores(1, 9).without_min().page(1, 1)) == "c");
    EXPECT(joined(words, range::bytes(std::nullopt, "c").without_max().reversed()) == "ba");
    EXPECT(joined(words, range::bytes(std::nullopt, std::string_view())) == "");
    EXPECT(*board.rank("a", BLITZDB_RANGE_REVERSE) == 3 && *board.get("b") == 2 && !board.mget({""})->at(0));
    EXPECT(board.set("a", 0, BLITZDB_ONLY_GREATER)->updated == 0 && *board.increment("a", 4) == 5);
    EXPECT((*board.combine(BLITZDB_INTERSECTION, {"s"}, {{1, 3}, BLITZDB_AGGREGATE_MAX}) ==
            scores{{"b", 3}, {"a", 5}}));
    EXPECT_STATUS(board.combine(BLITZDB_UNION, {"s"}, {{1}}).status(), BLITZDB_INVALID);
    EXPECT(board.pop_min()->at(0).first == "b" && board.pop_max()->at(0).first == "a");
    EXPECT(board.del_range(range::scores(4, 4))->length == 1);
}

static void lists(keyspace db) {
    list row(db, "l");
    EXPECT(row.push_front("x") && *row.pop_back() == "d" && *row.pop_front() == "x" && *row.move("l") == "a");
    EXPECT(row.set(0, "y").ok() && row.splice(1, 2, {"1", "2"}) && row.insert_beside("a", "3"));
    EXPECT((row.remove("2") && row.trim(0, -2) && *row.slice(range()) == texts{"y", "1", "3"}));
    EXPECT(*row.get(-1) == "3" && row.get(3).status() == BLITZDB_NOT_FOUND);
}

static void changed_while_iterated(keyspace db) {
    list row(db, "l");
    hash fields(db, "h");
    for (int i = 0; i < 600; i++)
        EXPECT(row.push_back(std::to_string(i)) && fields.set(std::to_string(i), "v"));
    for (const std::string &item : row.items(range().reversed().page(0, 512)))
        EXPECT(*row.pop_back() == item);
    for (const auto &[field, value] : fields.items())
        EXPECT(*fields.get(field) == value && fields.del(field)->removed == 1);
    EXPECT(*row.size() == 604 - 512 && *fields.size() == 0);
}

static void calls_on_keys(keyspace db) {
    EXPECT(*db.type_of("z") == BLITZDB_TYPE_SORTED_SET && *db.type_of("") == BLITZDB_TYPE_NONE);
    EXPECT_STATUS(db.get("h").status(), BLITZDB_WRONG_TYPE);
    EXPECT_STATUS(db.view("h", [](std::string_view) noexcept {}), BLITZDB_WRONG_TYPE);
    EXPECT_STATUS(set(db, "h").exists("a"), BLITZDB_WRONG_TYPE);
    auto none = list(db, "h").items();
    EXPECT(!(none.begin() != none.end()) && none.status() == BLITZDB_WRONG_TYPE);
    EXPECT_STATUS(db.copy("l", "h"), BLITZDB_CONDITION_FAILED);
    EXPECT(db.copy("l", "h", BLITZDB_COPY_REPLACE).ok() && db.rename("h", "far", 0, 0).ok());
    EXPECT(*db.count() == 3 && *list(*db.select(0), "far").size() == 4);
}

static void steps_and_their_ends(keyspace db) {
    const list row(db, "l");
    auto changes = db.begin_batch();
    fill(*changes);
    EXPECT_STATUS(list(*changes, "l").pop_back().status(), BLITZDB_INVALID);
    EXPECT(*row.size() == 4 && changes->commit().ok() && *row.size() == 8);

    fill(*db.begin_transaction({"h", "s", "z", "l"})); /* never committed */
    auto step = db.begin_transaction({"l"});
    list staged(*step, "l");
    EXPECT(*staged.pop_back() == "d" && step->commit().ok() && *row.size() == 7);
    EXPECT_STATUS(staged.pop_back().status(), BLITZDB_INVALID);

    auto part = db.begin_section();
    list inside(*part, "l");
    EXPECT(*inside.move("other") == "a" && part->end().ok() && *row.size() == 6);
    EXPECT_STATUS(inside.push_back("x").status(), BLITZDB_INVALID);
}

static void streams(keyspace db) {
    stream jobs(db, "x");
    const stream::id first = jobs.append({{"a", ""}, {"b", "c"}})->id, second = jobs.append({{"c", "d"}})->id;
    EXPECT(*jobs.size() == 2 && jobs.slice()->at(0).fields.at(1).second == "c" &&
           jobs.slice({}, second, 0)->empty());
    EXPECT(jobs.slice(first, second, 1, BLITZDB_STREAM_REVERSE)->at(0).fields.at(0).first == "c");
    EXPECT_STATUS(jobs.read_group("g", "c").status(), BLITZDB_NOT_FOUND);
    EXPECT(jobs.create_group("g").ok() && jobs.read_group("g", "c", 1)->at(0).id.ms == first.ms);
    EXPECT(jobs.trim_before(second)->removed == 1 && jobs.trim(0)->removed == 1);
    EXPECT(jobs.read_group("g", "c", 9, BLITZDB_STREAM_AGAIN)->at(0).fields.empty());
    EXPECT(jobs.acknowledge("g", {first, second})->settled == 1);
}

static void durable_and_closed() {
    auto db = database::open("collections.db");
    const list row(*db, "l");
    fill(*db->with_durability(BLITZDB_DURABILITY_ALWAYS));
    EXPECT(db->stats()->durable_position == db->stats()->log_position && db->close().ok());
    EXPECT_STATUS(row.items().status(), BLITZDB_INVALID);
    EXPECT(*list(*database::open("collections.db"), "l").size() == 4);
}

static void keys_in_order(database db) {
    const auto walked = [&](const key_range &which) {
        std::string all;
        for (const entry &found : db.ordered(which))
            all += found.value;
        return all;
    };
    for (const char *key : {"c", "ab", "b", "a"})
        EXPECT(db.set(key, key).ok());
    EXPECT(db.keep_order().ok() && walked(key_range()) == "aabbc" && walked(key_range().to({})).empty());
    EXPECT(walked(key_range("a").behind("a")) == "ab" && walked(key_range().from("b").reversed()) == "cb");
}

struct item {
    std::uint64_t id;
    std::int32_t stock;
    char name[4];
    float look[2];
    double price, place[2];
};

static void filters(const keyspace &db) {
    const auto keys = [&](const filter &which) {
        std::string all;
        const auto rows = query("items").where(which).column("id", BLITZDB_COLUMN_FIELD, 1).execute(db);
        EXPECT(rows);
        for (const auto &row : *rows)
            all += row.key;
        return all;
    };
    filter chain = filter::equal("name", std::string("tea"));
    for (int stock = 0; stock < 100; stock++)
        chain = chain || filter::equal("stock", stock);
    EXPECT(keys(chain) == "ab" && keys(!chain).empty() &&
           keys(!!chain && filter::prefix("name", "j")) == "b");
    EXPECT(keys(filter::range("price", 1.5, {}, BLITZDB_FILTER_ABOVE)) == "b");
    EXPECT(keys(filter::equal("id", UINT64_MAX)) == "b" && keys(filter::present("id")) == "ab");
    const double place[] = {13, 52.001};
    EXPECT(keys(filter::within("place", bytes_of(place), 200)) == "a");
}

static void queries(database db) {
    const item tea{1, -2, "tea", {1, 0}, 1.5, {13, 52}}, jam{UINT64_MAX, 5, "jam", {0, 1}, 2, {}};
    const std::vector<blitzdb_field> fields{
        BLITZDBPP_MEMBER(item, id).unique(), BLITZDBPP_MEMBER(item, stock), BLITZDBPP_MEMBER(item, name),
        BLITZDBPP_MEMBER(item, look),        BLITZDBPP_MEMBER(item, price), BLITZDBPP_MEMBER(item, place)};
    EXPECT(create_index(db, "items", BLITZDB_TYPE_STRING, fields, {"a", "b"}).ok());
    EXPECT(db.set("a", bytes_of(tea)).ok() && db.set("b", bytes_of(jam)).ok() &&
           db.set("c", bytes_of(jam)).ok());
    EXPECT_STATUS(db.set("aa", bytes_of(tea)), BLITZDB_DUPLICATE);
    const index_info info = indexes(db)->at("items");
    EXPECT(info.keys == 2 && info.fields.at("look") == BLITZDB_FIELD_VECTOR);
    filters(db);

    query all = query("items").column("id").column("stock").column("name").column("price");
    EXPECT(question("items").ask(db)->size() == 2); // the names in 0.1.1
    EXPECT(all.page(0, 0).execute(db)->empty() && all.page(1, 5).execute(db)->size() == 1);
    const std::vector<datum> wanted{UINT64_MAX, std::int64_t{5}, "jam", 2.0};
    EXPECT(all.page(0, 5).nearest_to("look", bytes_of(jam.look), 1).execute(db)->at(0).columns == wanted);
    EXPECT(query("items").column("price", BLITZDB_COLUMN_SUM).execute(db)->at(0).columns[0] == datum(3.5));
    EXPECT(drop_index(db, "items").ok() && indexes(db)->empty());
    EXPECT_STATUS(all.execute(db).status(), BLITZDB_NOT_FOUND);
    EXPECT_STATUS(index_failures(db, "items").status(), BLITZDB_NOT_FOUND);

    EXPECT(create_index(db, "users", BLITZDB_TYPE_HASH,
                        {field("mail", BLITZDB_FIELD_WORD), field("age", BLITZDB_FIELD_NUMBER)})
               .ok());
    EXPECT(hash(db, "u").set("age", "old"));
    EXPECT(index_failures(db, "users")->at("mail") == 0 && index_failures(db, "users")->at("age") == 1);
}

/* A function that takes a keyspace cannot tell that it was given a batch or a transaction. */
static void scopes_as_keyspaces(keyspace db) {
    EXPECT(db.set("job", "x").ok());
    auto changes = db.begin_batch();
    keyspace &queued = *changes;
    EXPECT_STATUS(list(queued, "l").pop_front().status(), BLITZDB_INVALID);
    EXPECT_STATUS(get_and_del(queued, "job").status(), BLITZDB_INVALID);
    EXPECT(changes->commit().ok() && *list(db, "l").size() == 4 && db.exists("job").ok());

    auto transaction = db.begin_transaction({"h"});
    const keyspace &inside = *transaction;
    hash fields(inside, "h");
    EXPECT(*fields.get("a") == "1" && transaction->commit().ok());
    EXPECT_STATUS(fields.get("a").status(), BLITZDB_INVALID);
}

static void key_is_also_the_result(keyspace db) {
    std::string text(100, 'k');
    EXPECT(db.set(text, std::string(1000, 'v')).ok() && db.get(text, text).ok());
    EXPECT(text == std::string(1000, 'v'));
}

/* The lookups succeed although the allocator has no room for a copy of the value. */
static void lookups_do_not_copy_values() {
    static std::size_t size_max = SIZE_MAX;
    blitzdb_env env = *blitzdb_env_default();
    env.alloc = [](void *user, std::size_t size) {
        return size > size_max ? nullptr : blitzdb_env_default()->alloc(user, size);
    };
    env.realloc = [](void *user, void *memory, std::size_t size) {
        return size > size_max ? nullptr : blitzdb_env_default()->realloc(user, memory, size);
    };
    options how;
    how.env = &env;
    auto db = database::open(nullptr, how);
    hash fields(*db, "h");
    EXPECT(fields.set("large", std::string(1 << 20, 'v')));
    size_max = 1 << 16;
    EXPECT_STATUS(fields.get("large").status(), BLITZDB_NO_MEMORY);
    EXPECT(fields.exists("large").ok() && fields.expire_times({"large"})->at(0) == 0);
    EXPECT_STATUS(fields.exists("absent"), BLITZDB_NOT_FOUND);
}

int main() {
    for (auto test : {hashes, sets, sorted_sets, lists, streams, changed_while_iterated, calls_on_keys,
                      steps_and_their_ends, scopes_as_keyspaces, key_is_also_the_result}) {
        database db = in_memory();
        fill(*db.select(3));
        test(*db.select(3));
    }
    durable_and_closed();
    lookups_do_not_copy_values();
    keys_in_order(in_memory());
    queries(in_memory());
    return 0;
}
