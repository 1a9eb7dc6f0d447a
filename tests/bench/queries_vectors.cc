// Compares nearest-vector search with a loop that only reads the same number of bytes.
#include <algorithm>
#include <cmath>

#include <sys/mman.h>

#include "queries.h"

namespace bench {
namespace {

constexpr size_t NEAREST = 10;
constexpr size_t ORIGINS = 3;
using Vector = std::array<float, 384>;

// Like most real indexes, this one has another field besides the vector.
struct Value {
    int64_t time;
    Vector vector;
};

struct Vectors {
    Vector *data; // side by side in huge pages
    size_t count;
};

Vector vector_of(uint64_t seed) {
    Vector vector;
    for (size_t i = 0; i < vector.size(); i++)
        vector[i] = static_cast<float>(mix(seed * vector.size() + i) >> 40) * 0x1p-23f - 1;
    return vector;
}

double distance(uint32_t metric, const Vector &a, const Vector &b) {
    double aa = 0, ab = 0, bb = 0;
    for (size_t i = 0; i < a.size(); i++) {
        const double x = a[i], y = b[i];
        aa += x * x;
        ab += x * y;
        bb += y * y;
    }
    if (metric == BLITZDB_METRIC_L2)
        return aa - 2 * ab + bb;
    return 1 - (metric == BLITZDB_METRIC_INNER ? ab : ab / std::sqrt(aa * bb));
}

uint64_t right_answer(const Vectors &vectors, uint32_t metric, const Vector &origin) {
    std::vector<std::pair<double, Key>> all;
    for (size_t i = 0; i < vectors.count; i++)
        all.emplace_back(distance(metric, origin, vectors.data[i]), key_of(i));
    std::partial_sort(all.begin(), all.begin() + NEAREST, all.end());
    Answer answer = {true};
    for (size_t i = 0; i < NEAREST; i++, answer.end_row())
        answer.add(digest(all[i].second.data(), sizeof(Key)));
    return answer.rows;
}

// Loads once from each cache line, at several places at a time, which is faster on some processors.
template <size_t STREAMS> void read_all(const Vectors &vectors) {
    const volatile char *bytes = reinterpret_cast<const char *>(vectors.data);
    const size_t size = vectors.count * sizeof(Vector) / STREAMS;
    for (size_t at = 0; at < size; at += 64)
        for (size_t stream = 0; stream < STREAMS; stream++)
            (void)bytes[stream * size + at];
}

Database store(uint32_t type, const Vectors &vectors) {
    Database db(type);
    for (size_t i = 0; i < vectors.count; i++) {
        const Key key = key_of(i);
        const Value value = {item_of(i, vectors.count).time, vectors.data[i]};
        const std::string time = std::to_string(value.time);
        const blitzdb_element fields[] = {{"time", 4, time.data(), time.size(), 0, 0},
                                          {"vector", 6, &value.vector, sizeof(Vector), 0, 0}};
        must(type == BLITZDB_TYPE_HASH
                 ? blitzdb_collection_add(db, &key, sizeof key, type, 2, fields, 0, nullptr)
                 : blitzdb_set(db, &key, sizeof key, &value, sizeof value));
    }
    return db;
}

uint64_t ask(const Database &db, const Vector &origin) {
    blitzdb_query query = BLITZDB_QUERY_INIT;
    query.near = {&origin, sizeof origin};
    query.near_field = "vector";
    query.nearest = NEAREST;
    return db.ask(query, true);
}

void race_metric(const Wishes &wishes, const Vectors &vectors, const std::vector<Database> &ours,
                 uint32_t metric) {
    const char *const names[] = {"", "L2", "inner product", "cosine"};
    Race race = {"nearest 10 in " + std::to_string(vectors.count * sizeof(Vector) / 1000000) + " MB, " +
                     names[metric],
                 0.7, ORIGINS};
    auto origin = [&](uint64_t i) { return vector_of(vectors.count + i % ORIGINS); };
    for (const Database &db : ours) {
        db.index({TIME,
                  {"vector", BLITZDB_FIELD_VECTOR, metric, offsetof(Value, vector), sizeof(Vector), 0, 0,
                   nullptr}});
        race.ours.push_back({db.name(), [&](uint64_t i) { return ask(db, origin(i)); }});
    }
    uint64_t right[ORIGINS];
    if (wishes.has("peers")) {
        for (size_t i = 0; i < ORIGINS; i++)
            right[i] = right_answer(vectors, metric, origin(i));
        race.peers = {
            {"reading, 1 stream", [&](uint64_t i) { return read_all<1>(vectors), right[i % ORIGINS]; }},
            {"reading, 4 streams", [&](uint64_t i) { return read_all<4>(vectors), right[i % ORIGINS]; }}};
    }
    run_race(wishes, race);
}

} // namespace

void measure_vectors(const Wishes &wishes) {
    const size_t count = wishes.items / 10, size = count * sizeof(Vector);
    void *memory = mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (memory == MAP_FAILED)
        give_up("no memory for the vectors");
    madvise(memory, size, MADV_HUGEPAGE);
    const Vectors vectors = {static_cast<Vector *>(memory), count};
    for (size_t i = 0; i < count; i++)
        vectors.data[i] = vector_of(i);
    std::vector<Database> ours;
    for (uint32_t type : wishes.types())
        ours.push_back(store(type, vectors));
    for (uint32_t metric : {BLITZDB_METRIC_L2, BLITZDB_METRIC_INNER, BLITZDB_METRIC_COSINE})
        race_metric(wishes, vectors, ours, metric);
    munmap(memory, size);
}

} // namespace bench
