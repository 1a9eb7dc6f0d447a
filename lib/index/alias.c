#include "index/alias.h"

#include "base/alloc.h"
#include "index/declaration.h"
#include "write/section.h"

/**
 * Between resolving an alias and using its index, another thread may point the alias elsewhere and drop that
 * index. The lookup is therefore tried this many times.
 */
enum { ATTEMPTS = 3 };

bool bzd_index_alias_decode(const struct bzd_record *record, struct bzd_index_alias *alias_out) {
    const char *value = record->value.data;
    const size_t size = record->value.size;
    if (!bzd_declaration_has_name(record->key) || size < 3 || value[0] != '\0' || value[size - 1] != '\0')
        return false;
    const size_t stem_size = sizeof BZD_DECLARATION_STEM - 1;
    struct bzd_cursor key = bzd_cursor_over(
        bzd_slice_of((const char *)record->key.data + stem_size, record->key.size - stem_size));
    const uint64_t keyspace = bzd_cursor_varint(&key) - 'a';
    *alias_out = (struct bzd_index_alias){(unsigned)keyspace, value + 1, value + 2 + strlen(value + 1)};
    return !key.failed && keyspace < BLITZDB_KEYSPACES_MAX && alias_out->index < value + size;
}

struct bzd_slice bzd_index_alias_key(const blitzdb *db, const char *alias,
                                     uint8_t buffer[BZD_INDEX_ALIAS_KEY_SIZE]) {
    const size_t stem_size = sizeof BZD_DECLARATION_STEM - 1, size = strlen(alias);
    if (size > BZD_INDEX_ALIAS_SIZE_MAX)
        return bzd_slice_of(buffer, 0);
    memcpy(buffer, BZD_DECLARATION_STEM, stem_size);
    uint8_t *at =
        bzd_put_varint(buffer + stem_size, 'a' + bzd_store_keyspace(&db->core->store, db->keyspace));
    memcpy(at, alias, size + 1);
    return bzd_slice_of(buffer, (size_t)(at - buffer) + size);
}

static bool needs_lock(const blitzdb *db) {
    const struct bzd_shard_set none = {0};
    return db->section == NULL || memcmp(&db->section->shards, &none, sizeof none) == 0;
}

void bzd_attachments_lock(const blitzdb *db) {
    if (needs_lock(db))
        bzd_rwlock_read_acquire(&db->core->store.shards->lock);
}

void bzd_attachments_unlock(const blitzdb *db) {
    if (needs_lock(db))
        bzd_rwlock_read_release(&db->core->store.shards->lock);
}

/** Returns an allocated copy of the name of the index that the alias `name` refers to, or NOT_FOUND. */
static blitzdb_status resolve(const blitzdb *db, const char *name, char **index_out) {
    uint8_t key[BZD_INDEX_ALIAS_KEY_SIZE];
    struct bzd_index_alias alias;
    blitzdb_status status = BLITZDB_NOT_FOUND;
    bzd_attachments_lock(db);
    const struct bzd_attachment *found =
        bzd_attachment_find(&db->core->store.attachments, bzd_index_alias_key(db, name, key));
    if (found != NULL && bzd_index_alias_decode(&found->record, &alias)) {
        const size_t size = strlen(alias.index) + 1;
        *index_out = bzd_alloc(&db->core->env, size);
        status = *index_out != NULL ? BLITZDB_OK : BLITZDB_NO_MEMORY;
        if (status == BLITZDB_OK)
            memcpy(*index_out, alias.index, size);
    }
    bzd_attachments_unlock(db);
    return status;
}

blitzdb_status bzd_index_alias_follow(const blitzdb *db, const char *name, bzd_index_alias_use_fn use,
                                      void *user) {
    blitzdb_status status = use(user, db, name);
    for (int i = 0; status == BLITZDB_NOT_FOUND && name != NULL && i < ATTEMPTS; i++) {
        char *index;
        status = resolve(db, name, &index);
        if (status != BLITZDB_OK)
            return status;
        status = use(user, db, index);
        bzd_free(&db->core->env, index);
    }
    return status;
}
