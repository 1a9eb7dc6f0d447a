// Compares ranked text search with Xapian and with SQLite's FTS5.
#include <algorithm>
#include <fstream>
#include <iterator>
#include <sstream>

#include "measure.h"
#include "options.h"
#include "text.h"

using namespace bench;

static const char HELP[] = R"(usage: bench_text --data FOLDER [OPTION VALUE]...
  --data FOLDER   the output of text_data.py
  --texts KIND    short (a package in each text) or long (15 packages); both
  --scale N       N times as many texts; 1
  --packages N    uses only the first N packages; all
  --rounds N      5
  --peers yes|no  with no, only BlitzDB runs; yes
)";

namespace {

constexpr uint64_t TOP = 10;
constexpr size_t PACKAGES_IN_LONG_TEXT = 15;

using Queries = std::vector<TextQuery>;

struct Settings {
    std::string data;
    bool has_short = true, has_long = true, has_peers = true;
    uint64_t scale = 1, packages = UINT64_MAX, rounds = 5;
};

// The peers are null if only BlitzDB runs.
struct Engines {
    std::unique_ptr<WritableTextEngine> ours, fts5;
    std::unique_ptr<TextEngine> xapian;
};

Settings read_settings(Options options) {
    Settings settings;
    while (options.next())
        if (options.name() == "--data")
            settings.data = options.value();
        else if (options.name() == "--texts")
            settings.has_long = !(settings.has_short = options.choice("short", "long"));
        else if (options.name() == "--scale")
            settings.scale = options.number(1, 1000);
        else if (options.name() == "--packages")
            settings.packages = options.number(1000, 100000000);
        else if (options.name() == "--rounds")
            settings.rounds = options.number(1, 1000);
        else if (options.name() == "--peers")
            settings.has_peers = options.choice("yes", "no");
        else
            options.refuse_name();
    return settings;
}

Texts read_lines(const std::string &path, uint64_t limit) {
    std::ifstream file(path);
    Texts lines;
    for (std::string line; lines.size() < limit && std::getline(file, line);)
        lines.push_back(line);
    if (lines.empty())
        give_up("cannot read " + path + "; run text_data.py, and name its folder with --data");
    return lines;
}

Queries read_queries(const std::string &path, const std::string &kind) {
    Queries queries;
    for (const std::string &line : read_lines(path, UINT64_MAX)) {
        std::istringstream words(line);
        if (std::string first; words >> first && first == kind)
            queries.push_back({kind, {std::istream_iterator<std::string>(words), {}}});
    }
    if (queries.empty())
        give_up(path + " has no query of the kind " + kind);
    return queries;
}

size_t middle_of(const std::string &text) {
    return std::min(text.find(' ', text.size() / 2), text.size());
}

// Each added text joins the halves of two packages, because plain copies would tie in every ranking.
Texts scale_up(const Texts &texts, uint64_t scale) {
    Texts scaled;
    for (uint64_t copy = 0; copy < scale; copy++) {
        for (size_t i = 0; i < texts.size(); i++) {
            const std::string &other = texts[(i + copy * 7919) % texts.size()];
            scaled.push_back(texts[i].substr(0, middle_of(texts[i])) + other.substr(middle_of(other)));
        }
    }
    return scaled;
}

Texts join_texts(const Texts &texts) {
    Texts joined(texts.size() / PACKAGES_IN_LONG_TEXT);
    for (size_t i = 0; i < joined.size() * PACKAGES_IN_LONG_TEXT; i++)
        joined[i / PACKAGES_IN_LONG_TEXT] += texts[i] + " ";
    return joined;
}

double time_queries(TextEngine &engine, const Queries &queries, bool counts) {
    const double began = now_seconds(true);
    for (const TextQuery &query : queries)
        engine.search(query, TOP, counts);
    return (now_seconds(true) - began) * 1e6 / static_cast<double>(queries.size());
}

// Returns how many of ten results belong in FTS5's top 10, on average. A text that ties with FTS5's tenth
// belongs there. The program ends if the engines count different numbers of matches.
double agreement(const Engines &engines, const Queries &queries) {
    double agreed = 0, expected = 0;
    for (const TextQuery &query : queries) {
        const Ranking ours = engines.ours->search(query, TOP, true);
        const Ranking all = engines.fts5->search(query, INT32_MAX, true);
        const size_t top = std::min<size_t>(TOP, all.hits.size());
        if (ours.matches != all.matches || ours.hits.size() != top ||
            engines.xapian->search(query, TOP, true).matches != all.matches)
            give_up("the engines count different matches for a query that begins with " + query.words[0]);
        for (const Hit &hit : all.hits) {
            if (hit.score < all.hits[top - 1].score * (1 - 1e-9))
                break;
            agreed += static_cast<double>(std::count_if(
                ours.hits.begin(), ours.hits.end(), [&](const Hit &our) { return our.text == hit.text; }));
        }
        expected += static_cast<double>(top);
    }
    return expected > 0 ? TOP * agreed / expected : TOP;
}

void measure_queries(const Settings &settings, const Engines &engines, const std::string &kind) {
    const Queries queries = read_queries(settings.data + "/queries.txt", kind);
    uint64_t matches = 0;
    for (const TextQuery &query : queries)
        matches += engines.ours->search(query, TOP, true).matches;
    const double agreed = settings.has_peers ? agreement(engines, queries) : 0; // It also warms the peers up.
    std::vector<double> ours, counting, estimating;
    for (uint64_t round = 0; round < settings.rounds; round++) {
        ours.push_back(time_queries(*engines.ours, queries, true));
        if (settings.has_peers) {
            counting.push_back(time_queries(*engines.xapian, queries, true));
            estimating.push_back(time_queries(*engines.xapian, queries, false));
        }
    }
    std::printf("| %-3s | %7.0f | %8.1f |", kind.c_str(),
                static_cast<double>(matches) / static_cast<double>(queries.size()), median(ours));
    if (settings.has_peers)
        std::printf(" %8.1f | %6.2f | %8.1f | %6.2f | %8.1f | %5.2f |", median(counting),
                    median(ours) / median(counting), median(estimating), median(ours) / median(estimating),
                    time_queries(*engines.fts5, queries, false), agreed);
    std::puts("");
}

// Returns the microseconds that it takes to replace or to delete a text. The two use different texts.
double time_writes(WritableTextEngine &engine, const Texts &texts, bool replaces) {
    const size_t step = 2 * std::max<size_t>(1, texts.size() / 4000);
    double count = 0;
    const double began = now_seconds(true);
    for (size_t i = replaces ? 0 : 1; i < texts.size(); i += step, count++)
        if (replaces)
            engine.replace(i, texts[i], texts[(i + texts.size() / 2) % texts.size()]);
        else
            engine.remove(i, texts[i]);
    engine.commit();
    return (now_seconds(true) - began) * 1e6 / count;
}

void print_cost(const char *name, double ours, double fts5) {
    std::printf("| %-24s | %9.1f |", name, ours);
    if (fts5 > 0)
        std::printf(" %9.1f | %6.2f |", fts5, ours / fts5);
    std::puts("");
}

void measure_costs(const Engines &engines, const Texts &texts) {
    WritableTextEngine &ours = *engines.ours, *fts5 = engines.fts5.get();
    const double count = static_cast<double>(texts.size());
    std::puts("\n| | BlitzDB | FTS5 | ratio |\n|---|---|---|---|");
    print_cost("index bytes for a text", ours.index_bytes / count, fts5 ? fts5->index_bytes / count : 0);
    print_cost("build, ms", ours.build_seconds * 1e3, fts5 ? fts5->build_seconds * 1e3 : 0);
    print_cost("replace a text, us", time_writes(ours, texts, true),
               fts5 ? time_writes(*fts5, texts, true) : 0);
    print_cost("delete a text, us", time_writes(ours, texts, false),
               fts5 ? time_writes(*fts5, texts, false) : 0);
    if (engines.xapian)
        std::printf("\nXapian's index has %.0f bytes for a text, and is built in %.0f ms.\n",
                    engines.xapian->index_bytes / count, engines.xapian->build_seconds * 1e3);
}

void measure_texts(const Settings &settings, const Texts &texts) {
    double words = 0;
    for (const std::string &text : texts)
        words += static_cast<double>(1 + std::count(text.begin(), text.end() - !text.empty(), ' '));
    std::printf("\n%zu texts of %.0f words\n\n", texts.size(), words / static_cast<double>(texts.size()));
    Engines engines;
    engines.ours = open_text_blitzdb(texts);
    if (settings.has_peers) {
        engines.fts5 = open_text_fts5(texts);
        engines.xapian = open_text_xapian(texts);
    }
    std::puts("| us for the top 10 | matches | BlitzDB, exact count | Xapian, exact count | ratio | Xapian, "
              "estimate | ratio "
              "| FTS5, no count | of 10 agree with FTS5 |\n|---|---|---|---|---|---|---|---|---|");
    for (const char *kind : {"one", "and", "or"})
        measure_queries(settings, engines, kind);
    measure_costs(engines, texts);
}

} // namespace

int main(int count, char **words) {
    const Settings settings = read_settings(Options(count, words, HELP));
    const Texts texts = scale_up(read_lines(settings.data + "/texts.txt", settings.packages), settings.scale);
    std::setvbuf(stdout, nullptr, _IOLBF, 0);
    std::printf("Processor time of one thread; queries are medians of %s rounds. %s.\n",
                std::to_string(settings.rounds).c_str(), text_peer_versions().c_str());
    if (settings.has_short)
        measure_texts(settings, texts);
    if (settings.has_long)
        measure_texts(settings, join_texts(texts));
}
