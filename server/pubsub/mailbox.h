/**
 * @file
 * @brief What one thread has to say to clients of another: messages, encoded once, and the box of each loop
 *        that they are put into.
 *
 *     any thread:   message --> bzs_peer_post() --> the loop's box            several boxes may share it
 *     the loop:     bzs_mailbox_take() --> all envelopes in the order in which they came
 *
 * A message is counted by its holders and never changes once it is shared. RESP2 and RESP3 differ in the
 * first byte of a push only, so one encoding serves both. A box holds each peer once, and each message once
 * for a series of envelopes, so a message to many subscribers needs few atomic operations.
 *
 * Threads: a box has a mutex of its own, a leaf: it may be taken under any other lock, and none is taken
 * under it.
 */
#ifndef BLITZDB_SERVER_MAILBOX_H
#define BLITZDB_SERVER_MAILBOX_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "protocol/reply.h"

struct bzs_peer;

/** What a message is, and so what is put before its bytes. */
enum bzs_message_kind {
    BZS_MESSAGE_PUSH,       /**< a push: the first byte says `>` in RESP3 and `*` in RESP2 */
    BZS_MESSAGE_INVALIDATE, /**< keys that are not valid any more, as an array; empty: all of them */
    BZS_MESSAGE_PLAIN,      /**< the same bytes for everybody */
    BZS_MESSAGE_ONLY_RESP3, /**< a push that RESP2 has no words for */
};

/** Bytes on their way to clients. */
struct bzs_message {
    _Atomic unsigned holders;
    enum bzs_message_kind kind;
    size_t size;
    char bytes[];
};

/** A message with room for so many bytes, held once; NULL: no memory. */
struct bzs_message *bzs_message_create(enum bzs_message_kind kind, size_t size);

/** An array of bulk strings as a message; NULL: no memory. */
struct bzs_message *bzs_message_of_bulks(enum bzs_message_kind kind, const struct bzs_slice *bulks,
                                         size_t count);

/** What a writer holds as a message; NULL: no memory, or the writer has failed. */
struct bzs_message *bzs_message_of_reply(enum bzs_message_kind kind, const struct bzs_reply *reply);

/** Holds a message once more. */
struct bzs_message *bzs_message_hold(struct bzs_message *message);
/** Lets go of a message; the last holder's frees it. NULL is allowed. */
void bzs_message_release(struct bzs_message *message);

/** A message and whom it is for. */
struct bzs_envelope {
    struct bzs_peer *to;
    struct bzs_peer *via;           /**< whose invalidation it is, if `to` takes it for another; else NULL */
    struct bzs_message *message;    /**< NULL: the client is to be closed, it has too much unread */
    bool holds_peer, holds_message; /**< False if an earlier envelope has that reference. */
};

/** The box of one loop. */
struct bzs_mailbox {
    /**
     * A thread calls this function after it has posted an envelope, without the mutex of the box. The pointer
     * never changes.
     */
    void (*ring)(struct bzs_mailbox *box);
    pthread_mutex_t mutex;
    struct bzs_envelope *envelopes; /**< guarded by mutex, as the rest */
    size_t count, capacity;
    uint64_t generation; /**< It begins at 1, and advances whenever the envelopes are taken. */
    bool has_lost;       /**< an envelope was lost for lack of memory */
};

/** All envelopes of a box, taken out. */
struct bzs_mail {
    struct bzs_envelope *envelopes;
    size_t count, capacity;
    bool has_lost;
};

void bzs_mailbox_init(struct bzs_mailbox *box, void (*ring)(struct bzs_mailbox *box));
/** Throws away what was not taken. */
void bzs_mailbox_deinit(struct bzs_mailbox *box);

/**
 * Appends an envelope to the box of `to`, and takes the references that it needs. The caller holds the mutex
 * of the box, and calls `ring` afterwards. If there is no memory, bzs_mailbox_take() reports the loss.
 */
void bzs_mailbox_put(struct bzs_mailbox *box, struct bzs_peer *to, struct bzs_peer *via,
                     struct bzs_message *message);

/** Takes everything out; the array of `mail`, whatever it holds, is what the box goes on with. */
void bzs_mailbox_take(struct bzs_mailbox *box, struct bzs_mail *mail);

/** Releases the array of mail whose envelopes were released. */
void bzs_mail_deinit(struct bzs_mail *mail);

/** Releases the peers and messages of all envelopes, and leaves the mail empty. */
void bzs_mail_release(struct bzs_mail *mail);

#endif
