/** Sets, removes and lists the aliases of indexes. */
#include "api/db_index_alias.h"

#include <blitzdb/alias.h>
#include <blitzdb/format.h>

#include "api/db_keyspace.h"
#include "base/alloc.h"
#include "index/alias.h"
#include "index/index.h"
#include "write/txn_log.h"

static blitzdb_status store_alias(const blitzdb *db, struct bzd_slice key, const char *alias,
                                  const char *index, uint64_t *position_out) {
    const size_t alias_size = strlen(alias) + 1, index_size = strlen(index) + 1;
    char *value = bzd_alloc_zeroed(&db->core->env, 1 + alias_size + index_size);
    if (value == NULL)
        return BLITZDB_NO_MEMORY;
    memcpy(value + 1, alias, alias_size);
    memcpy(value + 1 + alias_size, index, index_size);
    const struct bzd_record record = {
        .type = BZD_RECORD_ATTACH, .key = key, .value = {value, 1 + alias_size + index_size}};
    const blitzdb_status status = bzd_attach(db, &record, position_out);
    bzd_free(&db->core->env, value);
    return status;
}

static blitzdb_status set_locked(const blitzdb *db, const char *alias, const char *index, uint32_t flags,
                                 uint64_t *position_out) {
    uint8_t buffer[BZD_INDEX_ALIAS_KEY_SIZE];
    struct bzd_index_alias old;
    const struct bzd_record removal = {.type = BZD_RECORD_ATTACH,
                                       .key = bzd_index_alias_key(db, alias, buffer)};
    const struct bzd_attachment *found = bzd_attachment_find(&db->core->store.attachments, removal.key);
    const bool is_alias = found != NULL && bzd_index_alias_decode(&found->record, &old);
    const struct bzd_indexes *all = bzd_indexes_of(db->core);
    if (index == NULL)
        return is_alias ? bzd_attach(db, &removal, position_out) : BLITZDB_NOT_FOUND;
    if (all == NULL || bzd_index_find(all->first, db, index) == NULL)
        return BLITZDB_NOT_FOUND;
    if (found != NULL && (!is_alias || flags == 0))
        return BLITZDB_CONDITION_FAILED;
    return store_alias(db, removal.key, alias, index, position_out);
}

blitzdb_status blitzdb_alias_set(blitzdb *db, const char *alias, const char *index, uint32_t flags) {
    const bool is_valid = alias != NULL && strlen(alias) - 1 < BZD_INDEX_ALIAS_SIZE_MAX &&
                          (flags & ~(uint32_t)BLITZDB_INDEX_REPLACE) == 0;
    uint64_t position = 0;
    blitzdb_status status = is_valid ? bzd_enter(db) : BLITZDB_INVALID;
    if (status == BLITZDB_OK)
        status = bzd_lock_all(db);
    if (status != BLITZDB_OK)
        return status;
    status = set_locked(db, alias, index, flags, &position);
    return bzd_unlock_all(db, status, position);
}

static bool is_alias_in(const blitzdb *db, const struct bzd_attachment *attachment,
                        struct bzd_index_alias *alias_out) {
    return bzd_index_alias_decode(&attachment->record, alias_out) &&
           alias_out->keyspace == bzd_store_keyspace(&db->core->store, db->keyspace);
}

/** Returns true if an attachment is the declaration of the index or one of its aliases. */
static bool belongs_to(const blitzdb *db, const struct bzd_attachment *attachment,
                       const struct bzd_declaration *declaration) {
    struct bzd_index_alias alias;
    return is_alias_in(db, attachment, &alias)
               ? strcmp(alias.index, declaration->index.name) == 0
               : bzd_slice_equal(attachment->record.key, declaration->record.key);
}

blitzdb_status bzd_index_detach(const blitzdb *db, const struct bzd_declaration *declaration,
                                uint64_t *position_out) {
    struct bzd_attachments *all = &db->core->store.attachments;
    size_t size = 0;
    uint32_t count = 0;
    uint8_t *to = NULL;
    for (const struct bzd_attachment *at = all->first; at != NULL; at = at->next)
        if (belongs_to(db, at, declaration)) {
            size += bzd_record_size(&(struct bzd_record){.type = BZD_RECORD_ATTACH, .key = at->record.key});
            count++;
        }
    blitzdb_status status = bzd_txn_log_need_format(db, bzd_record_format(BZD_RECORD_ATTACH));
    if (status == BLITZDB_OK && db->core->logging)
        status = bzd_txn_log_append_begin(db, size, count, 0, &to);
    if (status != BLITZDB_OK)
        return status;
    for (struct bzd_attachment *at = all->first, *next; at != NULL; at = next) {
        next = at->next;
        if (!belongs_to(db, at, declaration))
            continue;
        at->record = (struct bzd_record){.type = BZD_RECORD_ATTACH, .key = at->record.key};
        if (to != NULL)
            to = bzd_record_encode(to, &at->record);
        bzd_attachment_put(&db->core->env, all, at);
    }
    if (to != NULL)
        bzd_txn_log_append_end(db, size, count, position_out);
    return BLITZDB_OK;
}

blitzdb_status blitzdb_alias_list(blitzdb *db, blitzdb_alias_fn fn, void *user) {
    struct bzd_index_alias alias;
    blitzdb_status status = fn != NULL ? bzd_enter(db) : BLITZDB_INVALID;
    if (status != BLITZDB_OK)
        return status;
    bzd_attachments_lock(db);
    for (const struct bzd_attachment *at = db->core->store.attachments.first; at != NULL; at = at->next)
        if (is_alias_in(db, at, &alias))
            fn(user, db->keyspace, alias.name, alias.index);
    bzd_attachments_unlock(db);
    return BLITZDB_OK;
}
