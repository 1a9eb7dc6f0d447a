/**
 * @file
 * @brief The slot map: one shard's knowledge of which shards exist and which of them owns each slot. A shard
 * is one Raft group. This module is plain data, without locks or I/O.
 *
 * Each part of the map is changed by only one shard. Only the owner of a slot raises the slot's version, when
 * it hands the slot to another shard, and only a shard itself raises the version of its member list. Two maps
 * are therefore merged by taking the higher version of each part, and the order of merges does not matter.
 */
#ifndef BLITZDB_SERVER_SLOT_MAP_H
#define BLITZDB_SERVER_SLOT_MAP_H

#include "raft/consensus/raft_status.h"
#include "sharding/slot.h"

/**
 * BZS_SHARDS_MAX includes the shards that CLUSTER FORGET has removed. In each map, the shard that holds the
 * map has index 0.
 */
enum { BZS_SHARDS_MAX = 64, BZS_OWN_SHARD = 0 };

enum bzs_health { BZS_HEALTH_ONLINE, BZS_HEALTH_LOADING, BZS_HEALTH_FAILED };

/** A member or another shard is marked as failed after this many election timeouts without a message. */
enum { BZS_FAILURE_TIMEOUTS = 3 };

struct bzs_shard_node {
    uint64_t id;
    enum bzs_health health;
    char address[BZS_MEMBER_ADDRESS_SIZE];
};

struct bzs_shard {
    /** The Raft group's id when the shard joined. A disaster recovery changes `id`, but not this name. */
    uint64_t name;
    uint64_t members_version;
    uint64_t id;
    /** CLUSTER FORGET sets this flag, and nothing clears it. It has no effect while the shard owns slots. */
    bool is_forgotten;
    /**
     * No recent message has come from this shard. Each shard decides this for itself; a merge does not copy
     * it.
     */
    bool is_failed;
    unsigned count;
    struct bzs_shard_node members[BZS_MEMBERS_MAX]; /**< The leader is first. */
};

/** A range of slots that includes both ends. */
struct bzs_slot_range {
    int first, last;
};

static inline bool bzs_slot_range_contains(struct bzs_slot_range slots, int slot) {
    return slot >= slots.first && slot <= slots.last;
}

enum bzs_migration_stage {
    BZS_MIGRATION_NONE,
    BZS_MIGRATION_MIGRATING,
    BZS_MIGRATION_IMPORTING,
    /** The target has all keys, and keeps them until it learns the source's decision. */
    BZS_MIGRATION_PREPARED,
};

/** The slot migration that a shard takes part in. There is at most one at a time; see migration.h. */
struct bzs_migration {
    enum bzs_migration_stage stage;
    unsigned peer;
    struct bzs_slot_range slots;
    uint64_t attempt; /**< Identifies the attempt. It is a serial of the source's slot map. */
};

/** A map that is zeroed except for a `count` of 1 describes a Raft group that is in no cluster. */
struct bzs_slot_map {
    uint64_t serial; /**< Increases with every change. */
    uint64_t cluster_id;
    uint64_t loss_count; /**< Increases whenever this shard loses a slot. */
    /** There may be orphaned keys: keys in slots of other shards, which must be deleted. */
    bool has_orphans;
    struct bzs_migration migration;
    unsigned count;
    uint8_t owners[BZS_SLOTS];
    uint32_t versions[BZS_SLOTS];
    struct bzs_shard shards[BZS_SHARDS_MAX];
};

void bzs_slot_map_copy(struct bzs_slot_map *map, const struct bzs_slot_map *from);

/** Returns the index of the shard with this name, or -1. */
int bzs_slot_map_find(const struct bzs_slot_map *map, uint64_t name);
/** Returns the index of the active shard that has a member with this client address, or -1. */
int bzs_slot_map_find_address(const struct bzs_slot_map *map, const char *address);

/** Returns true if a shard is part of the cluster: it is not forgotten, or it still owns slots. */
bool bzs_slot_map_is_active(const struct bzs_slot_map *map, unsigned shard);
/** Returns true if another shard is part of the cluster. */
bool bzs_slot_map_is_sharded(const struct bzs_slot_map *map);
bool bzs_slot_map_has_slots(const struct bzs_slot_map *map, unsigned shard);
bool bzs_slot_map_owns(const struct bzs_slot_map *map, unsigned shard, struct bzs_slot_range slots);
/** Returns true if another shard owns the slot. The signature is that of a filter for ::bzs_slot_scan. */
bool bzs_slot_map_is_foreign(const void *map, int slot);
/** Returns the last slot of the range that starts at `first` and has a single owner. */
int bzs_slot_map_range_end(const struct bzs_slot_map *map, int first);

/**
 * Returns true if a shard has the name of a known shard, but has another Raft group id and an unknown leader
 * address. It may have been recovered from a copy of a shard that is still running.
 */
bool bzs_slot_map_is_suspect(const struct bzs_slot_map *map, const struct bzs_shard *shard);

/** Copies the members of this shard from its Raft group. Returns true if they have changed. */
bool bzs_slot_map_update_members(struct bzs_slot_map *map, const struct bzs_group_view *view,
                                 int64_t election_ms);

/** Assigns slots of this shard to a shard, and raises their versions. */
void bzs_slot_map_assign(struct bzs_slot_map *map, struct bzs_slot_range slots, unsigned shard);

/**
 * Merges the newer parts of another map, ignoring shards beyond ::BZS_SHARDS_MAX. Returns true if the map has
 * changed.
 */
bool bzs_slot_map_merge(struct bzs_slot_map *map, const struct bzs_slot_map *other);

#endif
