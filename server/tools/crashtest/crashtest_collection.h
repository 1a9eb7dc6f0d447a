/**
 * @file
 * @brief The collections of blitzdb-crashtest. Each client has a hash, a set, a sorted set, a list and a
 * stream, and a copy of each.
 *
 * Their elements are values (crashtest_value.h) numbered from 1. A write adds the next element. Once the
 * collection is large, every second write removes the oldest element instead. The version is the number of
 * writes, and determines the whole content.
 */
#ifndef BLITZDB_CRASHTEST_COLLECTION_H
#define BLITZDB_CRASHTEST_COLLECTION_H

#include "bzt_client.h"
#include "crashtest_ledger.h"

/**
 * Appends the write that produces a version. `reply_out` receives the expected reply: an integer, or the
 * first part of the id for XADD. Returns false if memory runs out.
 */
bool collection_append_write(struct bzt_client *to, unsigned client, struct ledger_effect effect,
                             uint64_t *reply_out);

/** Appends the command that reads all elements. Returns false if memory runs out. */
bool collection_append_read(struct bzt_client *to, uint32_t key);

/** Returns the version that the reply to collection_append_read() shows, or LEDGER_DAMAGED. */
uint64_t collection_version(unsigned client, uint32_t key, const struct bzt_reply *reply);

#endif
