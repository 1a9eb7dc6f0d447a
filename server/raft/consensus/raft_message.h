/**
 * @file
 * @brief The Raft messages that members exchange, and their encoding. docs/file-formats.md describes the
 * bytes.
 */
#ifndef BLITZDB_SERVER_RAFT_MESSAGE_H
#define BLITZDB_SERVER_RAFT_MESSAGE_H

#include <stdint.h>

#include "base/slice.h"
#include "raft/consensus/raft_status.h"

/** The largest size in bytes of the header, which precedes the body. */
enum { BZS_RAFT_HEADER_SIZE_MAX = 4 + 13 * 8 + BZS_MEMBER_ADDRESS_SIZE };

/** The kinds of message. A member ignores unknown kinds, so later versions can add some. */
enum bzs_raft_message_kind {
    /** AppendEntries with the one entry after `index`, or with none as a heartbeat. */
    BZS_RAFT_APPEND_ENTRIES = 1,
    /**
     * The follower has all entries up to `index`, or it lacks the entry `rejected`. It has applied the log up
     * to `position`.
     */
    BZS_RAFT_APPEND_ENTRIES_RESULT,
    /** RequestVote, or a pre-vote request. The candidate's log ends at `index`. */
    BZS_RAFT_REQUEST_VOTE,
    BZS_RAFT_REQUEST_VOTE_RESULT,
    /**
     * InstallSnapshot for the snapshot at `index`. The body is only its configuration; the follower fetches
     * the data in chunks.
     */
    BZS_RAFT_INSTALL_SNAPSHOT,
    BZS_RAFT_TIMEOUT_NOW,    /**< TimeoutNow: the receiver starts an election if its log ends at `index`. */
    BZS_RAFT_FETCH_CHUNK,    /**< Requests the chunk at `offset` of the snapshot at `index`. */
    BZS_RAFT_SNAPSHOT_CHUNK, /**< The chunk at `offset`. */
    BZS_RAFT_TERM,    /**< Announces that the group exists and gives its current term, and nothing else. */
    BZS_RAFT_JOIN,    /**< An empty member asks to join. */
    BZS_RAFT_REMOVED, /**< The receiver is not in the leader's configuration. */
    /** The member `about` has reached `position` and was last heard `silent_ms` ago. */
    BZS_RAFT_PEER_STATUS,
    /**
     * The sender wants to found a group on a single server's data (conversion.h). An empty member replies
     * with a join request, and any other member with its term. `group_id` is not 0, so that an empty 0.1.1
     * member treats the message as coming from a group and also replies with a join request.
     */
    BZS_RAFT_CONVERTING = 32,
    BZS_RAFT_COMMITTED, /**< The entry at `index` is committed, and a client waits until it is applied. */
    BZS_RAFT_APPLIED,   /**< The follower has applied the log up to `position`; see applied.h. */
    BZS_RAFT_PROBE,     /**< A read replica has no leader, and asks whether it has been removed. */
    BZS_RAFT_PING,      /**< A heartbeat that may overtake other messages; see ping.h. */
};

/** The flags of a message. */
enum {
    BZS_RAFT_PRE_VOTE = 1,         /**< The request or result belongs to a pre-vote, which changes no term. */
    BZS_RAFT_TRANSFER = 2,         /**< The election is part of a leadership transfer. */
    BZS_RAFT_GRANTED = 4,          /**< The vote is granted. */
    BZS_RAFT_READY = 8,            /**< The sender's data is up to date. */
    BZS_RAFT_FORWARDED = 16,       /**< A follower has forwarded this join request. */
    BZS_RAFT_UPGRADED = 32,        /**< The sender can apply format 7 of the database log; see upgrade.h. */
    BZS_RAFT_FORMAT_UPGRADED = 64, /**< The sender's files may hold changes in format 7; see upgrade.h. */
    BZS_RAFT_SYNCING = 128,        /**< The sender, or the member `about`, is still loading the data. */
};

/** A decoded message. Fields that its kind does not use are 0. */
struct bzs_raft_message {
    uint8_t kind, flags, entry_kind;
    uint64_t group_id, from, to, term;
    uint64_t timestamp_ms; /**< The sender's clock, plus a random origin that it chooses at each start. */
    /**
     * A timestamp that the receiver sent earlier. In an AppendEntries result, `promise_ms` counts from this
     * time. In AppendEntries, it proves that `commit_index` was current at this time or later.
     */
    uint64_t echo_ms;
    uint64_t index, index_term;
    union {
        uint64_t commit_index, rejected, configuration_index;
    };
    uint64_t entry_term, position;
    union {
        uint64_t size, offset, silent_ms, promise_ms;
    };
    union {
        uint64_t checksum, about;
    };
    const char *address; /**< The sender's address. */
    struct bzs_slice body;
};

/** Writes the header into a buffer of ::BZS_RAFT_HEADER_SIZE_MAX bytes, and returns the written part. */
struct bzs_slice bzs_raft_message_encode_header(const struct bzs_raft_message *message, char *header);

/** Decodes a message, which then points into `bytes`. Returns false if the message is malformed. */
bool bzs_raft_message_decode(struct bzs_slice bytes, struct bzs_raft_message *message_out);

/**
 * Returns true if libraft can safely decode these bytes as a configuration. Its own decoder does not check
 * where they end.
 */
bool bzs_configuration_is_valid(struct bzs_slice bytes);

#endif
