/**
 * @file
 * @brief Peers without sessions, for tests of what is sent to them: a hub, one mailbox, and numbers for
 * names.
 */
#ifndef BLITZDB_TESTS_PEER_FIXTURE_H
#define BLITZDB_TESTS_PEER_FIXTURE_H

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "pubsub/hub.h"
#include "pubsub/peer.h"

enum { PEERS = 5 };

static struct bzs_hub fixture_hub;
static struct bzs_mailbox fixture_box;
static struct bzs_config fixture_config;
static struct bzs_peer *peers[PEERS];

static unsigned rung; /* how often somebody was told of mail */

static inline void count_ring(struct bzs_mailbox *box) {
    (void)box;
    rung++;
}

static inline void peers_open(void) {
    cr_assert(bzs_config_init(&fixture_config));
    bzs_hub_init(&fixture_hub, &fixture_config);
    bzs_mailbox_init(&fixture_box, count_ring);
    for (unsigned i = 0; i < PEERS; i++) {
        peers[i] = bzs_peer_create(&fixture_hub, &fixture_box, i + 1, NULL);
        cr_assert_not_null(peers[i]);
    }
}

static inline void peers_close(void) {
    for (unsigned i = 0; i < PEERS; i++)
        bzs_peer_retire(peers[i]);
    bzs_mailbox_deinit(&fixture_box);
    bzs_hub_deinit(&fixture_hub);
    bzs_config_deinit(&fixture_config);
}

/** Takes the mail out and writes it as text: "2:bytes " for bytes to the peer of client 2, "2!" for one that
 * is to be closed. */
static inline const char *peers_mail(void) {
    static char text[4096];
    size_t used = 0;
    struct bzs_mail mail = {NULL, 0, 0, false};
    text[0] = '\0';
    bzs_mailbox_take(&fixture_box, &mail);
    for (size_t i = 0; i < mail.count; i++) {
        const struct bzs_envelope *envelope = &mail.envelopes[i];
        const struct bzs_message *message = envelope->message;
        used += (size_t)snprintf(text + used, sizeof(text) - used, "%u%s%.*s ", (unsigned)envelope->to->id,
                                 message != NULL ? ":" : "!", message != NULL ? (int)message->size : 0,
                                 message != NULL ? message->bytes : "");
    }
    bzs_mail_release(&mail);
    bzs_mail_deinit(&mail);
    for (char *at = text; *at != '\0'; at++)
        if (*at == '\r' || *at == '\n')
            *at = '.';
    return text;
}

static inline struct bzs_slice slice_of(const char *text) {
    return (struct bzs_slice){text, strlen(text)};
}

#endif
