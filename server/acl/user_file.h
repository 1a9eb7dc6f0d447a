/**
 * @file
 * @brief Users in files: the `aclfile`, or the `user` lines of the configuration.
 *
 * The configuration must not change during a call. What answers false has written the reason, in which there
 * is never a password.
 */
#ifndef BLITZDB_SERVER_USER_FILE_H
#define BLITZDB_SERVER_USER_FILE_H

#include "acl/access.h"
#include "settings/config.h"

/** Puts the configured users in force, all or none. `user` lines are wiped, and so can be read once. */
bool bzs_user_file_load(struct bzs_access *access, struct bzs_config *config,
                        struct bzs_config_error *error_out);

/** Reads them, and puts nothing in force. */
bool bzs_user_file_check(struct bzs_config *config, struct bzs_config_error *error_out);

/** Does the slow part of the two below ahead of them, while the caller holds no lock. */
void bzs_user_file_prepare(struct bzs_access *access);

/** Replaces the `aclfile` in one step. */
bool bzs_user_file_save(struct bzs_access *access, struct bzs_config *config,
                        struct bzs_config_error *error_out);

/** Does bzs_config_rewrite(), with the users if they belong there and have changed. */
bool bzs_user_file_rewrite(struct bzs_access *access, struct bzs_config *config,
                           struct bzs_config_error *error_out);

#endif
