#include "types/value_lookup.h"

#include "types/name_index.h"
#include "types/type_sorted_set.h"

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

bool bzd_value_prefetch_names(const struct bzd_value *value, const blitzdb_element *names, size_t count) {
    enum { NAMES_MAX = 1024 }; /* The memory of more names would not stay in the cache. */
    const struct bzd_tree *hashed = &value->trees[value->type == &bzd_type_sorted_set ? NAME_INDEX : 0];
    if (!bzd_tree_is_worth_prefetching(hashed))
        return false;
    for (size_t first = 0; first < count && first < NAMES_MAX; first += BZD_PREFETCH_BATCH_MAX) {
        const size_t batch_size = bzd_batch_size(count - first);
        struct bzd_descent descents[BZD_PREFETCH_BATCH_MAX];
        for (size_t i = 0; i < batch_size; i++)
            descents[i].key = hash_of(value, bzd_element_name(&names[first + i]));
        bzd_tree_prefetch_hashes(hashed, descents, batch_size);
        if (hashed != value->trees)
            bzd_name_index_prefetch_members(value->trees, descents, batch_size);
    }
    return true;
}

const blitzdb_element *bzd_value_look_up(const struct bzd_value *value, struct bzd_slice name, int64_t now_ms,
                                         struct bzd_found *found_out) {
    return value->type == &bzd_type_sorted_set ? bzd_sorted_set_look_up(value->trees, name, found_out)
                                               : bzd_value_find(value, name, now_ms, found_out);
}

uint32_t bzd_value_look_up_batch(const struct bzd_value *value, blitzdb_element elements[], size_t count,
                                 int64_t now_ms) {
    if (count >= BZD_PREFETCH_NAMES_MIN) {
        if (value->type == &bzd_type_sorted_set && bzd_tree_is_worth_prefetching(&value->trees[NAME_INDEX]))
            return bzd_name_index_find_batch(value->trees, elements, count);
        (void)bzd_value_prefetch_names(value, elements, count);
    }
    uint32_t present = 0;
    for (size_t i = 0; i < count; i++) {
        struct bzd_found found;
        const blitzdb_element *element =
            bzd_value_look_up(value, bzd_element_name(&elements[i]), now_ms, &found);
        if (element != NULL) {
            elements[i] = *element; /* Unlike `decode`, no type's `find` points into `found`. */
            present |= UINT32_C(1) << i;
        }
    }
    return present;
}
