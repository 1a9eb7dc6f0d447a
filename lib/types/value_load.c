#include "types/value_load.h"

#include <math.h>

#include "types/value_lookup.h"

enum { LOAD_COUNT_MAX = INT32_MAX }; /* This keeps the number of elements within what a tree can count. */

static bool has_element(const struct bzd_value *value, const blitzdb_element *element) {
    struct bzd_found found;
    return value->trees->root != 0 && value->type->find != NULL &&
           bzd_value_look_up(value, bzd_element_name(element), 0, &found) != NULL;
}

static bool can_load(const struct bzd_value *value, const struct bzd_load *load) {
    const struct bzd_type *type = value->type;
    if (load->count < 2 || type->load == NULL || load->count + bzd_value_count(value) > LOAD_COUNT_MAX)
        return false;
    if (type->shapes->starts_compact &&
        (bzd_tree_is_compact(value->trees) || bzd_tree_is_intset(value->trees)))
        return false;
    if (type->can_append != NULL)
        return type->can_append(value->trees, load->elements, load->count);
    /* If the first name exists, the call probably updates elements, and a load would search for each of them
     * twice. */
    if (has_element(value, load->elements))
        return false;
    for (size_t i = 0; i < load->count; i++)
        if (((type->parts & BZD_PART_SCORE) != 0 && isnan(load->elements[i].score)) ||
            ((type->parts & BZD_PART_EXPIRY) != 0 && !load->takes_expiring &&
             load->elements[i].expire_at_ms != 0))
            return false;
    return true;
}

static size_t bucket_of(const struct bzd_load *load, size_t index) {
    return (size_t)((uint64_t)load->hashes[index] * load->count >> 32);
}

/** Fills `by_hash` with a stable counting sort into as many buckets as there are elements. */
static void distribute(struct bzd_load *load) {
    uint32_t *ends = memset(load->marks, 0, load->count * sizeof *load->marks);
    for (size_t i = 0; i < load->count; i++)
        ends[bucket_of(load, i)]++;
    for (size_t i = 1; i < load->count; i++)
        ends[i] += ends[i - 1];
    for (size_t i = load->count; i-- > 0;)
        load->by_hash[--ends[bucket_of(load, i)]] = &load->elements[i];
}

/**
 * Inserts an element into the sorted first `taken` elements of `by_hash`, or returns false if one of them has
 * the same name. Only its own bucket is searched. The hash has a secret key, so distinct names cannot be
 * chosen to crowd one bucket.
 */
static bool insert_by_hash(struct bzd_load *load, const blitzdb_element *element) {
    const uint32_t hash = load->hashes[bzd_load_index(load, element)];
    size_t at = load->taken;
    for (; at > 0; at--) {
        const blitzdb_element *other = load->by_hash[at - 1];
        const uint32_t other_hash = load->hashes[bzd_load_index(load, other)];
        if (other_hash < hash)
            break;
        if (other_hash == hash && bzd_slice_equal(bzd_element_name(other), bzd_element_name(element)))
            return false;
    }
    for (size_t i = load->taken++; i > at; i--)
        load->by_hash[i] = load->by_hash[i - 1];
    load->by_hash[at] = element;
    return true;
}

/** Allocates and fills the arrays of a load whose elements have names. Returns false if there is no memory.
 */
static bool sort_names(const struct bzd_value *value, struct bzd_load *load) {
    enum { BYTES_PER_ELEMENT = 3 * sizeof(void *) + 2 * sizeof(uint32_t) + sizeof(bool) };
    const struct bzd_heap *heap = value->trees->home.heap;
    load->by_hash = bzd_alloc(heap->arenas->env, load->count * BYTES_PER_ELEMENT);
    if (load->by_hash == NULL)
        return false;
    load->order = load->by_hash + load->count;
    load->spare = load->order + load->count;
    load->hashes = (void *)(load->spare + load->count);
    load->marks = load->hashes + load->count;
    load->is_repeat = (void *)(load->marks + load->count);
    for (size_t i = 0; i < load->count; i++) {
        const struct bzd_slice name = bzd_element_name(&load->elements[i]);
        load->hashes[i] =
            value->type->hash != NULL ? value->type->hash(heap, name) : bzd_heap_hash(heap, name);
    }
    distribute(load);
    for (size_t i = 0; i < load->count; i++) {
        const blitzdb_element *element = load->by_hash[i];
        load->is_repeat[bzd_load_index(load, element)] =
            (element != load->elements && has_element(value, element)) || !insert_by_hash(load, element);
    }
    for (size_t i = 0, listed = 0; i < load->count; i++)
        if (!load->is_repeat[i])
            load->order[listed++] = &load->elements[i];
    return true;
}

blitzdb_status bzd_value_load_begin(const struct bzd_value *value, struct bzd_load *load) {
    if (!can_load(value, load))
        return BLITZDB_OK;
    if (value->type->find != NULL && value->type->can_append == NULL)
        return sort_names(value, load) ? BLITZDB_OK : BLITZDB_NO_MEMORY;
    load->taken = load->count;
    return BLITZDB_OK;
}

/** Removes what a failed load has added. This cannot fail, because those pages are not shared. */
static __attribute__((cold)) void unload(struct bzd_value *value, const struct bzd_load *load,
                                         uint64_t old_count) {
    struct bzd_found found;
    if (load->by_hash == NULL)
        (void)bzd_tree_cut(value->trees, load->is_reversed ? 0 : old_count,
                           bzd_value_count(value) - old_count);
    for (size_t i = 0; load->by_hash != NULL && bzd_value_count(value) > old_count; i++) {
        const struct bzd_edit removal = {.kind = BZD_EDIT_REMOVE, .element = *load->by_hash[i]};
        if (bzd_value_can_apply(value, &removal, &found))
            (void)value->type->apply(value->trees, &removal, &found);
    }
}

blitzdb_status bzd_value_load(struct bzd_value *value, struct bzd_load *load) {
    const uint64_t old_count = bzd_value_count(value);
    load->trees = value->trees;
    const blitzdb_status status = value->type->load(value->trees, load);
    if (status != BLITZDB_OK)
        unload(value, load, old_count);
    return status;
}

/**
 * Returns true if single puts are faster than a load. That is the case for a few elements in an existing
 * collection, and if few elements would share each page of a hash or set.
 */
static bool is_sparse(const struct bzd_value *value, size_t count) {
    enum { FEW_PUTS = 8, ELEMENTS_FOR_PUT = 16 };
    return value->trees->root != 0 &&
           (count < FEW_PUTS ||
            (value->trees->shape->is_hashed && count < bzd_value_count(value) / ELEMENTS_FOR_PUT));
}

blitzdb_status bzd_value_put_all(struct bzd_value *value, const blitzdb_element elements[], size_t count) {
    const struct bzd_type *type = value->type;
    struct bzd_load load = {.elements = elements, .count = count, .takes_expiring = value->trees->root == 0};
    struct bzd_edit put = {.kind = BZD_EDIT_PUT};
    blitzdb_status status = is_sparse(value, count) ? BLITZDB_OK : bzd_value_load_begin(value, &load);
    if (status == BLITZDB_OK && load.taken > 0)
        status = bzd_value_load(value, &load);
    for (size_t i = 0; i < count && load.taken < count && status == BLITZDB_OK; i++) {
        struct bzd_found found;
        if (bzd_load_has_taken(&load, i))
            continue;
        put.element = elements[i];
        if (type->find != NULL)
            type->find(value->trees, bzd_element_name(&elements[i]), &found);
        status = type->apply(value->trees, &put, &found);
    }
    bzd_value_load_end(value, &load);
    return status;
}
