#include "queries_sqlite.h"

namespace bench {

static void check(int result) {
    if (result != SQLITE_OK)
        give_up(std::string("SQLite: ") + sqlite3_errstr(result));
}

Statement::Statement(sqlite3 *db, const std::string &text) {
    sqlite3_stmt *statement = nullptr;
    check(sqlite3_prepare_v3(db, text.c_str(), -1, SQLITE_PREPARE_PERSISTENT, &statement, nullptr));
    statement_.reset(statement, sqlite3_finalize);
}

void Statement::bind(const Item &item) const {
    sqlite3_stmt *statement = statement_.get();
    const int count = sqlite3_bind_parameter_count(statement);
    if (count >= 1)
        check(sqlite3_bind_int64(statement, 1, item.time));
    if (count >= 2)
        check(sqlite3_bind_text(statement, 2, item.user, -1, SQLITE_STATIC));
    if (count >= 5) {
        check(sqlite3_bind_int64(statement, 3, item.amount));
        check(sqlite3_bind_int64(statement, 4, item.region));
        check(sqlite3_bind_text(statement, 5, item.note, -1, SQLITE_STATIC));
    }
}

bool Statement::step() const {
    if (sqlite3_step(statement_.get()) == SQLITE_ROW)
        return true;
    check(sqlite3_reset(statement_.get())); // repeats the error of the step
    return false;
}

uint64_t Statement::ask(const Item &item, std::string_view columns, bool is_ordered) const {
    sqlite3_stmt *statement = statement_.get();
    Answer answer = {is_ordered};
    for (bind(item); step(); answer.end_row()) {
        for (int i = 0; i < static_cast<int>(columns.size()); i++) {
            if (columns[i] == 'n') {
                answer.add(sqlite3_column_int64(statement, i));
            } else {
                // SQLite need not add a terminating zero.
                const void *text = sqlite3_column_blob(statement, i);
                answer.add(digest(text, sqlite3_column_bytes(statement, i)));
            }
        }
    }
    return answer.rows;
}

uint64_t Statement::change(const Key &key, const Item *item) const {
    if (item != nullptr)
        bind(*item);
    check(
        sqlite3_bind_text(statement_.get(), item != nullptr ? 6 : 1, key.data(), sizeof key, SQLITE_STATIC));
    step();
    return sqlite3_changes(sqlite3_db_handle(statement_.get()));
}

Sqlite::Sqlite(bool has_rowids, uint64_t items) : name(has_rowids ? "SQLite" : "SQLite WITHOUT ROWID") {
    static const int configured = sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0);
    check(configured);
    sqlite3 *db = nullptr;
    check(sqlite3_open_v2(":memory:", &db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, nullptr));
    db_.reset(db, sqlite3_close);
    execute(
        "PRAGMA journal_mode = OFF; PRAGMA locking_mode = EXCLUSIVE; PRAGMA page_size = 16384;"
        "PRAGMA secure_delete = OFF; BEGIN;"
        "CREATE TABLE items (key TEXT PRIMARY KEY, time INT, user TEXT, amount INT, region INT, note TEXT)" +
        std::string(has_rowids ? "" : " WITHOUT ROWID"));
    const Statement insert = prepare(INSERT_ITEM);
    for (uint64_t i = 0; i < items; i++) {
        const Item item = item_of(i, items);
        insert.change(key_of(i), &item);
    }
    execute("CREATE INDEX by_time ON items (time); CREATE INDEX by_user ON items (user); ANALYZE; COMMIT");
}

void Sqlite::execute(const std::string &text) const {
    check(sqlite3_exec(db_.get(), text.c_str(), nullptr, nullptr, nullptr));
}

} // namespace bench
