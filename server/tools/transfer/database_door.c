#include "database_door.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <blitzdb/alias.h>

#include "backup/index_restore.h"
#include "base/clock.h"
#include "base/import_marks.h"
#include "base/stemmer.h"
#include "check_directory.h"
#include "json_entry.h"
#include "library_entry.h"
#include "stream_entry.h"

bool bzx_database_is_single(const char *dir, struct bzx_failure *failure) {
    const char *refusal = bzk_member_refusal(dir);
    return refusal == NULL || bzx_fail(failure, BZX_EXIT_FAILED, "%s %s", dir, refusal);
}

/** Without a background thread, the library would load a directory with only one thread. */
static uint32_t count_recovery_threads(void) {
    enum { THREADS_MAX = 8 };
    const long processors = sysconf(_SC_NPROCESSORS_ONLN);
    return processors < 1 ? 1 : processors < THREADS_MAX ? (uint32_t)processors : THREADS_MAX;
}

blitzdb *bzx_database_open(const char *dir, enum bzx_database_use use, struct bzx_failure *failure) {
    if (!bzx_database_is_single(dir, failure))
        return NULL;
    blitzdb_options options = BLITZDB_OPTIONS_INIT;
    blitzdb_error error = {0};
    blitzdb *db = NULL;
    options.error = &error;
    options.stem = bzs_stem;
    options.keyspaces = BLITZDB_KEYSPACES_MAX;
    options.flags = use == BZX_DATABASE_READ ? BLITZDB_OPEN_DETACHED : 0;
    /* Removing expired keys shrinks the tables, and an iterator may then return a key twice. */
    if (use == BZX_DATABASE_WRITE)
        options.background = BLITZDB_BACKGROUND_THREAD;
    else
        options.recovery_threads = count_recovery_threads();
    blitzdb_status status = blitzdb_open(dir, &options, &db);
    if (status == BLITZDB_OK)
        return db;
    if (status == BLITZDB_LOCKED)
        (void)bzx_fail(failure, BZX_EXIT_FAILED,
                       "%s: open in another process; if that is a server, name it with -p or -s instead",
                       dir);
    else if (status == BLITZDB_NOT_FOUND)
        (void)bzx_fail(failure, BZX_EXIT_FAILED, "%s: there is no database", dir);
    else if (status == BLITZDB_CORRUPT)
        (void)bzx_fail(failure, BZX_EXIT_DAMAGED,
                       "%.100s: %.200s; `blitzdb-check %.100s --salvage OUT` saves what is sound", dir,
                       error.text, dir);
    else
        (void)bzx_fail(failure, BZX_EXIT_FAILED, "%s: %s", dir,
                       error.text[0] != '\0' ? error.text : blitzdb_status_text(status));
    return NULL;
}

static bool fail_status(const char *what, blitzdb_status status, struct bzx_failure *failure) {
    return bzx_fail(failure, BZX_EXIT_FAILED, "%s: %s", what, blitzdb_status_text(status));
}

/* The source. */
struct database_source {
    struct bzx_source source;
    blitzdb *db;
    enum bzx_database_owner owner;
    blitzdb *handle;            /**< of the current keyspace */
    blitzdb_iterator *iterator; /**< over the current keyspace */
    struct bzx_packing elements;
    struct bzs_rdb_libraries libraries; /**< returned after the keys */
    struct bzs_reply indexes;
    const char *pattern;
    unsigned keyspace; /**< the current one */
    unsigned end;      /**< behind the last one */
};

static bool next_keyspace(struct database_source *self, struct bzx_failure *failure) {
    size_t pattern_size = self->pattern != NULL ? strlen(self->pattern) : 0;
    blitzdb_status status = blitzdb_keyspace(self->db, self->keyspace, &self->handle);
    if (status == BLITZDB_OK)
        status = blitzdb_iterator_create(self->handle, self->pattern, pattern_size, &self->iterator);
    return status == BLITZDB_OK || fail_status("cannot iterate over the keys", status, failure);
}

static blitzdb_status take_stream(struct database_source *self, struct bzx_entry *entry) {
    blitzdb_value *value = NULL;
    blitzdb_status status =
        blitzdb_value_freeze(self->handle, entry->key, entry->key_size, entry->type, &value);
    if (status == BLITZDB_OK)
        status = blitzdb_type_of(blitzdb_value_handle(value), NULL, 0, &entry->type);
    if (status == BLITZDB_OK && entry->type == BLITZDB_TYPE_STREAM) {
        bzx_packing_of_stream(&self->elements, value, bzs_clock_ms(CLOCK_REALTIME));
        status = bzx_packing_end(&self->elements, entry) ? BLITZDB_OK : BLITZDB_NO_MEMORY;
    }
    blitzdb_value_destroy(value);
    return status;
}

/* Reads the next key of the keyspace. The entry of a key that expires at this moment is empty. */
static blitzdb_status take_entry(struct database_source *self, struct bzx_entry *entry) {
    blitzdb_scan_entry found;
    blitzdb_status status = blitzdb_iterator_next(self->iterator, &found);
    if (status != BLITZDB_OK)
        return status;
    *entry = (struct bzx_entry){found.key,          found.key_size, found.value,        found.value_size,
                                found.expire_at_ms, self->keyspace, BLITZDB_TYPE_STRING};
    if (found.value_size == 0)
        status = blitzdb_type_of(self->handle, found.key, found.key_size, &entry->type);
    if (status != BLITZDB_OK || entry->type == BLITZDB_TYPE_STRING)
        return status;
    if (entry->type == BLITZDB_TYPE_STREAM)
        return take_stream(self, entry);
    bzx_packing_begin(&self->elements, entry->type);
    status = entry->type == BLITZDB_TYPE_JSON
                 ? bzx_packing_of_document(&self->elements, self->handle, found.key, found.key_size)
                 : blitzdb_collection_range(self->handle, found.key, found.key_size, entry->type, NULL,
                                            bzx_packing_add, &self->elements, NULL);
    return bzx_packing_end(&self->elements, entry) ? status : BLITZDB_NO_MEMORY;
}

static enum bzx_step next(struct bzx_source *source, struct bzx_entry *entry_out,
                          struct bzx_failure *failure) {
    struct database_source *self = (struct database_source *)source;
    for (; self->keyspace < self->end; self->keyspace++) {
        if (self->iterator == NULL && !next_keyspace(self, failure))
            return BZX_STEP_FAILED;
        blitzdb_status status;
        while ((status = take_entry(self, entry_out)) == BLITZDB_OK)
            if (!bzx_entry_is_empty(entry_out))
                return BZX_STEP_ENTRY;
        if (status != BLITZDB_NOT_FOUND) {
            (void)fail_status("cannot read the next key", status, failure);
            return BZX_STEP_FAILED;
        }
        blitzdb_iterator_destroy(self->iterator);
        self->iterator = NULL;
    }
    return bzx_library_next(&self->libraries, entry_out, failure);
}

static void list_index(void *source, const blitzdb_index_info *info) {
    struct database_source *self = source;
    bzs_index_list_add(&self->indexes, self->keyspace, info->index);
}

static bool list_indexes(struct database_source *self, struct bzx_failure *failure) {
    const unsigned first = self->keyspace;
    blitzdb_status status = BLITZDB_OK;
    for (; status == BLITZDB_OK && self->keyspace < self->end; self->keyspace++) {
        blitzdb *handle = NULL;
        if (blitzdb_keyspace(self->db, self->keyspace, &handle) != BLITZDB_OK)
            continue;
        status = blitzdb_index_describe(handle, NULL, list_index, self);
        if (status == BLITZDB_OK)
            status = blitzdb_alias_list(handle, bzs_index_list_add_alias, &self->indexes);
    }
    self->keyspace = first;
    self->source.indexes = (struct bzs_slice){self->indexes.data, self->indexes.size};
    if (self->indexes.failed)
        return bzx_fail_memory(failure);
    return status == BLITZDB_OK || fail_status("cannot list the indexes", status, failure);
}

static void close_source(struct bzx_source *source) {
    struct database_source *self = (struct database_source *)source;
    blitzdb_iterator_destroy(self->iterator);
    bzx_byte_buffer_deinit(&self->elements.bytes);
    (void)bzs_rdb_libraries_close(&self->libraries);
    bzs_reply_deinit(&self->indexes);
    if (self->owner == BZX_DATABASE_OWNED)
        (void)blitzdb_close(self->db); /* it was only read */
    free(self);
}

static uint64_t count_keys(blitzdb *db, unsigned begin, unsigned end) {
    uint64_t sum = 0;
    for (unsigned keyspace = begin; keyspace < end; keyspace++) {
        blitzdb *handle = NULL;
        uint64_t keys = 0;
        if (blitzdb_keyspace(db, keyspace, &handle) == BLITZDB_OK &&
            blitzdb_count(handle, &keys, NULL) == BLITZDB_OK)
            sum += keys;
    }
    return sum;
}

struct bzx_source *bzx_database_source(blitzdb *db, enum bzx_database_owner owner, int keyspace,
                                       const char *pattern, struct bzx_failure *failure) {
    struct database_source *self = calloc(1, sizeof *self);
    if (self == NULL) {
        (void)bzx_fail_memory(failure);
        if (owner == BZX_DATABASE_OWNED)
            (void)blitzdb_close(db);
        return NULL;
    }
    self->db = db;
    self->owner = owner;
    self->pattern = pattern;
    if (keyspace < 0 && pattern == NULL)
        bzs_rdb_libraries_open_stored(&self->libraries, db);
    self->keyspace = keyspace >= 0 ? (unsigned)keyspace : 0;
    self->end = keyspace >= 0 ? self->keyspace + 1 : BLITZDB_KEYSPACES_MAX;
    self->source = (struct bzx_source){.next = next, .close = close_source};
    self->source.total = pattern == NULL ? count_keys(db, self->keyspace, self->end) : 0;
    if (self->end > BLITZDB_KEYSPACES_MAX)
        (void)bzx_fail(failure, BZX_EXIT_USAGE, "a database has keyspaces 0 to %d",
                       BLITZDB_KEYSPACES_MAX - 1);
    else if (list_indexes(self, failure))
        return &self->source;
    close_source(&self->source);
    return NULL;
}

static blitzdb_status store_string(blitzdb *handle, const struct bzx_entry *entry, bool keeps_existing) {
    blitzdb_set_options options = BLITZDB_SET_OPTIONS_INIT;
    options.expire_at_ms = entry->expire_at_ms;
    options.condition = keeps_existing ? BLITZDB_IF_ABSENT : BLITZDB_IF_ANY;
    return blitzdb_set_with(handle, entry->key, entry->key_size, entry->value, entry->value_size, &options);
}

/**
 * Collects the next elements in `batch`, because one call with many elements builds whole pages. A field with
 * an expiry gets a batch of its own. Returns false if memory runs out.
 */
static bool collect_batch(const struct bzx_entry *entry, size_t *offset, struct bzx_byte_buffer *batch) {
    enum { BATCH_BYTES = 1 << 20 };
    blitzdb_element element = {0};
    size_t next = *offset;
    batch->size = 0;
    while (element.expire_at_ms == 0 && batch->size < BATCH_BYTES && bzx_entry_next(entry, &next, &element)) {
        if (element.expire_at_ms != 0 && batch->size > 0)
            break;
        if (!bzx_byte_buffer_append(batch, &element, sizeof element))
            return false;
        *offset = next;
    }
    return true;
}

/** Returns ::BLITZDB_CORRUPT if a name comes twice. A field that has expired is not added. */
static blitzdb_status add_batch(blitzdb_value *value, uint32_t type, const struct bzx_byte_buffer *batch) {
    const blitzdb_element *elements = (const void *)batch->data;
    const size_t count = batch->size / sizeof *elements;
    blitzdb_outcome outcome;
    if (count == 0) /* The rest of the entry is malformed. */
        return BLITZDB_CORRUPT;
    blitzdb_status status =
        blitzdb_collection_add(blitzdb_value_handle(value), NULL, 0, type, count, elements, 0, &outcome);
    if (status != BLITZDB_OK || outcome.added == count)
        return status;
    const bool has_expired = elements->expire_at_ms != 0 && outcome.updated + outcome.removed == 0;
    return has_expired ? BLITZDB_OK : BLITZDB_CORRUPT;
}

static blitzdb_status load_elements(const struct bzx_entry *entry, blitzdb *handle,
                                    blitzdb_value **value_out) {
    struct bzx_byte_buffer batch = {NULL, 0, 0};
    blitzdb_status status = blitzdb_value_create(handle, value_out);
    for (size_t offset = 0; status == BLITZDB_OK && offset < entry->value_size;)
        status = collect_batch(entry, &offset, &batch) ? add_batch(*value_out, entry->type, &batch)
                                                       : BLITZDB_NO_MEMORY;
    bzx_byte_buffer_deinit(&batch);
    return status;
}

static blitzdb_status store_collection(blitzdb *handle, const struct bzx_entry *entry, bool keeps_existing) {
    blitzdb_value *value = NULL;
    blitzdb_status status = entry->type == BLITZDB_TYPE_STREAM ? bzx_stream_read(entry, handle, &value)
                            : entry->type == BLITZDB_TYPE_JSON ? bzx_document_read(entry, handle, &value)
                                                               : load_elements(entry, handle, &value);
    if (status == BLITZDB_OK)
        status = blitzdb_value_store(handle, entry->key, entry->key_size, value, entry->expire_at_ms,
                                     keeps_existing ? 0 : BLITZDB_COPY_REPLACE);
    blitzdb_value_destroy(value);
    return status;
}

static enum bzx_stored store_entry(const struct bzx_store *store, const struct bzx_entry *entry,
                                   struct bzx_failure *failure) {
    blitzdb *handle = NULL;
    blitzdb_status status = blitzdb_keyspace(store->db, entry->keyspace, &handle);
    bool is_library = entry->type == BZX_TYPE_LIBRARY;
    if (is_library)
        status = bzx_library_store(store->db, entry, store->keeps_existing);
    else if (status == BLITZDB_OK)
        status = entry->type == BLITZDB_TYPE_STRING ? store_string(handle, entry, store->keeps_existing)
                                                    : store_collection(handle, entry, store->keeps_existing);
    if (status == BLITZDB_OK)
        return BZX_STORED;
    if (entry->keyspace >= BLITZDB_KEYSPACES_MAX)
        (void)bzx_fail(failure, BZX_EXIT_FAILED,
                       "%s: an entry belongs to keyspace %u, and a database has keyspaces 0 to %d",
                       store->name, entry->keyspace, BLITZDB_KEYSPACES_MAX - 1);
    else if (status == BLITZDB_CONDITION_FAILED)
        store->tally->existing++;
    else if (status == BLITZDB_INVALID && is_library)
        bzx_tally_skip(store->tally, "library without a name", 1);
    else if (status == BLITZDB_CORRUPT && entry->type == BLITZDB_TYPE_JSON)
        (void)(bzx_document_check(entry, failure) && fail_status(store->name, status, failure));
    else if (status == BLITZDB_CORRUPT && !is_library)
        (void)(entry->type == BLITZDB_TYPE_STREAM ? bzx_fail_stream(failure) : bzx_fail_duplicate(failure));
    else
        (void)fail_status(store->name, status, failure);
    return failure->exit == BZX_EXIT_OK ? BZX_STORED_NOT : BZX_STORED_FAILED;
}

enum bzx_stored bzx_database_store(const struct bzx_store *store, const struct bzx_entry *entry,
                                   struct bzx_failure *failure) {
    struct bzx_entry clamped = *entry;
    struct bzx_packing packing = {.type = 0};
    uint64_t count = bzx_entry_clamp_key(&clamped);
    enum bzx_stored stored = BZX_STORED_FAILED;
    if (bzx_entry_clamp_fields(&clamped, &packing, &count))
        stored = store_entry(store, &clamped, failure);
    else
        (void)bzx_fail_memory(failure);
    if (stored == BZX_STORED)
        store->tally->clamped += count;
    bzx_byte_buffer_deinit(&packing.bytes);
    return stored;
}

/* The sink. */
struct database_sink {
    struct bzx_sink sink;
    struct bzx_store store;
    bool has_marked; /* This run has marked the database as a partial import. */
};

static bool mark_partial(struct database_sink *self, struct bzx_failure *failure) {
    blitzdb_status status = bzs_import_mark_directory(self->store.name);
    self->has_marked = status == BLITZDB_OK;
    return status == BLITZDB_OK || fail_status(self->store.name, status, failure);
}

static bool put(struct bzx_sink *sink, const struct bzx_entry *entry, struct bzx_failure *failure) {
    struct bzx_measure measure = bzx_entry_measure(entry);
    if (bzx_is_expired(measure.gone_at_ms)) {
        sink->tally->expired++;
        return true;
    }
    struct database_sink *self = (struct database_sink *)sink;
    if (!self->has_marked && !mark_partial(self, failure))
        return false;
    enum bzx_stored stored = bzx_database_store(&self->store, entry, failure);
    if (stored == BZX_STORED && entry->type == BZX_TYPE_LIBRARY)
        sink->tally->libraries++;
    else if (stored == BZX_STORED)
        bzx_tally_count(sink->tally, measure.bytes, entry->expire_at_ms != 0);
    return stored != BZX_STORED_FAILED;
}

static bool put_index(struct bzx_sink *sink, const struct bzs_listed_index *index,
                      struct bzx_failure *failure) {
    const struct bzx_store *store = &((struct database_sink *)sink)->store;
    (void)failure;
    bzx_index_restore_in_database(store->db, index, store->keeps_existing, sink->tally);
    return true;
}

static bool settle(struct bzx_sink *sink, struct bzx_failure *failure) {
    struct database_sink *self = (struct database_sink *)sink;
    blitzdb_status status = blitzdb_sync(self->store.db);
    return status == BLITZDB_OK || fail_status(self->store.name, status, failure);
}

static bool finish(struct bzx_sink *sink, struct bzx_failure *failure) {
    struct database_sink *self = (struct database_sink *)sink;
    if (!settle(sink, failure))
        return false;
    blitzdb_status status = bzs_import_clear_partial(self->store.db, self->store.name);
    if (status != BLITZDB_OK)
        return fail_status(self->store.name, status, failure);
    status = blitzdb_close(self->store.db);
    self->store.db = NULL;
    return status == BLITZDB_OK || fail_status(self->store.name, status, failure);
}

static void close_sink(struct bzx_sink *sink) {
    struct database_sink *self = (struct database_sink *)sink;
    (void)blitzdb_close(self->store.db); /* after a failure; what was to be durable was settled */
    free(self);
}

struct bzx_sink *bzx_database_sink_open(const char *dir, const struct bzx_put_rule *rule,
                                        struct bzx_tally *tally, struct bzx_failure *failure) {
    struct database_sink *self = calloc(1, sizeof *self);
    if (self == NULL) {
        (void)bzx_fail_memory(failure);
        return NULL;
    }
    self->sink = (struct bzx_sink){put, settle, finish, close_sink, tally, .put_index = put_index};
    self->store = (struct bzx_store){NULL, dir, rule->mode == BZX_PUT_SKIP_EXISTING, tally};
    self->store.db = bzx_database_open(dir, BZX_DATABASE_WRITE, failure);
    if (self->store.db != NULL)
        self->sink.initial_keys = count_keys(self->store.db, 0, BLITZDB_KEYSPACES_MAX);
    if (self->store.db != NULL && bzx_put_rule_admits(rule, dir, self->sink.initial_keys, failure))
        return &self->sink;
    close_sink(&self->sink);
    return NULL;
}
