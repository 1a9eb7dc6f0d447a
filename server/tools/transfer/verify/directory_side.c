#include <stdlib.h>
#include <string.h>

#include "database_door.h"
#include "protocol/rdb/libraries.h"
#include "verify/side.h"

enum { BATCH_KEYS = 512 };

struct directory_side {
    struct bzx_side side;
    blitzdb *db;
    const char *pattern;
    unsigned keyspace, end;               /* the keyspace that is being scanned, and the one after the last */
    blitzdb_iterator *iterator;           /* NULL between two keyspaces */
    struct bzx_side_key keys[BATCH_KEYS]; /* the latest result of the scan */
    struct bzx_byte_buffer names;         /* the names of these keys */
    struct bzx_packing scratch;
};

static bool fail_status(blitzdb_status status, struct bzx_failure *failure) {
    return bzx_fail(failure, BZX_EXIT_FAILED, "cannot read the directory's database: %s",
                    blitzdb_status_text(status));
}

static blitzdb_status next_key(struct directory_side *self, blitzdb_scan_entry *found_out) {
    blitzdb *handle = NULL;
    blitzdb_status status = blitzdb_keyspace(self->db, self->keyspace, &handle);
    if (status == BLITZDB_OK && self->iterator == NULL)
        status = blitzdb_iterator_create(handle, self->pattern,
                                         self->pattern != NULL ? strlen(self->pattern) : 0, &self->iterator);
    return status == BLITZDB_OK ? blitzdb_iterator_next(self->iterator, found_out) : status;
}

/* Copies the next keys of the current keyspace, until there are enough for one pipeline. */
static blitzdb_status fill_batch(struct directory_side *self, size_t *count_out) {
    blitzdb_status status = BLITZDB_OK;
    size_t count = 0;
    self->names.size = 0;
    for (blitzdb_scan_entry found; count < BATCH_KEYS && (status = next_key(self, &found)) == BLITZDB_OK;
         count++) {
        if (!bzx_byte_buffer_append(&self->names, found.key, found.key_size))
            return BLITZDB_NO_MEMORY;
        self->keys[count] = (struct bzx_side_key){{"", found.key_size}, self->keyspace, 0};
    }
    for (size_t i = 0, offset = 0; i < count; offset += self->keys[i++].name.size)
        if (self->keys[i].name.size > 0)
            self->keys[i].name.data = (const char *)self->names.data + offset;
    *count_out = count;
    return status;
}

static enum bzx_step scan(struct bzx_side *side, struct bzx_side_key **keys_out, size_t *count_out,
                          struct bzx_failure *failure) {
    struct directory_side *self = (struct directory_side *)side;
    if (self->keyspace >= self->end)
        return BZX_STEP_END;
    *keys_out = self->keys;
    blitzdb_status status = fill_batch(self, count_out);
    if (status == BLITZDB_NOT_FOUND) {
        blitzdb_iterator_destroy(self->iterator);
        self->iterator = NULL;
        self->keyspace++;
    } else if (status != BLITZDB_OK) {
        (void)fail_status(status, failure);
        return BZX_STEP_FAILED;
    }
    return BZX_STEP_ENTRY;
}

static bool read_key(struct directory_side *self, const struct bzx_side_key *key,
                     struct bzx_fingerprint *fingerprint_out, struct bzx_failure *failure) {
    blitzdb *handle = NULL;
    void *payload = NULL;
    size_t size = 0;
    int64_t expire_at_ms = 0;
    *fingerprint_out = (struct bzx_fingerprint){.type = BLITZDB_TYPE_NONE};
    if (blitzdb_keyspace(self->db, key->keyspace, &handle) != BLITZDB_OK)
        return true;
    blitzdb_status status =
        blitzdb_dump(handle, key->name.data, key->name.size, NULL, &payload, &size, &expire_at_ms);
    if (status != BLITZDB_OK)
        return status == BLITZDB_NOT_FOUND || fail_status(status, failure);
    bool is_read = bzx_fingerprint_of((struct bzs_slice){payload, size}, expire_at_ms, &self->scratch,
                                      fingerprint_out, failure);
    blitzdb_free(handle, payload);
    return is_read;
}

static bool read_keys(struct bzx_side *side, struct bzx_side_key keys[], size_t count,
                      struct bzx_fingerprint fingerprints_out[], struct bzx_failure *failure) {
    for (size_t i = 0; i < count; i++)
        if (!read_key((struct directory_side *)side, &keys[i], &fingerprints_out[i], failure))
            return false;
    return true;
}

static enum bzx_step list_libraries(struct bzx_side *side, size_t master, bzx_library_fn see, void *user,
                                    struct bzx_failure *failure) {
    struct bzs_rdb_libraries libraries;
    bool is_listed = true;
    (void)master;
    bzs_rdb_libraries_open_stored(&libraries, ((struct directory_side *)side)->db);
    for (struct bzs_slice code; is_listed && bzs_rdb_libraries_next(&libraries, &code);)
        is_listed = see(user, code) || bzx_fail_memory(failure);
    blitzdb_status status = bzs_rdb_libraries_close(&libraries);
    return is_listed && (status == BLITZDB_OK || fail_status(status, failure)) ? BZX_STEP_ENTRY
                                                                               : BZX_STEP_FAILED;
}

static void close_side(struct bzx_side *side) {
    struct directory_side *self = (struct directory_side *)side;
    blitzdb_iterator_destroy(self->iterator);
    bzx_byte_buffer_deinit(&self->names);
    bzx_byte_buffer_deinit(&self->scratch.bytes);
    (void)blitzdb_close(self->db); /* The database was only read. */
    free(self);
}

struct bzx_side *bzx_directory_side_open(const char *dir, struct bzx_choice choice,
                                         struct bzx_failure *failure) {
    struct directory_side *self = calloc(1, sizeof *self);
    if (self == NULL) {
        (void)bzx_fail_memory(failure);
        return NULL;
    }
    self->side = (struct bzx_side){scan, read_keys, read_keys, list_libraries, close_side, .masters = 1};
    self->pattern = choice.pattern;
    self->keyspace = choice.keyspace >= 0 ? (unsigned)choice.keyspace : 0;
    self->end = choice.keyspace >= 0 && choice.keyspace < BLITZDB_KEYSPACES_MAX ? self->keyspace + 1
                                                                                : BLITZDB_KEYSPACES_MAX;
    self->db = bzx_database_open(dir, BZX_DATABASE_READ, failure);
    if (self->db != NULL)
        return &self->side;
    free(self);
    return NULL;
}
