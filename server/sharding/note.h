/**
 * @file
 * @brief What the leaders of groups tell each other, as bytes. A group stores its atlas as such a note, too.
 *
 * Numbers are lengths of RDB, and bytes stand behind their number. In this order:
 *
 *     head    format (1), serial, kind, attempt, step
 *     atlas   cluster id, losses, has strays, number of groups
 *             each group: name, id, edition, is forgotten, is silent, number of members
 *                 each member: id, health, address
 *             the move: stage, partner, first slot, last slot, attempt
 *             runs of slots, from 0 until all are told: last slot, owner, version
 *     body    the rest
 */
#ifndef BLITZDB_SERVER_NOTE_H
#define BLITZDB_SERVER_NOTE_H

#include "protocol/rdb/payload.h"
#include "sharding/atlas.h"

enum bzs_purpose {
    BZS_TELL_NEWS,
    /* Requests. They may come twice. */
    BZS_ASK_JOIN,
    BZS_ASK_BEGIN, /**< the body has the libraries of functions */
    BZS_ASK_STORE, /**< the body has parcels */
    BZS_ASK_SEAL,
    BZS_ASK_CLOSE,
    /* Answers, with attempt and step of their request */
    BZS_SAY_DONE,
    BZS_SAY_LATER,
    BZS_SAY_ANEW,    /**< this attempt has failed; the body says why */
    BZS_SAY_REFUSED, /**< and so would another */
};

/** A note but for the atlas of its sender. */
struct bzs_note {
    enum bzs_purpose kind;
    uint64_t attempt, step;
    struct bzs_slice body;
};

/** Bytes to append to, as payload.h does: their `data` is to be freed, and NULL if memory was refused. */
struct bzs_rdb_payload bzs_note_blank(void);

struct bzs_rdb_payload bzs_note_encode(const struct bzs_note *note, const struct bzs_atlas *atlas);
/** False: it is none, and the outputs mean nothing. The body lies in the bytes. */
bool bzs_note_decode(struct bzs_slice bytes, struct bzs_note *note_out, struct bzs_atlas *atlas_out);
/** These look at the head alone, and check nothing. */
uint64_t bzs_note_purpose(struct bzs_slice bytes);
uint64_t bzs_note_serial(struct bzs_slice bytes);

/** A key on its way. */
struct bzs_note_parcel {
    struct bzs_slice key;
    int64_t expire_at_ms;
    struct bzs_slice payload; /**< as of DUMP; empty: the key has gone */
};

void bzs_note_put_parcel(struct bzs_rdb_payload *body, const struct bzs_note_parcel *parcel);
bool bzs_note_take_parcel(struct bzs_rdb_cursor *body, struct bzs_note_parcel *parcel_out);

#endif
