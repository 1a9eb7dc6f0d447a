/**
 * @file
 * @brief The keys that a command or the queue of a transaction is about, as a section of the library wants
 *        them. They borrow the bytes of the arguments.
 */
#ifndef BLITZDB_SERVER_SCOPE_H
#define BLITZDB_SERVER_SCOPE_H

#include <stdlib.h>

#include "session/call.h"
#include "session/multi.h"

/** Some keys; not to be copied. */
struct bzs_scope {
    blitzdb_key *keys;
    size_t count, capacity;
    bool whole; /**< it is about more than these, or there was no memory to name them all */
    blitzdb_key few[16];
};

void bzs_scope_of_call(struct bzs_scope *scope, const struct bzs_call *call);

/** For a queue that begins in this keyspace, one of `databases`. Of its scripts the declared keys are known.
 */
void bzs_scope_of_queue(struct bzs_scope *scope, const struct bzs_multi *multi, unsigned keyspace,
                        int64_t databases);

static inline void bzs_scope_deinit(struct bzs_scope *scope) {
    if (scope->keys != scope->few)
        free(scope->keys);
}

/** The options of a section about a scope, with the watches and the kind of a queue unless that is NULL. */
blitzdb_section_options bzs_scope_options(const struct bzs_scope *scope, const struct bzs_multi *multi);

/** Runs a step of a write without keys in a section with all locks: its transaction's, or a new one. */
blitzdb_status bzs_scope_run_alone(const struct bzs_call *call, bool grows,
                                   blitzdb_status (*step)(struct bzs_call *call, const void *user),
                                   const void *user);

#endif
