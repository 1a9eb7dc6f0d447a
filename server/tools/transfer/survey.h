/**
 * @file
 * @brief What is known about the data of a source before any of it is written to a target.
 */
#ifndef BLITZDB_TRANSFER_SURVEY_H
#define BLITZDB_TRANSFER_SURVEY_H

#include "bzt_client.h"
#include "entry.h"
#include "failure.h"

/** A zeroed survey describes nothing. Only the keys that the user has selected are counted. */
struct bzx_survey {
    unsigned highest_keyspace; /**< the highest keyspace that has keys */
    uint64_t keys;
    uint64_t certain_bytes;   /**< no server can store the keys in less memory than this */
    uint64_t likely_bytes;    /**< an estimate of the memory that the keys need */
    uint64_t expiring_hashes; /**< the hashes that have fields with an expiry */
    uint64_t libraries;
};

/** Adds an entry. An entry that has expired is ignored. */
void bzx_survey_add(struct bzx_survey *survey, const struct bzx_entry *entry);

/**
 * Adds what a server reports about itself, and warns on standard error of modules and versions whose data
 * cannot be read. Call it for each master of a cluster. No reply may be outstanding on the connection.
 */
bool bzx_survey_server(struct bzx_survey *survey, struct bzt_client *client, struct bzx_choice choice,
                       struct bzx_failure *failure);

#endif
