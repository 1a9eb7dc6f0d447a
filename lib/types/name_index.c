#include "types/name_index.h"

#include "pages/tree_bulk.h"

enum {
    HASH_SIZE = 4,
    NAME_AT = HASH_SIZE + 8 + 1,
    ADDRESS_AT = NAME_AT + 4,
    FRONT_MAX = ADDRESS_AT + sizeof(void *)
};
/* Up to this size, a copy of a name takes less memory than a blob and an address. */
enum { SHORT_NAME_MAX = 40 };
/*
 * A member whose score changes stays in its page up to this name size, because each change would replace a
 * blob.
 */
enum { CHANGING_NAME_MAX = 96 };
/* A name of this size is always in a blob, because its copy would not fit into a page of the index. */
enum { LONG_NAME_MIN = BZD_BLOB_MARK - NAME_AT };

_Static_assert(FRONT_MAX <= (int)BZD_ITEM_SCRATCH, "A bulk load encodes items in its scratch space.");

/* This score is not a number. It sorts before those of all members. */
#define BEFORE_ALL_BITS UINT64_MAX

/* -- Items ------------------------------------------------------------------------------------------- */

enum bzd_name_kind bzd_name_index_choose_kind(size_t name_size, bool is_tied, bool is_new) {
    if (!is_tied)
        return name_size < LONG_NAME_MIN ? BZD_NAME_ABSENT : BZD_NAME_ADDRESS;
    return name_size <= (is_new ? SHORT_NAME_MAX : CHANGING_NAME_MAX) ? BZD_NAME_COPY : BZD_NAME_ADDRESS;
}

/**
 * Returns the kind of a member's index item, judging only from the ordered tree. It may return
 * BZD_NAME_ABSENT for an item that has a copy of the name.
 */
static inline enum bzd_name_kind known_kind(const struct bzd_place *place) {
    if (bzd_page_sizes(place->page)[place->index] == BZD_BLOB_MARK)
        return BZD_NAME_ADDRESS;
    return (*place->body & NAME_IS_INDEXED) != 0 ? BZD_NAME_COPY : BZD_NAME_ABSENT;
}

/** Returns the item at a place of the index, which has no blobs. */
static inline struct bzd_slice index_item(const struct bzd_place *place) {
    return bzd_slice_of(place->body, bzd_page_sizes(place->page)[place->index]);
}

static inline enum bzd_name_kind name_kind_of(struct bzd_slice item) {
    return item.size >= NAME_AT ? (enum bzd_name_kind)((const uint8_t *)item.data)[NAME_AT - 1]
                                : BZD_NAME_ABSENT;
}

static inline uint64_t score_bits_of(struct bzd_slice item) {
    const size_t room = item.size - HASH_SIZE;
    return load_score((const uint8_t *)item.data + HASH_SIZE, room < 8 ? room : 8, room);
}

/** Moves to the first item with a hash at or after `index` in the page. Returns false if there is none. */
static inline bool match_hash(struct bzd_place *place, unsigned index, uint32_t hash) {
    for (; bzd_place_match(place, index, hash); index = place->index + 1)
        if (bzd_load_u32(place->body) == hash)
            return true;
    return false;
}

/** Decodes an item. An absent name is returned as an empty one, which sorts before all others. */
static inline struct member decode_item(struct bzd_slice item) {
    const uint8_t *bytes = item.data;
    struct member member = {.bits = score_bits_of(item)};
    if (name_kind_of(item) == BZD_NAME_COPY) {
        member.name = bzd_slice_of(bytes + NAME_AT, item.size - NAME_AT);
    } else if (name_kind_of(item) == BZD_NAME_ADDRESS) {
        member.name.size = bzd_load_u32(bytes + NAME_AT);
        memcpy((void *)&member.name.data, bytes + ADDRESS_AT, sizeof member.name.data);
    }
    return member;
}

static inline void encode_item(struct member member, uint32_t hash, enum bzd_name_kind kind,
                               uint8_t front[FRONT_MAX], struct bzd_item *item_out) {
    const size_t size = HASH_SIZE + put_score(bzd_put_u32(front, hash), member.bits);
    bzd_item_init(item_out, bzd_slice_of(front, size), bzd_slice_of(NULL, 0));
    item_out->hash = hash;
    front[NAME_AT - 1] = (uint8_t)kind;
    if (kind == BZD_NAME_COPY) {
        item_out->parts[0].size = NAME_AT;
        item_out->parts[1] = member.name;
    } else if (kind == BZD_NAME_ADDRESS) {
        item_out->parts[0].size = FRONT_MAX;
        (void)bzd_put_u32(front + NAME_AT, (uint32_t)member.name.size);
        memcpy(front + ADDRESS_AT, (const void *)&member.name.data, sizeof member.name.data);
    }
}

struct bzd_index_item_format bzd_name_index_format(const struct bzd_found *found) {
    const struct bzd_slice item = index_item(&found->places[NAME_INDEX]);
    return (struct bzd_index_item_format){name_kind_of(item), item.size < NAME_AT ? (uint32_t)item.size : 0};
}

/* -- Searching --------------------------------------------------------------------------------------- */

/** Returns the member before a place of the ordered tree. If there is none, its score is BEFORE_ALL_BITS. */
static struct member previous_member(const struct bzd_place *place) {
    if (place->index > 0) {
        const uint8_t size = bzd_page_sizes(place->page)[place->index - 1];
        return member_of(bzd_cell_bytes(place->heap, place->body - bzd_body_size(size), size));
    }
    struct bzd_place previous = *place;
    return bzd_place_turn_page(&previous, true) ? member_of(bzd_place_item(&previous))
                                                : (struct member){.bits = BEFORE_ALL_BITS};
}

static inline struct bzd_place *enter_page(const struct bzd_tree *trees, struct bzd_slice name,
                                           struct bzd_found *out) {
    out->hash = bzd_heap_hash(trees->home.heap, name);
    bzd_place_at_hash(&out->places[NAME_INDEX], &trees[NAME_INDEX], out->hash);
    return &out->places[NAME_INDEX];
}

/**
 * Returns true if an item leads to a name. It searches the ordered tree only with `needs_place`, or if the
 * item has no name.
 */
static inline bool leads_to(const struct bzd_tree *trees, struct bzd_slice item, struct bzd_slice name,
                            bool needs_place, struct bzd_place *place_out) {
    const struct member indexed = decode_item(item);
    if (!needs_place && name_kind_of(item) != BZD_NAME_ABSENT)
        return bzd_slice_equal(indexed.name, name);
    const struct bzd_bound bound = {key_of_bits(indexed.bits), is_at_most, indexed.name};
    const bool is_found = name_kind_of(item) == BZD_NAME_ADDRESS
                              ? bzd_place_at_blob(place_out, &trees[MEMBERS], &bound)
                              : seek_member(place_out, trees, indexed);
    return is_found && has_name(place_out, name);
}

bool bzd_name_index_find(const struct bzd_tree *trees, struct bzd_slice name, bool needs_place,
                         struct bzd_found *out) {
    struct bzd_place *place = enter_page(trees, name, out);
    for (unsigned i = 0; match_hash(place, i, out->hash); i = place->index + 1) {
        const struct bzd_slice item = index_item(place);
        if (leads_to(trees, item, name, needs_place, &out->places[MEMBERS])) {
            out->it.element = (blitzdb_element){
                .data = name.data, .size = name.size, .score = bzd_double_of_bits(score_bits_of(item))};
            return true;
        }
    }
    return false;
}

void bzd_name_index_find_place(const struct bzd_tree *trees, struct bzd_found *found) {
    const struct bzd_slice item = index_item(&found->places[NAME_INDEX]);
    if (name_kind_of(item) != BZD_NAME_ABSENT) /* Without a name, the lookup has set the place. */
        (void)leads_to(trees, item, bzd_element_name(&found->it.element), true, &found->places[MEMBERS]);
}

/** Returns true if prefetching the ordered tree pays. It loads whole pages, so the set must be very large. */
static bool prefetches_members(const struct bzd_tree *trees) {
    enum { LENGTH_MIN = 256 * 1024 };
    return bzd_tree_count(trees->home.heap, trees[MEMBERS].root) >= LENGTH_MIN;
}

static void descend_to_members(const struct bzd_tree *trees, struct bzd_descent *descents, size_t count) {
    bzd_tree_descend(&trees[MEMBERS], descents, count);
    if (prefetches_members(trees))
        for (size_t i = 0; i < count; i++)
            bzd_page_prefetch(descents[i].block);
}

/** Returns the first item with a search's hash in the page that the search has reached, or an empty slice. */
static struct bzd_slice first_match(const struct bzd_descent *descent) {
    struct bzd_place place; /* A match in one page needs no path. */
    place.page = descent->block;
    place.depth = 0;
    return match_hash(&place, 0, (uint32_t)descent->key) ? index_item(&place) : bzd_slice_of(NULL, 0);
}

void bzd_name_index_prefetch_members(const struct bzd_tree *trees, struct bzd_descent *descents,
                                     size_t count) {
    if (!prefetches_members(trees))
        return;
    size_t matched = 0;
    for (size_t i = 0; i < count; i++) {
        const struct bzd_slice item = first_match(&descents[i]);
        if (item.size > 0)
            descents[matched++].key = key_of_bits(score_bits_of(item));
    }
    descend_to_members(trees, descents, matched);
}

/**
 * Returns true, and sets the exact score, if a member exists. It first looks for the score that the index has
 * suggested, below one node of the ordered tree. A complete search follows if hashes have collided, or if the
 * member is below another node.
 */
static bool confirm_member(const struct bzd_tree *trees, bzd_ref node, blitzdb_element *member) {
    const struct bzd_tree branch = {trees->home, trees[MEMBERS].shape, node};
    const struct member wanted = member_of_element(member);
    struct bzd_found found;
    struct bzd_place *place = &found.places[MEMBERS];
    /* Without a name, the search stops at the first member with the score, and compares no names. */
    if (seek_member(place, &branch, (struct member){.bits = wanted.bits}) && has_name(place, wanted.name))
        member->score = bzd_double_of_bits(member_of(bzd_place_item(place)).bits);
    else if (bzd_name_index_find(trees, wanted.name, false, &found))
        member->score = found.it.element.score;
    else
        return false;
    return true;
}

uint32_t bzd_name_index_find_batch(const struct bzd_tree *trees, blitzdb_element members[], size_t count) {
    struct bzd_descent descents[BZD_PREFETCH_BATCH_MAX];
    uint8_t unconfirmed[BZD_PREFETCH_BATCH_MAX];
    size_t unconfirmed_count = 0;
    uint32_t present = 0;
    for (size_t i = 0; i < count; i++)
        descents[i].key = bzd_heap_hash(trees->home.heap, bzd_element_name(&members[i]));
    bzd_tree_prefetch_hashes(&trees[NAME_INDEX], descents, count);
    for (size_t i = 0; i < count; i++) {
        const struct bzd_slice item = first_match(&descents[i]);
        if (item.size == 0)
            continue;
        const struct member indexed = decode_item(item);
        members[i].score = bzd_double_of_bits(indexed.bits);
        if (indexed.name.size > 0 && bzd_slice_equal(indexed.name, bzd_element_name(&members[i]))) {
            present |= UINT32_C(1) << i;
        } else {
            descents[unconfirmed_count].key = key_of_bits(indexed.bits);
            unconfirmed[unconfirmed_count++] = (uint8_t)i;
        }
    }
    descend_to_members(trees, descents, unconfirmed_count);
    for (size_t i = 0; i < unconfirmed_count; i++)
        present |= (uint32_t)confirm_member(trees, descents[i].parent, &members[unconfirmed[i]])
                   << unconfirmed[i];
    return present;
}

/** The members after `previous`, up to and including `last`. */
struct member_range {
    struct member previous, last;
};

static inline bool sorts_before(const struct member *left, const struct member *right) {
    return left->bits != right->bits ? key_of_bits(left->bits) < key_of_bits(right->bits)
                                     : bzd_slice_compare(left->name, right->name) < 0;
}

/** Returns true if an item leads to a member of a range. */
static bool leads_into(const void *user, struct bzd_slice item) {
    const struct member_range *range = user;
    const struct member indexed = decode_item(item);
    return sorts_before(&range->previous, &indexed) && !sorts_before(&range->last, &indexed);
}

bool bzd_name_index_find_item(const struct bzd_tree *trees, const struct bzd_place *member_place,
                              struct bzd_found *out) {
    const struct member_range range = {previous_member(member_place),
                                       member_of(bzd_place_item(member_place))};
    struct bzd_place *place = enter_page(trees, range.last.name, out);
    for (unsigned i = 0; (out->is_there = match_hash(place, i, out->hash)); i = place->index + 1)
        if (leads_into(&range, index_item(place)))
            break;
    return out->is_there;
}

void bzd_name_index_follow(const struct bzd_tree *trees, struct bzd_slice item, blitzdb_element *member_out) {
    struct member member = decode_item(item);
    struct bzd_place place;
    if (name_kind_of(item) == BZD_NAME_ABSENT && seek_member(&place, trees, member))
        member = member_of(bzd_place_item(&place));
    *member_out = (blitzdb_element){
        .data = member.name.data, .size = member.name.size, .score = bzd_double_of_bits(member.bits)};
}

/* -- Changing ---------------------------------------------------------------------------------------- */

blitzdb_status bzd_name_index_put(struct bzd_tree *trees, const struct member *member,
                                  struct bzd_index_item_format format, struct bzd_found *found) {
    uint8_t front[FRONT_MAX];
    struct bzd_item item;
    encode_item(*member, found->hash, format.kind, front, &item);
    if (item.parts[0].size < format.size_min)
        item.parts[0].size = format.size_min;
    if (found->is_there)
        return bzd_tree_replace(&trees[NAME_INDEX], &found->places[NAME_INDEX], &item);
    return bzd_tree_insert(&trees[NAME_INDEX], &found->places[NAME_INDEX], &item);
}

blitzdb_status bzd_name_index_prepare_insert(struct bzd_tree *trees, const struct bzd_place *place,
                                             uint64_t score_bits, struct bzd_place *index_place,
                                             bool *is_tied_out) {
    *is_tied_out = previous_member(place).bits == score_bits;
    if (*is_tied_out || place->index == place->page->head.count)
        return BLITZDB_OK;
    const struct member next = member_of(bzd_place_item(place));
    if (next.bits != score_bits)
        return BLITZDB_OK;
    /* The new member becomes the first with its score, and would need no name. It gets one anyway, because if
     * members arrive in descending order, the next insertion would have to add it. */
    *is_tied_out = true;
    struct bzd_found found;
    if (known_kind(place) != BZD_NAME_ABSENT || !bzd_name_index_find_item(trees, place, &found) ||
        bzd_name_index_format(&found).kind != BZD_NAME_ABSENT)
        return BLITZDB_OK;
    const blitzdb_status status =
        bzd_name_index_put(trees, &next, (struct bzd_index_item_format){.kind = BZD_NAME_COPY}, &found);
    if (index_place != NULL) { /* A replacement may move blocks, but every item keeps its path. */
        struct bzd_bookmark bookmark;
        bzd_place_bookmark(index_place, &bookmark);
        (void)bzd_place_at_bookmark(index_place, &trees[NAME_INDEX], &bookmark);
    }
    return status;
}

/*
 * Updates the address in the index item of a member whose blob has moved. It writes to the index's page even
 * if that page is shared. That is safe, because another set that could still read the page would also own the
 * blob. Defragmentation moves no shared blob, and bzd_tree_unshare_all() copies a blob only after the index
 * has been unshared.
 */
void bzd_name_index_blob_moved(const struct bzd_tree *trees, uintptr_t old_address, struct bzd_slice item) {
    const struct bzd_slice name = member_of(item).name;
    struct bzd_found found;
    struct bzd_place *place = enter_page(trees, name, &found);
    for (unsigned i = 0; match_hash(place, i, found.hash); i = place->index + 1)
        if ((uintptr_t)decode_item(index_item(place)).name.data - old_address < item.size)
            memcpy((uint8_t *)(uintptr_t)place->body + ADDRESS_AT, (const void *)&name.data,
                   sizeof name.data);
}

/**
 * Returns true if scanning the index is faster than looking up each of `count` members that are to be
 * removed. The scan needs memory.
 */
static bool is_large_share(const struct bzd_tree *trees, uint64_t count) {
    enum { FEW = 64, SHARE = 10 };
    return count > FEW && count * SHARE >= bzd_tree_count(trees->home.heap, trees[MEMBERS].root);
}

bool bzd_name_index_can_cut_in_place(const struct bzd_tree *trees, uint64_t count) {
    return !is_large_share(trees, count) && bzd_tree_owns_all(&trees[NAME_INDEX], count);
}

/** Prefetches the index items of the first batch of `count` members that begin at a place. */
static void prefetch_items(const struct bzd_tree *trees, struct bzd_place place, uint64_t count) {
    struct bzd_descent descents[BZD_PREFETCH_BATCH_MAX];
    size_t i = 0;
    for (; i < count && i < BZD_PREFETCH_BATCH_MAX; i++, (void)bzd_place_step(&place, false))
        descents[i].key = bzd_heap_hash(place.heap, member_of(bzd_place_item(&place)).name);
    bzd_tree_prefetch_hashes(&trees[NAME_INDEX], descents, i);
}

blitzdb_status bzd_name_index_cut(struct bzd_tree *trees, struct bzd_place *place, uint64_t rank,
                                  uint64_t count) {
    if (is_large_share(trees, count)) {
        struct member_range range = {.previous = previous_member(place)};
        bzd_place_at_rank(place, &trees[MEMBERS], rank + count - 1);
        range.last = member_of(bzd_place_item(place));
        return bzd_tree_filter(&trees[NAME_INDEX], leads_into, &range);
    }
    for (uint64_t done = 0;; done++, (void)bzd_place_step(place, false)) {
        struct bzd_found found;
        blitzdb_status status = BLITZDB_OK;
        if (done % BZD_PREFETCH_BATCH_MAX == 0 && bzd_tree_is_worth_prefetching(&trees[NAME_INDEX]))
            prefetch_items(trees, *place, count);
        if (bzd_name_index_find_item(trees, place, &found))
            status = bzd_tree_remove(&trees[NAME_INDEX], &found.places[NAME_INDEX]);
        if (status != BLITZDB_OK || --count == 0)
            return status;
    }
}

/* -- Building ---------------------------------------------------------------------------------------- */

void bzd_name_index_drop(struct bzd_tree *trees) {
    bzd_heap_release(trees->home.heap, trees[NAME_INDEX].root);
    trees[NAME_INDEX].root = 0;
}

void bzd_name_index_build(struct bzd_tree *trees) {
    struct bzd_place place;
    struct bzd_found found = {.is_there = false};
    blitzdb_status status = BLITZDB_OK;
    bzd_place_at_rank(&place, &trees[MEMBERS], 0);
    while (status == BLITZDB_OK) {
        const struct member member = member_of(bzd_place_item(&place));
        struct bzd_index_item_format format = {.kind = known_kind(&place)};
        if (format.kind == BZD_NAME_ABSENT && previous_member(&place).bits == member.bits)
            format.kind = BZD_NAME_COPY;
        (void)enter_page(trees, member.name, &found);
        status = bzd_name_index_put(trees, &member, format, &found);
        if (status == BLITZDB_OK && !bzd_place_step(&place, false))
            return;
    }
    bzd_name_index_drop(trees);
}

/** Finds the addresses of the loaded names that are in blobs. Consecutive members need no search. */
static void find_addresses(const struct bzd_load *load) {
    struct bzd_place place = {0};
    for (size_t i = 0; i < load->taken; i++) {
        const size_t at = bzd_load_index(load, load->order[i]);
        const struct member member = member_of_element(load->order[i]);
        if (load->marks[at] != BZD_NAME_ADDRESS)
            continue;
        if (place.page == NULL || !bzd_place_step(&place, false) || !has_name(&place, member.name))
            (void)seek_member(&place, load->trees, member);
        load->addresses[at] = member_of(bzd_place_item(&place)).name.data;
    }
}

static void index_item_at(const void *user, size_t index, uint8_t scratch[BZD_ITEM_SCRATCH],
                          struct bzd_item *out) {
    const struct bzd_load *load = user;
    const size_t at = bzd_load_index(load, load->by_hash[index]);
    struct member member = member_of_element(&load->elements[at]);
    if (load->marks[at] == BZD_NAME_ADDRESS)
        member.name.data = load->addresses[at];
    encode_item(member, load->hashes[at], (enum bzd_name_kind)load->marks[at], scratch, out);
}

blitzdb_status bzd_name_index_load(const struct bzd_load *load) {
    const struct bzd_item_source source = {.count = load->taken, .at = index_item_at, .user = load};
    find_addresses(load);
    return bzd_tree_load(&load->trees[NAME_INDEX], &source);
}
