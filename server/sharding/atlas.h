/**
 * @file
 * @brief The atlas: which groups there are and whose each slot is, as one group knows it. Plain data.
 *
 * Every fact has one author. Only the owner of a slot raises its version, by giving it away, and only a group
 * itself issues a new edition of its members. So two atlases merge by taking what is newer, in any order.
 */
#ifndef BLITZDB_SERVER_ATLAS_H
#define BLITZDB_SERVER_ATLAS_H

#include "raft/consensus/raft_status.h"
#include "sharding/slot.h"

/** Forgotten groups count. The group whose atlas it is stands first. */
enum { BZS_GROUPS_MAX = 64, BZS_OWN_GROUP = 0 };

enum bzs_health { BZS_HEALTH_ONLINE, BZS_HEALTH_LOADING, BZS_HEALTH_FAILED };

/** A member is failed, and so is another group, after so many election timeouts without a word. */
enum { BZS_SILENT_TIMEOUTS = 3 };

struct bzs_atlas_member {
    uint64_t id;
    enum bzs_health health;
    char address[BZS_MEMBER_ADDRESS_SIZE];
};

struct bzs_atlas_group {
    uint64_t name; /**< the id that it had when it came; a recovery gives it another id, but no other name */
    uint64_t edition;
    uint64_t id;
    bool is_forgotten; /**< for good; it means nothing while the group has slots */
    bool is_silent;    /**< to the own group, which tells nobody */
    unsigned count;
    struct bzs_atlas_member members[BZS_MEMBERS_MAX]; /**< the leader first */
};

/** Slots from one to another, both included. */
struct bzs_slots {
    int first, last;
};

static inline bool bzs_slots_have(struct bzs_slots slots, int slot) {
    return slot >= slots.first && slot <= slots.last;
}

enum bzs_move_stage {
    BZS_MOVE_NONE,
    BZS_MOVE_LEAVING,
    BZS_MOVE_ARRIVING,
    BZS_MOVE_ARRIVED, /**< all keys are here, and stay until the partner has decided */
};

/** The one move that a group takes part in. */
struct bzs_move {
    enum bzs_move_stage stage;
    unsigned partner;
    struct bzs_slots slots;
    uint64_t attempt; /**< a serial of the group that they leave */
};

/** Zeroed, but for a count of 1, it is that of a group alone. */
struct bzs_atlas {
    uint64_t serial; /**< grows with every change */
    uint64_t cluster_id;
    uint64_t losses; /**< grows when slots go */
    bool has_strays; /**< keys in the slots of others, which have to be deleted */
    struct bzs_move move;
    unsigned count;
    uint8_t owners[BZS_SLOTS];
    uint32_t versions[BZS_SLOTS];
    struct bzs_atlas_group groups[BZS_GROUPS_MAX];
};

void bzs_atlas_copy(struct bzs_atlas *atlas, const struct bzs_atlas *from);

/** The index of a group; -1 if there is none of this name. */
int bzs_atlas_find(const struct bzs_atlas *atlas, uint64_t name);
/** The listed group with a member that clients reach as this address says; or -1. */
int bzs_atlas_find_address(const struct bzs_atlas *atlas, const char *address);

/** Whether a group is part of the cluster. */
bool bzs_atlas_lists(const struct bzs_atlas *atlas, unsigned group);
bool bzs_atlas_has_slots(const struct bzs_atlas *atlas, unsigned group);
bool bzs_atlas_owns(const struct bzs_atlas *atlas, unsigned group, struct bzs_slots slots);
/** The last of the slots that have the same owner from this one on. */
int bzs_atlas_run_end(const struct bzs_atlas *atlas, int first);

/** Whether a group bears the name of a known one, and was recovered at another place: it may be a copy. */
bool bzs_atlas_doubts(const struct bzs_atlas *atlas, const struct bzs_atlas_group *group);

/** Takes the members of the own group from a view; true if they differ. */
bool bzs_atlas_describe(struct bzs_atlas *atlas, const struct bzs_group_view *view, int64_t election_ms);

/** Gives own slots away. */
void bzs_atlas_give(struct bzs_atlas *atlas, struct bzs_slots slots, unsigned group);

/** Takes what is newer in another one, but for groups that find no room; true if there was something. */
bool bzs_atlas_merge(struct bzs_atlas *atlas, const struct bzs_atlas *other);

#endif
