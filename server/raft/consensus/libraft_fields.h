/**
 * @file
 * @brief Every use of a private field of `struct raft`, each with its reason.
 *
 * libraft has no function for any of these. They rely on version 0.22.1, so check each one before you change
 * the version. tests/style rejects such uses in other files.
 */
#ifndef BLITZDB_SERVER_LIBRAFT_FIELDS_H
#define BLITZDB_SERVER_LIBRAFT_FIELDS_H

#include <raft.h>

/** Returns the latest configuration, committed or not. The lease and the status need its voters. */
static inline const struct raft_configuration *bzs_libraft_configuration(const struct raft *raft) {
    return &raft->configuration;
}

/** Returns the committed configuration. A new member gets no entries before it is listed there. */
static inline const struct raft_configuration *bzs_libraft_committed_configuration(const struct raft *raft) {
    return &raft->configuration_committed;
}

/**
 * Returns the index of the committed configuration. A learner must have that entry before it is promoted to a
 * voter.
 */
static inline raft_index bzs_libraft_committed_configuration_index(const struct raft *raft) {
    return raft->configuration_committed_index;
}

/**
 * Returns the index of the uncommitted configuration, or 0 if there is none. libraft expects to be told when
 * that entry is committed, and refuses another change until then.
 */
static inline raft_index bzs_libraft_uncommitted_configuration_index(const struct raft *raft) {
    return raft->configuration_uncommitted_index;
}

/**
 * Returns the last index that libraft knows to be on disk. libraft lowers it when entries are replaced, and
 * accepts ::RAFT_PERSISTED_ENTRIES only for a higher index.
 */
static inline raft_index bzs_libraft_last_stored(const struct raft *raft) {
    return raft->last_stored;
}

/** Returns the first index that libraft may ask to send. The entries before it can be deleted. */
static inline raft_index bzs_libraft_first_index(const struct raft *raft) {
    return raft->trail.offset + 1;
}

/** Turns tracing off. Otherwise libraft formats trace lines that nobody reads. */
static inline void bzs_libraft_disable_tracing(struct raft *raft) {
    raft->tracer = NULL;
}

/**
 * Sets this member's role in the latest configuration, which must list it, and returns the previous role.
 * This is used to make a learner vote. libraft would refuse to vote until the entry that promotes the member
 * has arrived, which can leave a group without a leader forever.
 */
static inline int bzs_libraft_exchange_own_role(struct raft *raft, int role) {
    struct raft_server *server = raft->configuration.servers;
    while (server->id != raft->id)
        server++;
    int previous = server->role;
    server->role = role;
    return previous;
}

#endif
