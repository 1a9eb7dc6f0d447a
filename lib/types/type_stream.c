/**
 * An item is the name of a row followed by its value. The encoding of an id shows where such a name ends. A
 * row without an id begins with a zero byte and the size of its name in 4 bytes.
 */
#include "types/type_stream.h"

#include "types/load.h"

enum { TWO_BYTES = 0xC0, MORE_BYTES = 0xE0, LONG_MS = 0xFF, FRONT_SIZE = 1 + 4 };

#define SHORT_MS ((uint64_t)BZD_ROW_ENTRY << 40)

/* -- Names ------------------------------------------------------------------------------------------- */

static inline void add_bytes(struct bzd_row_name *name, uint64_t number, unsigned count) {
    uint8_t *to = name->bytes + name->size;
    name->size = (uint8_t)(name->size + count);
#pragma GCC unroll 8
    for (unsigned i = 0; i < count; i++)
        to[i] = (uint8_t)(number >> 8 * (count - 1 - i));
}

static inline uint64_t load_bytes(const uint8_t *from, size_t count) {
    uint64_t number = 0;
    for (size_t i = 0; i < count; i++)
        number = number << 8 | from[i];
    return number;
}

void bzd_row_add_number(struct bzd_row_name *name, uint64_t number) {
    if (number < TWO_BYTES) {
        add_bytes(name, number, 1);
    } else if (number < (MORE_BYTES - TWO_BYTES) << 8) {
        add_bytes(name, (TWO_BYTES << 8) + number, 2);
    } else {
        unsigned count = 8 - (unsigned)__builtin_clzll(number) / 8;
        add_bytes(name, MORE_BYTES + count, 1);
        add_bytes(name, number, count);
    }
}

static inline size_t number_size(const uint8_t *at) {
    return *at < TWO_BYTES ? 1 : *at < MORE_BYTES ? 2 : 1u + (*at & 0xFu);
}

static inline uint64_t number_at(const uint8_t *at) {
    if (*at >= MORE_BYTES)
        return load_bytes(at + 1, number_size(at) - 1);
    return *at < TWO_BYTES ? *at : load_bytes(at, 2) - (TWO_BYTES << 8);
}

void bzd_row_add_id(struct bzd_row_name *name, blitzdb_stream_id id) {
    if (id.ms >> 40 < LONG_MS - BZD_ROW_ENTRY) {
        add_bytes(name, SHORT_MS + id.ms, 6);
    } else {
        add_bytes(name, LONG_MS, 1);
        add_bytes(name, id.ms, 8);
    }
    bzd_row_add_number(name, id.sequence);
}

blitzdb_stream_id bzd_row_id(struct bzd_slice item, size_t offset) {
    const uint8_t *at = (const uint8_t *)item.data + offset;
    if (*at == LONG_MS)
        return (blitzdb_stream_id){load_bytes(at + 1, 8), number_at(at + 9)};
    return (blitzdb_stream_id){(__builtin_bswap64(bzd_load_u48(at)) >> 16) - SHORT_MS, number_at(at + 6)};
}

struct bzd_row_name bzd_row_owner(uint64_t group, uint64_t consumer) {
    /*
     * A group and a consumer below these numbers share one byte, which looks like the first byte of a pending
     * row.
     */
    enum { FEW_GROUPS = 13, FEW_CONSUMERS = 15 };
    bool is_short = group < FEW_GROUPS && consumer < FEW_CONSUMERS;
    struct bzd_row_name name = {0};
    add_bytes(&name,
              (1 + (group < FEW_GROUPS ? group : FEW_GROUPS)) << 4 | (is_short ? consumer : FEW_CONSUMERS),
              1);
    if (!is_short) {
        bzd_row_add_number(&name, group);
        bzd_row_add_number(&name, consumer);
    }
    return name;
}

static inline bool has_id(const uint8_t *name) {
    return *name >= BZD_ROW_PENDING;
}

static inline bool is_pending(const uint8_t *name) {
    return has_id(name) && *name < BZD_ROW_ENTRY;
}

bool bzd_row_split_pending(struct bzd_slice item, uint64_t *group_out, blitzdb_stream_id *id_out) {
    if (!is_pending(item.data))
        return false;
    *group_out = number_at(item.data) - BZD_ROW_PENDING;
    *id_out = bzd_row_id(item, number_size(item.data));
    return true;
}

static inline size_t id_offset(const uint8_t *name) {
    return *name < BZD_ROW_ENTRY ? number_size(name) : 0;
}

/** Returns true for a valid name. A name with an id must be in its canonical encoding. */
static bool is_name(struct bzd_slice given) {
    uint8_t padded[48] = {0};
    struct bzd_row_name name = {0};
    if (given.size == 0 || !has_id(given.data))
        return given.size > 0;
    memcpy(padded, given.data, given.size < sizeof padded ? given.size : sizeof padded);
    if (is_pending(padded))
        bzd_row_add_number(&name, number_at(padded));
    bzd_row_add_id(&name, bzd_row_id(bzd_slice_of(padded, sizeof padded), id_offset(padded)));
    return bzd_slice_equal(given, bzd_slice_of(name.bytes, name.size));
}

/* -- Searching --------------------------------------------------------------------------------------- */

static inline struct bzd_slice name_of(struct bzd_slice item) {
    const uint8_t *at = item.data;
    if (!has_id(at))
        return bzd_slice_of(at + FRONT_SIZE, bzd_load_u32(at + 1));
    size_t size = id_offset(at);
    size += at[size] == LONG_MS ? 9 : 6;
    return bzd_slice_of(at, size + number_size(at + size));
}

static void decode(struct bzd_slice item, struct bzd_decoded *out) {
    const struct bzd_slice name = name_of(item);
    const uint8_t *value = (const uint8_t *)name.data + name.size;
    out->element = (blitzdb_element){
        name.data, name.size, value, item.size - (size_t)(value - (const uint8_t *)item.data), 0, 0};
}

/** Returns the first eight bytes of a name as a sort key. A shorter name is padded with zeros. */
static inline uint64_t key_of_bytes(struct bzd_slice name) {
    if (name.size >= 8)
        return __builtin_bswap64(bzd_load_u64(name.data));
    return load_bytes(name.data, name.size) << 8 << 8 * (7 - name.size);
}

/**
 * Returns the sort key of an item. If an entry's name has only seven bytes, the first byte of its value is
 * masked out.
 */
static uint64_t key_of(const struct bzd_heap *heap, struct bzd_slice item) {
    const uint8_t *at = item.data;
    (void)heap;
    if (!has_id(at))
        return key_of_bytes(name_of(item));
    const uint64_t key = key_of_bytes(item);
    const bool has_short_ms = *at >= BZD_ROW_ENTRY && *at != LONG_MS;
    return has_short_ms && item.size >= 8 && at[6] < TWO_BYTES ? key >> 8 << 8 : key;
}

/** Returns the sort key of a name that is given in two parts. */
static inline uint64_t key_of_parts(struct bzd_slice first, struct bzd_slice rest) {
    return key_of_bytes(first) | (first.size < 8 ? key_of_bytes(rest) >> 8 * first.size : 0);
}

struct search {
    struct bzd_bound bound;
    struct bzd_slice rest;
};

/** Compares an item with a name. No name with an id is a prefix of another. */
static int compare(const struct search *search, struct bzd_slice item) {
    const struct bzd_slice first = search->bound.bytes, name = has_id(item.data) ? item : name_of(item);
    int order =
        bzd_slice_compare(bzd_slice_of(name.data, name.size < first.size ? name.size : first.size), first);
    if (order != 0 || has_id(item.data))
        return order;
    return bzd_slice_compare(bzd_slice_of((const uint8_t *)name.data + first.size, name.size - first.size),
                             search->rest);
}

static bool is_before(const struct bzd_bound *bound, struct bzd_slice item) {
    return compare((const struct search *)bound, item) < 0;
}

/**
 * Finds the position of the head, a field list or a group by walking from the first row. Most streams have
 * few such rows, so a walk is faster than a search. Returns false if the position is not near the beginning.
 */
static bool walk_from_start(const struct bzd_tree *tree, const struct search *search,
                            struct bzd_place *place) {
    /* Comparing two names in the same section takes about as long as skipping eight other rows. */
    enum { STEPS_MAX = 32, STEPS_FOR_COMPARISON = 8 };
    const uint8_t section = (uint8_t)(search->bound.key >> 56);
    bzd_place_at_rank(place, tree, 0);
    for (int steps = STEPS_MAX; steps > 0 && place->page != NULL; steps--) {
        const struct bzd_slice item = bzd_place_item(place);
        const uint8_t *at = item.data, own_section = at[has_id(at) ? 0 : FRONT_SIZE];
        if (own_section > section || (own_section == section && compare(search, item) >= 0))
            return true;
        steps -= own_section == section ? STEPS_FOR_COMPARISON : 0;
        if (!bzd_place_step(place, false))
            break;
    }
    return false;
}

/** Moves to where a name is or belongs, and returns true if it is there. */
static bool seek_parts(const struct bzd_tree *tree, struct bzd_slice first, struct bzd_slice rest,
                       struct bzd_place *place) {
    const struct search search = {{key_of_parts(first, rest), is_before, first}, rest};
    const bool is_early = search.bound.key >> 56 <= BZD_ROW_GROUP;
    return ((is_early && walk_from_start(tree, &search, place)) ||
            bzd_place_at_bound(place, tree, &search.bound)) &&
           compare(&search, bzd_place_item(place)) == 0;
}

static bool seek(const struct bzd_tree *tree, const struct bzd_row_name *name, struct bzd_place *place) {
    return seek_parts(tree, bzd_slice_of(name->bytes, name->size), name->rest, place);
}

static void note_found(struct bzd_found *found, bool is_there) {
    found->is_there = is_there;
    if (is_there)
        decode(bzd_place_item(found->places), &found->it);
}

static void find(const struct bzd_tree *trees, struct bzd_slice name, struct bzd_found *out) {
    note_found(out, seek_parts(trees, name, bzd_slice_of(NULL, 0), out->places));
}

void bzd_row_find(const struct bzd_tree *trees, const struct bzd_row_name *name, struct bzd_found *out) {
    note_found(out, seek(trees, name, out->places));
}

void bzd_row_find_next(const struct bzd_tree *trees, const struct bzd_row_name *name,
                       struct bzd_found *found) {
    /* If a few consumers alternate, the rows of one consumer are at most this far apart. */
    enum { STEPS_MAX = 12 };
    const struct bzd_slice bytes = {name->bytes, name->size};
    const struct search search = {{key_of_parts(bytes, name->rest), is_before, bytes}, name->rest};
    for (unsigned i = 0; found->is_there && i < STEPS_MAX && bzd_place_step(found->places, false); i++) {
        const struct bzd_slice item = bzd_place_item(found->places);
        if (key_of(NULL, item) < search.bound.key)
            continue;
        if (compare(&search, item) != 0)
            break;
        decode(item, &found->it);
        return;
    }
    bzd_row_find(trees, name, found);
}

bool bzd_row_seek(const struct bzd_tree *tree, const struct bzd_row_name *name, struct bzd_place *place_out) {
    (void)seek(tree, name, place_out);
    return place_out->page != NULL && place_out->index < place_out->page->head.count;
}

uint64_t bzd_row_rank(const struct bzd_tree *tree, const struct bzd_row_name *name) {
    struct bzd_place place;
    (void)seek(tree, name, &place);
    return bzd_place_rank(&place);
}

struct bzd_ranks bzd_row_span(const struct bzd_tree *tree, const struct bzd_row_name *prefix,
                              blitzdb_stream_id min, blitzdb_stream_id max) {
    struct bzd_row_name first = *prefix, last = *prefix;
    struct bzd_place place;
    bzd_row_add_id(&first, min);
    const uint64_t begin = bzd_row_rank(tree, &first);
    if (prefix->size == 0 && (max.ms & max.sequence) == UINT64_MAX)
        return (struct bzd_ranks){begin, bzd_tree_count(tree->home.heap, tree->root)};
    bzd_row_add_id(&last, max);
    uint64_t end = seek(tree, &last, &place);
    end += bzd_place_rank(&place);
    return (struct bzd_ranks){begin, end > begin ? end : begin};
}

static uint64_t length(const struct bzd_tree *trees) {
    static const struct bzd_row_name entries = {.size = 1, .bytes = {BZD_ROW_ENTRY}};
    return bzd_tree_count(trees->home.heap, trees->root) - bzd_row_rank(trees, &entries);
}

/* -- Changing ---------------------------------------------------------------------------------------- */

/** Returns the item that indexes a pending row in the second tree. */
static struct bzd_row_name index_item_of(const blitzdb_element *row) {
    struct bzd_cursor value = bzd_cursor_over(bzd_slice_of(row->value, row->value_size));
    struct bzd_row_name index_item =
        bzd_row_owner(number_at(row->data) - BZD_ROW_PENDING, bzd_cursor_varint(&value));
    bzd_row_add_id(&index_item, bzd_row_id(bzd_element_name(row), id_offset(row->data)));
    return index_item;
}

static blitzdb_status remove_index_item(struct bzd_tree *trees, const struct bzd_row_name *index_item) {
    struct bzd_place place;
    (void)seek(&trees[1], index_item, &place);
    return bzd_tree_remove(&trees[1], &place);
}

static void make_item(const blitzdb_element *row, uint8_t front[FRONT_SIZE], struct bzd_item *out) {
    front[0] = 0;
    (void)bzd_put_u32(front + 1, (uint32_t)row->size);
    *out = (struct bzd_item){.parts = {{front, has_id(row->data) ? 0 : FRONT_SIZE},
                                       bzd_element_name(row),
                                       {row->value, row->value_size}}};
}

static blitzdb_status put_row(struct bzd_tree *trees, const struct bzd_edit *put, struct bzd_found *found) {
    uint8_t front[FRONT_SIZE];
    struct bzd_item item;
    make_item(&put->element, front, &item);
    if (put->value_prefix != 0) { /* Only an entry has a prefix, and its item has no front. */
        item.parts[0] = item.parts[1];
        item.parts[1] = bzd_slice_of(&put->value_prefix, 1);
    }
    return found->is_there ? bzd_tree_replace(trees, found->places, &item)
                           : bzd_tree_insert(trees, found->places, &item);
}

/**
 * Puts a pending row and its index item. At the end it removes the old index item, or the new one after a
 * failure. That removal cannot fail, because the item's page is no longer shared.
 */
static blitzdb_status put_pending(struct bzd_tree *trees, const struct bzd_edit *put,
                                  struct bzd_found *found) {
    const struct bzd_row_name index_item = index_item_of(&put->element),
                              old = found->is_there ? index_item_of(&found->it.element) : index_item;
    struct bzd_place place;
    if (found->is_there && old.size == index_item.size && memcmp(old.bytes, index_item.bytes, old.size) == 0)
        return put_row(trees, put, found);
    if (found->is_there && seek(&trees[1], &old, &place) && bzd_tree_own(&trees[1], &place) != BLITZDB_OK)
        return BLITZDB_NO_MEMORY;
    if (seek(&trees[1], &index_item, &place))
        return put_row(trees, put, found);
    blitzdb_status status = bzd_tree_insert(
        &trees[1], &place, &(struct bzd_item){.parts = {{index_item.bytes, index_item.size}}});
    if (status != BLITZDB_OK)
        return status;
    status = put_row(trees, put, found);
    if (status != BLITZDB_OK || found->is_there)
        (void)remove_index_item(trees, status == BLITZDB_OK ? &old : &index_item);
    return status;
}

static blitzdb_status remove_row(struct bzd_tree *trees, struct bzd_found *found) {
    if (is_pending(found->it.element.data)) {
        const struct bzd_row_name index_item = index_item_of(&found->it.element);
        if (bzd_tree_own(trees, found->places) != BLITZDB_OK ||
            remove_index_item(trees, &index_item) != BLITZDB_OK)
            return BLITZDB_NO_MEMORY;
    }
    return bzd_tree_remove(trees, found->places);
}

/**
 * Removes all pending rows of a group if the cut of `*count` rows covers them, and otherwise only the row
 * that was found.
 */
static blitzdb_status cut_pending(struct bzd_tree *trees, struct bzd_found *found, uint64_t *count) {
    const uint64_t section = number_at(found->it.element.data);
    const struct bzd_row_name prefix = bzd_row_section(section),
                              index_items = bzd_row_owner(section - BZD_ROW_PENDING, 0);
    const struct bzd_ranks all = bzd_row_span(trees, &prefix, BZD_ID_MIN, BZD_ID_MAX);
    *count =
        all.begin == bzd_place_rank(found->places) && all.end - all.begin <= *count ? all.end - all.begin : 1;
    if (*count == 1)
        return remove_row(trees, found);
    blitzdb_status status = bzd_tree_cut(&trees[1], bzd_row_rank(&trees[1], &index_items), *count);
    return status == BLITZDB_OK ? bzd_tree_cut(trees, all.begin, *count) : status;
}

/** Removes up to `*count` rows of one kind from a rank on, and sets `*count` to the number removed. */
static blitzdb_status cut_some(struct bzd_tree *trees, uint64_t rank, uint64_t *count) {
    struct bzd_found found;
    bzd_place_at_rank(found.places, trees, rank);
    note_found(&found, true);
    if (is_pending(found.it.element.data))
        return cut_pending(trees, &found, count);
    if (!has_id(found.it.element.data)) {
        const struct bzd_row_name pending = bzd_row_section(BZD_ROW_PENDING);
        const uint64_t before = bzd_row_rank(trees, &pending) - rank;
        *count = before < *count ? before : *count;
    }
    return bzd_tree_cut(trees, rank, *count);
}

static blitzdb_status apply(struct bzd_tree *trees, const struct bzd_edit *edit, struct bzd_found *found) {
    if (edit->kind == BZD_EDIT_PUT)
        return is_pending(edit->element.data) ? put_pending(trees, edit, found) : put_row(trees, edit, found);
    if (edit->kind == BZD_EDIT_REMOVE)
        return remove_row(trees, found);
    blitzdb_status status = BLITZDB_OK;
    for (uint64_t left = edit->count; left > 0 && status == BLITZDB_OK;) {
        uint64_t count = left;
        status = cut_some(trees, edit->rank, &count);
        left -= count;
    }
    return status;
}

/* -- Bulk loading ------------------------------------------------------------------------------------ */

/**
 * Returns true if the rows ascend, and all belong after the existing rows. Pending rows are refused, because
 * each also needs an item in the second tree.
 */
static bool can_append(const struct bzd_tree *trees, const blitzdb_element rows[], size_t count) {
    struct bzd_place place;
    for (size_t i = 0; i < count; i++)
        if (is_pending(rows[i].data) ||
            (i > 0 && bzd_slice_compare(bzd_element_name(&rows[i - 1]), bzd_element_name(&rows[i])) >= 0))
            return false;
    (void)seek_parts(trees, bzd_element_name(rows), bzd_slice_of(NULL, 0), &place);
    return bzd_place_rank(&place) == bzd_tree_count(trees->home.heap, trees->root);
}

static void row_at(const void *load, size_t index, uint8_t scratch[BZD_ITEM_SCRATCH], struct bzd_item *out) {
    make_item(bzd_load_element(load, index), scratch, out);
}

static blitzdb_status load_all(struct bzd_tree *trees, struct bzd_load *load) {
    return bzd_load_at_end(trees, load, row_at);
}

const struct bzd_type bzd_type_stream = {
    .name = "stream",
    .number = BLITZDB_TYPE_STREAM,
    .parts = BZD_PART_VALUE,
    .edits = 1 << BZD_EDIT_PUT | 1 << BZD_EDIT_REMOVE | 1 << BZD_EDIT_CUT,
    .tree_count = 2,
    .shapes = {{.key = key_of}, {.key = key_of}},
    .decode = decode,
    .find = find,
    .apply = apply,
    .load = load_all,
    .can_append = can_append,
    .is_name = is_name,
    .length = length,
};
