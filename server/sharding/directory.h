/**
 * @file
 * @brief The member directory: what this member and the others have announced (announcement.h).
 *
 * A member sends its announcement to all members of all shards once per election timeout. It also begins each
 * connection to another member with a *greeting*, which holds every announcement that it knows. A follower
 * therefore knows the leader's endpoint before it learns which member leads, even after a restart. An
 * announcement that is relayed by another member is stored only if none is known for that address. Version
 * 0.1.1 ignores announcements and sends none, so its endpoint is its member address.
 *
 * Any thread may call these functions. No other lock is taken under the directory's mutex.
 */
#ifndef BLITZDB_SERVER_DIRECTORY_H
#define BLITZDB_SERVER_DIRECTORY_H

#include "raft/consensus/raft_status.h"
#include "sharding/announcement.h"

struct bzs_directory;

/**
 * Writes a fingerprint that is equal on members with the same ACL users. It writes an empty text if the
 * members' users cannot differ.
 */
typedef void bzs_users_describer(void *user, char text_out[BZS_ANNOUNCED_VALUE_SIZE]);

/** Creates a directory with this member's announcement. Returns NULL if memory ran out. */
struct bzs_directory *bzs_directory_create(struct bzs_config *config, bzs_users_describer *describe_users,
                                           void *user);
/** Frees a directory, which may be NULL. */
void bzs_directory_destroy(struct bzs_directory *directory);

/** Renews this member's announcement from its settings, and appends it to a message. */
void bzs_directory_announce(struct bzs_directory *directory, struct bzs_reply *message);

/** Appends the greeting to a message. */
void bzs_directory_greet(struct bzs_directory *directory, struct bzs_reply *message);

/**
 * Stores the announcements of a message. Returns true if one of them describes a member that was not known
 * yet.
 */
bool bzs_directory_receive(struct bzs_directory *directory, const char *from, struct bzs_slice message);

/** Gets the endpoint of the member that has this complete address. `directory` may be NULL. */
void bzs_directory_endpoint(struct bzs_directory *directory, const char *address, bool speaks_tls,
                            struct bzs_endpoint *endpoint_out);

/**
 * Returns true if the member at `address` has not announced itself yet, and this server has started so
 * recently that the announcement may still arrive. `directory` may be NULL.
 */
bool bzs_directory_awaits(struct bzs_directory *directory, const char *address);

/** A setting on which the members of a Raft group disagree. */
struct bzs_difference {
    char name[BZS_ANNOUNCED_NAME_SIZE];
    unsigned count;
    struct {
        const char *address; /**< Points into the ::bzs_group_view. */
        char value[BZS_ANNOUNCED_VALUE_SIZE];
    } members[BZS_MEMBERS_MAX];
};

/**
 * Finds the next setting that differs among the members that have sent an announcement recently. `cursor` is
 * 0 before the first call. Returns false if there is none.
 */
bool bzs_directory_next_difference(struct bzs_directory *directory, const struct bzs_group_view *view,
                                   unsigned *cursor, struct bzs_difference *difference_out);

#endif
