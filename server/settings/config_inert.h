/**
 * @file
 * @brief The settings of Redis and Valkey that have no effect in this server. Files may contain them, CONFIG
 * GET shows their defaults, and the log lists those that were set.
 *
 * Most concern mechanisms that do not exist here, such as Redis's replication protocol, its cluster bus and
 * defragmentation. Some would change what is allowed or who is trusted, such as `tls-cluster`, and are
 * refused unless they have their default. Others are harmless only with certain values, which
 * config_inert_rules.c checks.
 */
#ifndef BLITZDB_SERVER_CONFIG_INERT_H
#define BLITZDB_SERVER_CONFIG_INERT_H

#include <stdbool.h>
#include <stddef.h>

#include "settings/config_line.h"

/** How a value other than the default is handled. */
enum bzs_inert_kind {
    BZS_INERT = 0,        /**< accepted, and named in the log */
    BZS_INERT_REFUSED,    /**< refused: something would be less safe than it seems */
    BZS_INERT_OF_CLUSTER, /**< refused, and the error points to the settings `group*` */
    BZS_INERT_LIMIT,      /**< as BZS_INERT, and CONFIG SET accepts any number for this absent limit */
    BZS_INERT_PROTECTED,  /**< as BZS_INERT in a file; protected from CONFIG SET */
};

/** One of these settings. */
struct bzs_inert {
    const char *name;
    const char *value; /**< its default */
    enum bzs_inert_kind kind;
};

/** The settings, in alphabetical order. */
extern const struct bzs_inert bzs_inert_settings[];
/** Their number. */
extern const size_t bzs_inert_count;

/** Finds one by name, case-insensitively; NULL if there is none. */
const struct bzs_inert *bzs_inert_find(const char *name);

/** Returns the value that CONFIG GET shows, which may differ on a member of a group. */
const char *bzs_inert_value(const struct bzs_inert *setting, bool is_member);

/** True if a line sets the default. */
bool bzs_inert_is_default(const struct bzs_inert *setting, const struct bzs_config_line *line);

#endif
