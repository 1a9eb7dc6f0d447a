#include <cstdlib>
#include <filesystem>

#include <sqlite3.h>
#include <xapian.h>

#include "measure.h"
#include "text.h"

namespace bench {
namespace {

class Fts5 : public WritableTextEngine {
  public:
    explicit Fts5(const Texts &texts) {
        sqlite3 *db = nullptr;
        const int result =
            sqlite3_open_v2(":memory:", &db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, nullptr);
        db_.reset(db, sqlite3_close_v2);
        check(result);
        execute("PRAGMA journal_mode = OFF; CREATE VIRTUAL TABLE t USING fts5(x, content = ''); BEGIN");
        insert_ = prepare("INSERT INTO t (rowid, x) VALUES (?1, ?2)");
        delete_ = prepare("INSERT INTO t (t, rowid, x) VALUES ('delete', ?1, ?2)");
        search_ = prepare("SELECT rowid, bm25(t) AS score FROM t WHERE t MATCH ?2 ORDER BY score LIMIT ?1");
        count_ = prepare("SELECT count(*) FROM t WHERE t MATCH ?2");
        const double began = now_seconds(true);
        for (uint64_t i = 0; i < texts.size(); i++)
            step(bind(insert_, i, texts[i]));
        execute("INSERT INTO t (t) VALUES ('optimize'); COMMIT");
        build_seconds = now_seconds(true) - began;
        execute("VACUUM; BEGIN");
        index_bytes = static_cast<double>(
            number(prepare("SELECT page_count * page_size FROM pragma_page_count, pragma_page_size").get()));
    }

    Ranking search(const TextQuery &query, uint64_t limit, bool counts) override {
        std::string text;
        for (const std::string &word : query.words)
            text += (text.empty() ? "" : query.kind == "or" ? " OR " : " ") + word;
        Ranking ranking;
        for (sqlite3_stmt *rows = bind(search_, limit, text); step(rows);)
            ranking.hits.push_back(
                {static_cast<uint64_t>(sqlite3_column_int64(rows, 0)), -sqlite3_column_double(rows, 1)});
        if (counts)
            ranking.matches = number(bind(count_, 0, text));
        return ranking;
    }

    void replace(uint64_t number, const std::string &before, const std::string &after) override {
        remove(number, before);
        step(bind(insert_, number, after));
    }

    void remove(uint64_t number, const std::string &before) override {
        step(bind(delete_, number, before));
    }

    void commit() override {
        execute("COMMIT; BEGIN");
    }

  private:
    using Statement = std::shared_ptr<sqlite3_stmt>;

    void check(int result) const {
        if (result != SQLITE_OK)
            give_up(std::string("SQLite: ") + sqlite3_errmsg(db_.get()));
    }

    void execute(const char *text) const {
        check(sqlite3_exec(db_.get(), text, nullptr, nullptr, nullptr));
    }

    Statement prepare(const char *text) const {
        sqlite3_stmt *statement = nullptr;
        check(sqlite3_prepare_v2(db_.get(), text, -1, &statement, nullptr));
        return {statement, sqlite3_finalize};
    }

    sqlite3_stmt *bind(const Statement &statement, uint64_t number, const std::string &text) const {
        check(sqlite3_bind_int64(statement.get(), 1, static_cast<int64_t>(number)));
        check(sqlite3_bind_text64(statement.get(), 2, text.data(), text.size(), SQLITE_STATIC, SQLITE_UTF8));
        return statement.get();
    }

    bool step(sqlite3_stmt *statement) const {
        if (sqlite3_step(statement) == SQLITE_ROW)
            return true;
        check(sqlite3_reset(statement)); // It repeats the error of the step.
        return false;
    }

    uint64_t number(sqlite3_stmt *statement) const {
        uint64_t result = 0;
        while (step(statement))
            result = static_cast<uint64_t>(sqlite3_column_int64(statement, 0));
        return result;
    }

    std::shared_ptr<sqlite3> db_;
    Statement insert_, delete_, search_, count_;
};

class XapianEngine : public TextEngine {
  public:
    explicit XapianEngine(const Texts &texts) {
        std::string folder = std::filesystem::temp_directory_path() / "bench_text.XXXXXX";
        if (mkdtemp(folder.data()) == nullptr)
            give_up("cannot create " + folder);
        build(texts, folder + "/built").compact(folder + "/compact");
        for (const auto &file : std::filesystem::directory_iterator(folder + "/compact"))
            index_bytes += static_cast<double>(file.file_size());
        enquire_ = std::make_unique<Xapian::Enquire>(Xapian::Database(folder + "/compact"));
        enquire_->set_weighting_scheme(Xapian::BM25Weight(1.2, 0, 1, 0.75, 0.5));
        size_ = static_cast<Xapian::doccount>(texts.size());
        std::filesystem::remove_all(folder); // The open files remain readable.
    }

    Ranking search(const TextQuery &query, uint64_t limit, bool counts) override {
        enquire_->set_query(Xapian::Query(query.kind == "or" ? Xapian::Query::OP_OR : Xapian::Query::OP_AND,
                                          query.words.begin(), query.words.end()));
        const Xapian::MSet best =
            enquire_->get_mset(0, static_cast<Xapian::doccount>(limit), counts ? size_ : 0);
        Ranking ranking = {{}, best.get_matches_estimated()};
        for (const Xapian::docid id : best)
            ranking.hits.push_back({id - 1, 0});
        return ranking;
    }

  private:
    Xapian::WritableDatabase build(const Texts &texts, const std::string &path) {
        const double began = now_seconds(true);
        Xapian::WritableDatabase db(path, Xapian::DB_CREATE | Xapian::DB_NO_SYNC | Xapian::DB_NO_TERMLIST);
        Xapian::TermGenerator generator;
        for (const std::string &text : texts) {
            const Xapian::Document document;
            generator.set_document(document);
            generator.index_text(text);
            db.add_document(document);
        }
        db.commit();
        build_seconds = now_seconds(true) - began;
        return db;
    }

    std::unique_ptr<Xapian::Enquire> enquire_;
    Xapian::doccount size_ = 0;
};

} // namespace

std::unique_ptr<WritableTextEngine> open_text_fts5(const Texts &texts) {
    return std::make_unique<Fts5>(texts);
}

std::unique_ptr<TextEngine> open_text_xapian(const Texts &texts) {
    return std::make_unique<XapianEngine>(texts);
}

std::string text_peer_versions() {
    return std::string("Xapian ") + Xapian::version_string() + ", SQLite " + sqlite3_libversion();
}

} // namespace bench
