#include "types/type_sorted_set.h"

#include "pages/tree_bulk.h"
#include "types/load.h"
#include "types/sorted_set_items.h"

enum { MEMBERS, NAME_INDEX }; /* the indexes of the two trees */
enum { UNINDEXED_MAX = 128, SHORT_NAME_MAX = 24 };
/* A CUT of more than FEW_MEMBERS that removes at least 1/FILTERED_SHARE of the set scans the whole name index
 * instead of looking up each member. */
enum { FEW_MEMBERS = 64, FILTERED_SHARE = 10 };

static void decode(struct bzd_slice item, struct bzd_decoded *out) {
    struct member member = member_of(item);
    out->element = (blitzdb_element){
        .data = member.name.data, .size = member.name.size, .score = bzd_double_of_bits(member.bits)};
}

static uint64_t key_of_member(const struct bzd_heap *heap, struct bzd_slice item) {
    (void)heap;
    return key_of_bits(member_of(item).bits);
}

static uint64_t hash_of_index_item(const struct bzd_heap *heap, struct bzd_slice item) {
    (void)heap;
    return bzd_load_u32(item.data);
}

/* -- Searching --------------------------------------------------------------------------------------- */

static bool is_below(const struct bzd_bound *bound, struct bzd_slice item) {
    return bzd_slice_compare(member_of(item).name, bound->bytes) < 0;
}

static bool is_at_most(const struct bzd_bound *bound, struct bzd_slice item) {
    return bzd_slice_compare(member_of(item).name, bound->bytes) <= 0;
}

/** Moves to where a member is or belongs. Returns false if that is after the last member. */
static bool seek(struct bzd_place *place, const struct bzd_tree *trees, struct member member) {
    return bzd_place_at_bound(place, &trees[MEMBERS],
                              &(struct bzd_bound){key_of_bits(member.bits), is_below, member.name});
}

static struct bzd_slice follow(const struct bzd_tree *trees, struct bzd_slice index_item) {
    struct bzd_place place;
    (void)seek(&place, trees, member_of_index_item(index_item));
    return bzd_place_item(&place);
}

/** Most names differ in their last byte, which is also the last byte of a member's item. */
static inline uint8_t last_byte_of(struct bzd_slice name) {
    return name.size > 0 ? ((const uint8_t *)name.data)[name.size - 1] : 0;
}

static bool has_name(const struct bzd_place *place, struct bzd_slice name) {
    const struct bzd_slice own = member_of(bzd_place_item(place)).name;
    return last_byte_of(own) == last_byte_of(name) && bzd_slice_equal(own, name);
}

/** Searches one page for a name. `place` starts at the page's first item, and ends at the member if found. */
static bool find_in_page(struct bzd_place *place, struct bzd_slice name) {
    const uint8_t *sizes = bzd_page_sizes(place->page), *body = place->body;
    const uint8_t last = last_byte_of(name);
    for (unsigned i = 0, count = place->page->head.count; i < count; body += bzd_body_size(sizes[i++])) {
        if (sizes[i] != BZD_BLOB_MARK && body[sizes[i] - 1] != last && name.size > 0)
            continue;
        place->index = i;
        place->body = body;
        if (has_name(place, name))
            return true;
    }
    return false;
}

static bool find_by_scan(const struct bzd_tree *trees, struct bzd_slice name, struct bzd_place *place) {
    bzd_place_at_rank(place, &trees[MEMBERS], 0);
    bool has_page = place->page != NULL;
    while (has_page && !find_in_page(place, name))
        has_page = bzd_place_turn_page(place, false);
    return has_page;
}

/**
 * Searches the name index. An item without a name is verified in the ordered tree. With `needs_place`, the
 * member is always looked up in the ordered tree, so that `out` has its place there.
 */
static bool find_by_index(const struct bzd_tree *trees, struct bzd_slice name, bool needs_place,
                          struct bzd_found *out) {
    struct bzd_place *place = &out->places[NAME_INDEX];
    out->hash = bzd_heap_hash(trees->home.heap, name);
    bzd_place_at_hash(place, &trees[NAME_INDEX], out->hash);
    for (unsigned i = 0; bzd_place_match(place, i, out->hash); i = place->index + 1) {
        const struct bzd_slice item = bzd_place_item(place);
        if (bzd_load_u32(item.data) != out->hash)
            continue;
        const struct member member = member_of_index_item(item);
        if (!needs_place && item.size >= NAME_AT
                ? bzd_slice_equal(member.name, name)
                : seek(&out->places[MEMBERS], trees, member) && has_name(&out->places[MEMBERS], name)) {
            out->it.element = (blitzdb_element){
                .data = name.data, .size = name.size, .score = bzd_double_of_bits(member.bits)};
            return true;
        }
    }
    return false;
}

/**
 * Finds the index item of a member that is in the ordered tree. Only a failed load or CUT, or a change that
 * has not ended, can leave a member without an index item.
 */
static bool find_index_item(const struct bzd_tree *trees, struct member member, struct bzd_found *out) {
    struct bzd_place *place = &out->places[NAME_INDEX];
    out->hash = bzd_heap_hash(trees->home.heap, member.name);
    bzd_place_at_hash(place, &trees[NAME_INDEX], out->hash);
    for (unsigned i = 0; (out->is_there = bzd_place_match(place, i, out->hash)); i = place->index + 1) {
        const struct bzd_slice item = bzd_place_item(place);
        if (bzd_load_u32(item.data) != out->hash)
            continue;
        const struct member indexed = member_of_index_item(item);
        if (indexed.bits == member.bits &&
            (item.size < NAME_AT || bzd_slice_equal(indexed.name, member.name)))
            break;
    }
    return out->is_there;
}

static void find(const struct bzd_tree *trees, struct bzd_slice name, struct bzd_found *out) {
    out->is_there = trees[NAME_INDEX].root != 0 ? find_by_index(trees, name, true, out)
                                                : find_by_scan(trees, name, &out->places[MEMBERS]);
    if (out->is_there)
        decode(bzd_place_item(&out->places[MEMBERS]), &out->it);
}

const blitzdb_element *bzd_sorted_set_look_up(const struct bzd_tree *trees, struct bzd_slice name,
                                              struct bzd_found *found_out) {
    if (trees[NAME_INDEX].root != 0)
        found_out->is_there = find_by_index(trees, name, false, found_out);
    else
        find(trees, name, found_out);
    return found_out->is_there ? &found_out->it.element : NULL;
}

/** Counts the members whose score, mapped by key_of_bits(), is less than `key`. */
static uint64_t rank_of_key(const struct bzd_tree *trees, uint64_t key) {
    struct bzd_place place;
    (void)bzd_place_at_bound(&place, &trees[MEMBERS], &(struct bzd_bound){.key = key, .is_before = is_below});
    return bzd_place_rank(&place);
}

/**
 * Counts the members whose names are less than `name`, or also equal if `is_included`. Scores are ignored, so
 * the members must be in the order of their names.
 */
static uint64_t rank_of_name(const struct bzd_tree *trees, const void *name, size_t size, bool is_included) {
    const struct bzd_bound bound = {0, is_included ? is_at_most : is_below, bzd_slice_of(name, size)};
    return bzd_tree_count_before(&trees[MEMBERS], &bound);
}

static void locate(const struct bzd_tree *trees, const blitzdb_range *range, uint64_t *begin_out,
                   uint64_t *end_out) {
    const struct bzd_heap *heap = trees->home.heap;
    bool without_min = (range->flags & BLITZDB_RANGE_WITHOUT_MIN) != 0;
    bool with_max = (range->flags & BLITZDB_RANGE_WITHOUT_MAX) == 0;
    if (range->kind == BLITZDB_RANGE_SCORE) {
        *begin_out = rank_of_key(trees, key_of_bits(bits_of(range->min_score)) + without_min);
        *end_out = rank_of_key(trees, key_of_bits(bits_of(range->max_score)) + with_max);
        return;
    }
    *begin_out = range->min == NULL ? 0 : rank_of_name(trees, range->min, range->min_size, without_min);
    *end_out = range->max == NULL ? bzd_tree_count(heap, trees[MEMBERS].root)
                                  : rank_of_name(trees, range->max, range->max_size, with_max);
}

/* -- The name index ---------------------------------------------------------------------------------- */

/** Writes the index item of a member at the place where the search for its name has ended. */
static blitzdb_status put_index_item(struct bzd_tree *trees, struct member member, bool is_tied,
                                     struct bzd_found *found) {
    uint8_t front[NAME_AT];
    const struct bzd_item item = index_item_of(member, found->hash, is_tied, front);
    if (found->is_there)
        return bzd_tree_replace(&trees[NAME_INDEX], &found->places[NAME_INDEX], &item);
    return bzd_tree_insert(&trees[NAME_INDEX], &found->places[NAME_INDEX], &item);
}

/** Moves to the next or the previous member, and returns true if it exists and has this score. */
static bool steps_to_score(struct bzd_place *place, bool backwards, uint64_t bits) {
    return bzd_place_step(place, backwards) && member_of(bzd_place_item(place)).bits == bits;
}

static bool shares_score(const struct bzd_place *place) {
    uint64_t bits = member_of(bzd_place_item(place)).bits;
    struct bzd_place before = *place, behind = *place;
    return steps_to_score(&before, true, bits) || steps_to_score(&behind, false, bits);
}

/**
 * Builds the name index. Lack of memory is harmless, because searches only take longer until the next
 * attempt.
 */
static void build_name_index(struct bzd_tree *trees) {
    struct bzd_place place;
    struct bzd_found found = {.is_there = false};
    bzd_place_at_rank(&place, &trees[MEMBERS], 0);
    do {
        struct member member = member_of(bzd_place_item(&place));
        found.hash = bzd_heap_hash(place.heap, member.name);
        bzd_place_at_hash(&found.places[NAME_INDEX], &trees[NAME_INDEX], found.hash);
        if (put_index_item(trees, member, is_name_indexed(&place) || shares_score(&place), &found) !=
            BLITZDB_OK) {
            bzd_heap_release(trees->home.heap, trees[NAME_INDEX].root);
            trees[NAME_INDEX].root = 0;
            return;
        }
    } while (bzd_place_step(&place, false));
}

/**
 * Finds out whether a score that is about to be inserted at `place` already exists. If only one member has
 * it, this adds the name to that member's index item.
 */
static blitzdb_status prepare_tie(struct bzd_tree *trees, struct bzd_place place, uint64_t bits,
                                  bool *is_tied_out) {
    *is_tied_out = (place.index < place.page->head.count && member_of(bzd_place_item(&place)).bits == bits) ||
                   steps_to_score(&place, true, bits);
    if (!*is_tied_out || is_name_indexed(&place) || shares_score(&place))
        return BLITZDB_OK;
    struct member other = member_of(bzd_place_item(&place));
    struct bzd_found found;
    if (!find_index_item(trees, other, &found) || includes_name(&found.places[NAME_INDEX]))
        return BLITZDB_OK;
    return put_index_item(trees, other, true, &found);
}

/* -- Changing ---------------------------------------------------------------------------------------- */

/**
 * Undoes the insertion of a member into the ordered tree, and returns false if the member is not there. The
 * removal needs no memory, because the insertion has left the pages on its path unshared.
 */
static __attribute__((cold)) bool take_back(struct bzd_tree *trees, struct member member) {
    struct bzd_place place;
    return seek(&place, trees, member) && has_name(&place, member.name) &&
           bzd_tree_remove(&trees[MEMBERS], &place) == BLITZDB_OK;
}

/** Removes the item with the old score of a member. It is usually still at its bookmark, which saves a
 * search. */
static void remove_old_item(struct bzd_tree *trees, struct member old, const struct bzd_bookmark *bookmark) {
    struct bzd_place place;
    if (!bzd_place_at_bookmark(&place, &trees[MEMBERS], bookmark) ||
        member_of(bzd_place_item(&place)).bits != old.bits || !has_name(&place, old.name))
        (void)seek(&place, trees, old);
    (void)bzd_tree_remove(&trees[MEMBERS], &place);
}

/** Makes a bookmark for the position that `old` will have after an item is inserted at `place`. */
static void bookmark_old_item(const struct bzd_place *old, const struct bzd_place *place,
                              struct bzd_bookmark *out) {
    bzd_place_bookmark(old, out);
    if (place->page == old->page && place->index <= old->index)
        out->index++;
}

/** Returns true if a member's item can move to a place without leaving its page or changing its size. */
static bool stays_in_page(const struct bzd_place *old, const struct bzd_place *place,
                          const struct bzd_item *item) {
    const uint8_t size = bzd_page_sizes(old->page)[old->index];
    return place->page == old->page && size != BZD_BLOB_MARK &&
           size == item->parts[0].size + item->parts[1].size;
}

/**
 * Adds a member or changes its score. It adds the new item before it removes the old one, because only adding
 * can fail.
 */
static blitzdb_status put(struct bzd_tree *trees, struct member member, struct bzd_found *found) {
    uint8_t front[1 + 8];
    const struct bzd_item item = item_of(member, front);
    const bool has_index = trees[NAME_INDEX].root != 0;
    struct bzd_place place, *old = &found->places[MEMBERS];
    bool is_tied = false;
    if (found->is_there && bzd_tree_own(&trees[MEMBERS], old) != BLITZDB_OK)
        return BLITZDB_NO_MEMORY;
    const bool keeps_name = has_index && found->is_there && member.name.size <= SHORT_NAME_MAX &&
                            includes_name(&found->places[NAME_INDEX]);
    (void)seek(&place, trees, member);
    if (has_index && prepare_tie(trees, place, member.bits, &is_tied) != BLITZDB_OK)
        return BLITZDB_NO_MEMORY;
    is_tied |= keeps_name;
    front[0] |= is_tied ? NAME_IS_INDEXED : 0;
    if (found->is_there && stays_in_page(old, &place, &item)) {
        if (has_index && put_index_item(trees, member, is_tied, found) != BLITZDB_OK)
            return BLITZDB_NO_MEMORY;
        bzd_tree_move_in_page(&trees[MEMBERS], old, place.index, item.parts[0]);
        return BLITZDB_OK;
    }
    struct bzd_bookmark bookmark;
    if (found->is_there)
        bookmark_old_item(old, &place, &bookmark);
    blitzdb_status status = bzd_tree_insert(&trees[MEMBERS], &place, &item);
    if (status == BLITZDB_OK && has_index &&
        (status = put_index_item(trees, member, is_tied, found)) != BLITZDB_OK)
        (void)take_back(trees, member);
    if (status == BLITZDB_OK && found->is_there)
        remove_old_item(trees, (struct member){bits_of(found->it.element.score), member.name}, &bookmark);
    return status;
}

/** Writes a score into an index item without shortening it, so that the old score fits again. If the item is
 * a blob, this leaves it with a single owner, so that restoring the old score needs no new blob. */
static blitzdb_status rescore_index_item(struct bzd_tree *trees, struct member member,
                                         struct bzd_place *place) {
    uint8_t front[NAME_AT];
    const struct bzd_slice old = bzd_place_item(place);
    struct bzd_item item = index_item_of(member, bzd_load_u32(old.data), old.size >= NAME_AT, front);
    if (old.size < NAME_AT && item.parts[0].size < old.size)
        item.parts[0].size = old.size;
    return bzd_tree_replace(&trees[NAME_INDEX], place, &item);
}

blitzdb_status bzd_sorted_set_begin_change(struct bzd_tree *trees, const blitzdb_element *element,
                                           struct bzd_found *found, struct bzd_score_change *change_out) {
    uint8_t front[1 + 8];
    const struct member member = member_of_element(element);
    const struct bzd_item item = item_of(member, front);
    struct bzd_place place;
    bool is_tied;
    if (bzd_tree_own(&trees[MEMBERS], &found->places[MEMBERS]) != BLITZDB_OK)
        return BLITZDB_NO_MEMORY;
    const struct member old = {bits_of(found->it.element.score), member.name};
    (void)seek(&place, trees, member);
    *change_out =
        (struct bzd_score_change){.name = member.name, .old_bits = old.bits, .new_bits = member.bits};
    bookmark_old_item(&found->places[MEMBERS], &place, &change_out->old_item);
    const bool keeps_name = includes_name(&found->places[NAME_INDEX]);
    blitzdb_status status = prepare_tie(trees, place, member.bits, &is_tied);
    is_tied |= keeps_name;
    front[0] |= is_tied ? NAME_IS_INDEXED : 0;
    if (status == BLITZDB_OK)
        status = bzd_tree_insert(&trees[MEMBERS], &place, &item);
    if (status != BLITZDB_OK)
        return status;
    /* prepare_tie() may have moved the index page. put_index_item() does not read the old page. */
    status = is_tied ? put_index_item(trees, member, true, found)
                     : rescore_index_item(trees, member, &found->places[NAME_INDEX]);
    if (status != BLITZDB_OK)
        (void)take_back(trees, member);
    return status;
}

void bzd_sorted_set_end_change(struct bzd_tree *trees, const struct bzd_score_change *change,
                               bool is_undone) {
    const struct member member = {change->new_bits, change->name}, old = {change->old_bits, change->name};
    struct bzd_found found;
    if (!is_undone) {
        remove_old_item(trees, old, &change->old_item);
        return;
    }
    if (find_index_item(trees, member, &found))
        (void)rescore_index_item(trees, old, &found.places[NAME_INDEX]);
    (void)take_back(trees, member);
}

static blitzdb_status take_out(struct bzd_tree *trees, struct bzd_found *found) {
    blitzdb_status status = bzd_tree_own(&trees[MEMBERS], &found->places[MEMBERS]);
    if (status == BLITZDB_OK && trees[NAME_INDEX].root != 0)
        status = bzd_tree_remove(&trees[NAME_INDEX], &found->places[NAME_INDEX]);
    return status == BLITZDB_OK ? bzd_tree_remove(&trees[MEMBERS], &found->places[MEMBERS]) : status;
}

/** Compares the member of an index item with a member. An item without a name is the only one with its score.
 */
static inline int compare_indexed(struct bzd_slice item, struct member indexed, struct member member) {
    if (indexed.bits != member.bits)
        return key_of_bits(indexed.bits) < key_of_bits(member.bits) ? -1 : 1;
    return item.size < NAME_AT ? 0 : bzd_slice_compare(indexed.name, member.name);
}

/** Returns true if an index item belongs to one of two members, or to a member between them. */
static bool is_between(const void *user, struct bzd_slice item) {
    const struct member *ends = user, indexed = member_of_index_item(item);
    return compare_indexed(item, indexed, ends[0]) >= 0 && compare_indexed(item, indexed, ends[1]) <= 0;
}

/** Removes the index items of `count` members from `place` on, which is at `rank`. */
static blitzdb_status cut_names(struct bzd_tree *trees, struct bzd_place *place, uint64_t rank,
                                uint64_t count) {
    if (count > FEW_MEMBERS && count >= bzd_tree_count(place->heap, trees[MEMBERS].root) / FILTERED_SHARE) {
        struct member ends[2] = {member_of(bzd_place_item(place))};
        bzd_place_at_rank(place, &trees[MEMBERS], rank + count - 1);
        ends[1] = member_of(bzd_place_item(place));
        return bzd_tree_filter(&trees[NAME_INDEX], is_between, ends);
    }
    for (;; (void)bzd_place_step(place, false)) {
        struct bzd_found found;
        blitzdb_status status = BLITZDB_OK;
        if (find_index_item(trees, member_of(bzd_place_item(place)), &found))
            status = bzd_tree_remove(&trees[NAME_INDEX], &found.places[NAME_INDEX]);
        if (status != BLITZDB_OK || --count == 0)
            return status;
    }
}

static blitzdb_status cut(struct bzd_tree *trees, uint64_t rank, uint64_t count) {
    if (count == bzd_tree_count(trees->home.heap, trees[MEMBERS].root)) {
        bzd_heap_release(trees->home.heap, trees[NAME_INDEX].root);
        trees[NAME_INDEX].root = 0;
    }
    if (trees[NAME_INDEX].root == 0 || count == 0)
        return bzd_tree_cut(&trees[MEMBERS], rank, count);
    struct bzd_found found;
    struct bzd_place *place = &found.places[MEMBERS];
    bzd_place_at_rank(place, &trees[MEMBERS], rank);
    if (count == 1 && find_index_item(trees, member_of(bzd_place_item(place)), &found))
        return take_out(trees, &found);
    const blitzdb_status status = cut_names(trees, place, rank, count);
    return status == BLITZDB_OK ? bzd_tree_cut(&trees[MEMBERS], rank, count) : status;
}

bool bzd_sorted_set_owns_names(const struct bzd_tree *trees, uint64_t rank, uint64_t count) {
    struct bzd_place place;
    struct bzd_found found;
    if (trees[NAME_INDEX].root == 0 || count > FEW_MEMBERS)
        return trees[NAME_INDEX].root == 0;
    for (bzd_place_at_rank(&place, &trees[MEMBERS], rank); count > 0; count--) {
        if (find_index_item(trees, member_of(bzd_place_item(&place)), &found) &&
            bzd_place_is_shared(&found.places[NAME_INDEX]))
            return false;
        (void)bzd_place_step(&place, false);
    }
    return true;
}

static void index_if_large(struct bzd_tree *trees) {
    if (trees[NAME_INDEX].root == 0 && bzd_tree_count(trees->home.heap, trees[MEMBERS].root) > UNINDEXED_MAX)
        build_name_index(trees);
}

static blitzdb_status apply(struct bzd_tree *trees, const struct bzd_edit *edit, struct bzd_found *found) {
    if (edit->kind == BZD_EDIT_CUT)
        return cut(trees, edit->rank, edit->count);
    if (edit->kind == BZD_EDIT_REMOVE)
        return take_out(trees, found);
    struct member member = member_of_element(&edit->element);
    if (found->is_there && member.bits == bits_of(found->it.element.score))
        return BLITZDB_OK;
    const blitzdb_status status = put(trees, member, found);
    if (!found->is_there)
        index_if_large(trees);
    return status;
}

/* -- Bulk loading ------------------------------------------------------------------------------------ */

static inline bool precedes(const blitzdb_element *left, const blitzdb_element *right) {
    if (left->score != right->score)
        return left->score < right->score;
    return bzd_slice_compare(bzd_element_name(left), bzd_element_name(right)) < 0;
}

/** Sorts by score, and then by name. Halves that are already in order are not merged. */
static void merge_sort(const blitzdb_element **order, size_t count, const blitzdb_element **spare) {
    const size_t half = count / 2;
    if (half > 1)
        merge_sort(order, half, spare);
    if (count - half > 1)
        merge_sort(order + half, count - half, spare);
    if (half == 0 || precedes(order[half - 1], order[half]))
        return;
    memcpy((void *)spare, (const void *)order, half * sizeof(const blitzdb_element *));
    for (size_t left = 0, right = half, to = 0; left < half;)
        order[to++] = right < count && precedes(order[right], spare[left]) ? order[right++] : spare[left++];
}

/** Sorts the members unless they came in order, and marks those that share their score with another. */
static void sort_members(struct bzd_load *load) {
    const blitzdb_element **order = load->order;
    size_t sorted = 1;
    while (sorted < load->taken && precedes(order[sorted - 1], order[sorted]))
        sorted++;
    if (sorted < load->taken)
        merge_sort(order, load->taken, load->spare);
    for (size_t i = 0; i < load->taken; i++)
        load->marks[bzd_load_index(load, order[i])] =
            (i > 0 && order[i - 1]->score == order[i]->score) ||
            (i + 1 < load->taken && order[i + 1]->score == order[i]->score);
}

static struct bzd_item member_at(const void *user, size_t index, uint8_t scratch[BZD_ITEM_SCRATCH]) {
    const struct bzd_load *load = user;
    return item_of(member_of_element(load->order[index]), scratch);
}

static struct bzd_item index_item_at(const void *user, size_t index, uint8_t scratch[BZD_ITEM_SCRATCH]) {
    const struct bzd_load *load = user;
    const size_t at = bzd_load_index(load, load->by_hash[index]);
    return index_item_of(member_of_element(&load->elements[at]), load->hashes[at], load->marks[at] != 0,
                         scratch);
}

/**
 * Finds the place for the new member at `index`, and returns how many new members can be inserted there in a
 * row, or 0 if there is no memory. A row ends before the next existing score. So the first new member that
 * ties with an existing one always starts a row, and prepare_tie() is called for it.
 */
static size_t seek_run(const void *user, size_t index, struct bzd_place *place_out) {
    const struct bzd_load *load = user;
    const blitzdb_element *const *run = load->order + index;
    const struct member member = member_of_element(run[0]);
    const bool is_last = !seek(place_out, load->trees, member);
    bool is_tied = false;
    if (load->trees[NAME_INDEX].root != 0 && (index == 0 || run[-1]->score != run[0]->score) &&
        prepare_tie(load->trees, *place_out, member.bits, &is_tied) != BLITZDB_OK)
        return 0;
    load->marks[bzd_load_index(load, run[0])] |= is_tied;
    if (is_last)
        return load->taken - index;
    const double next_score = bzd_double_of_bits(member_of(bzd_place_item(place_out)).bits);
    size_t count = 1;
    while (count < BZD_PAGE_ITEMS && index + count < load->taken && run[count]->score < next_score)
        count++;
    return count;
}

/** Removes the members of a failed load from both trees, because the index may lack some of them. */
static __attribute__((cold)) void take_all_back(struct bzd_tree *trees, const struct bzd_load *load) {
    for (size_t i = 0; i < load->taken; i++) {
        const struct member member = member_of_element(load->order[i]);
        struct bzd_found found;
        if (take_back(trees, member) && find_index_item(trees, member, &found))
            (void)bzd_tree_remove(&trees[NAME_INDEX], &found.places[NAME_INDEX]);
    }
}

/** Bulk-loads members. Failing to allocate a new name index is harmless, as in build_name_index(). */
static blitzdb_status load_all(struct bzd_tree *trees, struct bzd_load *load) {
    struct bzd_item_source source = {.count = load->taken, .at = member_at, .user = load, .seek = seek_run};
    const bool was_empty = trees[MEMBERS].root == 0;
    sort_members(load);
    blitzdb_status status = bzd_tree_load(&trees[MEMBERS], &source);
    source.at = index_item_at;
    if (trees[NAME_INDEX].root != 0) {
        if (status != BLITZDB_OK || (status = bzd_tree_load(&trees[NAME_INDEX], &source)) != BLITZDB_OK)
            take_all_back(trees, load);
    } else if (status == BLITZDB_OK && !was_empty) {
        index_if_large(trees);
    } else if (status == BLITZDB_OK && load->taken > UNINDEXED_MAX) {
        (void)bzd_tree_load(&trees[NAME_INDEX], &source);
    }
    return status;
}

const struct bzd_type bzd_type_sorted_set = {
    .name = "zset",
    .number = BLITZDB_TYPE_SORTED_SET,
    .parts = BZD_PART_SCORE,
    .edits = 1 << BZD_EDIT_PUT | 1 << BZD_EDIT_REMOVE | 1 << BZD_EDIT_CUT,
    .tree_count = 2,
    .shapes = {{.key = key_of_member}, {.is_hashed = true, .key = hash_of_index_item}},
    .decode = decode,
    .follow = follow,
    .find = find,
    .locate = locate,
    .apply = apply,
    .load = load_all,
};
