/** Walking over the keys: the resumable scan, the one that packs what it finds, and the iterator that copies.
 */
#include <blitzdb/packed.h>

#include "api/db_order.h"
#include "api/entry_read.h"
#include "base/glob.h"
#include "base/prefetch.h"
#include "base/struct_size.h"
#include "write/section.h"

enum { SCAN_LOADED_MAX = 32 };

/** One scan: what it wants and how far it is. */
struct scanning {
    const blitzdb *db;
    struct bzd_core *core;
    struct bzd_shard *shard;
    unsigned keyspace; /**< as stored */
    struct bzd_slice pattern;
    bool strings_only;
    bool keys_only;
    bool has_pattern;
    blitzdb_status status; /**< NO_MEMORY if a value could not be decompressed */
    int64_t now_ms;
    size_t seen; /**< entries of the keyspace looked at */
    blitzdb_scan_fn fn;
    void *user;
    size_t loaded_count;
    const uint8_t *loaded[SCAN_LOADED_MAX]; /**< entries that were seen, and have yet to be shown */
};

static void show(struct scanning *scanning, const uint8_t *block) {
    struct bzd_entry entry;
    bzd_entry_decode(block, &entry);
    if ((scanning->strings_only && entry.collection != 0) ||
        (bzd_shard_may_expire(scanning->shard, block) &&
         bzd_shard_has_expired(scanning->shard, block, scanning->now_ms)))
        return;
    if (scanning->has_pattern && !bzd_glob_match(scanning->pattern, entry.key))
        return;
    if (bzd_scan_entry(scanning->shard, &entry, !scanning->keys_only, scanning->fn, scanning->user) !=
        BLITZDB_OK)
        scanning->status = BLITZDB_NO_MEMORY;
}

static void show_loaded(struct scanning *scanning) {
    for (size_t i = 0; i < scanning->loaded_count; i++)
        show(scanning, scanning->loaded[i]);
    scanning->loaded_count = 0;
}

/** Starts loading an entry and shows it later, so that the cache misses of several entries overlap. */
static void visit(void *user, bzd_ref ref) {
    struct scanning *scanning = user;
    const uint8_t *block = bzd_arena_at(scanning->shard->arena, ref);
    if (scanning->loaded_count == SCAN_LOADED_MAX)
        show_loaded(scanning);
    bzd_prefetch(block);
    scanning->loaded[scanning->loaded_count++] = block;
    scanning->seen++;
}

/** Goes on in one shard for some buckets or until enough was seen. Returns the cursor in the shard, 0: done.
 */
static uint64_t scan_shard(struct scanning *scanning, uint64_t at, size_t count) {
    enum { BUCKETS_AT_ONCE = 64 };
    unsigned buckets = 0;
    bool locks = scanning->db->section == NULL;
    if (locks)
        bzd_rwlock_read_acquire(&scanning->shard->lock);
    scanning->keyspace = bzd_store_keyspace(&scanning->core->store, scanning->db->keyspace);
    do
        at = bzd_table_scan(bzd_shard_table(scanning->shard, scanning->keyspace), at, visit, scanning);
    while (at != 0 && scanning->seen < count && ++buckets < BUCKETS_AT_ONCE);
    show_loaded(scanning);
    if (locks)
        bzd_rwlock_read_release(&scanning->shard->lock);
    return at;
}

/** The cursor is `place in the shard << shard_bits | shard`. */
static uint64_t scan_from(struct scanning *scanning, uint64_t cursor, size_t count) {
    struct bzd_store *store = &scanning->core->store;
    uint32_t index = (uint32_t)(cursor & (store->shard_count - 1));
    uint64_t at = cursor >> bzd_store_shard_bits(store);
    for (;;) {
        uint32_t used = bzd_store_next_used(store, scanning->db->keyspace, index);
        if (used == store->shard_count)
            return 0;
        at = used == index ? at : 0;
        if (scanning->seen >= count)
            return at << bzd_store_shard_bits(store) | used;
        scanning->shard = &store->shards[used];
        at = scan_shard(scanning, at, count);
        index = used + (at == 0);
    }
}

/** Checks the handle and begins a scan of it. */
static blitzdb_status scan_begin(struct scanning *scanning, const blitzdb *db, const void *pattern,
                                 size_t pattern_size) {
    blitzdb_status status = bzd_enter(db);
    if (status != BLITZDB_OK)
        return status;
    if (!bzd_may_use_all(db, false))
        return BLITZDB_INVALID;
    *scanning = (struct scanning){
        .db = db,
        .core = db->core,
        .pattern = bzd_slice_of(pattern, pattern_size),
        .has_pattern = pattern != NULL,
        .now_ms = bzd_clock_ms(db),
    };
    return BLITZDB_OK;
}

static blitzdb_status scan_with(blitzdb *db, uint64_t *cursor, struct bzd_slice pattern, size_t count,
                                blitzdb_scan_fn scan, void *user, bool keys_only) {
    enum { DEFAULT_COUNT = 10 };
    struct scanning scanning;
    blitzdb_status status = scan_begin(&scanning, db, pattern.data, pattern.size);
    if (status != BLITZDB_OK)
        return status;
    if (cursor == NULL || scan == NULL)
        return BLITZDB_INVALID;
    scanning.fn = scan;
    scanning.user = user;
    scanning.keys_only = keys_only;
    const uint64_t next = scan_from(&scanning, *cursor, count > 0 ? count : DEFAULT_COUNT);
    if (scanning.status == BLITZDB_OK)
        *cursor = next;
    return scanning.status;
}

blitzdb_status blitzdb_scan(blitzdb *db, uint64_t *cursor, const void *pattern, size_t pattern_size,
                            size_t count, blitzdb_scan_fn scan, void *user) {
    return scan_with(db, cursor, (struct bzd_slice){pattern, pattern_size}, count, scan, user, false);
}

blitzdb_status blitzdb_scan_keys(blitzdb *db, uint64_t *cursor, const void *pattern, size_t pattern_size,
                                 size_t count, blitzdb_scan_fn scan, void *user) {
    return scan_with(db, cursor, (struct bzd_slice){pattern, pattern_size}, count, scan, user, true);
}

/** Entries being packed into a buffer of the caller. */
struct packing {
    uint8_t *buffer;
    size_t room;
    size_t size; /**< bytes that belong into the buffer; they do as long as there is room */
};

static void pack_entry(void *user, const blitzdb_scan_entry *entry) {
    struct packing *packing = user;
    size_t value_size = entry->value_size;
    blitzdb_packed_entry head = {(uint32_t)entry->key_size, (uint32_t)value_size, entry->expire_at_ms};
    size_t at = packing->size;
    size_t bytes = sizeof head + entry->key_size + value_size;
    size_t padding = (8 - bytes % 8) % 8;
    packing->size += bytes + padding;
    if (packing->size > packing->room)
        return;
    uint8_t *to = packing->buffer + at;
    memcpy(to, &head, sizeof head);
    memcpy(to + sizeof head, entry->key, entry->key_size);
    memcpy(to + sizeof head + entry->key_size, entry->value, value_size);
    memset(to + bytes, 0, padding);
}

/** Packs step by step until enough was seen, all is through, or the next step does not fit. */
static blitzdb_status pack_steps(struct scanning *scanning, uint64_t *cursor, size_t count) {
    struct packing *packing = scanning->user;
    do {
        size_t before = packing->size;
        uint64_t next = scan_from(scanning, *cursor, scanning->seen + 1);
        if (scanning->status != BLITZDB_OK && before == 0)
            return scanning->status;
        if (packing->size > packing->room && before == 0)
            return BLITZDB_BUFFER_TOO_SMALL;
        if (packing->size > packing->room || scanning->status != BLITZDB_OK) {
            packing->size = before;
            return BLITZDB_OK;
        }
        *cursor = next;
    } while (*cursor != 0 && scanning->seen < count);
    return BLITZDB_OK;
}

static blitzdb_status scan_options_read(const blitzdb_scan_options *given, blitzdb_scan_options *options) {
    enum { DEFAULT_COUNT = 1000 };
    *options = (blitzdb_scan_options)BLITZDB_SCAN_OPTIONS_INIT;
    if (!bzd_struct_copy(options, given, sizeof *options))
        return BLITZDB_INVALID;
    if (options->count == 0)
        options->count = DEFAULT_COUNT;
    bool is_valid = (options->flags & ~(BLITZDB_SCAN_KEYS_ONLY | BLITZDB_SCAN_STRINGS_ONLY)) == 0 &&
                    options->reserved == 0 && bzd_size_is_valid(options->pattern, options->pattern_size);
    return is_valid ? BLITZDB_OK : BLITZDB_INVALID;
}

blitzdb_status blitzdb_scan_packed(blitzdb *db, uint64_t *cursor, const blitzdb_scan_options *options,
                                   void *buffer, size_t buffer_size, size_t *size_out) {
    blitzdb_scan_options chosen;
    struct scanning scanning;
    blitzdb_status status = scan_options_read(options, &chosen);
    if (status == BLITZDB_OK &&
        (cursor == NULL || size_out == NULL || !bzd_size_is_valid(buffer, buffer_size)))
        status = BLITZDB_INVALID;
    if (status == BLITZDB_OK)
        status = scan_begin(&scanning, db, chosen.pattern, chosen.pattern_size);
    if (status != BLITZDB_OK)
        return status;
    scanning.keys_only = (chosen.flags & BLITZDB_SCAN_KEYS_ONLY) != 0;
    struct packing packing = {.buffer = buffer, .room = buffer_size};
    scanning.strings_only = (chosen.flags & BLITZDB_SCAN_STRINGS_ONLY) != 0;
    scanning.fn = pack_entry;
    scanning.user = &packing;
    status = pack_steps(&scanning, cursor, chosen.count);
    *size_out = packing.size;
    return status;
}

enum {
    ENTRIES_AT_ONCE = 64, /* that an iterator copies with one scan */
    KEEP_BYTES = 1 << 20, /* capacity its buffers keep */
};

/** Where one copied entry stands in the iterator's buffer. */
struct copied {
    size_t key_at, key_size, value_at, value_size;
    int64_t expire_at_ms;
};

struct blitzdb_iterator {
    blitzdb *db;
    uint64_t cursor;
    bool at_end; /**< the scan is through; what was copied may still be handed out */
    bool has_pattern;
    struct bzd_buffer bytes;   /**< keys and values of the entries below */
    struct bzd_buffer entries; /**< array of struct copied */
    size_t next;               /**< entry to hand out next */
    size_t at_once;            /**< entries to copy with the next scan */
    blitzdb_status copy_status;
    struct bzd_buffer pattern; /**< the pattern, or the bytes of the range */
    struct bzd_buffer last;    /**< the key after which the range continues */
    blitzdb_key_range range;   /**< the rest of an ordered iteration; zeroed for an unordered one */
};

blitzdb_status blitzdb_iterator_create(blitzdb *db, const void *pattern, size_t pattern_size,
                                       blitzdb_iterator **iterator_out) {
    blitzdb_status status = bzd_enter(db);
    if (status == BLITZDB_OK && iterator_out == NULL)
        status = BLITZDB_INVALID;
    if (status != BLITZDB_OK)
        return status;
    const blitzdb_env *env = &db->core->env;
    blitzdb_iterator *iterator = bzd_alloc_zeroed(env, sizeof *iterator);
    if (iterator == NULL)
        return BLITZDB_NO_MEMORY;
    iterator->db = db;
    iterator->has_pattern = pattern != NULL;
    iterator->at_once = ENTRIES_AT_ONCE;
    bzd_buffer_init(&iterator->pattern, env);
    bzd_buffer_init(&iterator->last, env);
    bzd_buffer_init(&iterator->bytes, env);
    bzd_buffer_init(&iterator->entries, env);
    if (pattern != NULL)
        status = bzd_buffer_append(&iterator->pattern, pattern, pattern_size);
    if (status != BLITZDB_OK) {
        blitzdb_iterator_destroy(iterator);
        return status;
    }
    *iterator_out = iterator;
    return BLITZDB_OK;
}

/** Makes a bound of the range point to a copy, for which room was reserved. */
static void keep_bound(blitzdb_iterator *iterator, const void **data, size_t size) {
    const uint8_t *copy = iterator->pattern.data + iterator->pattern.size;
    (void)bzd_buffer_append(&iterator->pattern, *data, size);
    *data = *data != NULL ? copy : NULL;
}

blitzdb_status blitzdb_order_iterator_create(blitzdb *db, const blitzdb_key_range *range,
                                             blitzdb_iterator **iterator_out) {
    blitzdb_iterator *iterator;
    blitzdb_status status =
        iterator_out != NULL ? blitzdb_iterator_create(db, NULL, 0, &iterator) : BLITZDB_INVALID;
    if (status != BLITZDB_OK)
        return status;
    blitzdb_key_range *own = &iterator->range;
    status = bzd_key_range_read(range, own);
    if (status == BLITZDB_OK) /* The extra byte gives empty bounds an address. */
        status = bzd_buffer_reserve(&iterator->pattern,
                                    own->prefix_size + own->low_size + own->high_size + own->after_size + 1);
    if (status != BLITZDB_OK) {
        blitzdb_iterator_destroy(iterator);
        return status;
    }
    keep_bound(iterator, &own->prefix, own->prefix_size);
    keep_bound(iterator, &own->low, own->low_size);
    keep_bound(iterator, &own->high, own->high_size);
    keep_bound(iterator, &own->after, own->after_size);
    *iterator_out = iterator;
    return BLITZDB_OK;
}

void blitzdb_iterator_destroy(blitzdb_iterator *iterator) {
    if (iterator == NULL)
        return;
    bzd_buffer_deinit(&iterator->pattern);
    bzd_buffer_deinit(&iterator->last);
    bzd_buffer_deinit(&iterator->bytes);
    bzd_buffer_deinit(&iterator->entries);
    bzd_free(&iterator->db->core->env, iterator);
}

static void copy_entry(void *user, const blitzdb_scan_entry *entry) {
    blitzdb_iterator *iterator = user;
    struct copied copied = {
        .key_at = iterator->bytes.size,
        .key_size = entry->key_size,
        .value_at = iterator->bytes.size + entry->key_size,
        .value_size = entry->value_size,
        .expire_at_ms = entry->expire_at_ms,
    };
    blitzdb_status status = bzd_buffer_reserve(&iterator->bytes, entry->key_size + entry->value_size);
    if (status == BLITZDB_OK)
        status = bzd_buffer_append(&iterator->entries, &copied, sizeof copied);
    if (status == BLITZDB_OK) {
        (void)bzd_buffer_append(&iterator->bytes, entry->key, entry->key_size); /* room was reserved */
        (void)bzd_buffer_append(&iterator->bytes, entry->value, entry->value_size);
    } else {
        iterator->copy_status = status;
    }
}

static blitzdb_scan_entry copied_entry(const blitzdb_iterator *iterator, size_t index) {
    struct copied copied;
    memcpy(&copied, iterator->entries.data + index * sizeof copied, sizeof copied);
    /* There is no buffer as long as all keys and values are empty. */
    const uint8_t *bytes = iterator->bytes.data != NULL ? iterator->bytes.data : (const uint8_t *)"";
    return (blitzdb_scan_entry){bytes + copied.key_at, copied.key_size, bytes + copied.value_at,
                                copied.value_size, copied.expire_at_ms};
}

static blitzdb_status copy_next_buckets(blitzdb_iterator *iterator) {
    uint64_t cursor = iterator->cursor;
    static const char any_key[] = "";
    const void *pattern = iterator->pattern.size > 0 ? (const void *)iterator->pattern.data : any_key;
    blitzdb_status status = blitzdb_scan(iterator->db, &cursor, iterator->has_pattern ? pattern : NULL,
                                         iterator->pattern.size, iterator->at_once, copy_entry, iterator);
    if (status != BLITZDB_OK || iterator->copy_status != BLITZDB_OK)
        return status;
    iterator->cursor = cursor;
    iterator->at_end = cursor == 0;
    return BLITZDB_OK;
}

/** Copies entries until the buffer is large, and leaves the rest for the next call, because every shard may
 * be locked meanwhile. */
static void copy_while_small(void *user, const blitzdb_scan_entry *entry) {
    if (((const blitzdb_iterator *)user)->bytes.size <= KEEP_BYTES)
        copy_entry(user, entry);
}

static blitzdb_status copy_next_in_order(blitzdb_iterator *iterator) {
    blitzdb_key_range *range = &iterator->range, step = *range;
    size_t seen = 0;
    step.limit = range->limit < iterator->at_once ? range->limit : iterator->at_once;
    blitzdb_status status = blitzdb_order_scan(iterator->db, &step, copy_while_small, iterator, &seen);
    if (status != BLITZDB_OK || iterator->copy_status != BLITZDB_OK)
        return status;
    size_t count = iterator->entries.size / sizeof(struct copied);
    iterator->at_end = count == range->limit || (count == seen && seen < step.limit);
    if (iterator->at_end)
        return BLITZDB_OK;
    blitzdb_scan_entry last = copied_entry(iterator, count - 1);
    status = bzd_buffer_reserve(&iterator->last, last.key_size + 1);
    if (status != BLITZDB_OK)
        return status;
    range->after = memcpy(iterator->last.data, last.key, last.key_size);
    range->after_size = last.key_size;
    range->limit -= count;
    return BLITZDB_OK;
}

/** Copies the next entries; a failure leaves the walk where it was. */
static blitzdb_status fill(blitzdb_iterator *iterator) {
    bzd_buffer_clear(&iterator->bytes, KEEP_BYTES);
    bzd_buffer_clear(&iterator->entries, KEEP_BYTES);
    iterator->next = 0;
    iterator->copy_status = BLITZDB_OK;
    blitzdb_status status =
        iterator->range.limit > 0 ? copy_next_in_order(iterator) : copy_next_buckets(iterator);
    if (status == BLITZDB_OK)
        status = iterator->copy_status;
    bool much = status != BLITZDB_OK || iterator->bytes.size > KEEP_BYTES;
    iterator->at_once = much ? 1 : ENTRIES_AT_ONCE; /* large values come one bucket at a time */
    if (status != BLITZDB_OK)
        bzd_buffer_clear(&iterator->entries, KEEP_BYTES);
    return status;
}

blitzdb_status blitzdb_iterator_next(blitzdb_iterator *iterator, blitzdb_scan_entry *entry_out) {
    if (iterator == NULL || entry_out == NULL)
        return BLITZDB_INVALID;
    while (iterator->next * sizeof(struct copied) == iterator->entries.size) {
        if (iterator->at_end)
            return BLITZDB_NOT_FOUND;
        blitzdb_status status = fill(iterator);
        if (status != BLITZDB_OK)
            return status;
    }
    *entry_out = copied_entry(iterator, iterator->next++);
    return BLITZDB_OK;
}

blitzdb_status blitzdb_glob_match(const void *pattern, size_t pattern_size, const void *text,
                                  size_t text_size, uint32_t flags) {
    bool has_null = (pattern == NULL && pattern_size > 0) || (text == NULL && text_size > 0);
    if (has_null || (flags & ~BLITZDB_GLOB_IGNORE_CASE) != 0)
        return BLITZDB_INVALID;
    static const blitzdb_status statuses[] = {
        [BZD_GLOB_MATCH] = BLITZDB_OK,
        [BZD_GLOB_MISMATCH] = BLITZDB_NOT_FOUND,
        [BZD_GLOB_TOO_LONG] = BLITZDB_TOO_LARGE,
    };
    size_t steps = bzd_glob_steps(text_size);
    return statuses[bzd_glob_compare(bzd_slice_of(pattern, pattern_size), bzd_slice_of(text, text_size),
                                     (flags & BLITZDB_GLOB_IGNORE_CASE) != 0, &steps)];
}
