#include "types/type_sorted_set.h"

#include <math.h>

#include "pages/tree_bulk.h"
#include "types/name_index.h"

enum { UNINDEXED_MAX = 128, UNINDEXED_BLOBS_MAX = 16, KEPT_NAME_MAX = 24 };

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

/**
 * Eight bytes of a wanted name. A scan compares them with the bytes at the same distance from the end of each
 * item, which rejects most members quickly.
 */
struct probe {
    size_t distance; /**< The probe begins this many bytes before the end of the name. */
    uint64_t word;
    uint64_t mask; /**< The mask clears the unused bytes if the name is shorter than 8 bytes. */
};

/** Sets a probe to the last bytes of a name, where most names differ. */
static void begin_probe(struct probe *probe, struct bzd_slice name) {
    const uint8_t *bytes = name.data;
    *probe = (struct probe){.distance = sizeof probe->word};
    if (name.size >= 8) {
        probe->word = bzd_load_u64(bytes + name.size - 8);
        probe->mask = UINT64_MAX;
        return;
    }
    for (size_t i = 0; i < name.size; i++) {
        probe->word = probe->word >> 8 | (uint64_t)bytes[i] << 56;
        probe->mask = probe->mask >> 8 | UINT64_C(0xFF) << 56;
    }
}

/**
 * After a false match, moves a probe 8 bytes towards the start of the name, and wraps around to the end. The
 * probe soon reaches bytes in which the names differ, even if they share a suffix, as URLs and JSON often do.
 */
static void move_probe(struct probe *probe, struct bzd_slice name) {
    if (name.size <= 8)
        return;
    probe->distance = probe->distance < name.size ? probe->distance + 8 : 8;
    if (probe->distance > name.size)
        probe->distance = name.size;
    probe->word = bzd_load_u64((const uint8_t *)name.data + name.size - probe->distance);
}

/** Returns true if an item may have the name. A read may begin in the page's header, after its reference
 * count. */
static inline bool passes_probe(const struct probe *probe, const uint8_t *body, uint8_t size) {
    return size == BZD_BLOB_MARK ||
           (probe->distance < size + sizeof(struct bzd_head) &&
            ((bzd_load_u64(body + size - probe->distance) ^ probe->word) & probe->mask) == 0);
}

/** Searches all pages for a name. `place` ends at the member if it is found. */
static bool find_by_scan(const struct bzd_tree *trees, struct bzd_slice name, struct bzd_place *place) {
    struct probe probe;
    begin_probe(&probe, name);
    bzd_place_at_rank(place, &trees[MEMBERS], 0);
    for (bool has_page = place->page != NULL; has_page; has_page = bzd_place_turn_page(place, false)) {
        const uint8_t *sizes = bzd_page_sizes(place->page), *body = place->body;
        for (unsigned i = 0, count = place->page->head.count; i < count; body += bzd_body_size(sizes[i++])) {
            if (!passes_probe(&probe, body, sizes[i]))
                continue;
            place->index = i;
            place->body = body;
            if (has_name(place, name))
                return true;
            move_probe(&probe, name);
        }
    }
    return false;
}

static void find(const struct bzd_tree *trees, struct bzd_slice name, struct bzd_found *out) {
    out->is_there = trees[NAME_INDEX].root != 0 ? bzd_name_index_find(trees, name, true, out)
                                                : find_by_scan(trees, name, &out->places[MEMBERS]);
    if (out->is_there)
        decode(bzd_place_item(&out->places[MEMBERS]), &out->it);
}

const blitzdb_element *bzd_sorted_set_look_up(const struct bzd_tree *trees, struct bzd_slice name,
                                              struct bzd_found *found_out) {
    if (trees[NAME_INDEX].root != 0)
        found_out->is_there = bzd_name_index_find(trees, name, false, found_out);
    else
        find(trees, name, found_out);
    return found_out->is_there ? &found_out->it.element : NULL;
}

void bzd_sorted_set_complete_find(const struct bzd_tree *trees, struct bzd_found *found) {
    if (found->is_there && trees[NAME_INDEX].root != 0) {
        bzd_name_index_find_place(trees, found);
        decode(bzd_place_item(&found->places[MEMBERS]), &found->it);
    }
}

/**
 * Counts the members whose score, mapped by key_of_bits(), is less than `key`. The ranges of queues and rate
 * limiters usually begin before the first member, and often end there too or at infinity, which needs no
 * search.
 */
static uint64_t rank_of_key(const struct bzd_tree *trees, uint64_t key) {
    const struct bzd_heap *heap = trees->home.heap;
    const bzd_ref root = trees[MEMBERS].root;
    struct bzd_place place;
    if (root == 0 || key <= key_of_member(heap, bzd_tree_first(heap, root)))
        return 0;
    if (key > key_of_bits(bits_of(HUGE_VAL)))
        return bzd_tree_count(heap, root);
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

/* -- Changing ---------------------------------------------------------------------------------------- */

/**
 * Undoes the insertion of a member into the ordered tree, if it is there. The removal needs no memory,
 * because the insertion has left the pages on its path unshared. Returns true if an index item led to the
 * member; `found_out` then has its place.
 */
static __attribute__((cold)) bool take_back(struct bzd_tree *trees, struct member member,
                                            struct bzd_found *found_out) {
    struct bzd_place *place = &found_out->places[MEMBERS];
    if (!seek_member(place, trees, member) || !has_name(place, member.name))
        return false;
    const bool is_indexed = bzd_name_index_find_item(trees, place, found_out);
    (void)bzd_tree_remove(&trees[MEMBERS], place);
    return is_indexed;
}

static bool is_at_member(const struct bzd_place *place, struct member member) {
    return member_of(bzd_place_item(place)).bits == member.bits && has_name(place, member.name);
}

/** Walks a few steps from a place towards a member. Returns true if it has reached the member. */
static bool walk_to(struct bzd_place *place, struct member member) {
    enum { STEPS_MAX = 6 };
    for (unsigned steps = 0; steps < STEPS_MAX; steps++) {
        const struct member here = member_of(bzd_place_item(place));
        const int order = here.bits != member.bits
                              ? (key_of_bits(here.bits) > key_of_bits(member.bits) ? 1 : -1)
                              : bzd_slice_compare(here.name, member.name);
        if (order == 0)
            return true;
        if (!bzd_place_step(place, order > 0))
            break;
    }
    return false;
}

/** Removes the item with the old score of a member. It is usually at or near its bookmark, which saves a
 * search. */
static void remove_old_item(struct bzd_tree *trees, struct member old, const struct bzd_bookmark *bookmark) {
    struct bzd_place place;
    if (!bzd_place_at_bookmark(&place, &trees[MEMBERS], bookmark) || !walk_to(&place, old))
        (void)seek_member(&place, trees, old);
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
    return place->page == old->page && size != BZD_BLOB_MARK && size == bzd_item_size_byte(item);
}

/** Writes the index item of a member that has just been inserted at a place. After a failure, it removes the
 * member again. */
static blitzdb_status index_inserted(struct bzd_tree *trees, const struct bzd_place *place,
                                     struct member member, struct bzd_index_item_format format,
                                     struct bzd_found *found) {
    if (format.kind == BZD_NAME_ADDRESS)
        member = member_of(bzd_place_item(place));
    const blitzdb_status status = bzd_name_index_put(trees, &member, format, found);
    if (status != BLITZDB_OK)
        (void)take_back(trees, member, &(struct bzd_found){0});
    return status;
}

/**
 * Returns the format that the index item of a member keeps when its score changes. Keeping a name avoids a
 * change of size now, and a rewrite when another member gets the same score. The copy of a longer name is
 * dropped to save memory, unless the change may have to be undone.
 */
static struct bzd_index_item_format kept_format(const struct bzd_found *found, bool is_reversible) {
    const struct bzd_index_item_format format = bzd_name_index_format(found);
    const bool is_kept =
        is_reversible || format.kind != BZD_NAME_COPY || found->it.element.size <= KEPT_NAME_MAX;
    return is_kept ? format : (struct bzd_index_item_format){0};
}

/**
 * Adds a member or changes its score. It adds the new item before it removes the old one, because only adding
 * can fail. With `old_item_out`, the old item and its blob stay, and the index item does not shrink, so that
 * the change can be undone without memory.
 */
static blitzdb_status put(struct bzd_tree *trees, const blitzdb_element *element, struct bzd_found *found,
                          struct bzd_bookmark *old_item_out) {
    const struct member member = member_of_element(element);
    uint8_t front[1 + 8];
    struct bzd_item item;
    make_item(member, front, &item);
    const bool has_index = trees[NAME_INDEX].root != 0;
    struct bzd_place place, *old = &found->places[MEMBERS];
    struct bzd_index_item_format format = {0};
    bool is_tied = false;
    if (found->is_there && bzd_tree_own(&trees[MEMBERS], old) != BLITZDB_OK)
        return BLITZDB_NO_MEMORY;
    if (has_index && found->is_there)
        format = kept_format(found, old_item_out != NULL);
    (void)seek_member(&place, trees, member);
    if (has_index && bzd_name_index_prepare_insert(trees, &place, member.bits, &found->places[NAME_INDEX],
                                                   &is_tied) != BLITZDB_OK)
        return BLITZDB_NO_MEMORY;
    if (format.kind == BZD_NAME_ABSENT)
        format.kind = bzd_name_index_choose_kind(member.name.size, is_tied, !found->is_there);
    item.needs_blob = format.kind == BZD_NAME_ADDRESS;
    front[0] |= format.kind == BZD_NAME_COPY ? NAME_IS_INDEXED : 0;
    if (found->is_there && old_item_out == NULL && stays_in_page(old, &place, &item)) {
        if (has_index && bzd_name_index_put(trees, &member, format, found) != BLITZDB_OK)
            return BLITZDB_NO_MEMORY;
        bzd_tree_move_in_page(&trees[MEMBERS], old, place.index, item.parts[0]);
        return BLITZDB_OK;
    }
    struct bzd_bookmark bookmark;
    if (found->is_there)
        bookmark_old_item(old, &place, old_item_out != NULL ? old_item_out : &bookmark);
    blitzdb_status status = bzd_tree_insert(&trees[MEMBERS], &place, &item);
    if (status == BLITZDB_OK && has_index)
        status = index_inserted(trees, &place, member, format, found);
    if (status == BLITZDB_OK && found->is_there && old_item_out == NULL)
        remove_old_item(trees, (struct member){bits_of(found->it.element.score), member.name}, &bookmark);
    return status;
}

blitzdb_status bzd_sorted_set_begin_change(struct bzd_tree *trees, const blitzdb_element *element,
                                           struct bzd_found *found, struct bzd_score_change *change_out) {
    const struct member member = member_of_element(element);
    const struct bzd_index_item_format format = bzd_name_index_format(found);
    change_out->old_name_kind = (uint8_t)format.kind;
    change_out->old_size_min = (uint8_t)format.size_min;
    change_out->name = format.kind == BZD_NAME_ADDRESS ? bzd_element_name(&found->it.element) : member.name;
    change_out->old_bits = bits_of(found->it.element.score);
    change_out->new_bits = member.bits;
    return put(trees, element, found, &change_out->old_item);
}

bool bzd_sorted_set_has_item(const struct bzd_tree *trees, const blitzdb_element *element) {
    struct bzd_place place;
    const struct member member = member_of_element(element);
    return seek_member(&place, trees, member) && is_at_member(&place, member);
}

void bzd_sorted_set_end_change(struct bzd_tree *trees, const struct bzd_score_change *change,
                               bool is_undone) {
    const struct member member = {change->new_bits, change->name}, old = {change->old_bits, change->name};
    struct bzd_found found;
    if (!is_undone)
        remove_old_item(trees, old, &change->old_item);
    /* This cannot fail, because the index item does not grow and is no longer shared. */
    else if (take_back(trees, member, &found))
        (void)bzd_name_index_put(
            trees, &old, (struct bzd_index_item_format){change->old_name_kind, change->old_size_min}, &found);
}

static blitzdb_status take_out(struct bzd_tree *trees, struct bzd_found *found) {
    blitzdb_status status = bzd_tree_own(&trees[MEMBERS], &found->places[MEMBERS]);
    if (status == BLITZDB_OK && trees[NAME_INDEX].root != 0)
        status = bzd_tree_remove(&trees[NAME_INDEX], &found->places[NAME_INDEX]);
    if (status == BLITZDB_OK)
        status = bzd_tree_remove(&trees[MEMBERS], &found->places[MEMBERS]);
    return status;
}

static blitzdb_status cut(struct bzd_tree *trees, uint64_t rank, uint64_t count) {
    if (count == bzd_tree_count(trees->home.heap, trees[MEMBERS].root))
        bzd_name_index_drop(trees);
    if (trees[NAME_INDEX].root == 0 || count == 0)
        return bzd_tree_cut(&trees[MEMBERS], rank, count);
    struct bzd_found found;
    struct bzd_place *place = &found.places[MEMBERS];
    bzd_place_at_rank(place, &trees[MEMBERS], rank);
    if (count == 1 && bzd_name_index_find_item(trees, place, &found))
        return take_out(trees, &found);
    const blitzdb_status status = bzd_name_index_cut(trees, place, rank, count);
    return status == BLITZDB_OK ? bzd_tree_cut(&trees[MEMBERS], rank, count) : status;
}

bool bzd_sorted_set_can_cut_in_place(const struct bzd_tree *trees, uint64_t count) {
    return trees[NAME_INDEX].root == 0 || bzd_name_index_can_cut_in_place(trees, count);
}

/** Returns true if most members seem to be in blobs, judging from the first member and the average size. */
static bool has_long_names(const struct bzd_tree *tree, uint64_t count) {
    const size_t first_size = member_of(bzd_tree_first(tree->home.heap, tree->root)).name.size;
    return bzd_name_index_choose_kind(first_size, false, true) == BZD_NAME_ADDRESS &&
           bzd_tree_bytes(tree->home.heap, tree->root) > count * BZD_BLOB_MARK;
}

/**
 * Builds the name index once a scan for a name becomes slow. That happens early if the members are in blobs,
 * because the scan has to read every blob, and names such as URLs have long common prefixes.
 */
static void index_if_large(struct bzd_tree *trees) {
    if (trees[NAME_INDEX].root != 0)
        return;
    const uint64_t count = bzd_tree_count(trees->home.heap, trees[MEMBERS].root);
    if (count > UNINDEXED_MAX || (count > UNINDEXED_BLOBS_MAX && has_long_names(&trees[MEMBERS], count)))
        bzd_name_index_build(trees);
}

static blitzdb_status apply(struct bzd_tree *trees, const struct bzd_edit *edit, struct bzd_found *found) {
    if (edit->kind == BZD_EDIT_CUT)
        return cut(trees, edit->rank, edit->count);
    if (edit->kind == BZD_EDIT_REMOVE)
        return take_out(trees, found);
    if (found->is_there && bits_of(edit->element.score) == bits_of(found->it.element.score))
        return BLITZDB_OK;
    const blitzdb_status status = put(trees, &edit->element, found, NULL);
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

/** Predicts whether the set will have a name index after a load. The members must be sorted. */
static bool expects_index(const struct bzd_load *load) {
    if (load->trees[NAME_INDEX].root != 0 || load->taken > UNINDEXED_MAX)
        return true;
    size_t bytes = 0;
    for (size_t i = 0; i < load->taken; i++)
        bytes += load->order[i]->size;
    return load->taken > UNINDEXED_BLOBS_MAX && bytes > load->taken * BZD_BLOB_MARK &&
           bzd_name_index_choose_kind(load->order[0]->size, false, true) == BZD_NAME_ADDRESS;
}

/** Sorts the members unless they are already in order, and sets the mark of each to its ::bzd_name_kind. */
static void sort_members(struct bzd_load *load) {
    const blitzdb_element **order = load->order;
    size_t sorted = 1;
    while (sorted < load->taken && precedes(order[sorted - 1], order[sorted]))
        sorted++;
    if (sorted < load->taken)
        merge_sort(order, load->taken, load->spare);
    const bool gets_index = expects_index(load);
    for (size_t i = 0; i < load->taken; i++)
        load->marks[bzd_load_index(load, order[i])] = bzd_name_index_choose_kind(
            order[i]->size, gets_index && i > 0 && order[i - 1]->score == order[i]->score, true);
}

static void member_at(const void *user, size_t index, uint8_t scratch[BZD_ITEM_SCRATCH],
                      struct bzd_item *out) {
    const struct bzd_load *load = user;
    make_item(member_of_element(load->order[index]), scratch, out);
    out->needs_blob = load->marks[bzd_load_index(load, load->order[index])] == BZD_NAME_ADDRESS;
}

/**
 * Finds the place for the new member at `index`, and returns the length of the run of new members that belong
 * there, or 0 if there is no memory. The first new member that ties with an existing neighbour always starts
 * a run, so that the index learns of the tie.
 */
static size_t seek_run(const void *user, size_t index, struct bzd_place *place_out) {
    const struct bzd_load *load = user;
    const blitzdb_element *const *run = load->order + index;
    const struct member member = member_of_element(run[0]);
    const bool is_last = !seek_member(place_out, load->trees, member);
    bool is_tied = false;
    if (load->trees[NAME_INDEX].root != 0 &&
        bzd_name_index_prepare_insert(load->trees, place_out, member.bits, NULL, &is_tied) != BLITZDB_OK)
        return 0;
    if (is_tied)
        load->marks[bzd_load_index(load, run[0])] = bzd_name_index_choose_kind(member.name.size, true, true);
    if (is_last)
        return load->taken - index;
    struct bzd_decoded end;
    decode(bzd_place_item(place_out), &end);
    /* An empty name sorts first, so it ends the run before the first new member with the next score. */
    if (run[0]->score != end.element.score)
        end.element.size = 0;
    size_t count = 1;
    while (count < BZD_PAGE_ITEMS && index + count < load->taken && precedes(run[count], &end.element))
        count++;
    return count;
}

/** Removes the members of a failed load from both trees, because the index may lack some of them. */
static __attribute__((cold)) void take_all_back(struct bzd_tree *trees, const struct bzd_load *load) {
    for (size_t i = 0; i < load->taken; i++) {
        const struct member member = member_of_element(load->order[i]);
        struct bzd_found found;
        if (take_back(trees, member, &found))
            (void)bzd_tree_remove(&trees[NAME_INDEX], &found.places[NAME_INDEX]);
    }
}

/** Bulk-loads members. Failing to allocate a new name index is harmless, as in bzd_name_index_build(). */
static blitzdb_status load_all(struct bzd_tree *trees, struct bzd_load *load) {
    const struct bzd_item_source source = {
        .count = load->taken, .at = member_at, .user = load, .seek = seek_run};
    const bool was_empty = trees[MEMBERS].root == 0;
    sort_members(load);
    blitzdb_status status = bzd_tree_load(&trees[MEMBERS], &source);
    if (trees[NAME_INDEX].root != 0) {
        if (status != BLITZDB_OK || (status = bzd_name_index_load(load)) != BLITZDB_OK)
            take_all_back(trees, load);
    } else if (status == BLITZDB_OK && (!was_empty || load->taken <= UNINDEXED_MAX)) {
        index_if_large(trees);
    } else if (status == BLITZDB_OK) {
        (void)bzd_name_index_load(load);
    }
    return status;
}

const struct bzd_type bzd_type_sorted_set = {
    .name = "zset",
    .number = BLITZDB_TYPE_SORTED_SET,
    .parts = BZD_PART_SCORE,
    .edits = 1 << BZD_EDIT_PUT | 1 << BZD_EDIT_REMOVE | 1 << BZD_EDIT_CUT,
    .tree_count = 2,
    .shapes = {{.has_random_searches = true, .key = key_of_member, .blob_moved = bzd_name_index_blob_moved},
               {.is_hashed = true, .key = hash_of_index_item}},
    .decode = decode,
    .follow = bzd_name_index_follow,
    .find = find,
    .locate = locate,
    .apply = apply,
    .load = load_all,
};
