// Measures JSON documents beside SQLite's JSONB, on Debian's package records, and then the cost of small
// calls on large documents. Times are medians of processor time. SQLite must be 3.45 or later.
//
// By key, both sides find the document and store the result. Without a key, BlitzDB still stores the result
// in its value, while SQLite's result is dropped. Only BlitzDB checks UTF-8, decodes escapes and numbers, and
// removes repeated names when it parses.
//
// usage: apt-cache dumpavail | bench_json [RECORDS]
#include <algorithm>
#include <cstring>
#include <functional>
#include <iostream>
#include <random>
#include <string>
#include <vector>

#include <filesystem>
#include <sqlite3.h>
#include <unistd.h>

#include <blitzdb/blitzdb.h>
#include <blitzdb/json.h>

#include "measure.h"

namespace {

constexpr int ROUNDS = 7;

struct Record {
    std::string key, text;
};

using Work = std::function<void(size_t index, int round)>;

void require(bool holds, const char *what) {
    if (!holds) {
        std::fprintf(stderr, "bench_json: %s failed\n", what);
        std::exit(1);
    }
}

std::string quoted(const std::string &text) {
    std::string result = "\"";
    for (char c : text)
        result += c == '"' || c == '\\' ? std::string{'\\', c}
                  : c == '\n'           ? "\\n"
                  : c == '\t'           ? "\\t"
                                        : std::string{c};
    return result + '"';
}

// Turns each record into an object. Sizes are numbers, and all other fields are strings.
std::vector<Record> read_records(size_t limit) {
    std::vector<Record> records;
    std::vector<std::pair<std::string, std::string>> fields;
    for (std::string line; records.size() < limit && std::getline(std::cin, line);) {
        if (!line.empty() && line[0] == ' ' && !fields.empty()) {
            fields.back().second += '\n' + line.substr(1);
        } else if (const size_t colon = line.find(": "); colon != std::string::npos) {
            fields.emplace_back(line.substr(0, colon), line.substr(colon + 2));
        } else if (line.empty() && !fields.empty()) {
            std::string text;
            for (const auto &[name, value] : fields)
                text += (text.empty() ? "{" : ",") + quoted(name) + ":" +
                        (name == "Size" || name == "Installed-Size" ? value : quoted(value));
            records.push_back({"package:" + std::to_string(records.size()), text + "}"});
            fields.clear();
        }
    }
    require(!records.empty(), "reading the output of apt-cache dumpavail");
    return records;
}

// Runs the works in turn, round after round, and returns the median microseconds of one call of each.
std::vector<double> time_all(size_t count, const std::vector<Work> &works) {
    std::vector<std::vector<double>> samples(works.size());
    for (int round = 0; round < ROUNDS; round++) {
        for (size_t w = 0; w < works.size(); w++) {
            const double begin = bench::now_seconds(true);
            for (size_t i = 0; i < count; i++)
                works[w](i, round);
            samples[w].push_back((bench::now_seconds(true) - begin) * 1e6 / static_cast<double>(count));
        }
    }
    std::vector<double> medians;
    for (const auto &sample : samples)
        medians.push_back(bench::median(sample));
    return medians;
}

class Statement {
  public:
    Statement(sqlite3 *db, const char *sql) {
        require(sqlite3_prepare_v2(db, sql, -1, &statement_, nullptr) == SQLITE_OK, sql);
    }
    Statement(const Statement &) = delete;
    ~Statement() {
        sqlite3_finalize(statement_);
    }
    Statement &text(int position, const std::string &value) {
        sqlite3_bind_text(statement_, position, value.data(), static_cast<int>(value.size()), SQLITE_STATIC);
        return *this;
    }
    Statement &blob(int position, const std::string &value) {
        sqlite3_bind_blob(statement_, position, value.data(), static_cast<int>(value.size()), SQLITE_STATIC);
        return *this;
    }
    // Runs the statement. If `result` is given, it receives the first column.
    void run(std::string *result = nullptr) {
        const int status = sqlite3_step(statement_);
        require(status == SQLITE_ROW || status == SQLITE_DONE, sqlite3_sql(statement_));
        if (result != nullptr) {
            const void *data = sqlite3_column_blob(statement_, 0);
            result->assign(static_cast<const char *>(data),
                           static_cast<size_t>(sqlite3_column_bytes(statement_, 0)));
        }
        sqlite3_reset(statement_);
    }

  private:
    sqlite3_stmt *statement_ = nullptr;
};

void set(blitzdb *db, const std::string &key, const char *path, const std::string &json) {
    require(blitzdb_json_set(db, key.data(), key.size(), path, json.data(), json.size(), nullptr) ==
                BLITZDB_OK,
            path);
}

void get(blitzdb *db, const std::string &key, const char *path, bool is_string) {
    static char buffer[1 << 20];
    require((is_string ? blitzdb_json_get_string : blitzdb_json_get)(db, key.data(), key.size(), path, buffer,
                                                                     sizeof buffer, nullptr) == BLITZDB_OK,
            path);
}

double memory_of(blitzdb *db) {
    blitzdb_stats_info stats = BLITZDB_STATS_INFO_INIT;
    require(blitzdb_stats(db, &stats) == BLITZDB_OK, "blitzdb_stats");
    return static_cast<double>(stats.memory_bytes);
}

// Prints the figures of BlitzDB and SQLite by key, and then those of both without a key.
void print_row(const char *name, const std::vector<double> &figures) {
    std::printf("| %s | %.2f | %.2f | %.2f | %.2f | %.2f | %.2f |\n", name, figures[0], figures[1],
                figures[0] / figures[1], figures[2], figures[3], figures[2] / figures[3]);
}

// Both databases with the same records. Each record is also kept without a key, as a value and as a blob.
struct Contest {
    std::vector<Record> records;
    std::vector<blitzdb_value *> values;
    std::vector<std::string> blobs;
    blitzdb *db = nullptr;
    sqlite3 *sqlite = nullptr;

    blitzdb *value(size_t index) const {
        return blitzdb_value_handle(values[index]);
    }
};

// Makes the documents without keys, and returns the bytes of BlitzDB's and of SQLite's.
std::pair<double, double> fill_keyless(Contest &c) {
    Statement encode(c.sqlite, "select jsonb(?)");
    blitzdb_json_request request = BLITZDB_JSON_REQUEST_INIT;
    request.operation = BLITZDB_JSON_MEMORY;
    const blitzdb_json_fn add = [](void *sum, const blitzdb_json_value *value) {
        *static_cast<double *>(sum) += static_cast<double>(value->result);
        return 0;
    };
    std::pair<double, double> bytes;
    for (size_t i = 0; i < c.records.size(); i++) {
        require(blitzdb_value_create(c.db, &c.values.emplace_back()) == BLITZDB_OK, "blitzdb_value_create");
        set(c.value(i), "", "$", c.records[i].text);
        require(blitzdb_json_read(c.value(i), "", 0, &request, add, &bytes.first, nullptr) == BLITZDB_OK,
                "blitzdb_json_read");
    }
    for (const Record &record : c.records) {
        encode.text(1, record.text).run(&c.blobs.emplace_back());
        bytes.second += static_cast<double>(c.blobs.back().size());
    }
    return bytes;
}

void fill(Contest &c) {
    require(blitzdb_open(nullptr, nullptr, &c.db) == BLITZDB_OK, "blitzdb_open");
    require(sqlite3_open_v2(":memory:", &c.sqlite, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, nullptr) ==
                SQLITE_OK,
            "sqlite3_open");
    Statement(c.sqlite, "create table docs (key text primary key, doc blob)").run();
    Statement(c.sqlite, "begin").run(); // SQLite does not pay for a commit in any of the calls.
    Statement insert(c.sqlite, "insert into docs values (?, jsonb(?))");
    double text_bytes = 0;
    for (const Record &record : c.records) {
        set(c.db, record.key, "$", record.text);
        insert.text(1, record.key).text(2, record.text).run();
        text_bytes += static_cast<double>(record.text.size());
    }
    std::string table_bytes;
    Statement(c.sqlite, "select page_count * page_size from pragma_page_count, pragma_page_size")
        .run(&table_bytes);
    const double count = static_cast<double>(c.records.size()), db_bytes = memory_of(c.db);
    const auto [value_bytes, blob_bytes] = fill_keyless(c);
    std::printf("%zu records of %.0f bytes, SQLite %s, all in memory.\n\n"
                "| | BlitzDB by key | SQLite by key | ratio | BlitzDB value | SQLite blob | ratio |\n"
                "|---|---|---|---|---|---|---|\n",
                c.records.size(), text_bytes / count, sqlite3_libversion());
    print_row("bytes",
              {db_bytes / count, std::stod(table_bytes) / count, value_bytes / count, blob_bytes / count});
}

void compare_reads(Contest &c, const char *name, const char *path, std::string expression) {
    const auto &records = c.records;
    const bool is_string = path[1] != '\0';
    std::string result;
    Statement from_table(c.sqlite, ("select " + expression + " from docs where key = ?").c_str());
    Statement from_blob(c.sqlite, ("select " + expression.replace(expression.find("doc"), 3, "?")).c_str());
    print_row(name, time_all(records.size(),
                             {[&](size_t i, int) { get(c.db, records[i].key, path, is_string); },
                              [&](size_t i, int) { from_table.text(1, records[i].key).run(&result); },
                              [&](size_t i, int) { get(c.value(i), "", path, is_string); },
                              [&](size_t i, int) { from_blob.blob(1, c.blobs[i]).run(&result); }}));
}

void compare(Contest &c) {
    const auto &records = c.records;
    const std::string priorities[] = {"\"extra\"", "\"standard\""}, bare[] = {"extra", "standard"};
    Statement store(c.sqlite, "update docs set doc = jsonb(?2) where key = ?1"),
        parse(c.sqlite, "select jsonb(?)");
    // Without a key, each side parses into one document, which replaces the previous one.
    print_row("parse, us",
              time_all(records.size(),
                       {[&](size_t i, int) { set(c.db, records[i].key, "$", records[i].text); },
                        [&](size_t i, int) { store.text(1, records[i].key).text(2, records[i].text).run(); },
                        [&](size_t i, int) { set(c.value(records.size() - 1), "", "$", records[i].text); },
                        [&](size_t i, int) { parse.text(1, records[i].text).run(); }}));
    compare_reads(c, "print, us", "$", "json(doc)");
    compare_reads(c, "read one field, us", "$.Priority", "doc ->> '$.Priority'");
    Statement update(c.sqlite, "update docs set doc = jsonb_set(doc, '$.Priority', ?2) where key = ?1");
    Statement change(c.sqlite, "select jsonb_set(?, '$.Priority', ?)");
    print_row("change one field, us",
              time_all(records.size(),
                       {[&](size_t i, int r) { set(c.db, records[i].key, "$.Priority", priorities[r % 2]); },
                        [&](size_t i, int r) { update.text(1, records[i].key).text(2, bare[r % 2]).run(); },
                        [&](size_t i, int r) { set(c.value(i), "", "$.Priority", priorities[r % 2]); },
                        [&](size_t i, int r) { change.blob(1, c.blobs[i]).text(2, bare[r % 2]).run(); }}));
}

void append(blitzdb *db, unsigned operation, const char *path, const char *json) {
    blitzdb_element value = {};
    blitzdb_json_request request = BLITZDB_JSON_REQUEST_INIT;
    value.data = json;
    value.size = std::strlen(json);
    request.operation = operation;
    request.path = path;
    request.path_size = std::strlen(path);
    request.count = 1;
    request.values = &value;
    require(blitzdb_json_update(db, "doc", 3, &request, nullptr, nullptr, nullptr) == BLITZDB_OK, path);
}

// Prints the time of a call, and the most bytes that one call logs.
void print_cost(blitzdb *db, const char *name, size_t bytes, const Work &work) {
    uint64_t logged = 0;
    const double time = time_all(1000, {[&](size_t i, int round) {
                                     const uint64_t before = blitzdb_log_position(db);
                                     work(i, round);
                                     logged = std::max(logged, blitzdb_log_position(db) - before);
                                 }})[0];
    std::printf("| %s | %.1f | %.2f | %llu |\n", name, static_cast<double>(bytes) / 1e6, time,
                static_cast<unsigned long long>(logged));
}

// Measures calls at random places of a document that consists of `count` children with this text.
void measure_container(blitzdb *db, const char *name, bool is_object, size_t count,
                       const std::function<std::string(size_t)> &child, const char *field) {
    std::string text;
    std::vector<std::string> paths;
    std::mt19937 random(1);
    for (size_t i = 0; i < count; i++)
        text += (i > 0       ? ","
                 : is_object ? "{"
                             : "[") +
                (is_object ? "\"n" + std::to_string(i) + "\":" : "") + child(i);
    set(db, "doc", "$", text += is_object ? "}" : "]");
    for (size_t i = 0; i < 1000; i++)
        paths.push_back((is_object ? "$.n" : "$[") + std::to_string(random() % count) +
                        (is_object ? "" : "]") + field);
    const auto row = [&](const char *call, const Work &work) {
        print_cost(db, (std::string(call) + name).c_str(), text.size(), work);
    };
    row(
        "read in ", [&](size_t i, int) { get(db, "doc", paths[i].c_str(), false); });
    row(
        "change in ",
        [&](size_t i, int round) {
            set(db, "doc", paths[i].c_str(), std::to_string(1000 * round + static_cast<int>(i)));
        });
    row("append to ", [&](size_t i, int round) {
        if (is_object)
            set(db, "doc", ("$.m" + std::to_string(1000 * round + static_cast<int>(i))).c_str(), "1");
        else
            append(db, BLITZDB_JSON_APPEND, "$", "1");
    });
}

void measure_large(const std::vector<Record> &records) {
    std::string folder = std::filesystem::temp_directory_path() / "bench_json.XXXXXX";
    blitzdb *db = nullptr;
    require(mkdtemp(folder.data()) != nullptr && blitzdb_open(folder.c_str(), nullptr, &db) == BLITZDB_OK,
            "blitzdb_open");
    std::printf("\n| call, with the log | MB | us | most log bytes |\n|---|---|---|---|\n");
    for (const size_t scale : {size_t{1}, size_t{10}}) {
        const auto number = [](size_t i) { return std::to_string(i * 7919); };
        measure_container(
            db, "an array of records", false, 1100 * scale,
            [&](size_t i) { return records[i % records.size()].text; }, ".Size");
        measure_container(db, "a flat array", false, 100000 * scale, number, "");
        measure_container(db, "a flat object", true, 50000 * scale, number, "");
        set(db, "doc", "$", quoted(std::string(1000000 * scale, 'x')));
        print_cost(db, "append to a string", 1000000 * scale,
                   [&](size_t, int) { append(db, BLITZDB_JSON_CONCAT, "$", "\"some text\""); });
    }
    blitzdb_close(db);
    std::filesystem::remove_all(folder);
}

} // namespace

int main(int argc, char **argv) {
    require(sqlite3_libversion_number() >= 3045000, "finding SQLite 3.45 or later (set LD_LIBRARY_PATH)");
    Contest contest;
    contest.records = read_records(argc > 1 ? std::stoul(argv[1]) : SIZE_MAX);
    fill(contest);
    compare(contest);
    for (blitzdb_value *value : contest.values)
        blitzdb_value_destroy(value);
    blitzdb_close(contest.db);
    sqlite3_close(contest.sqlite);
    measure_large(contest.records);
    return 0;
}
