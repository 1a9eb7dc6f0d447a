/**
 * Creates, drops and describes indexes. The declaration is stored last, so a failed creation leaves no trace.
 */
#include <blitzdb/format.h>

#include "api/db_index_alias.h"
#include "api/db_keyspace.h"
#include "base/error.h"
#include "base/struct_size.h"
#include "index/alias.h"
#include "index/build.h"
#include "index/indexes.h"
#include "write/admit.h"
#include "write/section.h"
#include "write/txn_log.h"

/** Checks that the name is free, or may be replaced. The caller has locked every shard. */
static blitzdb_status check_name(struct bzd_core *core, const struct bzd_declaration *declaration,
                                 uint32_t flags) {
    bool is_taken = bzd_attachment_find(&core->store.attachments, declaration->record.key) != NULL;
    return is_taken && (flags & BLITZDB_INDEX_REPLACE) == 0 ? BLITZDB_CONDITION_FAILED : BLITZDB_OK;
}

/** Adds an index that queries do not see yet. The caller has locked every shard. */
static blitzdb_status add_hidden(const blitzdb *db, const blitzdb_index *given, struct bzd_index **index_out,
                                 blitzdb_error *error) {
    struct bzd_core *core = db->core;
    struct bzd_declaration *declaration;
    unsigned keyspace = bzd_store_keyspace(&core->store, db->keyspace);
    blitzdb_status status = bzd_declaration_copy(&core->env, given, keyspace, &declaration);
    if (status != BLITZDB_OK)
        return status;
    status = check_name(core, declaration, given->flags);
    if (status == BLITZDB_OK)
        return bzd_indexes_add(core, db, declaration, index_out, error);
    bzd_free(&core->env, declaration);
    return status;
}

/**
 * Builds an index that is not yet declared. The caller holds every shard lock. Outside a section, this
 * unlocks the shards during the build, and locks them again before it returns.
 */
static blitzdb_status build(const blitzdb *db, struct bzd_index *index, blitzdb_error *error) {
    blitzdb_status status = BLITZDB_OK;
    if (db->section == NULL)
        bzd_store_write_release_all(&db->core->store);
    for (bool is_built = false; !is_built && status == BLITZDB_OK;) {
        bzd_index_lock(index->all);
        is_built = bzd_index_is_built(index);
        status = is_built ? BLITZDB_OK : bzd_build_step(index, db->section != NULL, error);
        bzd_index_unlock(index->all);
        if (status == BLITZDB_OK)
            status = bzd_admit(db, 1); /* This enforces the memory limit. */
    }
    if (db->section == NULL)
        bzd_store_write_acquire_all(&db->core->store);
    return status == BLITZDB_OK && !bzd_index_is_built(index) ? BLITZDB_NO_MEMORY : status;
}

static blitzdb_status create(const blitzdb *db, const blitzdb_index *given, blitzdb_error *error) {
    struct bzd_index *index = NULL;
    uint64_t position = 0;
    blitzdb_status status = bzd_lock_all(db);
    if (status != BLITZDB_OK)
        return status;
    status = add_hidden(db, given, &index, error);
    if (status == BLITZDB_OK &&
        (given->flags & (BLITZDB_INDEX_BACKGROUND | BLITZDB_INDEX_SKIP_EXISTING)) == 0)
        status = build(db, index, error);
    if (status == BLITZDB_OK)
        status = check_name(db->core, index->declaration, given->flags);
    if (status == BLITZDB_OK)
        status = bzd_attach(db, &index->declaration->record, &position);
    if (status == BLITZDB_OK)
        bzd_indexes_declare(index);
    else if (index != NULL)
        bzd_indexes_drop(index);
    if (status == BLITZDB_CONDITION_FAILED)
        (void)bzd_error_set(error, status, 0, "there is an index '%.64s' already", given->name);
    if (status == BLITZDB_FORMAT_LIMIT)
        (void)bzd_error_set(
            error, status, 0,
            "this index needs log format 7, so every member of the group must run 0.1.2 or later");
    return bzd_unlock_all(db, status, position);
}

static blitzdb_status check_language(const blitzdb *db, const char *language, blitzdb_error *error) {
    blitzdb_status status = bzd_indexes_check_language(db->core, language);
    if (status != BLITZDB_UNSUPPORTED)
        return status;
    return bzd_error_set(error, status, 0,
                         db->core->stem != NULL
                             ? "the stemmer does not know the language '%.64s'"
                             : "the language '%.64s' needs a stemmer in blitzdb_options.stem",
                         language);
}

blitzdb_status blitzdb_index_create(blitzdb *db, const blitzdb_index *index, blitzdb_error *error) {
    blitzdb_index given = BLITZDB_INDEX_INIT;
    bzd_error_clear(error);
    blitzdb_status status = index != NULL ? bzd_enter(db) : BLITZDB_INVALID;
    if (status != BLITZDB_OK)
        return bzd_error_complete(error, status);
    if (!bzd_struct_copy(&given, index, sizeof given))
        return bzd_error_struct_size(error, "blitzdb_index", index->struct_size, sizeof given);
    status = bzd_declaration_check(&given, error);
    if (status == BLITZDB_OK)
        status = check_language(db, given.language, error);
    return bzd_error_complete(error, status == BLITZDB_OK ? create(db, &given, error) : status);
}

blitzdb_status blitzdb_index_drop(blitzdb *db, const char *name) {
    blitzdb_status status = name != NULL ? bzd_enter(db) : BLITZDB_INVALID;
    if (status == BLITZDB_OK)
        status = bzd_lock_all(db);
    if (status != BLITZDB_OK)
        return status;
    struct bzd_indexes *all = bzd_indexes_of(db->core);
    struct bzd_index *index = all != NULL ? bzd_index_find(all->first, db, name) : NULL;
    if (index == NULL)
        return bzd_unlock_all(db, BLITZDB_NOT_FOUND, 0);
    uint64_t position = 0;
    status = bzd_index_detach(db, index->declaration, &position);
    if (status == BLITZDB_OK)
        bzd_indexes_drop(index);
    status = bzd_unlock_all(db, status, position);
    if (db->section == NULL)
        bzd_core_free_detached(db->core);
    return status;
}

static blitzdb_index_info info_of(const struct bzd_index *index) {
    blitzdb_index_info info = {.index = &index->declaration->index,
                               .keys = bzd_pairs_count(index->trees[index->field_count]),
                               .entries = index->text.posting_count,
                               .memory_bytes = index->memory.bytes + index->text.memory.bytes,
                               .percent = index->built_shards * 100 / index->all->core->store.shard_count};
    for (unsigned i = 0; i < index->field_count; i++) {
        uint64_t count = bzd_pairs_count(index->trees[i]);
        info.entries += index->fields[i].is_sorted ? count : 0;
        info.keys += i == index->key_list_field ? count : 0;
    }
    return info;
}

struct description {
    blitzdb_index_fn fn;
    void *user;
};

static blitzdb_status describe_named(void *user, const blitzdb *db, const char *name) {
    const struct description *description = user;
    struct bzd_indexes *all = bzd_indexes_of(db->core);
    blitzdb_status status = name != NULL ? BLITZDB_NOT_FOUND : BLITZDB_OK;
    if (all == NULL)
        return status;
    bzd_index_lock_for(all, db);
    for (struct bzd_index *index = bzd_index_find(all->first, db, name); index != NULL;
         index = name == NULL ? bzd_index_find(index->next, db, NULL) : NULL) {
        uint64_t failures[BLITZDB_INDEX_FIELDS_MAX];
        blitzdb_index_info info = info_of(index);
        info.failures = memcpy(failures, index->failures, sizeof failures);
        index->users++;
        bzd_index_unlock(all);
        description->fn(description->user, &info);
        bzd_index_lock(all);
        index->users--;
        status = BLITZDB_OK;
    }
    bzd_index_unlock(all);
    return status;
}

blitzdb_status blitzdb_index_describe(blitzdb *db, const char *name, blitzdb_index_fn fn, void *user) {
    blitzdb_status status = fn != NULL ? bzd_enter(db) : BLITZDB_INVALID;
    return status == BLITZDB_OK
               ? bzd_index_alias_follow(db, name, describe_named, &(struct description){fn, user})
               : status;
}
