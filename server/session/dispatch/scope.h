/**
 * @file
 * @brief Collects the keys of a command or transaction in the form that a section of the library needs. The
 *        keys borrow the bytes of the arguments.
 *
 * A *section* is the library's transaction (blitzdb/section.h).
 */
#ifndef BLITZDB_SERVER_SCOPE_H
#define BLITZDB_SERVER_SCOPE_H

#include <stdlib.h>

#include "session/call.h"
#include "session/multi.h"

/** A set of keys. It may point into itself, so it must not be copied. */
struct bzs_scope {
    blitzdb_key *keys;
    size_t count, capacity;
    bool whole; /**< The scope is everything, because not all keys are named or memory ran out. */
    blitzdb_key few[16];
};

void bzs_scope_of_call(struct bzs_scope *scope, const struct bzs_call *call);

/**
 * Collects the keys of a transaction that starts in the session's keyspace. A script contributes only the
 * keys that it declares.
 */
void bzs_scope_of_queue(struct bzs_scope *scope, const struct bzs_multi *multi,
                        const struct bzs_session *session);

static inline void bzs_scope_deinit(struct bzs_scope *scope) {
    if (scope->keys != scope->few)
        free(scope->keys);
}

/**
 * Returns the options of a section for a scope. `multi`, unless NULL, supplies the watches and says whether
 * the section writes.
 */
blitzdb_section_options bzs_scope_options(const struct bzs_scope *scope, const struct bzs_multi *multi);

/**
 * Lets a transaction that has begun below `maxmemory` exceed that limit, so that the transaction does not
 * fail halfway. An eviction policy needs no such exception, because it refuses only a value that is larger
 * than the limit.
 */
void bzs_scope_lift_limit(const struct bzs_server *server, const struct bzs_multi *multi,
                          blitzdb_section *section);

/** Runs a step of a keyless write with all locks held, in the section of its transaction or in a new one. */
blitzdb_status bzs_scope_run_alone(const struct bzs_call *call, bool grows,
                                   blitzdb_status (*step)(struct bzs_call *call, const void *user),
                                   const void *user);

#endif
