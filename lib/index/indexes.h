/**
 * @file
 * @brief Creates, declares and drops the indexes of a database.
 *
 * The caller has locked every shard for writing, or no other thread uses the database.
 */
#ifndef BZD_INDEXES_H
#define BZD_INDEXES_H

#include "index/index.h"

/** Creates and builds the indexes that the attachments declare. Can return NO_MEMORY. */
blitzdb_status bzd_indexes_open(struct bzd_core *core);
void bzd_indexes_close(struct bzd_core *core);

/** Checks that the stemmer knows a language, which may be NULL. Can return UNSUPPORTED or NO_MEMORY. It needs
 * no lock. */
blitzdb_status bzd_indexes_check_language(const struct bzd_core *core, const char *language);

/**
 * Adds an index that is hidden from queries until it is declared. The index takes ownership of the
 * declaration, which is freed after a failure. It can return NO_MEMORY. If a path or the filter does not
 * compile, it returns INVALID or UNSUPPORTED with the reason in `error`. `db` is passed to
 * bzd_index_decompress(), which may temporarily unlock the shards, and may return MEMORY_LIMIT.
 */
blitzdb_status bzd_indexes_add(struct bzd_core *core, const blitzdb *db, struct bzd_declaration *declaration,
                               struct bzd_index **index_out, blitzdb_error *error);
/** Declares a hidden index, which replaces any index of the same name. */
void bzd_indexes_declare(struct bzd_index *index);
/** Drops an index. It is freed after its last user has finished. */
void bzd_indexes_drop(struct bzd_index *index);
/** Drops the index that the attachment `name` has declared, or all declared indexes if `name` is NULL. */
void bzd_indexes_drop_declared(struct bzd_core *core, const struct bzd_slice *name);
/** Applies a replicated ATTACH record to the indexes. Can return NO_MEMORY. */
blitzdb_status bzd_indexes_attach(struct bzd_core *core, const struct bzd_record *record);
/** Makes new queries wait until the shards are unlocked, because the keyspace map is about to change. */
void bzd_indexes_block_queries(struct bzd_core *core);

#endif
