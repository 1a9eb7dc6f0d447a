/**
 * @file
 * @brief Loads and saves users in the `aclfile`, or in the `user` lines of the configuration.
 *
 * The configuration must not change during a call. A function that returns false has written the reason,
 * which never contains a password.
 */
#ifndef BLITZDB_SERVER_USER_FILE_H
#define BLITZDB_SERVER_USER_FILE_H

#include "acl/access.h"
#include "settings/config.h"

/**
 * Activates all configured users, or none on failure. It wipes the `user` lines from the configuration in
 * memory, so they can be loaded only once.
 */
bool bzs_user_file_load(struct bzs_access *access, struct bzs_config *config,
                        struct bzs_config_error *error_out);

/** Validates the configured users without activating them. */
bool bzs_user_file_check(struct bzs_config *config, struct bzs_config_error *error_out);

/**
 * Computes the slow password hashes that bzs_user_file_save() and bzs_user_file_rewrite() need. Call this
 * function before them, while holding no lock.
 */
void bzs_user_file_prepare(struct bzs_access *access);

/** Replaces the `aclfile` atomically. */
bool bzs_user_file_save(struct bzs_access *access, struct bzs_config *config,
                        struct bzs_config_error *error_out);

/** Calls bzs_config_rewrite(), and includes the users if they have changed and there is no `aclfile`. */
bool bzs_user_file_rewrite(struct bzs_access *access, struct bzs_config *config,
                           struct bzs_config_error *error_out);

#endif
