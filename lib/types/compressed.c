#include "types/compressed.h"

bool bzd_compressed_read(const struct bzd_heap *heap, const struct bzd_entry *entry, void *plain_out) {
    const struct bzd_dictionary *dictionary = &heap->dictionaries[entry->dictionary - 1];
    const size_t head = BZD_COMPRESSED_HEAD + (entry->collection != 0 ? BZD_COMPRESSED_VERSION : 0);
    const size_t size = bzd_compressed_plain_size(entry);
    return dictionary->codec.decompress(dictionary->handle, (const uint8_t *)entry->value.data + head,
                                        entry->value.size - head, plain_out, size) == size;
}

void bzd_compressed_count(const struct bzd_heap *heap, const struct bzd_entry *entry, uint64_t sign) {
    struct bzd_dictionary *dictionary = &heap->dictionaries[entry->dictionary - 1];
    dictionary->plain_bytes += sign * bzd_compressed_plain_size(entry);
    dictionary->compressed_bytes += sign * entry->value.size;
    dictionary->values += sign; /* This comes last, because a dictionary without values may be freed. */
}
