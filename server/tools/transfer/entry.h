/**
 * @file
 * @brief An entry is one key that is being transferred, with its whole value.
 *
 * The value of a collection is its elements, at least one, packed as in a dump (dump_format.h). For streams
 * see stream_entry.h, and for JSON documents json_entry.h.
 */
#ifndef BLITZDB_TRANSFER_ENTRY_H
#define BLITZDB_TRANSFER_ENTRY_H

#include <blitzdb/stream.h>

#include "base/decimal.h"
#include "byte_buffer.h"
#include "protocol/rdb/cursor.h"

/** The type of an entry that is a function library instead of a key. Its value is the code. */
enum { BZX_TYPE_LIBRARY = 16 };

/** One key with its value, type and expiry. The bytes are borrowed. */
struct bzx_entry {
    const void *key;
    size_t key_size;
    const void *value;
    size_t value_size;
    int64_t expire_at_ms; /**< Unix time in milliseconds, or 0 if the key never expires */
    unsigned keyspace;
    uint32_t type; /**< ::blitzdb_type */
};

/** The keys that the user has selected. Libraries are transferred only if all keys are. */
struct bzx_choice {
    int keyspace;        /**< a negative number selects all keyspaces */
    const char *pattern; /**< NULL selects all keys */
};

bool bzx_choice_has(struct bzx_choice choice, const struct bzx_entry *entry);

/** The size and the expiry of an entry, as bzx_entry_measure() computes them. */
struct bzx_measure {
    size_t count; /**< the number of elements of a hash, set, sorted set or list */
    bool has_expiring_fields;
    size_t bytes;       /**< the size of the key plus the string or the elements' names and values */
    int64_t gone_at_ms; /**< when the key or its last field expires, or 0 for never */
    bool is_valid;      /**< the value is well-formed; only bzx_entry_validate() checks a stream */
};

struct bzx_measure bzx_entry_measure(const struct bzx_entry *entry);

/** Works like bzx_entry_measure(), but also decodes a stream to find out whether it is well-formed. */
struct bzx_measure bzx_entry_validate(const struct bzx_entry *entry);

/**
 * Reads the element of a collection at `*offset`, which starts at 0, and advances the offset. Returns false
 * at the end.
 */
bool bzx_entry_next(const struct bzx_entry *entry, size_t *offset, blitzdb_element *element_out);

/** A buffer in which a source assembles a value. A zeroed buffer is empty. */
struct bzx_packing {
    struct bzx_byte_buffer bytes;
    uint32_t type;
    bool has_failed; /**< memory ran out */
};

/** Begins a new value, which replaces the previous one. */
void bzx_packing_begin(struct bzx_packing *packing, uint32_t type);

/** Appends an element, or the string. It is a ::blitzdb_element_fn. */
int bzx_packing_add(void *packing, const blitzdb_element *element);

/** Points the entry's value at the buffer, without a copy. Returns false if memory ran out. */
bool bzx_packing_end(const struct bzx_packing *packing, struct bzx_entry *entry);

/** Replaces the buffer's value with the RDB value at the cursor. Returns false if the cursor has failed. */
bool bzx_packing_of_rdb(struct bzx_packing *packing, struct bzs_rdb_cursor *from, unsigned encoding,
                        unsigned version, struct bzx_entry *entry);

/** The latest expiry that the commands of BlitzDB and Redis accept for a field of a hash. */
#define BZX_FIELD_EXPIRE_MAX_MS (((int64_t)1 << 46) - 1)

/** Lowers the expiry of a key to ::BLITZDB_EXPIRE_MAX_MS. Returns true if the expiry had to be lowered. */
bool bzx_entry_clamp_key(struct bzx_entry *entry);

/**
 * Lowers the expiries of the fields of a hash to ::BZX_FIELD_EXPIRE_MAX_MS, and adds their number to
 * `*count`. If there are any, the entry then borrows its value from `packing`. Returns false if memory ran
 * out.
 */
bool bzx_entry_clamp_fields(struct bzx_entry *entry, struct bzx_packing *packing, uint64_t *count);

/** Returns true for a collection without elements, which is not a valid entry. */
static inline bool bzx_entry_is_empty(const struct bzx_entry *entry) {
    return entry->type != BLITZDB_TYPE_STRING && entry->value_size == 0;
}

#endif
