/**
 * @file
 * @brief Computes a hash of all users, so that the members of a Raft group can detect that their users
 *        differ.
 *
 * It covers names, flags, rules and the number of passwords. It does not cover the passwords themselves,
 * because each server salts them differently, and because the hash is not kept secret.
 */
#ifndef BLITZDB_SERVER_FINGERPRINT_H
#define BLITZDB_SERVER_FINGERPRINT_H

#include "acl/access.h"

/** Computes the hash. Returns false if memory ran out. */
bool bzs_fingerprint_users(struct bzs_access *access, uint64_t *hash_out);

#endif
