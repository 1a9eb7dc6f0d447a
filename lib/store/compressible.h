/**
 * @file
 * @brief Converts one entry of a shard between its plain and its compressed form.
 *
 * A conversion does not count as a write of the key. It is not logged, and neither watchers nor read views
 * notice it.
 */
#ifndef BZD_COMPRESSIBLE_H
#define BZD_COMPRESSIBLE_H

#include "store/dictionaries.h"
#include "store/shard.h"

/** The plain bytes of a value that may be compressed. `buffer` is reused from one value to the next. */
struct bzd_compressible {
    struct bzd_slice bytes;
    uint64_t version; /**< the document's version, if the value is a document */
    struct bzd_buffer buffer;
};

/**
 * Fills `value` with the uncompressed bytes of an entry, whether or not the entry is compressed. Returns
 * false if values of its type or size are never compressed, if an index covers it, or if there is no memory.
 * The shard is locked.
 */
bool bzd_compressible_read(struct bzd_compressible *value, const struct bzd_shard *shard,
                           const struct bzd_entry *entry);

/** Returns the largest output of a codec for which compressing `size` bytes saves enough memory. */
static inline size_t bzd_compressible_room(size_t size) {
    return size - size / 16 - BZD_COMPRESSED_HEAD - BZD_COMPRESSED_VERSION;
}

static inline bool bzd_is_worth_recompressing(const blitzdb_codec *codec, size_t plain_size) {
    enum { RECOMPRESSED_SIZE_MIN = 256 };
    return codec->recompress != NULL && plain_size >= RECOMPRESSED_SIZE_MIN;
}

struct bzd_compression_mode {
    unsigned dictionary;
    bool is_thorough; /**< Use the codec's `recompress`, which it must have. */
    bool may_grow;    /**< A value that is already compressed may become larger. */
};

/**
 * Replaces an entry with a compressed one, and leaves the stored bytes in `scratch`. Returns CONDITION_FAILED
 * if the value does not shrink or the codec fails, MEMORY_LIMIT if an already compressed value would grow
 * although `mode.may_grow` is false, and otherwise OK or NO_MEMORY. The shard is locked for writing.
 */
blitzdb_status bzd_shard_compress(struct bzd_shard *shard, uint64_t hash, bzd_ref ref,
                                  const struct bzd_compressible *value, struct bzd_compression_mode mode,
                                  struct bzd_buffer *scratch);
/** Replaces a compressed entry with a plain one. It may return NO_MEMORY. The shard is locked for writing. */
blitzdb_status bzd_shard_decompress(struct bzd_shard *shard, uint64_t hash, bzd_ref *ref);
/**
 * Works like bzd_shard_decompress(), and also counts a use of the key towards making it hot (candidates.h).
 */
blitzdb_status bzd_shard_decompress_for_write(struct bzd_shard *shard, uint64_t hash, bzd_ref *ref);

#endif
