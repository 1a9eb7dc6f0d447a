#include "types/integer_set.h"

#include "pages/tree_prefetch.h"

/** Merges an intset into the array, which stays sorted if it was. The comparisons need no branches. */
static void merge(struct bzd_integer_set *set, const struct bzd_page *page) {
    /* The old numbers move up far enough that the output cannot overtake them. */
    const int64_t *old = memmove(set->numbers + page->head.size, set->numbers, set->count * sizeof *old);
    const int64_t *const old_end = old + set->count;
    int64_t *to = set->numbers;
    for (unsigned there = 0; there < page->head.size;) {
        const int64_t other = bzd_intset_at(page, there), number = old < old_end ? *old : other;
        *to++ = number < other ? number : other;
        there += number >= other;
        old += (old < old_end) & (number <= other);
    }
    while (old < old_end)
        *to++ = *old++;
    set->count = (unsigned)(to - set->numbers);
}

/**
 * Returns true if an intset of `count` members should be merged. A merge moves the whole array, so only the
 * first few small sets are merged. For more of them, a single sort at the end costs less.
 */
static bool may_merge(struct bzd_integer_set *set, uint64_t count) {
    enum { SMALL_SHARE = 8, SMALL_MERGES_MAX = 3 };
    return count * SMALL_SHARE >= set->count || ++set->small_count <= SMALL_MERGES_MAX;
}

bool bzd_integer_set_add(struct bzd_integer_set *set, const struct bzd_tree *tree, bool skips_others) {
    const uint64_t count = bzd_tree_count(tree->home.heap, tree->root);
    if (count == 0 || count > BZD_INTSET_MAX || count > BZD_INTEGER_SET_MAX - set->count)
        return count == 0;
    struct bzd_place place;
    bzd_place_at_rank(&place, tree, 0);
    if (bzd_page_is_intset(place.page) && may_merge(set, count)) {
        merge(set, place.page);
        return true;
    }
    set->is_sorted = false;
    do {
        const struct bzd_slice item = bzd_place_item(&place);
        if (bzd_item_is_integer(item))
            set->numbers[set->count++] = bzd_item_integer(item);
        else if (!skips_others)
            return false;
    } while (bzd_place_step(&place, false));
    return true;
}

void bzd_integer_set_sort(struct bzd_integer_set *set) {
    if (set->is_sorted || set->count == 0)
        return;
    bzd_intset_sort(set->numbers, set->count);
    unsigned kept = 1;
    for (unsigned i = 1; i < set->count; i++)
        if (set->numbers[i] != set->numbers[kept - 1])
            set->numbers[kept++] = set->numbers[i];
    set->count = kept;
    set->is_sorted = true;
}

static bool has_integer(const struct bzd_tree *tree, int64_t number) {
    if (bzd_tree_is_intset(tree)) {
        bool is_there;
        (void)bzd_intset_rank(bzd_heap_at(tree->home.heap, tree->root), number, &is_there);
        return is_there;
    }
    uint8_t scratch[BZD_INTEGER_ITEM_MAX];
    const struct bzd_slice item = bzd_item_of_integer(number, scratch);
    const uint32_t hash = bzd_heap_hash(tree->home.heap, item);
    struct bzd_place place;
    bzd_place_at_hash(&place, tree, hash);
    return bzd_place_match_name(&place, hash, item.size, item);
}

/** Prefetches the first batch of `count` integers in a large set. */
static void prefetch_integers(const struct bzd_tree *tree, const int64_t *numbers, size_t count) {
    struct bzd_descent descents[BZD_PREFETCH_BATCH_MAX];
    uint8_t scratch[BZD_INTEGER_ITEM_MAX];
    size_t i = 0;
    for (; i < count && i < BZD_PREFETCH_BATCH_MAX; i++)
        descents[i].key = bzd_heap_hash(tree->home.heap, bzd_item_of_integer(numbers[i], scratch));
    bzd_tree_prefetch_hashes(tree, descents, i);
}

void bzd_integer_set_filter(struct bzd_integer_set *set, const struct bzd_tree *other, bool keeps_common,
                            uint64_t limit) {
    enum { STEPS_FOR_SEARCH = 8 };
    const unsigned count = set->count, kept_max = limit - 1 < count ? (unsigned)limit : count;
    int64_t *numbers = set->numbers;
    unsigned here = 0, kept = 0;
    /* An intset is merged with a sorted array unless it is much larger. No branch depends on the numbers. */
    if (set->is_sorted && bzd_tree_is_intset(other)) {
        const struct bzd_page *page = bzd_heap_at(other->home.heap, other->root);
        const unsigned merged = page->head.size < STEPS_FOR_SEARCH * count ? page->head.size : 0;
        for (unsigned there = 0; there < merged && here < count && kept < kept_max;) {
            const int64_t number = numbers[here], other_number = bzd_intset_at(page, there);
            numbers[kept] = number;
            kept += (unsigned)(number <= other_number) & ((number == other_number) == keeps_common);
            here += number <= other_number;
            there += number >= other_number;
        }
    }
    const bool prefetches = bzd_limit_allows_prefetch(limit) && bzd_tree_is_worth_prefetching(other);
    for (; here < count && kept < kept_max; here++) {
        if (prefetches && here % BZD_PREFETCH_BATCH_MAX == 0)
            prefetch_integers(other, numbers + here, count - here);
        if (has_integer(other, numbers[here]) == keeps_common)
            numbers[kept++] = numbers[here];
    }
    set->count = kept;
}

bool bzd_integer_set_suits_intset(const struct bzd_heap *heap, size_t count, bool *is_compact_out) {
    *is_compact_out = count <= heap->set_limit.length_max;
    return count >= BZD_INTSET_MIN && count <= BZD_INTSET_MAX &&
           heap->set_limit.size_max >= BZD_INTEGER_TEXT_MAX && (*is_compact_out || count > BZD_PAGE_ITEMS);
}
