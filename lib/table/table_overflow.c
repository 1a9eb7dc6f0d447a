#include "table/table_bucket.h"

enum {
    FREE_NODES_KEPT = 8, /* free nodes that are no reason to compact */
    FREE_SHIFT = 2,      /* and as little is a quarter of all */
    /* The last slab is given back if the others have an eighth more room than the nodes need. */
    ROOM_SHIFT = 3,
    STEPS_MAX = 2, /* nodes moved in one call */
};

static void drop_slabs(struct bzd_places *nodes, uint32_t count) {
    while (nodes->slab_count > count)
        bzd_places_drop_slab(nodes);
}

blitzdb_status bzd_overflow_reserve(struct bzd_table *table, size_t count) {
    uint32_t slabs_before = table->overflow.slab_count;
    uint32_t used = table->overflow_count - table->overflow_free_count;
    if (count > BZD_OVERFLOW_MAX - used)
        return BLITZDB_NO_MEMORY;
    while (bzd_places_capacity(&table->overflow) - used < count) {
        if (!bzd_places_add_slab(&table->overflow)) {
            drop_slabs(&table->overflow, slabs_before);
            return BLITZDB_NO_MEMORY;
        }
    }
    return BLITZDB_OK;
}

/* -- The chain of free nodes ------------------------------------------------------------------------- */

static void set_previous_free(struct bzd_table *table, uint32_t index, uint32_t previous) {
    if (index != 0)
        bzd_ref_store(bzd_overflow_at(table, index)->refs[0], previous);
}

/** Takes a node out of the chain of free ones. */
static void unchain_free(struct bzd_table *table, uint32_t index) {
    struct bzd_overflow *node = bzd_overflow_at(table, index);
    uint32_t previous = (uint32_t)bzd_ref_load(node->refs[0]);
    if (previous != 0)
        bzd_overflow_at(table, previous)->next = node->next;
    else
        table->overflow_free = node->next;
    set_previous_free(table, node->next, previous);
    table->overflow_free_count--;
}

uint32_t bzd_overflow_take(struct bzd_table *table) {
    uint32_t index = table->overflow_free;
    if (index != 0) {
        unchain_free(table, index);
    } else {
        bzd_places_enter(&table->overflow, table->overflow_count);
        index = ++table->overflow_count;
    }
    memset(bzd_overflow_at(table, index), 0, sizeof(struct bzd_overflow));
    return index;
}

void bzd_overflow_release(struct bzd_table *table, uint32_t index) {
    struct bzd_overflow *node = bzd_overflow_at(table, index);
    memset(node, 0, sizeof *node);
    node->next = table->overflow_free;
    set_previous_free(table, node->next, index);
    table->overflow_free = index;
    table->overflow_free_count++;
}

/* -- Giving memory back ------------------------------------------------------------------------------ */

/** Moves a node that is in use to a free place. */
static void move_node(struct bzd_table *table, uint32_t from, uint32_t to) {
    struct bzd_overflow *node = bzd_overflow_at(table, from);
    uint64_t hash = bzd_table_hash_entry(table, bzd_ref_load(node->refs[0]));
    struct bzd_bucket *bucket = bzd_bucket_at(table, bzd_table_bucket_of(table, hash));
    uint32_t *link = &bucket->overflow;
    while (*link != from)
        link = &bzd_overflow_at(table, *link)->next;
    *link = to;
    memcpy(bzd_overflow_at(table, to), node, sizeof *node);
}

/** Makes the numbers of the nodes end one earlier; there is a free node. */
static void drop_last_node(struct bzd_table *table) {
    uint32_t last = table->overflow_count;
    if (bzd_overflow_at(table, last)->tags[0] == 0)
        unchain_free(table, last);
    else
        move_node(table, last, bzd_overflow_take(table));
    bzd_places_leave(&table->overflow, --table->overflow_count);
}

static bool has_many_free(const struct bzd_table *table) {
    uint32_t free_count = table->overflow_free_count;
    return free_count > FREE_NODES_KEPT && free_count > table->overflow_count >> FREE_SHIFT;
}

bool bzd_overflow_compact(struct bzd_table *table) {
    for (unsigned i = 0; i < STEPS_MAX && has_many_free(table); i++)
        drop_last_node(table);
    /*
     * The last slab is freed only if the others have room to spare, so that it is not freed and allocated
     * repeatedly.
     */
    uint32_t slabs = table->overflow.slab_count;
    uint32_t count = table->overflow_count + (table->overflow_count >> ROOM_SHIFT);
    if (slabs < 2 || count > bzd_places_slab_begin(slabs - 1))
        return !has_many_free(table);
    bzd_places_drop_slab(&table->overflow);
    return false; /* The next slab may be unused too. */
}
