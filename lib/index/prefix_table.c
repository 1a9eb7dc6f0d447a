#include "index/prefix_table.h"

static struct bzd_index_prefix *sorted_prefixes(const struct bzd_indexes *all) {
    return (void *)all->by_prefix.data;
}

static size_t prefix_count(const struct bzd_indexes *all) {
    return all->by_prefix.size / sizeof(struct bzd_index_prefix);
}

/** Returns the length of the common prefix of two strings. */
static size_t common_size(struct bzd_slice a, struct bzd_slice b) {
    size_t size = 0;
    while (size < a.size && size < b.size && ((const char *)a.data)[size] == ((const char *)b.data)[size])
        size++;
    return size;
}

/** Returns the first position at or after `low` whose prefix sorts after `key`. */
static size_t position_after(const struct bzd_indexes *all, struct bzd_slice key, size_t low) {
    for (size_t high = prefix_count(all); low < high;) {
        const size_t middle = (low + high) / 2;
        if (bzd_slice_compare(sorted_prefixes(all)[middle].bytes, key) <= 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/** Returns prefix number `i`. An index that declares no prefixes is treated as having the empty prefix. */
static struct bzd_slice declared_prefix(const blitzdb_index *declared, size_t i) {
    return i < declared->prefix_count ? bzd_slice_of(declared->prefixes[i].data, declared->prefixes[i].size)
                                      : bzd_slice_of(NULL, 0);
}

/** Returns true if a prefix begins with a shorter prefix of its index, or equals an earlier one. */
static bool is_redundant(const blitzdb_index *declared, size_t number) {
    const struct bzd_slice prefix = declared_prefix(declared, number);
    for (size_t i = 0; i < declared->prefix_count; i++) {
        const struct bzd_slice other = declared_prefix(declared, i);
        if (other.size < prefix.size + (i < number) && common_size(other, prefix) == other.size)
            return true;
    }
    return false;
}

blitzdb_status bzd_prefix_table_add(struct bzd_index *index) {
    struct bzd_indexes *all = index->all;
    const blitzdb_index *declared = &index->declaration->index;
    const size_t count = declared->prefix_count > 0 ? declared->prefix_count : 1;
    if (bzd_buffer_reserve(&all->by_prefix, count * sizeof(struct bzd_index_prefix)) != BLITZDB_OK)
        return BLITZDB_NO_MEMORY;
    for (size_t i = 0; i < count; i++) {
        if (is_redundant(declared, i))
            continue;
        const struct bzd_slice bytes = declared_prefix(declared, i);
        const size_t position = position_after(all, bytes, 0);
        struct bzd_index_prefix *prefix = sorted_prefixes(all) + position;
        memmove(prefix + 1, prefix, (prefix_count(all) - position) * sizeof *prefix);
        *prefix = (struct bzd_index_prefix){bytes, index, NULL};
        all->by_prefix.size += sizeof *prefix;
    }
    return BLITZDB_OK;
}

void bzd_prefix_table_remove(const struct bzd_index *index) {
    struct bzd_index_prefix *sorted = sorted_prefixes(index->all);
    size_t kept = 0;
    for (size_t i = 0, count = prefix_count(index->all); i < count; i++)
        if (sorted[i].index != index)
            sorted[kept++] = sorted[i];
    index->all->by_prefix.size = kept * sizeof *sorted;
}

/** Skips those prefixes of a chain that a key does not begin with. */
static const struct bzd_index_prefix *first_match(const struct bzd_index_prefix *chain,
                                                  struct bzd_slice key) {
    const size_t size = common_size(chain->bytes, key);
    while (chain != NULL && chain->bytes.size > size)
        chain = chain->next;
    return chain;
}

void bzd_prefix_table_link(struct bzd_indexes *all) {
    struct bzd_index_prefix *sorted = sorted_prefixes(all);
    for (size_t i = 0; i < prefix_count(all); i++)
        sorted[i].next = i > 0 ? first_match(&sorted[i - 1], sorted[i].bytes) : NULL;
}

const struct bzd_index_prefix *bzd_prefix_table_find(const struct bzd_indexes *all, struct bzd_slice key) {
    return prefix_count(all) > 0 ? first_match(sorted_prefixes(all) + position_after(all, key, 1) - 1, key)
                                 : NULL;
}

const struct bzd_index_prefix *bzd_prefix_table_find_entry(const struct bzd_indexes *all,
                                                           const uint8_t *entry) {
    return bzd_prefix_table_find(all, bzd_entry_key(entry));
}
