/**
 * @file
 * @brief Parses the offset of a bit, for SETBIT, GETBIT and BITFIELD.
 */
#ifndef BLITZDB_SERVER_COMMAND_BITMAP_H
#define BLITZDB_SERVER_COMMAND_BITMAP_H

#include "commands/data.h"

/**
 * Parses a bit offset, which must be below 8 * proto-max-bulk-len. If `multiple` is not 0, the form "#n" is
 * also accepted and means n * `multiple`. Returns false after an error reply.
 */
bool bzs_bitmap_offset(struct bzs_call *call, struct bzs_slice text, unsigned multiple, uint64_t *offset_out);

#endif
