/** The reading calls of collection.h. */
#include "collections/rank_range.h"
#include "collections/reading.h"
#include "types/value_lookup.h"

const char *blitzdb_type_name(uint32_t type) {
    const struct bzd_type *known = bzd_type_at(type);
    if (known != NULL)
        return known->name;
    return type == BLITZDB_TYPE_NONE ? "none" : NULL;
}

blitzdb_status blitzdb_type_of(blitzdb *db, const void *key, size_t key_size, uint32_t *type_out) {
    struct bzd_reading reading;
    if (type_out == NULL)
        return BLITZDB_INVALID;
    blitzdb_status status = bzd_reading_begin_any(&reading, db, bzd_slice_of(key, key_size), false);
    if (status != BLITZDB_OK)
        return status;
    *type_out = reading.value.type != NULL ? reading.value.type->number : BLITZDB_TYPE_NONE;
    bzd_reading_end(&reading);
    return BLITZDB_OK;
}

blitzdb_status blitzdb_collection_length(blitzdb *db, const void *key, size_t key_size, uint32_t type,
                                         uint64_t *length_out) {
    struct bzd_reading reading;
    if (length_out == NULL)
        return BLITZDB_INVALID;
    blitzdb_status status = bzd_reading_begin_collection(&reading, db, bzd_slice_of(key, key_size), type);
    if (status != BLITZDB_OK)
        return status;
    *length_out = reading.now_ms != 0 ? bzd_value_length(&reading.value, reading.now_ms)
                                      : bzd_value_shown_count(&reading.value);
    bzd_reading_end(&reading);
    return BLITZDB_OK;
}

static blitzdb_status find_ranks(struct bzd_reading *reading, const blitzdb_range *range,
                                 struct bzd_rank_range *ranks_out) {
    const struct bzd_tree *tree = reading->value.trees;
    /* Counting the expired elements may read the whole collection, so take a read view if it is large. */
    if (bzd_tree_due_ms(tree->home.heap, tree->root) <= reading->now_ms)
        bzd_reading_expect(reading, bzd_value_count(&reading->value));
    return bzd_rank_range_find(&reading->value, range, reading->now_ms, ranks_out);
}

blitzdb_status blitzdb_collection_range(blitzdb *db, const void *key, size_t key_size, uint32_t type,
                                        const blitzdb_range *given, blitzdb_element_fn see, void *user,
                                        uint64_t *count_out) {
    struct bzd_reading reading;
    struct bzd_rank_range ranks;
    blitzdb_range range;
    blitzdb_status status = bzd_range_read(given, &range);
    if (status == BLITZDB_OK)
        status = bzd_reading_begin(&reading, db, bzd_slice_of(key, key_size), type);
    if (status != BLITZDB_OK)
        return status;
    status = find_ranks(&reading, &range, &ranks);
    if (status == BLITZDB_OK && count_out != NULL)
        *count_out = ranks.count;
    if (status == BLITZDB_OK && see != NULL) {
        bzd_reading_expect(&reading, ranks.count);
        (void)bzd_rank_range_show(&reading.value, &ranks, see, user);
    }
    bzd_reading_end(&reading);
    return status;
}

static blitzdb_status check_names(const blitzdb_element names[], size_t count) {
    blitzdb_status status = count > 0 && names == NULL ? BLITZDB_INVALID : BLITZDB_OK;
    for (size_t i = 0; i < count && status == BLITZDB_OK; i++)
        status = bzd_check_bytes(names[i].data, names[i].size);
    return status;
}

blitzdb_status blitzdb_collection_prefetch(blitzdb *db, const void *key, size_t key_size, size_t count,
                                           const blitzdb_element names[], int *is_large_out) {
    struct bzd_reading reading;
    blitzdb_status status = check_names(names, count);
    if (status == BLITZDB_OK)
        status = bzd_reading_begin_any(&reading, db, bzd_slice_of(key, key_size), false);
    if (status != BLITZDB_OK)
        return status;
    const bool is_large = bzd_value_prefetch_names(&reading.value, names, count);
    bzd_reading_end(&reading);
    if (is_large_out != NULL)
        *is_large_out = is_large;
    return BLITZDB_OK;
}

/** Passes the element with each name to `see`, or NULL if there is none, until `see` returns other than 0. */
static void show_named(const struct bzd_reading *reading, const blitzdb_element names[], size_t count,
                       blitzdb_element_fn see, void *user) {
    blitzdb_element batch[BZD_PREFETCH_BATCH_MAX];
    for (size_t first = 0; first < count; first += BZD_PREFETCH_BATCH_MAX) {
        const size_t size = bzd_batch_size(count - first);
        for (size_t i = 0; i < size; i++)
            batch[i] = (blitzdb_element){.data = names[first + i].data, .size = names[first + i].size};
        const uint32_t present = bzd_value_look_up_batch(&reading->value, batch, size, reading->now_ms);
        for (size_t i = 0; i < size; i++)
            if (see(user, (present >> i & 1) != 0 ? &batch[i] : NULL) != 0)
                return;
    }
}

blitzdb_status blitzdb_collection_find(blitzdb *db, const void *key, size_t key_size, uint32_t type,
                                       size_t count, const blitzdb_element names[], blitzdb_element_fn see,
                                       void *user) {
    struct bzd_reading reading;
    struct bzd_found found;
    blitzdb_status status = see == NULL ? BLITZDB_INVALID : check_names(names, count);
    if (status == BLITZDB_OK)
        status = bzd_reading_begin(&reading, db, bzd_slice_of(key, key_size), type);
    if (status != BLITZDB_OK)
        return status;
    if (reading.value.type != NULL && reading.value.type->find == NULL)
        status = BLITZDB_WRONG_TYPE;
    if (count > 1 || db->scope != NULL)
        bzd_reading_expect(&reading, count);
    if (status == BLITZDB_OK && count == 1)
        (void)see(user, bzd_value_look_up(&reading.value, bzd_element_name(names), reading.now_ms, &found));
    else if (status == BLITZDB_OK)
        show_named(&reading, names, count, see, user);
    bzd_reading_end(&reading);
    return status;
}

/* -- Walks ------------------------------------------------------------------------------------------- */

struct walk {
    struct bzd_reading reading;
    blitzdb_element_fn see;
    void *user;
    size_t passed;
};

static void pass(struct walk *walk, const struct bzd_tree *tree, struct bzd_slice item) {
    const struct bzd_value *value = &walk->reading.value;
    struct bzd_decoded decoded;
    if (tree == value->trees)
        value->type->decode(item, &decoded);
    else
        value->type->follow(value->trees, item, &decoded.element);
    walk->passed++;
    if (!bzd_is_past(decoded.element.expire_at_ms, walk->reading.now_ms))
        (void)walk->see(walk->user, &decoded.element);
}

/**
 * Reports the items of one page whose hashes are at least `hash`, and returns the first hash of the next
 * page. If pages were merged since the previous call, `hash` may lie in the middle of the page.
 */
static uint64_t walk_page(struct walk *walk, const struct bzd_tree *tree, uint32_t hash) {
    struct bzd_place place;
    bzd_place_at_hash(&place, tree, hash);
    const bool takes_all = hash == 0 || bzd_place_page_begins_at(&place, hash);
    do {
        struct bzd_slice item = bzd_place_item(&place);
        if (takes_all || tree->shape->key(place.heap, item) >= hash)
            pass(walk, tree, item);
    } while (place.index + 1 < place.page->head.count && bzd_place_step(&place, false));
    return bzd_place_next_hash(&place);
}

static uint64_t walk_by_hash(struct walk *walk, const struct bzd_tree *tree, uint64_t cursor, size_t count) {
    do
        cursor = cursor <= UINT32_MAX ? walk_page(walk, tree, (uint32_t)cursor) : 0;
    while (cursor != 0 && walk->passed < count);
    return cursor;
}

static uint64_t walk_by_rank(struct walk *walk, uint64_t rank, size_t count) {
    struct bzd_place place;
    if (rank >= bzd_value_count(&walk->reading.value))
        return 0;
    bzd_place_at_rank(&place, walk->reading.value.trees, rank);
    do {
        pass(walk, walk->reading.value.trees, bzd_place_item(&place));
        if (!bzd_place_step(&place, false))
            return 0;
    } while (walk->passed < count);
    return rank + walk->passed;
}

static uint64_t walk_on(struct walk *walk, uint64_t cursor, size_t count) {
    const struct bzd_value *value = &walk->reading.value;
    if (bzd_tree_is_compact(value->trees) || bzd_tree_is_intset(value->trees)) {
        bzd_reading_expect(&walk->reading, bzd_value_count(value));
        return walk_by_rank(walk, 0, SIZE_MAX);
    }
    for (unsigned i = 0; i < BZD_TREES_MAX; i++)
        if (value->trees[i].root != 0 && value->trees[i].shape->is_hashed)
            return walk_by_hash(walk, &value->trees[i], cursor, count);
    /* A collection with too few fields or members to have an index is returned all at once. */
    bool has_names = value->type != NULL && value->type->find != NULL;
    return has_names ? walk_by_rank(walk, 0, SIZE_MAX) : walk_by_rank(walk, cursor, count);
}

blitzdb_status blitzdb_collection_walk(blitzdb *db, const void *key, size_t key_size, uint32_t type,
                                       uint64_t *cursor, size_t count, blitzdb_element_fn see, void *user) {
    struct walk walk = {.see = see, .user = user};
    if (cursor == NULL || see == NULL)
        return BLITZDB_INVALID;
    blitzdb_status status = bzd_reading_begin(&walk.reading, db, bzd_slice_of(key, key_size), type);
    if (status != BLITZDB_OK)
        return status;
    bzd_reading_expect(&walk.reading, count);
    *cursor = walk_on(&walk, *cursor, count);
    bzd_reading_end(&walk.reading);
    return BLITZDB_OK;
}

/* -- Samples ----------------------------------------------------------------------------------------- */

/** A random sequence of ranks below `length`. */
struct draw {
    uint64_t seed;
    uint64_t length;
    bool repeats;
    uint32_t *live_ranks; /**< If this is not NULL, the sequence consists of indexes into this array. */
};

/**
 * Returns a random number for each `round` below 8 and each `number`. It is an output of SplitMix64 (G.
 * Steele et al., "Fast splittable pseudorandom number generators", 2014), which is enough because every call
 * gets an unpredictable seed.
 */
static uint64_t dice(const struct draw *draw, unsigned round, uint64_t number) {
    uint64_t bits = draw->seed + (number * 8 + round) * UINT64_C(0x9E3779B97F4A7C15);
    bits = (bits ^ bits >> 30) * UINT64_C(0xBF58476D1CE4E5B9);
    bits = (bits ^ bits >> 27) * UINT64_C(0x94D049BB133111EB);
    return bits ^ bits >> 31;
}

/**
 * Returns the rank at position `turn` of the sequence. Without repetition the sequence is a permutation that
 * needs no memory: a Feistel network is applied until its result is below the length (J. Black, P. Rogaway,
 * "Ciphers with arbitrary finite domains", 2002).
 */
static uint64_t rank_of_turn(const struct draw *draw, uint64_t turn) {
    enum { ROUNDS = 6 };
    if (draw->repeats)
        return dice(draw, 0, turn) % draw->length;
    unsigned half = (65u - (unsigned)__builtin_clzll(draw->length)) / 2;
    uint64_t mask = ((uint64_t)1 << half) - 1;
    do
        for (unsigned round = 0; round < ROUNDS; round++)
            turn = (turn & mask) << half | ((turn >> half ^ dice(draw, round, turn & mask)) & mask);
    while (turn >= draw->length);
    return turn;
}

enum { SHUFFLED_MAX = UINT8_MAX + 1 };

/**
 * Works like rank_of_turn() for a short sequence without repetition, with one step of a Fisher-Yates shuffle.
 * The rank at position i is `moved[i] ^ i`, so a zeroed array is the identity.
 */
static uint64_t shuffle_step(const struct draw *draw, uint64_t turn, uint8_t moved[SHUFFLED_MAX]) {
    const uint64_t chosen = turn + ((dice(draw, 0, turn) >> 16) * (draw->length - turn) >> 48);
    const uint64_t rank = moved[chosen] ^ chosen;
    moved[chosen] = (uint8_t)(moved[turn] ^ turn ^ chosen);
    return rank;
}

/**
 * Restricts a draw to the `count` elements that have not expired. If memory runs out, the draw stays
 * unrestricted, which is correct but slower.
 */
static void list_live_ranks(struct draw *draw, const struct bzd_reading *reading, uint64_t count,
                            const blitzdb_env *env) {
    struct bzd_place place;
    draw->live_ranks = bzd_alloc(env, (size_t)count * sizeof *draw->live_ranks);
    if (draw->live_ranks == NULL)
        return;
    draw->length = 0;
    bzd_place_at_rank(&place, reading->value.trees, 0);
    for (uint32_t rank = 0; draw->length < count; rank++, (void)bzd_place_step(&place, false))
        if (!bzd_is_past(reading->value.trees->shape->deadline(bzd_place_item(&place)), reading->now_ms))
            draw->live_ranks[draw->length++] = rank;
}

static void show_draw(const struct bzd_reading *reading, const struct draw *draw, uint64_t count,
                      blitzdb_element_fn see, void *user) {
    const bool shuffles = !draw->repeats && draw->length <= SHUFFLED_MAX;
    uint8_t moved[SHUFFLED_MAX];
    if (shuffles)
        memset(moved, 0, sizeof moved);
    for (uint64_t turn = 0; count > 0; turn++) {
        struct bzd_decoded decoded;
        const uint64_t rank = shuffles ? shuffle_step(draw, turn, moved) : rank_of_turn(draw, turn);
        bzd_value_at(&reading->value, draw->live_ranks != NULL ? draw->live_ranks[rank] : rank, &decoded);
        if (!bzd_is_past(decoded.element.expire_at_ms, reading->now_ms))
            count = see(user, &decoded.element) == 0 ? count - 1 : 0;
    }
}

blitzdb_status blitzdb_collection_sample(blitzdb *db, const void *key, size_t key_size, uint32_t type,
                                         int64_t count, blitzdb_element_fn see, void *user,
                                         uint64_t *count_out) {
    struct bzd_reading reading;
    struct bzd_rank_range all;
    blitzdb_status status =
        see != NULL ? bzd_reading_begin(&reading, db, bzd_slice_of(key, key_size), type) : BLITZDB_INVALID;
    if (status != BLITZDB_OK)
        return status;
    (void)find_ranks(&reading, &(blitzdb_range){0}, &all); /* Every type supports the full range. */
    uint64_t wanted = count < 0 ? 0 - (uint64_t)count : (uint64_t)count;
    bool is_all = all.count == 0 || (count >= 0 && wanted >= all.count);
    if (count_out != NULL)
        *count_out = is_all ? all.count : wanted;
    bzd_reading_expect(&reading, wanted);
    struct draw draw = {bzd_random(db->core), all.count + all.expired, count <= 1, NULL};
    if (!is_all && all.expired > all.count)
        list_live_ranks(&draw, &reading, all.count, &db->core->env);
    if (is_all)
        (void)bzd_rank_range_show(&reading.value, &all, see, user);
    else
        show_draw(&reading, &draw, wanted, see, user);
    bzd_reading_end(&reading);
    bzd_free(&db->core->env, draw.live_ranks);
    return BLITZDB_OK;
}
