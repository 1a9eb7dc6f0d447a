/**
 * @file
 * @brief Statistics on the data of a source, collected before any of it is written to a target.
 */
#ifndef BLITZDB_TRANSFER_SOURCE_STATS_H
#define BLITZDB_TRANSFER_SOURCE_STATS_H

#include "bzt_client.h"
#include "entry_source.h"
#include "transfer_progress.h"

/** A zeroed structure is empty. Only the keys that the user has selected are counted. */
struct bzx_source_stats {
    unsigned highest_keyspace;  /**< the highest keyspace that has keys */
    unsigned possible_keyspace; /**< the highest keyspace that may have keys which match the pattern */
    bool is_estimate;           /**< the figures come from a server's INFO, and not from the entries */
    bool is_quiet;              /**< set by the caller: notices about versions and modules are not printed */
    bool has_unique_keys;       /**< set by the caller: no key occurs twice, which makes the scan faster */
    uint64_t keys;
    uint64_t min_bytes;       /**< no server can store the keys in less memory than this */
    uint64_t estimated_bytes; /**< an estimate of the memory that the keys need */
    uint64_t expiring_hashes; /**< the hashes that have fields with an expiry */
    uint64_t libraries;
    uint64_t largest_bytes;             /**< the part of `min_bytes` that the largest key takes */
    uint64_t slot_bytes[BLITZDB_SLOTS]; /**< `min_bytes` for each slot */
};

/**
 * Reads a source to its end and adds the selected entries to `stats`. A key that occurs more than once
 * counts only once in `min_bytes`.
 */
bool bzx_source_stats_scan(struct bzx_source_stats *stats, struct bzx_source *source,
                           struct bzx_choice choice, struct bzx_progress *progress,
                           struct bzx_failure *failure);

/** Returns the version in a field of INFO as a number, such as 704 for 7.4.1, or 0 if the field is absent. */
unsigned bzx_release_of(const char *info, const char *field);

/**
 * Adds what a server reports about itself, and warns on standard error of modules and versions whose data
 * cannot be read. Call it for each master of a cluster. No reply may be outstanding on the connection.
 */
bool bzx_source_stats_query(struct bzx_source_stats *stats, struct bzt_client *client,
                            struct bzx_choice choice, struct bzx_failure *failure);

#endif
