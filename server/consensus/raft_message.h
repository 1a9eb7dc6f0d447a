/**
 * @file
 * @brief A letter: what one member sends to another. docs/file-formats.md has its bytes.
 */
#ifndef BLITZDB_SERVER_RAFT_MESSAGE_H
#define BLITZDB_SERVER_RAFT_MESSAGE_H

#include <stdint.h>

#include "base/slice.h"
#include "consensus/raft_status.h"

/** Most that stands before the body. */
enum { BZS_RAFT_HEADER_SIZE_MAX = 4 + 13 * 8 + BZS_MEMBER_ADDRESS_SIZE };

/** Kinds that a member does not know are ignored, so later versions may add some. */
enum bzs_raft_message_kind {
    BZS_RAFT_APPEND_ENTRIES = 1,    /**< the entry behind `index`, or none */
    BZS_RAFT_APPEND_ENTRIES_RESULT, /**< has all up to `index`, or lacks the entry `rejected` */
    BZS_RAFT_REQUEST_VOTE,          /**< asks for a vote; its journal ends at `index` */
    BZS_RAFT_REQUEST_VOTE_RESULT,
    BZS_RAFT_INSTALL_SNAPSHOT, /**< of the image at `index`; the body is its members */
    BZS_RAFT_TIMEOUT_NOW,      /**< if its journal ends at `index` */
    BZS_RAFT_FETCH_CHUNK,      /**< asks for the piece of that image at `offset` */
    BZS_RAFT_SNAPSHOT_CHUNK,
    BZS_RAFT_TERM,        /**< says only that the group exists, and its term */
    BZS_RAFT_JOIN,        /**< of an empty member */
    BZS_RAFT_REMOVED,     /**< the leader does not list the receiver */
    BZS_RAFT_PEER_STATUS, /**< the member `about` has `position`, and is silent for `silent_ms` */
};

/** Flags of a letter. */
enum {
    BZS_RAFT_PRE_VOTE = 1,   /**< an election that changes no term: Raft's pre-vote */
    BZS_RAFT_TRANSFER = 2,   /**< one that the leader has asked for */
    BZS_RAFT_GRANTED = 4,    /**< a vote */
    BZS_RAFT_READY = 8,      /**< the sender's data are up to date */
    BZS_RAFT_FORWARDED = 16, /**< a HELLO, by a follower */
    BZS_RAFT_UPGRADED = 32,  /**< the sender can apply format 7; see upgrade.h */
    BZS_RAFT_RAISED = 64,    /**< the sender may hold changes in that format */
};

/** Fields that a kind does not use are 0. */
struct bzs_raft_message {
    uint8_t kind, flags, entry_kind;
    uint64_t group_id, from, to, term;
    uint64_t timestamp_ms; /**< the sender's clock, from an origin that it draws at each start */
    /** A stamp of the receiver. RECEIPT: `promise_ms` count from there. APPEND: `commit` is younger. */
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
    const char *address; /**< of the sender */
    struct bzs_slice body;
};

/** Writes the head right before a body, where there is room for it; returns where it begins. */
char *bzs_raft_message_encode_header(const struct bzs_raft_message *message, char *body);

/** False for what no member sends. The letter borrows from the bytes. */
bool bzs_raft_message_decode(struct bzs_slice bytes, struct bzs_raft_message *letter_out);

/** Whether libraft may decode these bytes as a list of members: it does not mind their end. */
bool bzs_configuration_is_valid(struct bzs_slice bytes);

#endif
