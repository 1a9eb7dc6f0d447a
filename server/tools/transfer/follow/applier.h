/**
 * @file
 * @brief The state that is shared by the modules which turn the data of a source into commands for the
 * target.
 */
#ifndef BLITZDB_TRANSFER_FOLLOW_APPLIER_H
#define BLITZDB_TRANSFER_FOLLOW_APPLIER_H

#include "aof_command.h"
#include "byte_buffer.h"
#include "follow/batch_writer.h"
#include "library_versions.h"
#include "replica/topology.h"

/** A shard number that means all masters of the source. */
#define BZX_ALL_SHARDS SIZE_MAX

enum { BZX_KNOWN_NAMES = 256, BZX_KNOWN_NAME_SIZE = 22 };

/** The state of applying a source's data. The first six fields are borrowed, and the others start zeroed. */
struct bzx_applier {
    struct bzx_deployment *deployment;
    const struct bzx_topology *topology;
    struct bzx_writer *writer;
    struct bzx_tally *tally;
    struct progress_line *line;
    struct bzx_failure *failure;

    blitzdb *left_out;           /**< the keys that are left out, or NULL if there have been none */
    struct bzs_replay *replay;   /**< runs cross-slot commands; NULL until the first one */
    struct bzs_replay *mirror;   /**< the lists of list_mirror.h, or NULL */
    blitzdb *mirrored_keys;      /**< a keyspace of `mirror` that names all mirrored lists, even empty ones */
    struct bzx_byte_buffer argv; /**< the arguments of a command that had to be changed */
    bool has_libraries;          /**< A function library has been loaded. */
    bool saw_migration;          /**< The source has moved slots, so the import has to start again. */
    /**
     * The libraries that full syncs have loaded. A FUNCTION command may change them, so it clears this set.
     */
    struct bzx_library_versions libraries;
    /** A direct-mapped cache of the action for each command name (stream_command.c). */
    struct bzx_known_name {
        char name[BZX_KNOWN_NAME_SIZE];
        uint8_t size, action;
    } names[BZX_KNOWN_NAMES];
};

/** Returns the group and the keyspace of the target to which a key belongs. */
static inline struct bzx_destination bzx_applier_destination(const struct bzx_applier *applier,
                                                             unsigned keyspace, struct bzs_slice key) {
    bool is_sharded = bzx_deployment_is_sharded(applier->deployment);
    return (struct bzx_destination){
        is_sharded ? bzx_deployment_group_of(applier->deployment, key.data, key.size) : 0, keyspace};
}

/** Returns true if a key belongs to this master of the source. */
static inline bool bzx_applier_is_of_shard(const struct bzx_applier *applier, size_t shard,
                                           struct bzs_slice key) {
    return shard == BZX_ALL_SHARDS || bzx_topology_count(applier->topology) == 1 ||
           bzx_topology_shard_of(applier->topology, key.data, key.size) == shard;
}

/** Deletes a key in the target. */
static inline bool bzx_applier_delete(struct bzx_applier *applier, unsigned keyspace, struct bzs_slice key) {
    const struct bzs_slice words[] = {{"UNLINK", 6}, key};
    return bzx_writer_add(applier->writer, bzx_applier_destination(applier, keyspace, key), words, 2);
}

#endif
