#include "index/prefix_table.h"

static struct bzd_index **sorted_indexes(const struct bzd_indexes *all) {
    return (struct bzd_index **)(void *)all->by_prefix.data;
}

static size_t index_count(const struct bzd_indexes *all) {
    return all->by_prefix.size / sizeof(struct bzd_index *);
}

/** Returns the number of bytes with which both strings begin. */
static size_t common_size(struct bzd_slice a, struct bzd_slice b) {
    size_t size = 0;
    while (size < a.size && size < b.size && ((const char *)a.data)[size] == ((const char *)b.data)[size])
        size++;
    return size;
}

/** Returns the first position from `low` on whose common prefix is above a key. */
static size_t position_after(const struct bzd_indexes *all, struct bzd_slice key, size_t low) {
    for (size_t high = index_count(all); low < high;) {
        const size_t middle = (low + high) / 2;
        if (bzd_slice_compare(sorted_indexes(all)[middle]->common_prefix, key) <= 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

blitzdb_status bzd_prefix_table_add(struct bzd_index *index) {
    struct bzd_indexes *all = index->all;
    const blitzdb_index *declared = &index->declaration->index;
    for (size_t i = 0; i < declared->prefix_count; i++) {
        const struct bzd_slice prefix = {declared->prefixes[i].data, declared->prefixes[i].size};
        index->common_prefix =
            bzd_slice_of(prefix.data, i == 0 ? prefix.size : common_size(index->common_prefix, prefix));
    }
    if (bzd_buffer_reserve(&all->by_prefix, sizeof(struct bzd_index *)) != BLITZDB_OK)
        return BLITZDB_NO_MEMORY;
    struct bzd_index **sorted = sorted_indexes(all);
    const size_t position = position_after(all, index->common_prefix, 0);
    for (size_t i = index_count(all); i > position; i--)
        sorted[i] = sorted[i - 1];
    sorted[position] = index;
    all->by_prefix.size += sizeof(struct bzd_index *);
    return BLITZDB_OK;
}

void bzd_prefix_table_remove(const struct bzd_index *index) {
    struct bzd_index **sorted = sorted_indexes(index->all);
    size_t kept = 0;
    for (size_t i = 0, count = index_count(index->all); i < count; i++)
        if (sorted[i] != index)
            sorted[kept++] = sorted[i];
    index->all->by_prefix.size = kept * sizeof(struct bzd_index *);
}

void bzd_prefix_table_link(struct bzd_indexes *all) {
    struct bzd_index *last = NULL;
    for (size_t i = 0; i < index_count(all); i++) {
        struct bzd_index *index = sorted_indexes(all)[i];
        while (last != NULL &&
               common_size(last->common_prefix, index->common_prefix) < last->common_prefix.size)
            last = last->enclosing;
        index->enclosing = last;
        last = index;
    }
}

/** The first index is returned without a comparison, because the caller tests each index anyway. */
struct bzd_index *bzd_prefix_table_find(const struct bzd_indexes *all, struct bzd_slice key) {
    return index_count(all) > 0 ? sorted_indexes(all)[position_after(all, key, 1) - 1] : NULL;
}

struct bzd_index *bzd_prefix_table_find_entry(const struct bzd_indexes *all, const uint8_t *entry) {
    struct bzd_entry parts;
    bzd_entry_decode(entry, &parts);
    return bzd_prefix_table_find(all, parts.key);
}
