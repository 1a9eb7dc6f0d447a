#include "types/entry.h"

#include <blitzdb/expiry.h>

#include "base/codec.h"
#include "base/invariant.h"

/** Bytes of the two sizes together, by width class. */
static const uint8_t width_sizes[] = {2, 3, 5, 8};

/** Returns what the block itself holds as the value. */
static struct bzd_slice stored_value(const struct bzd_entry *entry) {
    return entry->blob != NULL ? bzd_slice_of(&entry->blob, sizeof(void *)) : entry->value;
}

static bool has_anchor(const struct bzd_entry *entry) {
    return (entry->collection | entry->dictionary) != 0 || entry->blob != NULL;
}

/** Returns true if the entry has padding in place of an expiry; see entry.h. */
static bool is_padded(const struct bzd_entry *entry) {
    return entry->collection == BLITZDB_TYPE_JSON && entry->dictionary == 0 && entry->expire_at_ms == 0;
}

static size_t padding_size(const uint8_t *block) {
    return bzd_entry_has_anchor(block) && block[1] == BLITZDB_TYPE_JSON &&
                   (block[0] & BZD_ENTRY_HAS_EXPIRY) == 0
               ? BZD_ENTRY_EXPIRY_SIZE
               : 0;
}

/** The narrowest class that holds both sizes. */
static unsigned width_class(const struct bzd_entry *entry) {
    if (entry->key.size > UINT8_MAX)
        return 3;
    if (entry->blob != NULL)
        return 0;
    if (entry->value.size > UINT16_MAX)
        return 2;
    return entry->value.size > UINT8_MAX ? 1 : 0;
}

/** Writes the lowest `width` bytes of a number and returns the address behind them. */
static uint8_t *put_number(uint8_t *to, uint64_t number, unsigned width) {
    for (unsigned i = 0; i < width; i++)
        to[i] = (uint8_t)(number >> (8 * i));
    return to + width;
}

static uint8_t *put_bytes(uint8_t *to, struct bzd_slice bytes) {
    if (bytes.data != NULL)
        memcpy(to, bytes.data, bytes.size);
    return to + bytes.size;
}

/** Returns true for most entries: short strings without an expiry, whose keyspace fits into the flags. */
static inline bool has_small_header(const struct bzd_entry *entry) {
    return entry->expire_at_ms == 0 && (entry->collection | entry->dictionary) == 0 &&
           entry->keyspace < BZD_ENTRY_KEYSPACE_MASK && (entry->key.size | entry->value.size) <= UINT8_MAX;
}

size_t bzd_entry_size(const struct bzd_entry *entry) {
    if (has_small_header(entry))
        return BZD_ENTRY_SMALL_HEADER + entry->key.size + entry->value.size;
    size_t header = 1u + has_anchor(entry) + width_sizes[width_class(entry)];
    if (entry->expire_at_ms != 0 || is_padded(entry))
        header += BZD_ENTRY_EXPIRY_SIZE;
    if (entry->keyspace >= BZD_ENTRY_KEYSPACE_MASK)
        header += BZD_ENTRY_KEYSPACE_SIZE;
    return header + entry->key.size + stored_value(entry).size;
}

void bzd_entry_encode(uint8_t *to, const struct bzd_entry *entry) {
    BZD_ASSERT(entry->keyspace < BLITZDB_KEYSPACES_MAX);
    BZD_ASSERT(entry->key.size <= UINT32_MAX);
    BZD_ASSERT(entry->value.size <= UINT32_MAX);
    BZD_ASSERT(entry->expire_at_ms >= 0 && entry->expire_at_ms <= BLITZDB_EXPIRE_MAX_MS);
    if (has_small_header(entry)) {
        to[0] = (uint8_t)entry->keyspace;
        to[1] = (uint8_t)entry->key.size;
        to[2] = (uint8_t)entry->value.size;
        put_bytes(put_bytes(to + BZD_ENTRY_SMALL_HEADER, entry->key), entry->value);
        return;
    }

    unsigned width = width_class(entry);
    unsigned key_width = width == 3 ? 4 : 1;
    unsigned flags = bzd_entry_keyspace_bits(entry->keyspace) | width << BZD_ENTRY_WIDTH_SHIFT;
    if (entry->expire_at_ms != 0)
        flags |= BZD_ENTRY_HAS_EXPIRY;
    *to++ = (uint8_t)(flags | (unsigned)has_anchor(entry) << BZD_ENTRY_TYPE_SHIFT);
    if (has_anchor(entry))
        *to++ = (uint8_t)(bzd_entry_type(entry) | entry->dictionary << BZD_ENTRY_DICTIONARY_SHIFT);
    to = put_number(to, entry->key.size, key_width);
    to = put_number(to, stored_value(entry).size, width_sizes[width] - key_width);
    if (entry->expire_at_ms != 0)
        to = put_number(to, (uint64_t)entry->expire_at_ms, BZD_ENTRY_EXPIRY_SIZE);
    to = put_bytes(put_bytes(to, entry->key), stored_value(entry));
    if (is_padded(entry))
        to = put_number(to, 0, BZD_ENTRY_EXPIRY_SIZE);
    if (entry->keyspace >= BZD_ENTRY_KEYSPACE_MASK)
        put_number(to, entry->keyspace, BZD_ENTRY_KEYSPACE_SIZE);
}

/** Reads the two sizes and returns the address behind them, where the expiry or the key begins. */
static const uint8_t *load_sizes(const uint8_t *block, size_t *key_size_out, size_t *value_size_out) {
    const uint8_t *at = block + 1 + (block[0] >> BZD_ENTRY_TYPE_SHIFT);
    *key_size_out = at[0];
    switch (block[0] >> BZD_ENTRY_WIDTH_SHIFT & BZD_ENTRY_WIDTH_MASK) {
    case 0:
        *value_size_out = at[1];
        return at + 2;
    case 1:
        *value_size_out = bzd_load_u16(at + 1);
        return at + 3;
    case 2:
        *value_size_out = bzd_load_u32(at + 1);
        return at + 5;
    default:
        *key_size_out = bzd_load_u32(at);
        *value_size_out = bzd_load_u32(at + 4);
        return at + 8;
    }
}

void bzd_entry_decode_general(const uint8_t *block, struct bzd_entry *entry_out) {
    size_t key_size, value_size;
    const uint8_t *at = load_sizes(block, &key_size, &value_size);
    entry_out->keyspace = block[0] & BZD_ENTRY_KEYSPACE_MASK;
    entry_out->collection = bzd_entry_is_string(block) ? 0 : block[1] & BZD_ENTRY_TYPE_MASK;
    entry_out->dictionary =
        bzd_entry_has_anchor(block) ? block[1] >> BZD_ENTRY_DICTIONARY_SHIFT & BZD_ENTRY_DICTIONARIES : 0;
    entry_out->expire_at_ms = 0;
    if ((block[0] & BZD_ENTRY_HAS_EXPIRY) != 0) {
        entry_out->expire_at_ms = bzd_entry_load_expiry(at);
        at += BZD_ENTRY_EXPIRY_SIZE;
    }
    entry_out->key = bzd_slice_of(at, key_size);
    entry_out->value = bzd_slice_of(at + key_size, value_size);
    entry_out->blob = NULL;
    if (bzd_entry_trailer_size(block) > 0)
        entry_out->keyspace = bzd_load_u16(at + key_size + value_size + padding_size(block));
    if (bzd_entry_has_anchor(block) && block[1] == BLITZDB_TYPE_STRING) {
        memcpy(&entry_out->blob, at + key_size, sizeof(void *));
        entry_out->value = bzd_string_blob_value(entry_out->blob);
    }
}

/** Returns where the key begins. */
static const uint8_t *load_key(const uint8_t *block, size_t *key_size_out, size_t *value_size_out) {
    const uint8_t *at = load_sizes(block, key_size_out, value_size_out);
    return (block[0] & BZD_ENTRY_HAS_EXPIRY) != 0 ? at + BZD_ENTRY_EXPIRY_SIZE : at;
}

struct bzd_slice bzd_entry_key(const uint8_t *block) {
    size_t key_size, value_size;
    const uint8_t *key = load_key(block, &key_size, &value_size);
    return bzd_slice_of(key, key_size);
}

size_t bzd_entry_block_size_general(const uint8_t *block) {
    size_t key_size, value_size;
    const uint8_t *key = load_key(block, &key_size, &value_size);
    return (size_t)(key - block) + key_size + value_size + padding_size(block) +
           bzd_entry_trailer_size(block);
}

/** Returns where the entry of a large string has the address of its blob. */
static size_t blob_offset(const uint8_t *block) {
    return bzd_entry_block_size_general(block) - bzd_entry_trailer_size(block) - sizeof(void *);
}

struct bzd_string_blob *bzd_entry_blob(const uint8_t *block) {
    struct bzd_string_blob *blob = NULL;
    if (bzd_entry_has_anchor(block) && block[1] == BLITZDB_TYPE_STRING)
        memcpy(&blob, block + blob_offset(block), sizeof(void *));
    return blob;
}

void bzd_entry_set_blob(uint8_t *block, struct bzd_string_blob *blob) {
    BZD_ASSERT(bzd_entry_blob(block) != NULL);
    memcpy(block + blob_offset(block), &blob, sizeof(void *));
}

bool bzd_entry_has_key_general(const uint8_t *block, struct bzd_slice key) {
    size_t key_size, value_size;
    const uint8_t *at = load_key(block, &key_size, &value_size);
    return bzd_slice_equal(bzd_slice_of(at, key_size), key);
}

int64_t bzd_entry_expire_at_general(const uint8_t *block) {
    struct bzd_entry entry;
    bzd_entry_decode_general(block, &entry);
    return entry.expire_at_ms;
}
