#include "sharding/slot.h"

#include <string.h>

/** Returns the hash tag of a key, or an empty slice if it has none. */
static struct bzs_slice tag_of(struct bzs_slice key) {
    const char *open = key.size > 0 ? memchr(key.data, '{', key.size) : NULL;
    const char *close = open != NULL ? memchr(open, '}', key.size - (size_t)(open - key.data)) : NULL;
    if (close == NULL)
        return (struct bzs_slice){"", 0};
    return (struct bzs_slice){open + 1, (size_t)(close - open) - 1};
}

int bzs_slot_of(struct bzs_slice key) {
    return (int)blitzdb_slot_of(key.data, key.size);
}

int bzs_slot_of_pattern(struct bzs_slice pattern) {
    struct bzs_slice tag = tag_of(pattern);
    if (tag.size == 0 || memchr(pattern.data, '*', (size_t)(tag.data - pattern.data) + tag.size) != NULL)
        return BZS_NO_SLOT;
    return bzs_slot_of(pattern);
}
