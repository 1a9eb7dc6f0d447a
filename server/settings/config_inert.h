/**
 * @file
 * @brief Settings of Redis and Valkey that have no meaning in this server: files may contain them, CONFIG GET
 *        shows their default there, and the log names those that were set.
 *
 * Most are about things that are not here: replicas, clusters, defragmentation. Some would change what is
 * allowed or who is believed, such as `tls-cluster`: these are refused unless they have their default.
 * Others are harmless only with certain values; config_inert_rules.c checks those.
 */
#ifndef BLITZDB_SERVER_CONFIG_INERT_H
#define BLITZDB_SERVER_CONFIG_INERT_H

#include <stdbool.h>
#include <stddef.h>

#include "settings/config_line.h"

/** What is done with another value than the default. */
enum bzs_inert_kind {
    BZS_INERT = 0,        /**< accepted, and named in the log */
    BZS_INERT_REFUSED,    /**< refused: something would be less safe than it seems */
    BZS_INERT_OF_CLUSTER, /**< the same, and the settings of a group are named instead */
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

/** What CONFIG GET shows, on a server alone or on a member of a group. */
const char *bzs_inert_value(const struct bzs_inert *setting, bool is_member);

/** True if a line sets the default. */
bool bzs_inert_is_default(const struct bzs_inert *setting, const struct bzs_config_line *line);

#endif
