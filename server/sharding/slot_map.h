/**
 * @file
 * @brief The atlas: which groups there are and whose each slot is, as one group knows it. Plain data.
 *
 * Every fact has one author. Only the owner of a slot raises its version, by giving it away, and only a group
 * itself issues a new edition of its members. So two atlases merge by taking what is newer, in any order.
 */
#ifndef BLITZDB_SERVER_SLOT_MAP_H
#define BLITZDB_SERVER_SLOT_MAP_H

#include "raft/consensus/raft_status.h"
#include "sharding/slot.h"

/** Forgotten groups count. The group whose atlas it is stands first. */
enum { BZS_SHARDS_MAX = 64, BZS_OWN_SHARD = 0 };

enum bzs_health { BZS_HEALTH_ONLINE, BZS_HEALTH_LOADING, BZS_HEALTH_FAILED };

/** A member is failed, and so is another group, after so many election timeouts without a word. */
enum { BZS_FAILURE_TIMEOUTS = 3 };

struct bzs_shard_node {
    uint64_t id;
    enum bzs_health health;
    char address[BZS_MEMBER_ADDRESS_SIZE];
};

struct bzs_shard {
    uint64_t name; /**< the id that it had when it came; a recovery gives it another id, but no other name */
    uint64_t members_version;
    uint64_t id;
    bool is_forgotten; /**< for good; it means nothing while the group has slots */
    bool is_failed;    /**< to the own group, which tells nobody */
    unsigned count;
    struct bzs_shard_node members[BZS_MEMBERS_MAX]; /**< the leader first */
};

/** Slots from one to another, both included. */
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
    BZS_MIGRATION_PREPARED, /**< all keys are here, and stay until the partner has decided */
};

/** The one move that a group takes part in. */
struct bzs_migration {
    enum bzs_migration_stage stage;
    unsigned peer;
    struct bzs_slot_range slots;
    uint64_t attempt; /**< a serial of the group that they leave */
};

/** Zeroed, but for a count of 1, it is that of a group alone. */
struct bzs_slot_map {
    uint64_t serial; /**< grows with every change */
    uint64_t cluster_id;
    uint64_t loss_count; /**< grows when slots go */
    bool has_orphans;    /**< keys in the slots of others, which have to be deleted */
    struct bzs_migration migration;
    unsigned count;
    uint8_t owners[BZS_SLOTS];
    uint32_t versions[BZS_SLOTS];
    struct bzs_shard shards[BZS_SHARDS_MAX];
};

void bzs_slot_map_copy(struct bzs_slot_map *map, const struct bzs_slot_map *from);

/** The index of a group; -1 if there is none of this name. */
int bzs_slot_map_find(const struct bzs_slot_map *map, uint64_t name);
/** The listed group with a member that clients reach as this address says; or -1. */
int bzs_slot_map_find_address(const struct bzs_slot_map *map, const char *address);

/** Whether a group is part of the cluster. */
bool bzs_slot_map_is_active(const struct bzs_slot_map *map, unsigned shard);
bool bzs_slot_map_has_slots(const struct bzs_slot_map *map, unsigned shard);
bool bzs_slot_map_owns(const struct bzs_slot_map *map, unsigned shard, struct bzs_slot_range slots);
/** The last of the slots that have the same owner from this one on. */
int bzs_slot_map_range_end(const struct bzs_slot_map *map, int first);

/** Whether a group bears the name of a known one, and was recovered at another place: it may be a copy. */
bool bzs_slot_map_is_suspect(const struct bzs_slot_map *map, const struct bzs_shard *shard);

/** Takes the members of the own group from a view; true if they differ. */
bool bzs_slot_map_update_members(struct bzs_slot_map *map, const struct bzs_group_view *view,
                                 int64_t election_ms);

/** Gives own slots away. */
void bzs_slot_map_assign(struct bzs_slot_map *map, struct bzs_slot_range slots, unsigned shard);

/** Takes what is newer in another one, but for groups that find no room; true if there was something. */
bool bzs_slot_map_merge(struct bzs_slot_map *map, const struct bzs_slot_map *other);

#endif
