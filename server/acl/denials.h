/**
 * @file
 * @brief The ACL LOG, and the counters of denials in INFO.
 *
 * The functions are thread-safe. They take no other lock while they hold the mutex.
 */
#ifndef BLITZDB_SERVER_DENIALS_H
#define BLITZDB_SERVER_DENIALS_H

#include <pthread.h>

#include "acl/check.h"
#include "base/link.h"

/**
 * The indexes of a denial's text fields. Denials that differ only in the client are merged into one entry.
 */
enum { BZS_DENIAL_CONTEXT, BZS_DENIAL_OBJECT, BZS_DENIAL_USER, BZS_DENIAL_CLIENT, BZS_DENIAL_TEXTS };

/** One denial. */
struct bzs_denial {
    enum bzs_denied denied;
    int64_t now_ms;
    const struct bzs_slice *texts; /**< An array of ::BZS_DENIAL_TEXTS texts. */
};

/** The log and the counters. */
struct bzs_denials {
    _Atomic uint64_t totals[BZS_DENIED_KINDS];
    pthread_mutex_t mutex;   /**< Guards the fields below. */
    struct bzs_link entries; /**< The oldest entry is first. */
    size_t count;
    int64_t next_id;
};

void bzs_denials_init(struct bzs_denials *denials);
void bzs_denials_deinit(struct bzs_denials *denials);

/** Counts a denial, and adds it to the log if there is memory. */
void bzs_denials_add(struct bzs_denials *denials, const struct bzs_denial *denial, size_t entries_max);

/** Removes the oldest entries until at most `entries_max` remain. */
void bzs_denials_trim(struct bzs_denials *denials, size_t entries_max);

/** Replies with the newest `count` entries. */
void bzs_denials_reply(struct bzs_denials *denials, size_t count, int64_t now_ms, struct bzs_reply *reply);

/** Returns the reason as ACL LOG shows it. */
const char *bzs_denied_name(enum bzs_denied denied);

#endif
