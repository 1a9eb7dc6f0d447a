#include "store/compressible.h"

#include "types/plain.h"

/** Serializes an uncompressed JSON document into `value->buffer`, as the edits that would build it. */
static bool read_document(struct bzd_compressible *value, const struct bzd_shard *shard,
                          const struct bzd_entry *entry) {
    struct bzd_value document;
    uint64_t rank = 0;
    bzd_value_of_entry(&document, shard->home, entry);
    value->version = document.version;
    /*
     * The pages of a document are larger than its edits, but less than twice as large. A document above this
     * bound is therefore too large to compress, and is not serialized.
     */
    return bzd_value_bytes(&document) <= 2 * (uint64_t)BZD_COMPRESSED_SIZE_MAX &&
           bzd_value_save(&document, &rank, SIZE_MAX, &value->buffer) == BLITZDB_OK;
}

static bool read_compressed(struct bzd_compressible *value, const struct bzd_shard *shard,
                            const struct bzd_entry *entry) {
    const size_t size = bzd_compressed_plain_size(entry);
    if (bzd_buffer_reserve(&value->buffer, size) != BLITZDB_OK)
        return false;
    if (entry->collection != 0)
        value->version = bzd_load_u48((const uint8_t *)entry->value.data + BZD_COMPRESSED_HEAD);
    value->buffer.size = size;
    return bzd_compressed_read(shard->home.heap, entry, value->buffer.data);
}

bool bzd_compressible_read(struct bzd_compressible *value, const struct bzd_shard *shard,
                           const struct bzd_entry *entry) {
    if ((entry->collection != 0 && entry->collection != BLITZDB_TYPE_JSON) ||
        bzd_shard_guards_key(shard, entry->keyspace, entry->key, bzd_entry_type(entry)))
        return false;
    value->bytes = entry->value;
    if (entry->dictionary != 0 || entry->collection != 0) {
        value->buffer.size = 0;
        if (!(entry->dictionary != 0 ? read_compressed : read_document)(value, shard, entry))
            return false;
        value->bytes = bzd_slice_of(value->buffer.data, value->buffer.size);
    }
    return value->bytes.size >= BZD_COMPRESSED_SIZE_MIN && value->bytes.size <= BZD_COMPRESSED_SIZE_MAX;
}

/**
 * Replaces the entry `*ref` with a new entry, which has the same key and content in another form, and updates
 * `*ref`.
 */
static blitzdb_status convert(struct bzd_shard *shard, uint64_t hash, bzd_ref *ref,
                              const struct bzd_entry *entry) {
    bzd_ref converted;
    const blitzdb_status status = bzd_shard_make_entry(shard, entry, &converted);
    if (status == BLITZDB_OK) {
        bzd_shard_substitute(shard, hash, *ref, converted);
        *ref = converted;
    }
    return status;
}

blitzdb_status bzd_shard_compress(struct bzd_shard *shard, uint64_t hash, bzd_ref ref,
                                  const struct bzd_compressible *value, struct bzd_compression_mode mode,
                                  struct bzd_buffer *scratch) {
    const struct bzd_dictionary *with = &shard->home.heap->dictionaries[mode.dictionary - 1];
    const size_t size = value->bytes.size;
    struct bzd_entry entry;
    scratch->size = 0;
    if (bzd_buffer_reserve(scratch, size) != BLITZDB_OK)
        return BLITZDB_NO_MEMORY;
    bzd_entry_decode_general(bzd_arena_at(shard->arena, ref), &entry);
    uint8_t *end = scratch->data;
    *end++ = (uint8_t)(size - 1);
    *end++ = (uint8_t)((size - 1) >> 8);
    if (entry.collection != 0)
        end = bzd_put_u48(end, value->version);
    const size_t room = bzd_compressible_room(size);
    const size_t compressed_size = (mode.is_thorough ? with->codec.recompress : with->codec.compress)(
        with->handle, value->bytes.data, size, end, room);
    if (compressed_size == 0 || compressed_size > room)
        return BLITZDB_CONDITION_FAILED;
    scratch->size = (size_t)(end - scratch->data) + compressed_size;
    if (entry.dictionary != 0 && !mode.may_grow && scratch->size > entry.value.size)
        return BLITZDB_MEMORY_LIMIT;
    entry.value = bzd_slice_of(scratch->data, scratch->size);
    entry.dictionary = mode.dictionary;
    entry.blob = NULL;
    return convert(shard, hash, &ref, &entry);
}

blitzdb_status bzd_shard_decompress(struct bzd_shard *shard, uint64_t hash, bzd_ref *ref) {
    struct bzd_entry entry;
    struct bzd_plain plain;
    bzd_entry_decode_general(bzd_arena_at(shard->arena, *ref), &entry);
    blitzdb_status status = bzd_plain_init(&plain, shard->home, &entry);
    if (status == BLITZDB_OK)
        status = convert(shard, hash, ref, &entry);
    bzd_plain_deinit(&plain);
    return status;
}

blitzdb_status bzd_shard_decompress_for_write(struct bzd_shard *shard, uint64_t hash, bzd_ref *ref) {
    struct bzd_entry entry;
    bzd_entry_decode_general(bzd_arena_at(shard->arena, *ref), &entry);
    bzd_shard_vote(shard, &entry);
    return bzd_shard_decompress(shard, hash, ref);
}
