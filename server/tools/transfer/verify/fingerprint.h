/**
 * @file
 * @brief A summary of a key that is the same on every server that holds the same data.
 *
 * It does not depend on the encoding, or on the order within a hash or a set. It leaves out what Redis does
 * not replicate: the times of consumers and deliveries, consumers without pending entries, and the cached
 * count of a HyperLogLog.
 */
#ifndef BLITZDB_TRANSFER_FINGERPRINT_H
#define BLITZDB_TRANSFER_FINGERPRINT_H

#include "entry.h"
#include "failure.h"

/** The parts of a value that are hashed separately, so that a difference can be described. */
enum bzx_value_part {
    BZX_PART_CONTENTS,
    BZX_PART_DETAILS, /**< the scores, the expiries of fields, or the last id of a stream */
    BZX_PART_GROUPS,
    BZX_PART_PENDING,
    BZX_PART_DELIVERIES,
    BZX_PART_COUNTERS, /**< a stream's counters, or 0 if the server is too old to have them */
    BZX_PARTS
};

/** The type of a key whose value this tool cannot decode. Only its serialized bytes are hashed. */
enum { BZX_TYPE_UNREADABLE = 255 };

enum { BZX_DIFFERENCE_SIZE = 160 };

/** A zeroed fingerprint is that of an absent key. */
struct bzx_fingerprint {
    uint32_t type;              /**< ::blitzdb_type */
    bool is_expiry_approximate; /**< the expiry was computed from a time to live */
    int64_t expire_at_ms;       /**< 0 if the key never expires */
    uint64_t length;            /**< the bytes of a string, or the elements of a collection */
    uint64_t hashes[BZX_PARTS];
};

/** Makes the fingerprint of a DUMP payload. `scratch` is reused from call to call. */
bool bzx_fingerprint_of(struct bzs_slice payload, int64_t expire_at_ms, struct bzx_packing *scratch,
                        struct bzx_fingerprint *fingerprint_out, struct bzx_failure *failure);

/** Returns true if the fingerprints differ, and describes the first difference. `text_out` may be NULL. */
bool bzx_fingerprints_differ(const struct bzx_fingerprint *source, const struct bzx_fingerprint *target,
                             char *text_out);

#endif
