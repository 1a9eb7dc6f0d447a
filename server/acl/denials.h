/**
 * @file
 * @brief What was denied: the entries of ACL LOG and the counters of INFO. Any thread; the mutex is a leaf.
 */
#ifndef BLITZDB_SERVER_DENIALS_H
#define BLITZDB_SERVER_DENIALS_H

#include <pthread.h>

#include "acl/check.h"
#include "base/link.h"

/** The texts of a denial. Those that differ in the client alone count as one. */
enum { BZS_DENIAL_CONTEXT, BZS_DENIAL_OBJECT, BZS_DENIAL_USER, BZS_DENIAL_CLIENT, BZS_DENIAL_TEXTS };

/** One denial. */
struct bzs_denial {
    enum bzs_denied denied;
    int64_t now_ms;
    const struct bzs_slice *texts; /**< ::BZS_DENIAL_TEXTS of them */
};

/** All of them. */
struct bzs_denials {
    _Atomic uint64_t totals[BZS_DENIED_KINDS];
    pthread_mutex_t mutex;   /**< guards the rest */
    struct bzs_link entries; /**< the oldest first */
    size_t count;
    int64_t next_id;
};

void bzs_denials_init(struct bzs_denials *denials);
void bzs_denials_deinit(struct bzs_denials *denials);

/** Counts one, and keeps it if there is memory. */
void bzs_denials_add(struct bzs_denials *denials, const struct bzs_denial *denial, size_t entries_max);

/** Forgets the oldest entries beyond so many. */
void bzs_denials_trim(struct bzs_denials *denials, size_t entries_max);

/** Answers with the newest entries. */
void bzs_denials_reply(struct bzs_denials *denials, size_t count, int64_t now_ms, struct bzs_reply *reply);

/** The word for what was denied. */
const char *bzs_denied_name(enum bzs_denied denied);

#endif
