#include "strings/hyperloglog_format.h"

#include "base/codec.h"

enum { HLL_ENCODING_AT = 4, HLL_ESTIMATE_AT = 8 };
enum { HLL_DENSE, HLL_SPARSE };
enum { HLL_DENSE_SIZE = BZD_HLL_HEAD_SIZE + BLITZDB_HYPERLOGLOG_REGISTERS * 6 / 8 };
enum { HLL_RUN_VALUE_MAX = 32, HLL_RUN_LENGTH_MAX = 4, HLL_SHORT_ZEROS_MAX = 64 };

static const struct bzd_hll_position first_run = {BZD_HLL_HEAD_SIZE, 0};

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
        uint64_t word = bzd_load_u64(bytes) * factor;
        hash = (hash ^ ((word ^ (word >> 47)) * factor)) * factor;
    }
    if (size > 0)
        hash = (hash ^ little_endian(bytes, size)) * factor;
    hash = (hash ^ (hash >> 47)) * factor;
    return hash ^ (hash >> 47);
}

/** The register of an element, and the value to which the element raises it. */
struct hll_register {
    unsigned index, value;
};

static struct hll_register register_of(struct bzd_slice element) {
    uint64_t hash = hash_of((const uint8_t *)element.data, element.size);
    unsigned zeros = (unsigned)__builtin_ctzll(hash >> BZD_HLL_INDEX_BITS | (uint64_t)1 << BZD_HLL_REST_BITS);
    return (struct hll_register){(unsigned)(hash % BLITZDB_HYPERLOGLOG_REGISTERS), zeros + 1};
}

static inline unsigned run_size(uint8_t first) {
    return first >> 6 == 1 ? 2 : 1;
}

static inline blitzdb_hyperloglog_run run_at(const uint8_t *at) {
    unsigned first = at[0];
    if (run_size(at[0]) == 2)
        return (blitzdb_hyperloglog_run){0, ((first & 63) << 8 | at[1]) + 1, 2};
    unsigned has_value = first >> 7; /* a branch on this bit would often be mispredicted */
    return (blitzdb_hyperloglog_run){has_value * ((first >> 2 & 31) + 1),
                                     (first & (63U >> 4 * has_value)) + 1, 1};
}

/** Writes a run, unless its length is 0, and returns its size in bytes. */
static size_t put_run(uint8_t *to, unsigned value, unsigned length) {
    if (length == 0)
        return 0;
    if (length <= HLL_SHORT_ZEROS_MAX) {
        to[0] = (uint8_t)((value > 0 ? 0x80 | (value - 1) << 2 : 0) | (length - 1));
        return 1;
    }
    to[0] = (uint8_t)(0x40 | (length - 1) >> 8);
    to[1] = (uint8_t)(length - 1);
    return 2;
}

void bzd_hll_init(struct bzd_hll *hll, size_t sparse_size_max) {
    static const uint8_t empty[] = {'H', 'Y', 'L', 'L', HLL_SPARSE, [HLL_ESTIMATE_AT + 7] = 0x80, 0x7F, 0xFF};
    hll->bytes = empty;
    hll->size = sizeof(empty);
    hll->sparse_size_max = sparse_size_max;
    hll->changed_at = SIZE_MAX;
    hll->search_from = first_run;
}

/**
 * Skips runs quickly towards register `limit`, several in each step. Unless nothing was skipped, the result
 * is before the run that contains that register. For that, it takes the last step back if necessary.
 */
static struct bzd_hll_position skip_runs(const uint8_t *bytes, size_t size, struct bzd_hll_position place,
                                         unsigned limit) {
    struct bzd_hll_position before = place;
    for (size_t block = place.at; place.at + 17 <= size; block += 16) {
        const struct bzd_hll_position next = bzd_hll_step(bytes, block, place);
        if (next.index > limit)
            break;
        before = place;
        place = next;
    }
    return place.at + 2 <= size && place.index + run_at(bytes + place.at).length <= limit ? place : before;
}

/** Returns true if the runs from a position on cover exactly the remaining registers. */
static bool runs_are_whole(const uint8_t *bytes, size_t size, struct bzd_hll_position from) {
    const struct bzd_hll_position skipped = skip_runs(bytes, size, from, BLITZDB_HYPERLOGLOG_REGISTERS);
    size_t at = skipped.at;
    unsigned count = skipped.index;
    while (at < size && at + run_size(bytes[at]) <= size && count < BLITZDB_HYPERLOGLOG_REGISTERS) {
        blitzdb_hyperloglog_run run = run_at(bytes + at);
        count += run.length;
        at += run.size;
    }
    return at == size && count == BLITZDB_HYPERLOGLOG_REGISTERS;
}

/** Validates a HyperLogLog. If it is sparse, `position_out` receives a position before register `index`. */
static blitzdb_status check_and_seek(const uint8_t *bytes, size_t size, unsigned index,
                                     struct bzd_hll_position *position_out) {
    if (size < BZD_HLL_HEAD_SIZE || memcmp(bytes, "HYLL", 4) != 0 || bytes[HLL_ENCODING_AT] > HLL_SPARSE)
        return BLITZDB_NOT_A_HYPERLOGLOG;
    if (bytes[HLL_ENCODING_AT] == HLL_DENSE)
        return size == HLL_DENSE_SIZE ? BLITZDB_OK : BLITZDB_NOT_A_HYPERLOGLOG;
    *position_out = index > 0 ? skip_runs(bytes, size, first_run, index) : first_run;
    return runs_are_whole(bytes, size, *position_out) ? BLITZDB_OK : BLITZDB_DAMAGED_VALUE;
}

blitzdb_status bzd_hll_check(const uint8_t *bytes, size_t size) {
    struct bzd_hll_position unused;
    return check_and_seek(bytes, size, 0, &unused);
}

blitzdb_status bzd_hll_decode(struct bzd_hll *hll, const uint8_t *bytes, size_t size,
                              const struct bzd_slice *next_element) {
    struct bzd_hll_position position = first_run;
    const unsigned index = next_element != NULL ? register_of(*next_element).index : 0;
    const blitzdb_status status = check_and_seek(bytes, size, index, &position);
    if (status == BLITZDB_OK) {
        hll->bytes = bytes;
        hll->size = size;
        hll->changed_at = SIZE_MAX;
        hll->search_from = position;
    }
    return status;
}

/** Copies borrowed bytes, so that they can be changed. */
static void detach(struct bzd_hll *hll) {
    if (hll->bytes != hll->own)
        hll->bytes = memcpy(hll->own, hll->bytes, hll->size);
}

bool bzd_hll_is_sparse(const uint8_t *bytes) {
    return bytes[HLL_ENCODING_AT] == HLL_SPARSE;
}

int64_t bzd_hll_cached(const uint8_t *bytes) {
    return (int64_t)bzd_load_u64(bytes + HLL_ESTIMATE_AT);
}

void bzd_hll_cache(struct bzd_hll *hll, int64_t estimate) {
    detach(hll);
    (void)bzd_put_u64(hll->own + HLL_ESTIMATE_AT, (uint64_t)estimate);
}

static void invalidate_cache(struct bzd_hll *hll) {
    bzd_hll_cache(hll, bzd_hll_cached(hll->bytes) | INT64_MIN);
}

/** Returns the offset of the three bytes that hold a dense register. Four registers share them. */
static size_t group_of(size_t index) {
    return BZD_HLL_HEAD_SIZE + index / 4 * 3;
}

/** Computes the three bytes that raise a dense register to `value`. Returns false if it is not less. */
static bool raise_in_group(const uint8_t *bytes, unsigned index, unsigned value, uint8_t group_out[3]) {
    uint64_t group = little_endian(bytes + group_of(index), 3);
    unsigned shift = index % 4 * 6;
    uint64_t before = group >> shift & 63;
    if (before >= value)
        return false;
    put_little_endian(group_out, 3, group + ((value - before) << shift));
    return true;
}

static bool raise_dense(struct bzd_hll *hll, unsigned index, unsigned value) {
    uint8_t group[3];
    if (!raise_in_group(hll->bytes, index, value, group))
        return false;
    detach(hll);
    memcpy(hll->own + group_of(index), group, sizeof group);
    return true;
}

static void store_dense(struct bzd_hll *hll, const struct bzd_hll_union *all) {
    hll->bytes = memmove(hll->own, hll->bytes, BZD_HLL_HEAD_SIZE);
    hll->own[HLL_ENCODING_AT] = HLL_DENSE;
    hll->size = HLL_DENSE_SIZE;
    hll->changed_at = BZD_HLL_HEAD_SIZE;
    bzd_hll_registers_pack(all->registers, hll->own + BZD_HLL_HEAD_SIZE);
}

void bzd_hll_make_dense(struct bzd_hll *hll) {
    if (!bzd_hll_is_sparse(hll->bytes))
        return;
    struct bzd_hll_union all = {.has_dense = false};
    bzd_hll_union_add(&all, hll->bytes);
    store_dense(hll, &all);
}

/**
 * Replaces `removed` bytes at offset `at` with `added`. There is always room, because no run takes more than
 * two bytes per register.
 */
static void replace_bytes(struct bzd_hll *hll, size_t at, size_t removed, const uint8_t *added,
                          size_t added_size) {
    detach(hll);
    memmove(hll->own + at + added_size, hll->own + at + removed, hll->size - at - removed);
    memcpy(hll->own + at, added, added_size);
    hll->size = hll->size - removed + added_size;
    hll->changed_at = at < hll->changed_at ? at : hll->changed_at;
}

/**
 * Joins adjacent runs of equal value after a run was split. It examines the three parts and their two
 * neighbours.
 */
static void join_runs(struct bzd_hll *hll, size_t at) {
    for (unsigned i = 0; i < 5 && at + run_size(hll->bytes[at]) < hll->size; i++) {
        blitzdb_hyperloglog_run run = run_at(hll->bytes + at);
        blitzdb_hyperloglog_run next = run_at(hll->bytes + at + run.size);
        uint8_t joined[2];
        if (run.value > 0 && run.value == next.value && run.length + next.length <= HLL_RUN_LENGTH_MAX)
            replace_bytes(hll, at, 2, joined, put_run(joined, run.value, run.length + next.length));
        else
            at += run.size;
    }
}

/**
 * Finds the run that contains a register. It also advances `from` to the preceding run, whose position stays
 * valid when the register is changed.
 */
static struct bzd_hll_position seek(const struct bzd_hll *hll, struct bzd_hll_position *from,
                                    unsigned index) {
    struct bzd_hll_position place = skip_runs(hll->bytes, hll->size, *from, index);
    for (;;) {
        blitzdb_hyperloglog_run run = run_at(hll->bytes + place.at);
        if (index < place.index + run.length)
            return place;
        *from = place;
        place = (struct bzd_hll_position){place.at + run.size, place.index + run.length};
    }
}

/** Raises a register to `value`. Returns true if the register was less than that. */
static bool raise_register(struct bzd_hll *hll, struct bzd_hll_position *from, unsigned index,
                           unsigned value) {
    if (bzd_hll_is_sparse(hll->bytes) && value <= HLL_RUN_VALUE_MAX) {
        struct bzd_hll_position place = seek(hll, from, index);
        blitzdb_hyperloglog_run run = run_at(hll->bytes + place.at);
        if (run.value >= value)
            return false;
        uint8_t parts[6];
        size_t size = put_run(parts, run.value, index - place.index);
        size += put_run(parts + size, value, 1);
        size += put_run(parts + size, run.value, place.index + run.length - index - 1);
        if (size <= run.size || hll->size + size - run.size <= hll->sparse_size_max) {
            replace_bytes(hll, place.at, run.size, parts, size);
            join_runs(hll, from->at);
            return true;
        }
    }
    bzd_hll_make_dense(hll);
    return raise_dense(hll, index, value);
}

bool bzd_hll_add(struct bzd_hll *hll, struct bzd_slice element) {
    const struct hll_register wanted = register_of(element);
    struct bzd_hll_position from = hll->search_from;
    BZD_ASSERT(from.index <= wanted.index);
    hll->search_from = first_run;
    bool has_changed = raise_register(hll, &from, wanted.index, wanted.value);
    if (has_changed)
        invalidate_cache(hll);
    return has_changed;
}

size_t bzd_hll_patches_of_add(const uint8_t *bytes, struct bzd_slice element, uint8_t room[4],
                              struct bzd_patch patches_out[2]) {
    enum { STALE_AT = HLL_ESTIMATE_AT + 7, STALE_BIT = 0x80 };
    const struct hll_register wanted = register_of(element);
    size_t count = 0;
    if (!raise_in_group(bytes, wanted.index, wanted.value, room))
        return 0;
    room[3] = bytes[STALE_AT] | STALE_BIT;
    if (room[3] != bytes[STALE_AT])
        patches_out[count++] = (struct bzd_patch){STALE_AT, {room + 3, 1}};
    patches_out[count++] = (struct bzd_patch){group_of(wanted.index), {room, 3}};
    return count;
}

void bzd_hll_merge(struct bzd_hll *hll, struct bzd_hll_union *all) {
    struct bzd_hll_position from = first_run;
    bzd_hll_union_add(all, hll->bytes);
    for (unsigned i = 0; !all->has_dense && i < BLITZDB_HYPERLOGLOG_REGISTERS; i += 8) {
        if (bzd_load_u64(all->registers + i) == 0)
            continue;
        for (unsigned index = i; index < i + 8; index++)
            if (all->registers[index] > 0)
                raise_register(hll, &from, index, all->registers[index]);
    }
    if (all->has_dense)
        store_dense(hll, all);
    invalidate_cache(hll);
}

void bzd_hll_union_add(struct bzd_hll_union *all, const uint8_t *bytes) {
    const uint8_t *at = bytes + BZD_HLL_HEAD_SIZE;
    if (!bzd_hll_is_sparse(bytes)) {
        all->has_dense = true;
        bzd_hll_registers_merge(all->registers, at);
        return;
    }
    for (size_t index = 0; index < BLITZDB_HYPERLOGLOG_REGISTERS;) {
        blitzdb_hyperloglog_run run = run_at(at);
        for (size_t i = index; run.value > 0 && i < index + run.length; i++)
            all->registers[i] = all->registers[i] > run.value ? all->registers[i] : (uint8_t)run.value;
        at += run.size;
        index += run.length;
    }
}

/**
 * Counts the registers of each value without unpacking them. The upper six bits of a run's first byte select
 * a counter, so the loop has no branch to mispredict. The counters of the runs of zeros are ignored.
 */
static int64_t estimate_sparse(const uint8_t *bytes, size_t size) {
    enum { FIRST_VALUE_AT = 0x80 >> 2 };
    unsigned counters[FIRST_VALUE_AT - 1 + 64] = {0}, *counts = counters + FIRST_VALUE_AT - 1;
    unsigned begins_run = 1;
    for (size_t at = BZD_HLL_HEAD_SIZE; at < size; at++) {
        counters[bytes[at] >> 2] += ((bytes[at] & 3U) + 1) * begins_run;
        begins_run = (begins_run ^ 1) | (run_size(bytes[at]) == 1);
    }
    counts[0] = BLITZDB_HYPERLOGLOG_REGISTERS;
    for (unsigned value = 1; value <= HLL_RUN_VALUE_MAX; value++)
        counts[0] -= counts[value];
    return bzd_hll_histogram_estimate(counts);
}

int64_t bzd_hll_estimate(const uint8_t *bytes, size_t size) {
    if (bzd_hll_is_sparse(bytes))
        return estimate_sparse(bytes, size);
    struct bzd_hll_union all = {.has_dense = false};
    bzd_hll_union_add(&all, bytes);
    return bzd_hll_registers_estimate(all.registers);
}

void bzd_hll_show_runs(const uint8_t *bytes, blitzdb_hyperloglog_run_fn see, void *user) {
    const uint8_t *at = bytes + BZD_HLL_HEAD_SIZE;
    for (unsigned index = 0; index < BLITZDB_HYPERLOGLOG_REGISTERS;) {
        blitzdb_hyperloglog_run run = {0, 1, 0};
        if (bzd_hll_is_sparse(bytes))
            run = run_at(at);
        else
            run.value = little_endian(bytes + group_of(index), 3) >> index % 4 * 6 & 63;
        see(user, &run);
        at += run.size;
        index += run.length;
    }
}
