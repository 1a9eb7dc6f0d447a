/**
 * @file
 * @brief Runs the commands that IMPORT carries, in a section of the kind ::BLITZDB_SECTION_REPLAYS.
 *
 * Each command is checked against the user's permissions and the slot map, as if the client had sent it.
 * SELECT changes the session's keyspace. The commands are not counted in the statistics.
 */
#ifndef BLITZDB_SERVER_IMPORT_BATCH_H
#define BLITZDB_SERVER_IMPORT_BATCH_H

#include "session/call.h"

enum { BZS_IMPORT_ERROR_SIZE = 320 };

/**
 * Runs write commands that are encoded in RESP, and discards their replies. Returns false at the first
 * command that fails, and describes it in `error_out`.
 * @param clamped_out the number of expiries that were lowered to the latest supported time
 */
bool bzs_import_batch_run(struct bzs_call *call, blitzdb_section *section, struct bzs_slice commands,
                          uint64_t *clamped_out, char error_out[BZS_IMPORT_ERROR_SIZE]);

/**
 * Runs the read-only command that begins at argument `first` of the call, and writes its reply as the call's
 * reply.
 */
void bzs_import_batch_read(struct bzs_call *call, blitzdb_section *section, size_t first);

#endif
