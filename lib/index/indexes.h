/**
 * @file
 * @brief The indexes of a database: how they come and go.
 *
 * Every shard is locked for writing, or no other thread uses the database.
 */
#ifndef BZD_INDEXES_H
#define BZD_INDEXES_H

#include "index/index.h"

/** Makes and builds those that the attachments declare. NO_MEMORY. */
blitzdb_status bzd_indexes_open(struct bzd_core *core);
void bzd_indexes_close(struct bzd_core *core);

/** Adds a hidden one, which owns the declaration. NULL: no memory, and that is freed. */
struct bzd_index *bzd_indexes_add(struct bzd_core *core, struct bzd_declaration *declaration);
/** Declares a hidden one in the place of the one with its name. */
void bzd_indexes_declare(struct bzd_index *index);
/** Drops one; it is freed with its last user. */
void bzd_indexes_drop(struct bzd_index *index);
/** Drops the one that an attachment has declared; with NULL, all declared ones. */
void bzd_indexes_forget(struct bzd_core *core, const struct bzd_slice *name);
/** Follows an ATTACH record that comes from elsewhere. NO_MEMORY. */
blitzdb_status bzd_indexes_attach(struct bzd_core *core, const struct bzd_record *record);
/** Lets queries wait until the shards are given back: the keyspace map is about to change. */
void bzd_indexes_hold_up(struct bzd_core *core);

#endif
