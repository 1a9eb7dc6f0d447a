/**
 * @file
 * @brief An entry that is a stream. Its value is a byte of encoding and the stream in RDB
 * (blitzdb/rdb.h).
 *
 * Whoever needs its parts loads it into a value of the library, which also shows whether they fit together.
 */
#ifndef BLITZDB_TRANSFER_STREAM_ENTRY_H
#define BLITZDB_TRANSFER_STREAM_ENTRY_H

#include "entry.h"
#include "failure.h"

enum { BZX_STREAM_ID_SIZE = 42 };

/** An id as text, with a zero behind it. */
struct bzs_slice bzx_stream_id_text(blitzdb_stream_id id, char text_out[BZX_STREAM_ID_SIZE]);

/** An empty value, in a database without keys that stays until the process ends; NULL: no memory. */
blitzdb_value *bzx_stream_create(void);

/** Checks only the structure of the stream, not whether its parts fit together. */
bool bzx_stream_is_well_formed(const struct bzx_entry *entry);

/** Loads the stream into a new value of a database. Returns ::BLITZDB_CORRUPT if the entry is no stream. */
blitzdb_status bzx_stream_read(const struct bzx_entry *entry, blitzdb *db, blitzdb_value **value_out);

/** The same in the database of bzx_stream_create(). Returns NULL after a failure. */
blitzdb_value *bzx_stream_load(const struct bzx_entry *entry, struct bzx_failure *failure);

/** Makes the payload of DUMP for a value of that database, to be released with free(); false: no memory. */
bool bzx_stream_dump(blitzdb *stream, blitzdb_dump_options options, void **payload_out, size_t *size_out);

/** Says that bzx_stream_read() has found no stream; always false. */
bool bzx_fail_stream(struct bzx_failure *failure);

/** Puts the stream of a value in the place of the last value. */
void bzx_packing_of_stream(struct bzx_packing *packing, blitzdb_value *stream, int64_t replayed_ms);

#endif
