/**
 * @file
 * @brief Gives a reader the plain form of an entry that may be compressed (compressed.h).
 */
#ifndef BZD_PLAIN_H
#define BZD_PLAIN_H

#include "types/compressed.h"
#include "types/value.h"

/** The memory of a value that was decompressed for a reader. It must not be moved. */
struct bzd_plain {
    bool is_used; /**< The other fields are valid. */
    void *allocated;
    struct bzd_value document;
    uint8_t room[2048];
};

/** The slow path of bzd_plain_init(), for a compressed entry. */
blitzdb_status bzd_plain_decompress(struct bzd_plain *plain, struct bzd_home home, struct bzd_entry *entry);
/** The slow path of bzd_plain_deinit(), for a compressed entry. */
void bzd_plain_release(struct bzd_plain *plain);

/**
 * Turns a decoded entry into a plain one, if it is compressed. The entry then borrows its value from `plain`
 * until bzd_plain_deinit(). After NO_MEMORY the entry is unchanged, and `plain` holds nothing.
 */
static inline blitzdb_status bzd_plain_init(struct bzd_plain *plain, struct bzd_home home,
                                            struct bzd_entry *entry) {
    plain->is_used = false;
    return __builtin_expect(entry->dictionary == 0, 1) ? BLITZDB_OK
                                                       : bzd_plain_decompress(plain, home, entry);
}

static inline void bzd_plain_deinit(struct bzd_plain *plain) {
    if (__builtin_expect(plain->is_used, 0))
        bzd_plain_release(plain);
}

#endif
