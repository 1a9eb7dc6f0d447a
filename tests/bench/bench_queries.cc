// Compares ordered keys with LMDB, indexes with SQLite, and nearest-vector search with the memory bandwidth.
#include <algorithm>

#include <lmdb.h>
#include <sqlite3.h>

#include "options.h"
#include "queries.h"

using namespace bench;

static const char HELP[] = R"(usage: bench_queries [OPTION VALUE]...
  --parts LIST   of order,queries,aggregates,writes,plain,memory,vectors; all
  --stores LIST  of structs,hashes,peers; all
  --rows TEXT    only the races that have this in their names
  --items N      1000000; a tenth as many vectors
  --rounds N     5
  --before FILE  an earlier libblitzdb.so, for the part plain
)";

static std::vector<std::string> choose(const Options &options, const std::vector<std::string> &known) {
    for (const std::string &name : options.list())
        if (std::count(known.begin(), known.end(), name) == 0)
            options.refuse("names that --help lists");
    return options.list();
}

static Wishes read_wishes(Options options) {
    Wishes wishes;
    while (options.next())
        if (options.name() == "--parts")
            wishes.parts = choose(options, Wishes().parts);
        else if (options.name() == "--stores")
            wishes.stores = choose(options, Wishes().stores);
        else if (options.name() == "--rows")
            wishes.rows = options.value();
        else if (options.name() == "--items")
            wishes.items = options.number(1000, 100000000);
        else if (options.name() == "--rounds")
            wishes.rounds = options.number(1, 1000);
        else if (options.name() == "--before")
            wishes.before = options.value();
        else
            options.refuse_name();
    return wishes;
}

int main(int count, char **words) {
    const Wishes wishes = read_wishes(Options(count, words, HELP));
    std::printf("%s items; processor time of one thread, medians of %s rounds. SQLite %s, %s.\n\n",
                std::to_string(wishes.items).c_str(), std::to_string(wishes.rounds).c_str(),
                sqlite3_libversion(), mdb_version(nullptr, nullptr, nullptr));
    std::puts("| | BlitzDB | us | fastest peer | us | times as fast | goal |\n|---|---|---|---|---|---|---|");
    if (wishes.has("order"))
        measure_order(wishes);
    if (wishes.has("queries") || wishes.has("aggregates") || wishes.has("writes"))
        measure_indexes(wishes);
    if (wishes.has("plain"))
        measure_plain(wishes);
    if (wishes.has("vectors"))
        measure_vectors(wishes);
    if (wishes.has("memory"))
        measure_memory(wishes);
}
