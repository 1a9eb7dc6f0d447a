/**
 * @file
 * @brief The member directory: what this member and the others have announced (announcement.h).
 *
 * A member sends its announcement to all members of all shards once per election timeout. It also begins each
 * link with a *greeting*, which has every announcement that it knows. A follower therefore knows the leader's
 * endpoint before it knows the leader, also after a restart. What a member says about another one only fills
 * a gap. Version 0.1.1 ignores announcements and sends none, so its endpoint is its member address.
 *
 * Any thread may call these functions. No other lock is taken under the directory's mutex.
 */
#ifndef BLITZDB_SERVER_DIRECTORY_H
#define BLITZDB_SERVER_DIRECTORY_H

#include "raft/consensus/raft_status.h"
#include "sharding/announcement.h"

struct bzs_directory;

/** Writes a text that is equal on members with the same ACL users, or an empty one if they cannot differ. */
typedef void bzs_users_describer(void *user, char text_out[BZS_ANNOUNCED_VALUE_SIZE]);

/** Creates a directory with this member's announcement. Returns NULL if memory ran out. */
struct bzs_directory *bzs_directory_create(struct bzs_config *config, bzs_users_describer *describe_users,
                                           void *user);
/** NULL is allowed. */
void bzs_directory_destroy(struct bzs_directory *directory);

/** Renews this member's announcement from its settings, and appends it to a message. */
void bzs_directory_announce(struct bzs_directory *directory, struct bzs_reply *message);

/** Appends the greeting to a message. */
void bzs_directory_greet(struct bzs_directory *directory, struct bzs_reply *message);

/** Stores the announcements of a message. Returns true if one of them is of a member that was unknown. */
bool bzs_directory_receive(struct bzs_directory *directory, const char *from, struct bzs_slice message);

/** Gets the endpoint of the member that has this complete address. `directory` may be NULL. */
void bzs_directory_endpoint(struct bzs_directory *directory, const char *address, bool speaks_tls,
                            struct bzs_endpoint *endpoint_out);

/**
 * Returns true if this server has started so recently that the announcement of a member may still be on its
 * way. `directory` may be NULL.
 */
bool bzs_directory_awaits(struct bzs_directory *directory, const char *address);

/** A setting on which the members of a Raft group disagree. */
struct bzs_difference {
    char name[BZS_ANNOUNCED_NAME_SIZE];
    unsigned count;
    struct {
        const char *address; /**< It points into the view. */
        char value[BZS_ANNOUNCED_VALUE_SIZE];
    } members[BZS_MEMBERS_MAX];
};

/**
 * Finds the next setting that differs among the members that were heard recently. `cursor` is 0 before the
 * first call. Returns false if there is none.
 */
bool bzs_directory_next_difference(struct bzs_directory *directory, const struct bzs_group_view *view,
                                   unsigned *cursor, struct bzs_difference *difference_out);

#endif
