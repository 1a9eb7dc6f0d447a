// The text search engines that bench_text compares. Each holds the same texts, which are numbered from 0.
#ifndef BLITZDB_BENCH_TEXT_H
#define BLITZDB_BENCH_TEXT_H

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "store.h"

namespace bench {

using Texts = std::vector<std::string>;

struct TextQuery {
    std::string kind; // "one", "and" or "or"
    std::vector<std::string> words;
};

struct Hit {
    uint64_t text;
    double score; // A higher score is better. BlitzDB and Xapian leave it 0.
};

struct Ranking {
    std::vector<Hit> hits; // the best first
    uint64_t matches = 0;  // exact only if the search was asked to count
};

class TextEngine {
  public:
    virtual ~TextEngine() = default;
    // Returns the best `limit` texts by BM25.
    virtual Ranking search(const TextQuery &query, uint64_t limit, bool counts) = 0;

    double build_seconds = 0; // processor time
    double index_bytes = 0;
};

class WritableTextEngine : public TextEngine {
  public:
    virtual void replace(uint64_t number, const std::string &before, const std::string &after) = 0;
    virtual void remove(uint64_t number, const std::string &before) = 0;
    // Ends a series of writes, which FTS5 may keep in one transaction.
    virtual void commit() {
    }
};

// The texts are stored as hashes first, and only the creation of the index counts as the build.
std::unique_ptr<WritableTextEngine> open_text_blitzdb(const Texts &texts);
// A contentless table in memory, built in one transaction and then optimized.
std::unique_ptr<WritableTextEngine> open_text_fts5(const Texts &texts);
// A compacted database in the page cache, which is faster than Xapian's backend for memory.
std::unique_ptr<TextEngine> open_text_xapian(const Texts &texts);

std::string text_peer_versions();

} // namespace bench

#endif
