#include "queries.h"

#include <algorithm>
#include <charconv>
#include <cstdio>

#include "measure.h"

namespace bench {
namespace {

void write_digits(uint64_t number, char *begin, char *end) {
    for (; end != begin; number /= 10)
        *--end = static_cast<char>('0' + number % 10);
}

blitzdb_element element_of(const char *name, std::string_view value) {
    return {name, std::strlen(name), value.data(), value.size(), 0, 0};
}

std::string_view text_of(int64_t number, char (&room)[20]) {
    return {room, static_cast<size_t>(std::to_chars(room, std::end(room), number).ptr - room)};
}

int take_row(void *user, const blitzdb_row *row) {
    Answer *answer = static_cast<Answer *>(user);
    if (row->key.size > 0)
        answer->add(digest(row->key.data, row->key.size));
    for (size_t i = 0; i < row->column_count; i++) {
        const blitzdb_datum &datum = row->columns[i];
        answer->add(datum.kind == BLITZDB_DATUM_BYTES ? digest(datum.bytes.data, datum.bytes.size)
                                                      : static_cast<int64_t>(datum.real));
    }
    answer->end_row();
    return 0;
}

struct Lane {
    const Runner *runner;
    std::vector<double> us = {}; // of an operation, round by round
    uint64_t answers = 0;
};

void run_round(Lane *lane, uint64_t round, uint64_t operations) {
    double began = now_seconds(true);
    lane->runner->begin();
    for (uint64_t i = 0; i < operations; i++)
        lane->answers = lane->answers * 31 + lane->runner->run(round * operations + i);
    lane->runner->end();
    lane->us.push_back((now_seconds(true) - began) * 1e6 / static_cast<double>(operations));
}

void print_row(const Race &race, const Lane &ours, const Lane *peer) {
    std::printf("| %-46s | %-7s | %10.3f |", race.name.c_str(), ours.runner->name.c_str(), median(ours.us));
    if (peer != nullptr) {
        std::vector<double> ratios;
        for (size_t i = 0; i < ours.us.size(); i++)
            ratios.push_back(peer->us[i] / ours.us[i]);
        std::printf(" %-21s | %10.3f | %8.3f |", peer->runner->name.c_str(), median(peer->us),
                    median(ratios));
        if (race.goal != 0)
            std::printf(" %g%s |", race.goal, median(ratios) < race.goal ? ", missed" : "");
    }
    std::puts("");
    std::fflush(stdout);
}

} // namespace

bool Wishes::has(const std::string &name) const {
    return std::count(parts.begin(), parts.end(), name) + std::count(stores.begin(), stores.end(), name) > 0;
}

std::vector<uint32_t> Wishes::types() const {
    std::vector<uint32_t> types;
    if (has("structs"))
        types.push_back(BLITZDB_TYPE_STRING);
    if (has("hashes"))
        types.push_back(BLITZDB_TYPE_HASH);
    return types;
}

Key key_of(uint64_t number) {
    uint32_t scattered = static_cast<uint32_t>(number) * 0x9E3779B1u; // both steps are one to one
    scattered = (scattered ^ scattered >> 15) * 0x85EBCA6Bu;
    Key key = {"item:"};
    write_digits(scattered, &key[5], key.data() + key.size());
    return key;
}

Item item_of(uint64_t seed, uint64_t items) {
    auto draw = [&](uint64_t field, uint64_t end) {
        return static_cast<int64_t>(mix(seed * 4 + field) % end);
    };
    Item item = {draw(0, items), draw(1, 10000), draw(2, REGIONS), "user-", "something else to keep"};
    write_digits(draw(3, items / ANSWER_ROWS), item.user + 5, item.user + 11);
    return item;
}

void must(blitzdb_status status) {
    if (status != BLITZDB_OK)
        give_up(std::string("BlitzDB: ") + blitzdb_status_text(status));
}

void create_index(blitzdb *db, uint32_t type, std::vector<blitzdb_field> fields) {
    for (blitzdb_field &field : fields)
        if (type == BLITZDB_TYPE_HASH && field.kind != BLITZDB_FIELD_VECTOR)
            field.format = field.offset = field.size = 0;
    const blitzdb_bytes prefix = {"item:", 5};
    blitzdb_index index = BLITZDB_INDEX_INIT;
    index.name = "items";
    index.type = type;
    index.flags = BLITZDB_INDEX_REPLACE;
    index.prefixes = &prefix;
    index.prefix_count = 1;
    index.fields = fields.data();
    index.field_count = fields.size();
    must(blitzdb_index_create(db, &index, nullptr));
}

Database::Database(uint32_t type, uint64_t items) : type_(type) {
    blitzdb *db = nullptr;
    must(blitzdb_open(nullptr, nullptr, &db));
    db_.reset(db, blitzdb_close);
    fill(items);
}

void Database::fill(uint64_t items) const {
    for (uint64_t i = 0; i < items; i++)
        put(key_of(i), item_of(i, items));
}

void Database::put(const Key &key, const Item &item) const {
    if (type_ == BLITZDB_TYPE_STRING)
        return must(blitzdb_set(*this, key.data(), key.size(), &item, sizeof item));
    char rooms[3][20];
    const blitzdb_element fields[] = {element_of("time", text_of(item.time, rooms[0])),
                                      element_of("amount", text_of(item.amount, rooms[1])),
                                      element_of("region", text_of(item.region, rooms[2])),
                                      element_of("user", item.user), element_of("note", item.note)};
    must(blitzdb_collection_add(*this, key.data(), key.size(), type_, std::size(fields), fields, 0, nullptr));
}

uint64_t Database::ask(blitzdb_query query, bool is_ordered) const {
    Answer answer = {is_ordered};
    query.index = "items";
    must(blitzdb_query_execute(*this, &query, take_row, &answer));
    return answer.rows;
}

double Database::memory_bytes() const {
    blitzdb_stats_info stats = BLITZDB_STATS_INFO_INIT;
    must(blitzdb_stats(*this, &stats));
    return static_cast<double>(stats.memory_bytes);
}

void run_race(const Wishes &wishes, const Race &race) {
    if (race.name.find(wishes.rows) == std::string::npos)
        return;
    std::vector<Lane> lanes;
    for (const auto *side : {&race.ours, &race.peers})
        for (const Runner &runner : *side)
            lanes.push_back({&runner});
    for (uint64_t round = 0; round < wishes.rounds; round++)
        for (size_t i = 0; i < lanes.size(); i++)
            run_round(&lanes[(round + i) % lanes.size()], round, race.operations);
    for (const Lane &lane : lanes)
        if (lane.answers != lanes[0].answers)
            give_up(race.name + ": " + lanes[0].runner->name + " and " + lane.runner->name + " disagree");
    auto fastest = std::min_element(lanes.begin() + race.ours.size(), lanes.end(),
                                    [](const Lane &a, const Lane &b) { return median(a.us) < median(b.us); });
    for (size_t i = 0; i < race.ours.size(); i++)
        print_row(race, lanes[i], race.peers.empty() ? nullptr : &*fastest);
    if (race.ours.empty())
        for (const Lane &lane : lanes)
            print_row(race, lane, nullptr);
}

} // namespace bench
