#include "types/name_index.h"

#include "pages/tree_bulk.h"

enum { HASH_SIZE = 4, SEPARATOR_AT = HASH_SIZE + 8 + 1 };
/* Names are truncated at multiples of CHUNK bytes, so that few insertions have to lengthen a separator. */
enum { CHUNK = 16 };
/* The byte before a separator has this flag, and the number of omitted chunks. */
enum { IS_WHOLE_NAME = 0x80, SAMPLE_MAX = (IS_WHOLE_NAME - 1) * CHUNK };
/* A separator up to this size omits nothing, because that would save too little to look up the sample. */
enum { SHORT_NAME_MAX = 40 };
/* A whole name spares ZSCORE and ZSCAN a search, so only a name that needs a blob is truncated. */
enum { WHOLE_NAME_MAX = BZD_BLOB_MARK - 1 - SEPARATOR_AT };

/* These two scores are not numbers. They sort before and after those of all members. */
#define BEFORE_ALL_BITS UINT64_MAX
#define SAMPLE_BITS (UINT64_MAX >> 1)

/* -- Items ------------------------------------------------------------------------------------------- */

/** A decoded item. The bound has the key of the score, and the stored bytes of the separator. */
struct separator {
    struct bzd_bound bound;
    struct bzd_slice omitted;
};

static inline struct bzd_slice bytes_from(struct bzd_slice bytes, size_t offset) {
    return bzd_slice_of((const uint8_t *)bytes.data + offset, bytes.size - offset);
}

static inline struct bzd_slice first_bytes(struct bzd_slice bytes, size_t size_max) {
    return bzd_slice_of(bytes.data, bytes.size < size_max ? bytes.size : size_max);
}

static inline uint64_t score_bits_of(struct bzd_slice item) {
    const size_t room = item.size - HASH_SIZE;
    return load_score((const uint8_t *)item.data + HASH_SIZE, room < 8 ? room : 8, room);
}

static inline unsigned flags_of(struct bzd_slice item) {
    return item.size >= SEPARATOR_AT ? ((const uint8_t *)item.data)[SEPARATOR_AT - 1] : 0;
}

static inline size_t omitted_size_of(struct bzd_slice item) {
    return (size_t)(flags_of(item) & (IS_WHOLE_NAME - 1)) * CHUNK;
}

/** Moves to the first item with a hash at or after `index` in the page. Returns false if there is none. */
static inline bool match_hash(struct bzd_place *place, unsigned index, uint32_t hash) {
    for (; bzd_place_match(place, index, hash); index = place->index + 1)
        if (bzd_load_u32(bzd_place_item(place).data) == hash)
            return true;
    return false;
}

/** Returns the sample, which is empty if the index has none. */
static struct bzd_slice find_sample(const struct bzd_tree *trees) {
    struct bzd_place place;
    bzd_place_at_hash(&place, &trees[NAME_INDEX], 0);
    for (unsigned i = 0; match_hash(&place, i, 0); i = place.index + 1)
        if (score_bits_of(bzd_place_item(&place)) == SAMPLE_BITS)
            return bytes_from(bzd_place_item(&place), SEPARATOR_AT);
    return bzd_slice_of(NULL, 0);
}

static int compare_with_separator(struct bzd_slice name, const struct separator *separator) {
    if (separator->omitted.size > 0) {
        const int order = bzd_slice_compare(first_bytes(name, separator->omitted.size), separator->omitted);
        if (order != 0)
            return order;
        name = bytes_from(name, separator->omitted.size);
    }
    return bzd_slice_compare(name, separator->bound.bytes);
}

static bool is_before_separator(const struct bzd_bound *bound, struct bzd_slice item) {
    return compare_with_separator(member_of(item).name, (const struct separator *)bound) < 0;
}

static inline void decode_separator(const struct bzd_tree *trees, struct bzd_slice item,
                                    struct separator *out) {
    out->bound = (struct bzd_bound){key_of_bits(score_bits_of(item)), is_before_separator,
                                    bytes_from(item, item.size < SEPARATOR_AT ? item.size : SEPARATOR_AT)};
    out->omitted.size = omitted_size_of(item);
    out->omitted.data = out->omitted.size > 0 ? find_sample(trees).data : NULL;
}

/** Returns the size of the whole chunks with which both names begin. */
static size_t common_size(struct bzd_slice name, struct bzd_slice other) {
    size_t size = 0;
    while (size + CHUNK <= name.size && size + CHUNK <= other.size &&
           bzd_words_equal((const uint8_t *)name.data + size, (const uint8_t *)other.data + size, CHUNK))
        size += CHUNK;
    return size;
}

uint32_t bzd_name_index_separator_size(struct bzd_slice name, struct bzd_slice neighbour) {
    const size_t size = name.size > WHOLE_NAME_MAX ? common_size(name, neighbour) + CHUNK : name.size;
    return (uint32_t)(size + CHUNK / 2 < name.size ? size : name.size);
}

static inline uint32_t needed_size(struct member member, struct member neighbour) {
    return member.bits == neighbour.bits ? bzd_name_index_separator_size(member.name, neighbour.name) : 0;
}

/** Encodes an item. `sample` is used only while the index is empty, and otherwise the sample is looked up. */
static inline struct bzd_item encode_item(const struct bzd_tree *trees, struct member member, uint32_t hash,
                                          size_t separator_size, struct bzd_slice sample,
                                          uint8_t front[SEPARATOR_AT]) {
    const size_t size = HASH_SIZE + put_score(bzd_put_u32(front, hash), member.bits);
    struct bzd_item item = {.parts = {{front, size}}, .hash = hash};
    if (separator_size == 0)
        return item;
    const struct bzd_slice separator = {member.name.data, separator_size};
    const size_t omitted_size =
        separator_size <= SHORT_NAME_MAX
            ? 0
            : common_size(separator, trees[NAME_INDEX].root != 0 ? find_sample(trees) : sample);
    front[SEPARATOR_AT - 1] =
        (uint8_t)(omitted_size / CHUNK | (separator_size == member.name.size ? IS_WHOLE_NAME : 0));
    item.parts[0].size = SEPARATOR_AT;
    item.parts[1] = bytes_from(separator, omitted_size);
    return item;
}

struct bzd_index_item_sizes bzd_name_index_sizes(const struct bzd_found *found) {
    const struct bzd_slice item = bzd_place_item(&found->places[NAME_INDEX]);
    if (item.size < SEPARATOR_AT)
        return (struct bzd_index_item_sizes){.item_min = (uint32_t)item.size};
    return (struct bzd_index_item_sizes){.separator =
                                             (uint32_t)(omitted_size_of(item) + item.size - SEPARATOR_AT)};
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

bool bzd_name_index_find(const struct bzd_tree *trees, struct bzd_slice name, bool needs_place,
                         struct bzd_found *out) {
    struct bzd_place *place = enter_page(trees, name, out), *member_place = &out->places[MEMBERS];
    for (unsigned i = 0; match_hash(place, i, out->hash); i = place->index + 1) {
        const struct bzd_slice item = bzd_place_item(place);
        struct separator separator;
        decode_separator(trees, item, &separator);
        if (!needs_place && (flags_of(item) & IS_WHOLE_NAME) != 0
                ? compare_with_separator(name, &separator) == 0
                : bzd_place_at_bound(member_place, &trees[MEMBERS], &separator.bound) &&
                      has_name(member_place, name)) {
            out->it.element = (blitzdb_element){
                .data = name.data, .size = name.size, .score = bzd_double_of_bits(score_bits_of(item))};
            return true;
        }
    }
    return false;
}

/** The members after `previous`, up to and including `last`. */
struct member_range {
    const struct bzd_tree *trees;
    struct member previous, last;
};

static inline bool sorts_before(const struct member *member, const struct separator *separator) {
    const uint64_t key = key_of_bits(member->bits);
    return key != separator->bound.key ? key < separator->bound.key
                                       : compare_with_separator(member->name, separator) < 0;
}

/** Returns true if an item leads to a member of a range. */
static bool leads_into(const void *user, struct bzd_slice item) {
    const struct member_range *range = user;
    struct separator separator;
    decode_separator(range->trees, item, &separator);
    return sorts_before(&range->previous, &separator) && !sorts_before(&range->last, &separator);
}

bool bzd_name_index_find_item(const struct bzd_tree *trees, const struct bzd_place *member_place,
                              struct bzd_found *out) {
    const struct member_range range = {trees, previous_member(member_place),
                                       member_of(bzd_place_item(member_place))};
    struct bzd_place *place = enter_page(trees, range.last.name, out);
    for (unsigned i = 0; (out->is_there = match_hash(place, i, out->hash)); i = place->index + 1)
        if (leads_into(&range, bzd_place_item(place)))
            break;
    return out->is_there;
}

struct bzd_slice bzd_name_index_follow(const struct bzd_tree *trees, struct bzd_slice item,
                                       uint8_t scratch[BZD_FOLLOW_SCRATCH]) {
    struct separator separator;
    struct bzd_place place;
    decode_separator(trees, item, &separator);
    const size_t size = 1 + 8 + separator.omitted.size + separator.bound.bytes.size;
    if ((flags_of(item) & IS_WHOLE_NAME) != 0 && size <= BZD_FOLLOW_SCRATCH) {
        scratch[0] = 8;
        memcpy(scratch + 1, bytes_from(item, HASH_SIZE).data, 8);
        if (separator.omitted.data != NULL)
            memcpy(scratch + 1 + 8, separator.omitted.data, separator.omitted.size);
        memcpy(scratch + 1 + 8 + separator.omitted.size, separator.bound.bytes.data,
               separator.bound.bytes.size);
        return bzd_slice_of(scratch, size);
    }
    return bzd_place_at_bound(&place, &trees[MEMBERS], &separator.bound) ? bzd_place_item(&place)
                                                                         : bzd_slice_of(NULL, 0);
}

/* -- Changing ---------------------------------------------------------------------------------------- */

blitzdb_status bzd_name_index_put(struct bzd_tree *trees, struct member member,
                                  struct bzd_index_item_sizes sizes, struct bzd_found *found) {
    uint8_t front[SEPARATOR_AT];
    struct bzd_item item =
        encode_item(trees, member, found->hash, sizes.separator, bzd_slice_of(NULL, 0), front);
    if (item.parts[0].size < sizes.item_min)
        item.parts[0].size = sizes.item_min;
    if (found->is_there)
        return bzd_tree_replace(&trees[NAME_INDEX], &found->places[NAME_INDEX], &item);
    return bzd_tree_insert(&trees[NAME_INDEX], &found->places[NAME_INDEX], &item);
}

static inline void raise_to(uint32_t *size, uint32_t size_min) {
    *size = *size < size_min ? size_min : *size;
}

blitzdb_status bzd_name_index_prepare_insert(struct bzd_tree *trees, const struct bzd_place *place,
                                             struct member member, uint32_t *separator_size) {
    const struct member previous = previous_member(place);
    raise_to(separator_size, needed_size(member, previous));
    if (place->index == place->page->head.count)
        return BLITZDB_OK;
    const struct member next = member_of(bzd_place_item(place));
    if (next.bits != member.bits)
        return BLITZDB_OK;
    /* A first member needs no separator, but in descending order the next insertion would add one. */
    raise_to(separator_size, needed_size(member, next));
    const struct bzd_index_item_sizes sizes = {.separator = needed_size(next, member)};
    struct bzd_found found;
    /* The first two tests prove without a lookup that the next member's separator is long enough. */
    if (is_name_indexed(place) || needed_size(next, previous) >= sizes.separator ||
        !bzd_name_index_find_item(trees, place, &found) ||
        bzd_name_index_sizes(&found).separator >= sizes.separator)
        return BLITZDB_OK;
    return bzd_name_index_put(trees, next, sizes, &found);
}

blitzdb_status bzd_name_index_cut(struct bzd_tree *trees, struct bzd_place *place, uint64_t rank,
                                  uint64_t count) {
    /* For a tenth of the members, scanning the index is faster than looking each up. */
    enum { SCANNED_SHARE = 10 };
    if (count > BZD_NAME_INDEX_FEW &&
        count >= bzd_tree_count(place->heap, trees[MEMBERS].root) / SCANNED_SHARE) {
        struct member_range range = {.trees = trees, .previous = previous_member(place)};
        bzd_place_at_rank(place, &trees[MEMBERS], rank + count - 1);
        range.last = member_of(bzd_place_item(place));
        return bzd_tree_filter(&trees[NAME_INDEX], leads_into, &range);
    }
    for (;; (void)bzd_place_step(place, false)) {
        struct bzd_found found;
        blitzdb_status status = BLITZDB_OK;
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

/** Chooses the name of the middle member as the sample, or nothing if that name is short. */
static struct bzd_slice choose_sample(const struct bzd_tree *trees) {
    struct bzd_place place;
    bzd_place_at_rank(&place, &trees[MEMBERS], bzd_tree_count(trees->home.heap, trees[MEMBERS].root) / 2);
    const struct bzd_slice name = member_of(bzd_place_item(&place)).name;
    return first_bytes(name, name.size > SHORT_NAME_MAX ? SAMPLE_MAX : 0);
}

static blitzdb_status add_sample(struct bzd_tree *trees, struct bzd_slice sample) {
    uint8_t front[SEPARATOR_AT] = {0};
    struct bzd_place place;
    if (sample.size == 0)
        return BLITZDB_OK;
    (void)put_score(front + HASH_SIZE, SAMPLE_BITS);
    bzd_place_at_hash(&place, &trees[NAME_INDEX], 0);
    return bzd_tree_insert(&trees[NAME_INDEX], &place,
                           &(struct bzd_item){.parts = {{front, sizeof front}, sample}});
}

void bzd_name_index_build(struct bzd_tree *trees) {
    struct bzd_place place;
    struct bzd_found found = {.is_there = false};
    blitzdb_status status = add_sample(trees, choose_sample(trees));
    bzd_place_at_rank(&place, &trees[MEMBERS], 0);
    while (status == BLITZDB_OK) {
        const struct member member = member_of(bzd_place_item(&place));
        const struct bzd_index_item_sizes sizes = {
            .separator = is_name_indexed(&place) ? (uint32_t)member.name.size
                                                 : needed_size(member, previous_member(&place))};
        (void)enter_page(trees, member.name, &found);
        status = bzd_name_index_put(trees, member, sizes, &found);
        if (status == BLITZDB_OK && !bzd_place_step(&place, false))
            return;
    }
    bzd_name_index_drop(trees);
}

struct index_load {
    const struct bzd_load *members;
    struct bzd_slice new_sample; /**< It is empty if the index exists already. */
};

static struct bzd_item index_item_at(const void *user, size_t index, uint8_t scratch[BZD_ITEM_SCRATCH]) {
    const struct index_load *load = user;
    const struct bzd_load *members = load->members;
    const size_t at = bzd_load_index(members, members->by_hash[index]);
    return encode_item(members->trees, member_of_element(&members->elements[at]), members->hashes[at],
                       members->marks[at], load->new_sample, scratch);
}

blitzdb_status bzd_name_index_load(const struct bzd_load *load) {
    struct bzd_tree *trees = load->trees;
    const struct index_load index_load = {load, trees[NAME_INDEX].root == 0 ? choose_sample(trees)
                                                                            : bzd_slice_of(NULL, 0)};
    const struct bzd_item_source source = {.count = load->taken, .at = index_item_at, .user = &index_load};
    /* The sample comes last, because only an empty tree is built from whole pages. */
    blitzdb_status status = bzd_tree_load(&trees[NAME_INDEX], &source);
    if (status == BLITZDB_OK && (status = add_sample(trees, index_load.new_sample)) != BLITZDB_OK)
        bzd_name_index_drop(trees);
    return status;
}
