/**
 * The `count` of a leaf is the number of 4-byte cells that it uses. Its allocation is only a little larger
 * than those cells.
 */
#include "text/posting_leaf.h"

#include "base/codec.h"

enum { CELLS_MAX = 254, CELL = sizeof(uint32_t), SIZE_STEP = 64 };

struct run_head {
    uint8_t word_size;
    uint8_t count;  /* the number of postings, which is not 0 */
    uint16_t upper; /* the upper half of the postings */
};

struct leaf {
    struct bzd_text_node head;
    uint32_t cells[];
};

static uint32_t *cells_of(const struct bzd_text_node *leaf) {
    return ((struct leaf *)(uintptr_t)leaf)->cells;
}

static struct run_head head_of(const uint32_t *run) {
    struct run_head head;
    memcpy(&head, run, sizeof head);
    return head;
}

static void set_count(uint32_t *run, size_t count) {
    ((uint8_t *)run)[offsetof(struct run_head, count)] = (uint8_t)count;
}

/** Returns the number of cells for the header and the word of a run. Even the empty word takes one cell. */
static size_t front_cells(size_t word_size) {
    return 1 + (word_size + CELL - 1) / CELL + (word_size == 0);
}

static size_t run_cells(const uint32_t *run) {
    return front_cells(head_of(run).word_size) + head_of(run).count;
}

static struct bzd_posting_run run_at(const uint32_t *run, const uint32_t *leaf_end) {
    const struct run_head head = head_of(run);
    const uint32_t *first = run + front_cells(head.word_size);
    return (struct bzd_posting_run){
        {run + 1, head.word_size}, (uint64_t)head.upper << 32, first, first + head.count, leaf_end};
}

/** Returns the first 8 bytes of a string as a big-endian number, padded with zeros. */
static uint64_t load_padded(const uint8_t *bytes, size_t size) {
    if (size >= 8)
        return __builtin_bswap64(bzd_load_u64(bytes));
    if (size >= 4)
        return __builtin_bswap64(bzd_load_u32(bytes) | (uint64_t)bzd_load_u32(bytes + size - 4)
                                                           << 8 * (size - 4));
    return size == 0 ? 0
                     : __builtin_bswap64(bytes[0] | (uint64_t)bytes[size / 2] << 8 * (size / 2) |
                                         (uint64_t)bytes[size - 1] << 8 * (size - 1));
}

struct bzd_posting_key bzd_posting_key(struct bzd_slice word, uint64_t posting) {
    const uint8_t *bytes = word.data;
    return (struct bzd_posting_key){
        word,
        posting,
        {load_padded(bytes, word.size), word.size > 8 ? load_padded(bytes + 8, word.size - 8) : 0}};
}

struct bzd_posting_run bzd_leaf_first(const struct bzd_text_node *leaf) {
    return run_at(cells_of(leaf), cells_of(leaf) + leaf->count);
}

bool bzd_leaf_next(struct bzd_posting_run *run) {
    if (run->end == run->leaf_end)
        return false;
    *run = run_at(run->end, run->leaf_end);
    return true;
}

/** Compares the word and the upper half of a run with those of a key. */
static inline int compare_run(const uint32_t *run, const struct bzd_posting_key *key) {
    const struct run_head head = head_of(run);
    const uint32_t first = __builtin_bswap32(bzd_load_u32((const uint8_t *)(run + 1))),
                   wanted = (uint32_t)(key->head[0] >> 32);
    if (first != wanted)
        return first < wanted ? -1 : 1;
    if (head.word_size > CELL) {
        const uint32_t second = __builtin_bswap32(bzd_load_u32((const uint8_t *)(run + 2)));
        if (second != (uint32_t)key->head[0])
            return second < (uint32_t)key->head[0] ? -1 : 1;
    }
    const int order = head.word_size <= 2 * CELL
                          ? (int)head.word_size - (int)key->word.size
                          : bzd_slice_compare(bzd_slice_of(run + 1, head.word_size), key->word);
    return order != 0 ? order : (int)head.upper - (int)(key->posting >> 32);
}

/** Where a key is, or belongs, in a leaf. Both members are offsets in cells. */
struct position {
    size_t run;
    size_t at; /* the first posting of that run that does not sort before the key; 0 if a new run is needed */
};

static struct position find(const struct bzd_text_node *leaf, const struct bzd_posting_key *key) {
    const uint32_t *cells = cells_of(leaf), lower = (uint32_t)key->posting;
    struct position after = {0};
    size_t run = 0;
    for (size_t end; run < leaf->count; run = end) {
        const int order = compare_run(cells + run, key);
        end = run + run_cells(cells + run);
        if (order > 0)
            break;
        if (order < 0)
            continue;
        after = (struct position){run, end};
        if (cells[end - 1] < lower)
            continue; /* A merge can leave two runs of the same word next to each other. */
        size_t at = end - head_of(cells + run).count;
        for (size_t count = end - at; count > 1; count -= count / 2)
            at += cells[at + count / 2] < lower ? count / 2 : 0;
        return (struct position){run, at + (cells[at] < lower)};
    }
    return after.at != 0 ? after : (struct position){run, 0};
}

static bool is_at(const struct bzd_text_node *leaf, struct position position,
                  const struct bzd_posting_key *key) {
    const uint32_t *cells = cells_of(leaf);
    return position.at != 0 && position.at < position.run + run_cells(cells + position.run) &&
           cells[position.at] == (uint32_t)key->posting;
}

bool bzd_leaf_seek(const struct bzd_text_node *leaf, const struct bzd_posting_key *key,
                   struct bzd_posting_run *run_out) {
    const uint32_t *cells = cells_of(leaf);
    const struct position position = find(leaf, key);
    if (position.run == leaf->count)
        return false;
    *run_out = run_at(cells + position.run, cells + leaf->count);
    if (position.at != 0)
        run_out->at = cells + position.at;
    return run_out->at < run_out->end || bzd_leaf_next(run_out);
}

uint64_t bzd_leaf_rank(const struct bzd_text_node *leaf, const struct bzd_posting_key *key) {
    struct bzd_posting_run run = bzd_leaf_first(leaf), found;
    const uint32_t *stop = key != NULL && bzd_leaf_seek(leaf, key, &found) ? found.at : run.leaf_end;
    uint64_t rank = 0;
    do
        for (const uint32_t *end = run.end < stop ? run.end : stop; run.at < end; run.at++)
            rank += (*run.at & BZD_POSTING_REPEATS) == 0;
    while (run.end < stop && bzd_leaf_next(&run));
    return rank;
}

static size_t size_for(size_t cells) {
    return (sizeof(struct leaf) + cells * CELL + SIZE_STEP - 1) / SIZE_STEP * SIZE_STEP;
}

/** Opens a gap of `count` cells at a position, and returns it, or NULL if there is no memory. */
static uint32_t *open_gap(struct bzd_text_node **link, struct bzd_text_memory *memory, size_t at,
                          size_t count) {
    const size_t used = (*link)->count, size = size_for(used + count);
    if (size > (*link)->size && !bzd_text_node_resize(memory, link, size))
        return NULL;
    uint32_t *gap = cells_of(*link) + at;
    if (at < used)
        memmove(gap + count, gap, (used - at) * CELL);
    (*link)->count = (uint8_t)(used + count);
    return gap;
}

static void close_gap(struct bzd_text_node **link, struct bzd_text_memory *memory, size_t at, size_t count) {
    const size_t used = (*link)->count - count;
    uint32_t *gap = cells_of(*link) + at;
    memmove(gap, gap + count, (used - at) * CELL);
    (*link)->count = (uint8_t)used;
    if (size_for(used) + SIZE_STEP < (*link)->size)
        (void)bzd_text_node_resize(memory, link,
                                   size_for(used)); /* If this fails, the leaf keeps its size. */
}

bool bzd_leaf_is_full(const struct bzd_text_node *leaf, struct bzd_slice word) {
    return leaf->count + front_cells(word.size) >= CELLS_MAX;
}

enum bzd_posting_outcome bzd_leaf_add(struct bzd_text_node **link, struct bzd_text_memory *memory,
                                      const struct bzd_posting_key *key) {
    const struct position position = find(*link, key);
    if (is_at(*link, position, key))
        return BZD_POSTING_UNCHANGED;
    const size_t front = position.at == 0 ? front_cells(key->word.size) : 0;
    uint32_t *gap = open_gap(link, memory, front > 0 ? position.run : position.at, front + 1);
    if (gap == NULL)
        return BZD_POSTING_NO_MEMORY;
    gap[front] = (uint32_t)key->posting;
    if (front == 0) {
        uint32_t *run = cells_of(*link) + position.run;
        set_count(run, head_of(run).count + 1u);
        return BZD_POSTING_CHANGED;
    }
    const struct run_head head = {(uint8_t)key->word.size, 1, (uint16_t)(key->posting >> 32)};
    memcpy(gap, &head, sizeof head);
    gap[front - 1] = 0;
    memcpy(gap + 1, key->word.data, key->word.size);
    return BZD_POSTING_RUN_CHANGED;
}

enum bzd_posting_outcome bzd_leaf_remove(struct bzd_text_node **link, struct bzd_text_memory *memory,
                                         const struct bzd_posting_key *key) {
    const struct position position = find(*link, key);
    if (!is_at(*link, position, key))
        return BZD_POSTING_UNCHANGED;
    uint32_t *run = cells_of(*link) + position.run;
    if (head_of(run).count == 1) {
        close_gap(link, memory, position.run, run_cells(run));
        return BZD_POSTING_RUN_CHANGED;
    }
    set_count(run, head_of(run).count - 1u);
    close_gap(link, memory, position.at, 1);
    return BZD_POSTING_CHANGED;
}

__attribute__((cold)) struct bzd_text_node *bzd_leaf_split(struct bzd_text_node **link,
                                                           struct bzd_text_memory *memory) {
    uint32_t *cells = cells_of(*link);
    const size_t used = (*link)->count;
    size_t run = 0, cut = used / 2;
    while (run + run_cells(cells + run) <= cut)
        run += run_cells(cells + run);
    const size_t count = head_of(cells + run).count, first = run + run_cells(cells + run) - count;
    /* If the middle is among the postings of a run, both halves get that run's header and word. */
    const size_t front = cut > first ? first - run : 0;
    cut = front > 0 ? cut : run;
    struct bzd_text_node *right = bzd_text_node_create(memory, size_for(front + used - cut), 0);
    if (right == NULL)
        return NULL;
    right->count = (uint8_t)(front + used - cut);
    memcpy(cells_of(right), cells + run, front * CELL);
    memcpy(cells_of(right) + front, cells + cut, (used - cut) * CELL);
    if (front > 0) {
        set_count(cells + run, cut - first);
        set_count(cells_of(right), count - (cut - first));
    }
    close_gap(link, memory, cut, used - cut);
    return right;
}

bool bzd_leaf_can_merge(const struct bzd_text_node *left, const struct bzd_text_node *right) {
    return left->count + right->count <= CELLS_MAX * 2 / 3;
}

__attribute__((cold)) bool bzd_leaf_append(struct bzd_text_node **link, struct bzd_text_memory *memory,
                                           const struct bzd_text_node *right) {
    uint32_t *gap = open_gap(link, memory, (*link)->count, right->count);
    if (gap != NULL)
        memcpy(gap, cells_of(right), (size_t)right->count * CELL);
    return gap != NULL;
}
