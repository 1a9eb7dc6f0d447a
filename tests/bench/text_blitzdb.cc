#include <charconv>

#include <blitzdb/blitzdb.h>
#include <blitzdb/filters.h>

#include "measure.h"
#include "text.h"

namespace bench {
namespace {

void check(blitzdb_status status, const char *reason = "") {
    if (status != BLITZDB_OK)
        give_up(std::string("BlitzDB: ") + blitzdb_status_text(status) + " " + reason);
}

std::string key_of(uint64_t number) {
    return "d:" + std::to_string(number);
}

int add_hit(void *user, const blitzdb_row *row) {
    const char *key = static_cast<const char *>(row->key.data);
    Hit hit = {0, 0};
    std::from_chars(key + 2, key + row->key.size, hit.text);
    static_cast<Ranking *>(user)->hits.push_back(hit);
    return 0;
}

void read_memory(void *user, const blitzdb_index_info *info) {
    *static_cast<double *>(user) = static_cast<double>(info->memory_bytes);
}

class Blitzdb : public WritableTextEngine {
  public:
    explicit Blitzdb(const Texts &texts) {
        check(blitzdb_open(nullptr, nullptr, &db_));
        for (uint64_t i = 0; i < texts.size(); i++)
            Blitzdb::replace(i, "", texts[i]);
        const blitzdb_field field = {"text", BLITZDB_FIELD_TEXT, 0, 0, 0, 0, 0, nullptr};
        blitzdb_index index = BLITZDB_INDEX_INIT;
        index.name = "texts";
        index.type = BLITZDB_TYPE_HASH;
        index.fields = &field;
        index.field_count = 1;
        const double began = now_seconds(true);
        check(blitzdb_index_create(db_, &index, nullptr));
        build_seconds = now_seconds(true) - began;
        check(blitzdb_index_describe(db_, "texts", read_memory, &index_bytes));
    }

    ~Blitzdb() override {
        check(blitzdb_close(db_));
    }

    Ranking search(const TextQuery &wanted, uint64_t limit, bool counts) override {
        std::vector<blitzdb_filter> parts;
        for (const std::string &word : wanted.words)
            parts.push_back(blitzdb_filter_equal("text", blitzdb_datum_bytes(word.data(), word.size())));
        blitzdb_filter all = {};
        all.test = wanted.kind == "or" ? BLITZDB_TEST_OR : BLITZDB_TEST_AND;
        all.parts = parts.data();
        all.part_count = parts.size();
        Ranking ranking;
        blitzdb_error error;
        blitzdb_query query = BLITZDB_QUERY_INIT;
        query.index = "texts";
        query.filter = parts.size() == 1 ? parts.data() : &all;
        query.flags = BLITZDB_QUERY_RANKED;
        query.limit = limit;
        query.total_out = counts ? &ranking.matches : nullptr;
        query.error = &error;
        check(blitzdb_query_execute(db_, &query, add_hit, &ranking), error.text);
        return ranking;
    }

    void replace(uint64_t number, const std::string &, const std::string &after) override {
        const std::string key = key_of(number);
        check(blitzdb_hash_set(db_, key.data(), key.size(), "text", 4, after.data(), after.size()));
    }

    void remove(uint64_t number, const std::string &) override {
        const std::string key = key_of(number);
        check(blitzdb_del(db_, key.data(), key.size()));
    }

  private:
    blitzdb *db_ = nullptr;
};

} // namespace

std::unique_ptr<WritableTextEngine> open_text_blitzdb(const Texts &texts) {
    return std::make_unique<Blitzdb>(texts);
}

} // namespace bench
