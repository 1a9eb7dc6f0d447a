/**
 * @file
 * @brief A member's own copy of the users of its Raft group, in the file `group/users` of its directory.
 *
 * A member that starts cannot know the group's users until it has caught up with a leader. Meanwhile it
 * checks logins against this copy, which is usually much more recent than its configuration. The copy grants
 * no access to data, so it may be lost or out of date.
 */
#ifndef BLITZDB_SERVER_SAVED_USERS_H
#define BLITZDB_SERVER_SAVED_USERS_H

#include "acl/access.h"
#include "telemetry/messages.h"

/** The state of the saved copy. Only one thread at a time may use it. */
struct bzs_saved_users {
    struct bzs_access *access;
    const struct bzs_messages *messages;
    char *path;
    bool is_stale; /**< The last write has failed, so the next one has to replace the file. */
};

/** Initializes the state for the file in `dir`. Returns false if memory ran out. */
bool bzs_saved_users_init(struct bzs_saved_users *copy, struct bzs_access *access, const char *dir,
                          const struct bzs_messages *messages);
void bzs_saved_users_deinit(struct bzs_saved_users *copy);

/**
 * Activates the users in the file, if the file exists. If it cannot be read, this function logs a warning and
 * returns false.
 */
bool bzs_saved_users_load(const struct bzs_saved_users *copy);

/**
 * Saves changes to the users that have been applied. `text` has the format that user_changes.h describes, and
 * `is_whole` says that it defines all users. A failure only causes a warning.
 */
void bzs_saved_users_record(struct bzs_saved_users *copy, struct bzs_slice text, bool is_whole);

#endif
