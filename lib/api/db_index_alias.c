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

blitzdb_status bzd_index_alias_remove_all(const blitzdb *db, const char *index, uint64_t *position_out) {
    blitzdb_status status = BLITZDB_OK;
    for (const struct bzd_attachment *at = db->core->store.attachments.first, *next;
         at != NULL && status == BLITZDB_OK; at = next) {
        const struct bzd_record removal = {.type = BZD_RECORD_ATTACH, .key = at->record.key};
        struct bzd_index_alias alias;
        next = at->next;
        if (is_alias_in(db, at, &alias) && strcmp(alias.index, index) == 0)
            status = bzd_attach(db, &removal, position_out);
    }
    return status;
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
