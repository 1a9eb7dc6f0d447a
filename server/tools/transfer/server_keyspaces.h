/**
 * @file
 * @brief What a server says about itself: which run of it this is, and how many keys each keyspace has.
 */
#ifndef BLITZDB_TRANSFER_SERVER_KEYSPACES_H
#define BLITZDB_TRANSFER_SERVER_KEYSPACES_H

#include <stdint.h>

#include "bzt_client.h"
#include "failure.h"

enum { BZX_KEYSPACES_MAX = 1024, BZX_RUN_ID_SIZE = 64 };

/** One keyspace that has keys. */
struct bzx_keyspace {
    unsigned number;
    uint64_t keys;
};

/** What INFO says. */
struct bzx_server_keyspaces {
    char run_id[BZX_RUN_ID_SIZE]; /**< "-" if the server does not tell */
    bool is_shard;                /**< the server belongs to a sharded cluster */
    unsigned count;
    struct bzx_keyspace list[BZX_KEYSPACES_MAX];
    uint64_t keys; /**< of all together */
};

/** Takes over what the text of INFO says. */
void bzx_server_keyspaces_parse(struct bzx_server_keyspaces *keyspaces, const char *info);

/** Asks the server. */
bool bzx_server_keyspaces_ask(struct bzx_server_keyspaces *keyspaces, struct bzt_client *client,
                              struct bzx_failure *failure);

#endif
