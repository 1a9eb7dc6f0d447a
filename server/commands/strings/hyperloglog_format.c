#include "commands/strings/hyperloglog_format.h"

#include <math.h>
#include <string.h>

enum { FORM_AT = 4, ESTIMATE_AT = 8, DENSE_SIZE = BZS_HLL_HEAD_SIZE + BZS_HLL_REGISTERS * 6 / 8 };
enum { DENSE, SPARSE };
enum { INDEX_BITS = 14, REST_BITS = 64 - INDEX_BITS };
enum { RUN_VALUE_MAX = 32, RUN_LENGTH_MAX = 4, SHORT_ZEROS_MAX = 64 };

static uint64_t little_endian(const uint8_t *bytes, size_t size) {
    uint64_t number = 0;
    for (size_t i = 0; i < size; i++)
        number |= (uint64_t)bytes[i] << (8 * i);
    return number;
}

static void put_little_endian(uint8_t *bytes, size_t size, uint64_t number) {
    for (size_t i = 0; i < size; i++)
        bytes[i] = (uint8_t)(number >> (8 * i));
}

static uint64_t hash_of(const uint8_t *bytes, size_t size) {
    const uint64_t factor = 0xc6a4a7935bd1e995;
    uint64_t hash = 0xadc83b19 ^ (size * factor);
    for (; size >= 8; bytes += 8, size -= 8) {
        uint64_t word = little_endian(bytes, 8) * factor;
        hash = (hash ^ ((word ^ (word >> 47)) * factor)) * factor;
    }
    if (size > 0)
        hash = (hash ^ little_endian(bytes, size)) * factor;
    hash = (hash ^ (hash >> 47)) * factor;
    return hash ^ (hash >> 47);
}

static inline unsigned run_size(uint8_t first) {
    return first >> 6 == 1 ? 2 : 1;
}

static inline struct bzs_hll_run run_at(const uint8_t *at) {
    unsigned first = at[0];
    if (run_size(at[0]) == 2)
        return (struct bzs_hll_run){0, ((first & 63) << 8 | at[1]) + 1, 2};
    unsigned has_value = first >> 7; /* which no branch could foresee */
    return (struct bzs_hll_run){has_value * ((first >> 2 & 31) + 1), (first & (63U >> 4 * has_value)) + 1, 1};
}

struct bzs_hll_run bzs_hll_run_at(const uint8_t *at) {
    return run_at(at);
}

/** Returns the bytes written: none for no length. */
static size_t put_run(uint8_t *to, unsigned value, unsigned length) {
    if (length == 0)
        return 0;
    if (length <= SHORT_ZEROS_MAX) {
        to[0] = (uint8_t)((value > 0 ? 0x80 | (value - 1) << 2 : 0) | (length - 1));
        return 1;
    }
    to[0] = (uint8_t)(0x40 | (length - 1) >> 8);
    to[1] = (uint8_t)(length - 1);
    return 2;
}

void bzs_hll_init(struct bzs_hll *hll, size_t sparse_size_max) {
    static const uint8_t empty[] = {'H', 'Y', 'L', 'L', SPARSE, [ESTIMATE_AT + 7] = 0x80, 0x7F, 0xFF};
    hll->bytes = empty;
    hll->size = sizeof(empty);
    hll->sparse_size_max = sparse_size_max;
}

static bool runs_are_whole(const uint8_t *bytes, size_t size) {
    size_t at = BZS_HLL_HEAD_SIZE;
    unsigned count = 0;
    while (at < size && at + run_size(bytes[at]) <= size && count < BZS_HLL_REGISTERS) {
        struct bzs_hll_run run = run_at(bytes + at);
        count += run.length;
        at += run.size;
    }
    return at == size && count == BZS_HLL_REGISTERS;
}

enum bzs_hll_verdict bzs_hll_decode(struct bzs_hll *hll, const uint8_t *bytes, size_t size) {
    if (size < BZS_HLL_HEAD_SIZE || memcmp(bytes, "HYLL", 4) != 0 || bytes[FORM_AT] > SPARSE ||
        (bytes[FORM_AT] == DENSE && size != DENSE_SIZE))
        return BZS_HLL_FOREIGN;
    if (bytes[FORM_AT] == SPARSE && !runs_are_whole(bytes, size))
        return BZS_HLL_DAMAGED;
    hll->bytes = bytes;
    hll->size = size;
    return BZS_HLL_VALID;
}

void bzs_hll_detach(struct bzs_hll *hll) {
    if (hll->bytes != hll->own)
        hll->bytes = memcpy(hll->own, hll->bytes, hll->size);
}

bool bzs_hll_is_sparse(const struct bzs_hll *hll) {
    return hll->bytes[FORM_AT] == SPARSE;
}

int64_t bzs_hll_recall(const struct bzs_hll *hll) {
    return (int64_t)little_endian(hll->bytes + ESTIMATE_AT, 8);
}

void bzs_hll_remember(struct bzs_hll *hll, int64_t estimate) {
    bzs_hll_detach(hll);
    put_little_endian(hll->own + ESTIMATE_AT, 8, (uint64_t)estimate);
}

static void forget(struct bzs_hll *hll) {
    bzs_hll_remember(hll, bzs_hll_recall(hll) | INT64_MIN);
}

/** Four dense registers share three bytes. */
static size_t group_of(size_t index) {
    return BZS_HLL_HEAD_SIZE + index / 4 * 3;
}

static bool raise_dense(struct bzs_hll *hll, unsigned index, unsigned value) {
    uint64_t group = little_endian(hll->bytes + group_of(index), 3);
    unsigned shift = index % 4 * 6;
    uint64_t before = group >> shift & 63;
    if (before >= value)
        return false;
    bzs_hll_detach(hll);
    put_little_endian(hll->own + group_of(index), 3, group + ((value - before) << shift));
    return true;
}

void bzs_hll_make_dense(struct bzs_hll *hll) {
    if (!bzs_hll_is_sparse(hll))
        return;
    struct bzs_hll_union all = {.has_dense = false};
    bzs_hll_union_add(&all, hll);
    bzs_hll_detach(hll);
    hll->own[FORM_AT] = DENSE;
    hll->size = DENSE_SIZE;
    memset(hll->own + BZS_HLL_HEAD_SIZE, 0, DENSE_SIZE - BZS_HLL_HEAD_SIZE);
    for (unsigned i = 0; i < BZS_HLL_REGISTERS; i++)
        raise_dense(hll, i, all.registers[i]);
}

/** There is always room: no run takes more than two bytes for a register. */
static void splice(struct bzs_hll *hll, size_t at, size_t removed, const uint8_t *added, size_t added_size) {
    bzs_hll_detach(hll);
    memmove(hll->own + at + added_size, hll->own + at + removed, hll->size - at - removed);
    memcpy(hll->own + at, added, added_size);
    hll->size = hll->size - removed + added_size;
}

/** Joins what can be one run, among the three parts of a run that was split and their two neighbours. */
static void join_runs(struct bzs_hll *hll, size_t at) {
    for (unsigned i = 0; i < 5 && at + run_size(hll->bytes[at]) < hll->size; i++) {
        struct bzs_hll_run run = run_at(hll->bytes + at);
        struct bzs_hll_run next = run_at(hll->bytes + at + run.size);
        uint8_t joined[2];
        if (run.value > 0 && run.value == next.value && run.length + next.length <= RUN_LENGTH_MAX)
            splice(hll, at, 2, joined, put_run(joined, run.value, run.length + next.length));
        else
            at += run.size;
    }
}

/** Where a run begins: its byte, and its first register. */
struct place {
    size_t at;
    unsigned index;
};

/** Finds the run of a register, and moves `from` on to the run before it, which a change leaves in its place.
 */
static struct place seek(const uint8_t *bytes, struct place *from, unsigned index) {
    struct place place = *from;
    for (;;) {
        struct bzs_hll_run run = run_at(bytes + place.at);
        if (index < place.index + run.length)
            return place;
        *from = place;
        place = (struct place){place.at + run.size, place.index + run.length};
    }
}

/** True if the register was less than the value. */
static bool raise_register(struct bzs_hll *hll, struct place *from, unsigned index, unsigned value) {
    if (bzs_hll_is_sparse(hll) && value <= RUN_VALUE_MAX) {
        struct place place = seek(hll->bytes, from, index);
        struct bzs_hll_run run = run_at(hll->bytes + place.at);
        if (run.value >= value)
            return false;
        uint8_t parts[6];
        size_t size = put_run(parts, run.value, index - place.index);
        size += put_run(parts + size, value, 1);
        size += put_run(parts + size, run.value, place.index + run.length - index - 1);
        if (size <= run.size || hll->size + size - run.size <= hll->sparse_size_max) {
            splice(hll, place.at, run.size, parts, size);
            join_runs(hll, from->at);
            return true;
        }
    }
    bzs_hll_make_dense(hll);
    return raise_dense(hll, index, value);
}

bool bzs_hll_add(struct bzs_hll *hll, struct bzs_slice element) {
    uint64_t hash = hash_of((const uint8_t *)element.data, element.size);
    unsigned zeros = (unsigned)__builtin_ctzll(hash >> INDEX_BITS | (uint64_t)1 << REST_BITS);
    struct place from = {BZS_HLL_HEAD_SIZE, 0};
    bool has_changed = raise_register(hll, &from, (unsigned)(hash % BZS_HLL_REGISTERS), zeros + 1);
    if (has_changed)
        forget(hll);
    return has_changed;
}

void bzs_hll_add_union(struct bzs_hll *hll, const struct bzs_hll_union *all) {
    struct place from = {BZS_HLL_HEAD_SIZE, 0};
    if (all->has_dense)
        bzs_hll_make_dense(hll);
    for (unsigned i = 0; i < BZS_HLL_REGISTERS; i++)
        if (all->registers[i] > 0)
            raise_register(hll, &from, i, all->registers[i]);
    forget(hll);
}

static void raise_byte(uint8_t *byte, uint64_t value) {
    *byte = *byte > value ? *byte : (uint8_t)value;
}

void bzs_hll_union_add(struct bzs_hll_union *all, const struct bzs_hll *hll) {
    if (!bzs_hll_is_sparse(hll)) {
        all->has_dense = true;
        for (size_t index = 0; index < BZS_HLL_REGISTERS; index += 4) {
            uint64_t group = little_endian(hll->bytes + group_of(index), 3);
            for (size_t i = 0; i < 4; i++)
                raise_byte(&all->registers[index + i], group >> (6 * i) & 63);
        }
        return;
    }
    for (size_t at = BZS_HLL_HEAD_SIZE, index = 0; at < hll->size;) {
        struct bzs_hll_run run = run_at(hll->bytes + at);
        for (size_t i = 0; run.value > 0 && i < run.length; i++)
            raise_byte(&all->registers[index + i], run.value);
        at += run.size;
        index += run.length;
    }
}

/** After so many terms neither series changes a double. */
enum { TERMS = 32 };

/** The correction for the share of registers that are empty. */
static double sigma(double share) {
    double sum = share;
    for (int k = 0; k < TERMS; k++) {
        share *= share;
        sum += ldexp(share, k);
    }
    return sum;
}

/** The correction for the share of registers that are not full. */
static double tau(double share) {
    double sum = 1 - share;
    for (int k = 1; k <= TERMS; k++) {
        share = sqrt(share);
        sum -= ldexp((1 - share) * (1 - share), -k);
    }
    return sum / 3;
}

int64_t bzs_hll_union_estimate(const struct bzs_hll_union *all) {
    const double m = BZS_HLL_REGISTERS;
    unsigned counts[64] = {0};
    for (size_t i = 0; i < BZS_HLL_REGISTERS; i++)
        counts[all->registers[i]]++;
    double sum = m * tau(1 - counts[REST_BITS + 1] / m);
    for (size_t value = REST_BITS; value > 0; value--)
        sum = (sum + counts[value]) / 2;
    sum += m * sigma(counts[0] / m);
    double scale = m * m / (2 * log(2));
    return scale < 0x1p63 * sum ? llround(scale / sum) : INT64_MAX;
}

int64_t bzs_hll_estimate(const struct bzs_hll *hll) {
    struct bzs_hll_union all = {.has_dense = false};
    bzs_hll_union_add(&all, hll);
    return bzs_hll_union_estimate(&all);
}
