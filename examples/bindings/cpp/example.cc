/* A first program with the C++ binding; docs/bindings.md quotes it, and a test runs it. */
#include <iostream>
#include <string>
#include <vector>

#include "blitzdb.hpp"
#include "blitzdb_collections.hpp"
#include "blitzdb_geo.hpp"
#include "blitzdb_queries.hpp"
#include "blitzdb_waits.hpp"

int main() {
    blitzdbpp::options how;
    how.background = BLITZDB_BACKGROUND_THREAD;
    auto db = blitzdbpp::database::open("data", how);
    if (!db) {
        std::cerr << db.status().text() << "\n";
        return 1;
    }
    if (auto status = db->set("greeting", "hello"); !status.ok())
        return 1;
    std::cout << *db->get("greeting") << " " << db->exists("nobody").name() << "\n";

    auto status = db->set("session:17", "alice", blitzdbpp::set_options().ttl(std::chrono::minutes(1)));
    if (db->set("lock", "me", blitzdbpp::set_options().if_absent()).code() == BLITZDB_CONDITION_FAILED)
        std::cout << "somebody else has it\n";
    std::cout << status.ok() << " " << *db->increment("visits") << "\n";

    // Many keys cost a fraction when they are asked for at once, and all are of one moment.
    const std::vector<std::string> keys = {"user:1", "user:2"}, names = {"ann", "bob"};
    status = db->mset(blitzdbpp::packed(keys), blitzdbpp::packed(names));
    if (auto found = db->mget(blitzdbpp::packed(keys)))
        std::cout << *(*found)[0] << " " << *(*found)[1] << "\n";
    for (const auto &[key, value, expire_at_ms] : db->scan("session:*"))
        std::cout << key << " " << value << " " << (expire_at_ms > 0) << "\n";

    // Others see both balances change, or none.
    status = db->set("from", "100");
    if (auto step = db->begin_transaction({"from", "to"})) {
        const int amount = 30, left = std::stoi(std::string(*step->get(0))) - amount;
        if (step->set(0, std::to_string(left)).ok() && step->set(1, std::to_string(amount)).ok())
            status = step->commit(); // without it nothing would change
    }
    std::cout << *db->get("from") << " " << *db->get("to") << "\n";

    // Use a key as a collection.
    blitzdbpp::sorted_set board(*db, "board");
    if (board.mset({{"ann", 10}, {"bob", 30}, {"eve", 20}}))
        for (const auto &[name, score] : board.items(blitzdbpp::range::scores(15, 99).reversed()))
            std::cout << name << " " << score << "\n";

    // Find keys by their contents.
    struct item {
        int stock;
    };
    status = create_index(*db, "items", BLITZDB_TYPE_STRING, {BLITZDBPP_MEMBER(item, stock)}, {"item:"});
    status = db->set("item:tea", blitzdbpp::bytes_of(item{3}));
    if (auto scarce = blitzdbpp::query("items").where(blitzdbpp::filter::range("stock", {}, 5)).execute(*db))
        std::cout << scarce->at(0).key << "\n";
    if (auto scarce = blitzdbpp::query("items").matching("@stock:[0 5]").execute(*db))
        std::cout << scarce->size() << "\n";

    // Positions, and a pop that waits for a member.
    blitzdbpp::geo towns(*db, "towns");
    if (towns.set("Bern", {7.45, 46.95}))
        std::cout << towns.search(blitzdbpp::area({7.4, 47}).circle(20000))->at(0).name << "\n";
    if (auto last = blitzdbpp::wait_pop_sorted(*db, {"board"}, std::chrono::seconds(5)))
        std::cout << last->items[0].first << "\n";
    return db->close().ok() ? 0 : 1;
}
