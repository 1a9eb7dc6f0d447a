/* JSON documents and ranked search. test_operations.cc runs these tests, which saves compiling another
 * program. */
#ifndef BLITZDB_TEST_DOCUMENTS_HPP
#define BLITZDB_TEST_DOCUMENTS_HPP

#include "blitzdb_json.hpp"
#include "blitzdb_queries.hpp"
#include "expect.hpp"

namespace documents {

using namespace blitzdbpp;
using texts = std::vector<std::string>;

inline const char SHOP[] = R"({"name":"a\"b","open":true,"items":[{"n":1},{"n":2.5},{"n":"x"}]})";

inline void reads(keyspace db) {
    blitzdb_json_error error{};
    json shop(db, "shop", &error);
    EXPECT(shop.set("$", SHOP).ok() && *shop.get() == SHOP && *shop.get_string("$.name") == "a\"b");
    EXPECT(*shop.get_all("$..n") == (texts{"1", "2.5", "\"x\""}) &&
           *shop.names() == (texts{"name", "open", "items"}));
    EXPECT(*shop.get_integer("$..n") == 1 && *shop.get_number("$.items[1].n") == 2.5);
    EXPECT(*shop.type("$.open") == BLITZDB_JSON_BOOLEAN && *shop.length("$.items") == 3);
    EXPECT(*shop.find("$.items", R"({"n":2.5})") == 1 && *shop.find("$.items", "9") == -1);
    EXPECT_STATUS(shop.get("$.no").status(), BLITZDB_NOT_FOUND);
    EXPECT_STATUS(shop.get_string("$.open").status(), BLITZDB_WRONG_TYPE);
    EXPECT_STATUS(shop.names("$.items").status(), BLITZDB_WRONG_TYPE);
    EXPECT_STATUS(shop.set("$", "[1,]"), BLITZDB_INVALID);
    EXPECT(error.offset == 3 && *shop.get() == SHOP);
}

inline void writes(keyspace db) {
    json shop(db, "shop");
    EXPECT(shop.set("$", SHOP).ok() && *shop.increment("$..n") == "2" &&
           *shop.multiply("$.items[1].n", "2") == "7.0");
    EXPECT(!*shop.toggle("$.open") && *shop.toggle("$.open") && *shop.concat("$..n", "\"y\"") == 2);
    EXPECT(shop.set("$.a", "[]", BLITZDB_ONLY_NEW).ok());
    EXPECT_STATUS(shop.set("$.a", "1", BLITZDB_ONLY_NEW), BLITZDB_CONDITION_FAILED);
    EXPECT_STATUS(shop.pop("$.a").status(), BLITZDB_NOT_FOUND);
    EXPECT_STATUS(shop.increment("$.name").status(), BLITZDB_WRONG_TYPE);
    EXPECT(*shop.append("$.a", {"1", "2"}) == 2 && *shop.insert("$.a", 0, {"null", "[3]"}) == 4 &&
           *shop.trim("$.a", 1, -1) == 3);
    EXPECT(*shop.pop("$.a", 0) == "[3]" && *shop.clear("$.a") == 1 && *shop.del("$..n") == 3);
    EXPECT(shop.merge("$", R"({"name":null,"items":null})").ok());
    auto later = db.begin_batch();
    EXPECT(json(*later, "shop").append("$.a", {"5"}));
    EXPECT_STATUS(json(*later, "shop").pop("$.a").status(), BLITZDB_INVALID);
    EXPECT(later->commit().ok() && *shop.get() == R"({"open":true,"a":[5]})");
}

/** A stemmer that removes a final s. */
inline blitzdb_status singular(void *, const char *, const char *word, std::size_t size, char *stem_out,
                               std::size_t *stem_size) {
    *stem_size = std::min(*stem_size, size - (size > 1 && word[size - 1] == 's'));
    std::memcpy(stem_out, word, *stem_size);
    return BLITZDB_OK;
}

inline void create_books(const keyspace &db) {
    const std::vector<blitzdb_field> fields = {
        field("title", BLITZDB_FIELD_TEXT).from("$.title"), field("text", BLITZDB_FIELD_TEXT).from("$.text"),
        field("year", BLITZDB_FIELD_NUMBER).from("$.year"),
        field::vector("v", 2, BLITZDB_METRIC_L2, BLITZDB_FIELD_APPROXIMATE).from("$.v")};
    EXPECT(json(db, "1").set("$", R"({"title":"Home","text":"a dog","year":1990,"v":[0,0]})").ok());
    EXPECT(json(db, "2").set("$", R"({"title":"Dogs","text":"she walked","year":2000,"v":[3,4]})").ok());
    EXPECT(json(db, "3").set("$", R"({"title":"Dog","year":1800,"v":[3,3]})").ok());
    EXPECT_STATUS(create_index(db, "books", BLITZDB_TYPE_JSON, fields, {}, {0, {{"titel", 5}}}),
                  BLITZDB_INVALID);
    EXPECT(create_index(db, "books", BLITZDB_TYPE_JSON, fields, {},
                        {0, {{"title", 5}}, "english", "@year > 1900"})
               .ok());
}

inline void ranked_search() {
    options how;
    how.stem = singular;
    auto db = database::open(nullptr, how);
    create_books(*db);
    const auto keys = [&](const query &asked) {
        std::string all;
        const auto rows = asked.execute(*db);
        for (const query::row &row : *rows)
            all += row.key;
        return all;
    };
    const auto passing = [&](const filter &which) { return keys(query("books").where(which)); };
    const filter in_title = filter::equal("title", "dog"), in_text = filter::equal("text", "dog");
    EXPECT(passing(in_title || in_text) == "21" &&
           passing(in_title || in_text.weighted(3).weighted(3)) == "12");
    EXPECT(passing(in_title.optional()) == "21" &&
           passing(filter::equal("title", "dog", BLITZDB_FILTER_VERBATIM)).empty());
    EXPECT(passing(filter::fuzzy("title", "digs")) == "2" &&
           passing(filter::pattern("text", "*lk?d")) == "2");
    EXPECT(keys(query("books").matching("dog", 0, BLITZDB_SEARCH_VERBATIM)) == "1");
    const float near[] = {3, 3};
    EXPECT(keys(query("books").nearest_to("v", bytes_of(near), 5)) == "21");
    query marked("books");
    marked.where(in_title)
        .marking("[", "]")
        .column("title", BLITZDB_COLUMN_HIGHLIGHT)
        .column(nullptr, BLITZDB_COLUMN_SCORE);
    marked.scorer = BLITZDB_SCORER_DISMAX;
    EXPECT(marked.execute(*db)->at(0).columns == (std::vector<datum>{"[Dogs]", 5.0}));
}

} // namespace documents

#endif
