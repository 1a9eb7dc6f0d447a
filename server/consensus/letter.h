/**
 * @file
 * @brief A letter: what one member sends to another. docs/file-formats.md has its bytes.
 */
#ifndef BLITZDB_SERVER_LETTER_H
#define BLITZDB_SERVER_LETTER_H

#include <stdint.h>

#include "base/slice.h"
#include "consensus/standing.h"

/** Most that stands before the body. */
enum { BZS_LETTER_HEAD_MAX = 4 + 13 * 8 + BZS_MEMBER_ADDRESS_SIZE };

/** Kinds that a member does not know are ignored, so later versions may add some. */
enum bzs_letter_kind {
    BZS_LETTER_APPEND = 1, /**< the entry behind `index`, or none */
    BZS_LETTER_RECEIPT,    /**< has all up to `index`, or lacks the entry `rejected` */
    BZS_LETTER_CANVASS,    /**< asks for a vote; its journal ends at `index` */
    BZS_LETTER_VOTE,
    BZS_LETTER_OFFER,     /**< of the image at `index`; the body is its members */
    BZS_LETTER_TAKE_OVER, /**< if its journal ends at `index` */
    BZS_LETTER_FETCH,     /**< asks for the piece of that image at `offset` */
    BZS_LETTER_PIECE,
    BZS_LETTER_TERM,    /**< says only that the group exists, and its term */
    BZS_LETTER_HELLO,   /**< of an empty member */
    BZS_LETTER_REMOVED, /**< the leader does not list the receiver */
    BZS_LETTER_NEWS,    /**< the member `about` has `position`, and is silent for `silent_ms` */
};

/** Flags of a letter. */
enum {
    BZS_LETTER_TRIAL = 1,      /**< an election that changes no term: Raft's pre-vote */
    BZS_LETTER_HANDED = 2,     /**< one that the leader has asked for */
    BZS_LETTER_GRANTED = 4,    /**< a vote */
    BZS_LETTER_READY = 8,      /**< the sender's data are up to date */
    BZS_LETTER_PASSED_ON = 16, /**< a HELLO, by a follower */
    BZS_LETTER_UPGRADED = 32,  /**< the sender can apply format 7; see upgrade.h */
    BZS_LETTER_RAISED = 64,    /**< the sender may hold changes in that format */
};

/** Fields that a kind does not use are 0. */
struct bzs_letter {
    uint8_t kind, flags, entry_kind;
    uint64_t group_id, from, to, term;
    uint64_t stamp_ms; /**< the sender's clock, from an origin that it draws at each start */
    /** A stamp of the receiver. RECEIPT: `promise_ms` count from there. APPEND: `commit` is younger. */
    uint64_t echo_ms;
    uint64_t index, index_term;
    union {
        uint64_t commit, rejected, members_index;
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
char *bzs_letter_encode_head(const struct bzs_letter *letter, char *body);

/** False for what no member sends. The letter borrows from the bytes. */
bool bzs_letter_decode(struct bzs_slice bytes, struct bzs_letter *letter_out);

/** Whether libraft may decode these bytes as a list of members: it does not mind their end. */
bool bzs_members_are_sound(struct bzs_slice bytes);

#endif
