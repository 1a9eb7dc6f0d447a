#include "types/value_prefetch.h"

#include "types/name_index.h"

enum {
    NAMES_MAX = 1024, /* The memory of more names would not stay in the cache. */
    /* Prefetching the ordered tree of a sorted set loads whole pages, which pays only in a very large set. */
    ORDERED_LENGTH_MIN = 256 * 1024,
};

void bzd_value_prefetch_root(struct bzd_home home, const uint8_t *block) {
    struct bzd_entry entry;
    struct bzd_value value;
    bzd_entry_decode_general(block, &entry);
    bzd_value_of_entry(&value, home, &entry);
    if (value.trees->root != 0)
        bzd_block_prefetch(bzd_heap_at(home.heap, value.trees->root));
}

/** Returns the hash under which a collection keeps a name. A set hashes the encoded form of its members. */
static uint32_t hash_of(const struct bzd_value *value, struct bzd_slice name) {
    uint8_t scratch[BZD_INTEGER_ITEM_MAX];
    struct bzd_item item;
    if (value->type == &bzd_type_set) {
        bzd_item_of_name(name, scratch, &item);
        name = item.parts[1];
    }
    return bzd_heap_hash(value->trees->home.heap, name);
}

/** Continues searches that have reached the name index of a sorted set, and prefetches the members' pages. */
static void prefetch_members(const struct bzd_tree *tree, struct bzd_descent *descents, size_t count) {
    size_t found = 0;
    for (size_t i = 0; i < count; i++)
        found += bzd_name_index_guess_key(descents[i].block, (uint32_t)descents[i].key, &descents[found].key);
    bzd_tree_descend(tree, descents, found);
    for (size_t i = 0; i < found; i++)
        bzd_page_prefetch(descents[i].block);
}

bool bzd_name_prefetch_begin(struct bzd_name_prefetch *prefetch, const struct bzd_value *value) {
    prefetch->value = value;
    prefetch->hashed = &value->trees[value->type == &bzd_type_sorted_set ? NAME_INDEX : 0];
    prefetch->count = 0;
    return bzd_tree_is_worth_prefetching(prefetch->hashed);
}

int bzd_name_prefetch_add(void *user, const blitzdb_element *element) {
    struct bzd_name_prefetch *prefetch = user;
    prefetch->descents[prefetch->count++].key = hash_of(prefetch->value, bzd_element_name(element));
    if (prefetch->count == BZD_PREFETCH_BATCH_MAX)
        bzd_name_prefetch_flush(prefetch);
    return 0;
}

void bzd_name_prefetch_flush(struct bzd_name_prefetch *prefetch) {
    const struct bzd_value *value = prefetch->value;
    struct bzd_descent *descents = prefetch->descents;
    const size_t count = prefetch->count;
    prefetch->count = 0;
    bzd_tree_prefetch_hashes(prefetch->hashed, descents, count);
    if (prefetch->hashed != value->trees && bzd_value_count(value) >= ORDERED_LENGTH_MIN)
        prefetch_members(&value->trees[MEMBERS], descents, count);
}

bool bzd_value_prefetch_names(const struct bzd_value *value, const blitzdb_element *names, size_t count) {
    struct bzd_name_prefetch prefetch;
    if (!bzd_name_prefetch_begin(&prefetch, value))
        return false;
    for (size_t i = 0; i < count && i < NAMES_MAX; i++)
        (void)bzd_name_prefetch_add(&prefetch, &names[i]);
    bzd_name_prefetch_flush(&prefetch);
    return true;
}
