/**
 * @file
 * @brief The format of announcements, in which a member tells other members its endpoint and the settings
 * that must agree within a Raft group. This module is plain data, without locks or I/O.
 *
 * A message has one announcement or several. It is text, with a name, a space and a value on each line:
 *
 *     member 10.0.0.1:6379@16379      begins an announcement
 *     hostname db1.example.org        also ip, port, tls-port, direct-port, direct-tls-port and sentinel-port
 *     setting maxmemory 1048576       once for each setting
 *
 * A reader ignores the lines that it does not know, so later versions can add lines and settings.
 */
#ifndef BLITZDB_SERVER_ANNOUNCEMENT_H
#define BLITZDB_SERVER_ANNOUNCEMENT_H

#include "base/slice.h"
#include "protocol/reply.h"
#include "settings/endpoint.h"

enum { BZS_ANNOUNCED_SETTINGS_MAX = 20, BZS_ANNOUNCED_NAME_SIZE = 40, BZS_ANNOUNCED_VALUE_SIZE = 64 };

/**
 * A setting that must be equal on all members. Its name and value have no spaces, commas, equal signs or
 * control characters.
 */
struct bzs_announced_setting {
    char name[BZS_ANNOUNCED_NAME_SIZE], value[BZS_ANNOUNCED_VALUE_SIZE];
};

struct bzs_announcement {
    char address[BZS_ADDRESS_TEXT_SIZE];
    struct bzs_announced endpoint;
    unsigned setting_count;
    struct bzs_announced_setting settings[BZS_ANNOUNCED_SETTINGS_MAX];
};

/**
 * Builds this member's announcement. `users` is a fingerprint of the ACL users, which is left out if it is
 * empty.
 */
void bzs_announcement_init(struct bzs_announcement *announcement, struct bzs_config *config,
                           const char *users);

/** Returns the value of a setting, or NULL if the member does not announce it. */
const char *bzs_announcement_value(const struct bzs_announcement *announcement, const char *name);

/** Appends an announcement to a message. */
void bzs_announcement_encode(const struct bzs_announcement *announcement, bool has_settings,
                             struct bzs_reply *message);

/** Decodes the next announcement and advances `rest`. Returns false at the end, or if it is malformed. */
bool bzs_announcement_decode(struct bzs_slice *rest, struct bzs_announcement *announcement_out);

#endif
