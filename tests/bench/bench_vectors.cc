// Compares approximate vector search with hnswlib. All times are those of one thread on its processor.
#include <algorithm>
#include <cmath>
#include <cstring>
#include <fstream>
#include <numeric>

#include <blitzdb/blitzdb.h>
#include <blitzdb/filters.h>
#include <hnswlib/hnswlib.h>

#include "measure.h"
#include "options.h"
#include "process.h"

using namespace bench;

static const char HELP[] = R"(usage: bench_vectors --data FILE [OPTION VALUE]...
  --data FILE     an output of vector_data.py
  --metric NAME   l2, inner or cosine; l2
  --vectors N     uses only the first N vectors; all
  --parts LIST    of peer, speed, filters, churn; all
)";

namespace {

constexpr size_t NEAREST = 10, QUERIES = 1000, FEW_QUERIES = 200, ROUNDS = 3;
constexpr double RECALLS[] = {0.95, 0.99};

using Ids = std::vector<size_t>;
using Search = std::function<Ids(const float *query, uint32_t breadth)>;

struct Data {
    uint32_t dimensions = 0, metric = BLITZDB_METRIC_L2;
    size_t count = SIZE_MAX;
    std::vector<float> floats;
    std::vector<std::string> parts = {"peer", "speed", "filters", "churn"};
    std::unique_ptr<hnswlib::SpaceInterface<float>> space;

    const float *vector(size_t id) const {
        return &floats[id * dimensions];
    }
    const float *query(size_t i) const {
        return vector(floats.size() / dimensions - 1 - i);
    }
    float distance(const float *from, size_t id) const {
        return space->get_dist_func()(from, vector(id), space->get_dist_func_param());
    }
    bool wants(const char *part) const {
        return std::count(parts.begin(), parts.end(), part) > 0;
    }
};

void check(blitzdb_status status) {
    if (status != BLITZDB_OK)
        give_up(blitzdb_status_text(status));
}

// hnswlib has no cosine metric. It expects vectors of the length 1, so both contestants get those.
void normalize(Data *data) {
    for (auto at = data->floats.begin(); at < data->floats.end(); at += data->dimensions) {
        const float length = std::sqrt(std::inner_product(at, at + data->dimensions, at, 1e-30f));
        std::for_each(at, at + data->dimensions, [&](float &x) { x /= length; });
    }
}

void read_vectors(const std::string &path, Data *data) {
    std::ifstream file(path, std::ios::binary | std::ios::ate);
    data->floats.resize(file ? static_cast<size_t>(file.tellg()) / sizeof(float) - 1 : 0);
    file.seekg(0).read(reinterpret_cast<char *>(&data->dimensions), sizeof data->dimensions);
    file.read(reinterpret_cast<char *>(data->floats.data()), data->floats.size() * sizeof(float));
    if (!file || data->dimensions == 0 || data->floats.size() / data->dimensions < 2 * QUERIES)
        give_up("--data needs a file that vector_data.py has written");
    data->count = std::min(data->count, data->floats.size() / data->dimensions - QUERIES);
    if (data->metric == BLITZDB_METRIC_COSINE)
        normalize(data);
    if (data->metric == BLITZDB_METRIC_L2)
        data->space = std::make_unique<hnswlib::L2Space>(data->dimensions);
    else
        data->space = std::make_unique<hnswlib::InnerProductSpace>(data->dimensions);
}

Data read_data(Options options) {
    Data data;
    std::string path;
    while (options.next())
        if (options.name() == "--data")
            path = options.value();
        else if (options.name() == "--metric" && options.value() != "l2")
            data.metric = options.choice("inner", "cosine") ? BLITZDB_METRIC_INNER : BLITZDB_METRIC_COSINE;
        else if (options.name() == "--vectors")
            data.count = options.number(1000, 100000000);
        else if (options.name() == "--parts")
            data.parts = options.list();
        else if (options.name() != "--metric")
            options.refuse_name();
    read_vectors(path, &data);
    return data;
}

// Returns for each query the distance of its last true neighbour among the vectors that pass.
std::vector<float> true_limits(const Data &data, size_t queries, const std::function<bool(size_t)> &passes) {
    constexpr size_t TILE = 50; // so many queries stay in the cache together
    std::vector<std::priority_queue<float>> nearest(queries);
    for (size_t first = 0; first < queries; first += TILE)
        for (size_t id = 0; id < data.count; id++)
            for (size_t i = passes(id) ? first : queries; i < std::min(first + TILE, queries); i++) {
                const float distance = data.distance(data.query(i), id);
                if (nearest[i].size() < NEAREST || distance < nearest[i].top())
                    nearest[i].push(distance);
                if (nearest[i].size() > NEAREST)
                    nearest[i].pop();
            }
    std::vector<float> limits;
    for (const auto &heap : nearest)
        limits.push_back(heap.top());
    return limits;
}

struct Score {
    double recall = 0, rate = 0;
    uint32_t breadth = 0;
};

Score run_queries(const Data &data, const std::vector<float> &limits, const Search &search,
                  uint32_t breadth) {
    std::vector<Ids> found;
    const double start = now_seconds(true);
    for (size_t i = 0; i < limits.size(); i++)
        found.push_back(search(data.query(i), breadth));
    const double seconds = now_seconds(true) - start;
    double hits = 0;
    for (size_t i = 0; i < limits.size(); i++)
        for (size_t id : found[i])
            hits += data.distance(data.query(i), id) <= limits[i];
    return {hits / (limits.size() * NEAREST), limits.size() / seconds, breadth};
}

// Raises the breadth by an eighth at a time until the recall is reached.
Score reach(const Data &data, const std::vector<float> &limits, const Search &search, double recall,
            Score score) {
    while (score.recall < recall && score.breadth < 4000)
        score = run_queries(data, limits, search, std::max<uint32_t>(NEAREST, score.breadth * 9 / 8 + 1));
    return score;
}

// Each vector is in a hash of its own, whose key is a number.
class Ours {
  public:
    explicit Ours(const Data &data) : data_(data) {
        check(blitzdb_open(nullptr, nullptr, &db_));
    }
    ~Ours() {
        check(blitzdb_close(db_));
    }
    void declare(size_t field_count) {
        const uint32_t size = data_.dimensions * sizeof(float);
        const blitzdb_field fields[] = {
            {"vector", BLITZDB_FIELD_VECTOR, data_.metric, 0, size, BLITZDB_FIELD_APPROXIMATE, 0, nullptr},
            {"random", BLITZDB_FIELD_NUMBER, 0, 0, 0, 0, 0, nullptr},
            {"remoteness", BLITZDB_FIELD_NUMBER, 0, 0, 0, 0, 0, nullptr}};
        blitzdb_index index = BLITZDB_INDEX_INIT;
        index.name = "vectors";
        index.type = BLITZDB_TYPE_HASH;
        index.flags = BLITZDB_INDEX_REPLACE;
        index.fields = fields;
        index.field_count = field_count;
        check(blitzdb_index_create(db_, &index, nullptr));
    }
    void set(size_t id, const char *field, const void *value, size_t size) {
        check(blitzdb_hash_set(db_, &id, sizeof id, field, std::strlen(field), value, size));
    }
    void set_vector(size_t id, const float *vector) {
        set(id, "vector", vector, data_.dimensions * sizeof *vector);
    }
    Search search(const blitzdb_filter *filter) const {
        return [this, filter](const float *near, uint32_t breadth) {
            Ids ids;
            blitzdb_query query = BLITZDB_QUERY_INIT;
            query.index = "vectors";
            query.filter = filter;
            query.near = {near, data_.dimensions * sizeof *near};
            query.near_field = "vector";
            query.nearest = NEAREST;
            query.breadth = breadth;
            check(blitzdb_query_execute(db_, &query, collect, &ids));
            return ids;
        };
    }

  private:
    static int collect(void *ids, const blitzdb_row *row) {
        std::memcpy(&static_cast<Ids *>(ids)->emplace_back(), row->key.data, sizeof(size_t));
        return 0;
    }
    const Data &data_;
    blitzdb *db_;
};

struct Contestant {
    const char *name;
    Search search;
    double seconds, bytes;
};

Contestant build(const char *name, const Data &data, const std::function<Search()> &fill) {
    const double bytes = resident_bytes(), start = now_seconds(true);
    const Search search = fill();
    return {name, search, now_seconds(true) - start, (resident_bytes() - bytes) / data.count};
}

Search build_hnswlib(const Data &data) {
    auto index = std::make_shared<hnswlib::HierarchicalNSW<float>>(data.space.get(), data.count, 16, 100);
    for (size_t id = 0; id < data.count; id++)
        index->addPoint(data.vector(id), id);
    return [index](const float *query, uint32_t breadth) {
        Ids ids;
        index->setEf(breadth);
        for (auto found = index->searchKnn(query, NEAREST); !found.empty(); found.pop())
            ids.push_back(found.top().second);
        return ids;
    };
}

void race(const Data &data, const std::vector<float> &limits, const std::vector<Contestant> &contestants) {
    std::printf(
        "| | build | bytes a vector | queries a second at recall 0.95 | at 0.99 |\n|---|---|---|---|---|\n");
    for (const Contestant &contestant : contestants) {
        std::printf("| %s | %.2f s | %.0f |", contestant.name, contestant.seconds, contestant.bytes);
        Score score;
        for (double recall : RECALLS) {
            score = reach(data, limits, contestant.search, recall, score);
            for (size_t i = 1; i < ROUNDS; i++)
                score.rate =
                    std::max(score.rate, run_queries(data, limits, contestant.search, score.breadth).rate);
            std::printf(" %.0f (recall %.3f, breadth %u) |", score.rate, score.recall, score.breadth);
        }
        std::printf("\n");
    }
}

void report(const std::string &name, const Score &score) {
    std::printf("| %s | %.3f | %.0f |\n", name.c_str(), score.recall, score.rate);
}

// Moves every vector to the opposite side, and then replaces it again by the original.
void churn(const Data &data, const std::vector<float> &limits, Ours *ours) {
    std::vector<float> other(data.dimensions);
    for (size_t id = 0; id < data.count; id++) {
        const float *vector = data.vector(data.count - 1 - id);
        std::transform(vector, vector + data.dimensions, other.begin(), std::negate<float>());
        ours->set_vector(id, other.data());
    }
    for (size_t id = 0; id < data.count; id++)
        ours->set_vector(id, data.vector(id));
    report("after every vector was replaced twice", run_queries(data, limits, ours->search(nullptr), 0));
}

// Both fields are in thousandths. The remoteness is the rank of a vector's distance from the first vector.
void filter(const Data &data, Ours *ours) {
    std::vector<std::pair<float, size_t>> order;
    std::vector<int64_t> fields[2] = {std::vector<int64_t>(data.count), std::vector<int64_t>(data.count)};
    const char *const names[] = {"random", "remoteness"};
    for (size_t id = 0; id < data.count; id++)
        order.emplace_back(data.distance(data.vector(0), id), id);
    std::sort(order.begin(), order.end());
    for (size_t rank = 0; rank < data.count; rank++) {
        const size_t id = order[rank].second;
        fields[0][id] = id % 1000;
        fields[1][id] = rank * 1000 / data.count;
        for (size_t i = 0; i < 2; i++)
            ours->set(id, names[i], std::to_string(fields[i][id]).data(),
                      std::to_string(fields[i][id]).size());
    }
    ours->declare(3);
    const int64_t ranges[][3] = {{0, 0, 499}, {0, 0, 99},    {0, 0, 39},    {0, 0, 9},    {1, 0, 499},
                                 {1, 0, 99},  {1, 400, 599}, {1, 700, 999}, {1, 950, 999}};
    for (const auto &range : ranges) {
        const std::vector<int64_t> &values = fields[range[0]];
        const auto limits = true_limits(
            data, FEW_QUERIES, [&](size_t id) { return values[id] >= range[1] && values[id] <= range[2]; });
        const blitzdb_filter test = blitzdb_filter_range(names[range[0]], blitzdb_datum_integer(range[1]),
                                                         blitzdb_datum_integer(range[2]));
        report(std::string(names[range[0]]) + " " + std::to_string(range[1]) + " to " +
                   std::to_string(range[2]) + " of 1000",
               run_queries(data, limits, ours->search(&test), 0));
    }
}

} // namespace

int main(int count, char **words) {
    const Data data = read_data(Options(count, words, HELP));
    const std::vector<float> limits = true_limits(data, QUERIES, [](size_t) { return true; });
    std::printf("%zu vectors of %u dimensions, the nearest %zu\n\n", data.count, data.dimensions, NEAREST);
    Ours ours(data);
    std::vector<Contestant> contestants = {build("BlitzDB", data, [&] {
        ours.declare(1);
        for (size_t id = 0; id < data.count; id++)
            ours.set_vector(id, data.vector(id));
        return ours.search(nullptr);
    })};
    if (data.wants("peer"))
        contestants.push_back(
            build("hnswlib, M 16, ef_construction 100", data, [&] { return build_hnswlib(data); }));
    if (data.wants("speed"))
        race(data, limits, contestants);
    std::printf("\n| BlitzDB without tuning | recall | queries a second |\n|---|---|---|\n");
    report("no filter", run_queries(data, limits, ours.search(nullptr), 0));
    if (data.wants("churn"))
        churn(data, limits, &ours);
    if (data.wants("filters"))
        filter(data, &ours);
}
