/**
 * @file
 * @brief An entry that is a stream. Its value is an encoding byte followed by the stream in RDB
 * (blitzdb/rdb.h).
 *
 * Code that needs its parts loads it into a value of the library, which also checks that they are consistent.
 */
#ifndef BLITZDB_TRANSFER_STREAM_ENTRY_H
#define BLITZDB_TRANSFER_STREAM_ENTRY_H

#include "entry.h"
#include "failure.h"

enum { BZX_STREAM_ID_SIZE = 42 };

/** Formats an id as zero-terminated text. */
struct bzs_slice bzx_stream_id_text(blitzdb_stream_id id, char text_out[BZX_STREAM_ID_SIZE]);

/**
 * Creates an empty value in a scratch database that lives until the process ends. Returns NULL if memory runs
 * out.
 */
blitzdb_value *bzx_stream_create(void);

/** Checks only the structure of the stream, not whether its parts are consistent. */
bool bzx_stream_is_well_formed(const struct bzx_entry *entry);

/**
 * Loads the stream into a new value of a database. Returns ::BLITZDB_CORRUPT if the entry is not a valid
 * stream.
 */
blitzdb_status bzx_stream_read(const struct bzx_entry *entry, blitzdb *db, blitzdb_value **value_out);

/** Like bzx_stream_read(), but uses the database of bzx_stream_create(). Returns NULL after a failure. */
blitzdb_value *bzx_stream_load(const struct bzx_entry *entry, struct bzx_failure *failure);

/**
 * Serializes a value of the scratch database as DUMP does. The caller frees the payload. Returns false if
 * memory runs out.
 */
bool bzx_stream_dump(blitzdb *stream, blitzdb_dump_options options, void **payload_out, size_t *size_out);

/** Reports that bzx_stream_read() found an invalid stream. Always returns false. */
bool bzx_fail_stream(struct bzx_failure *failure);

/** Replaces the packed value with the stream of a library value. */
void bzx_packing_of_stream(struct bzx_packing *packing, blitzdb_value *stream, int64_t replayed_ms);

#endif
