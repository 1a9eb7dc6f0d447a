/**
 * @file
 * @brief Parses the offset of a bit, for SETBIT, GETBIT and BITFIELD.
 */
#ifndef BLITZDB_SERVER_COMMAND_BITMAP_H
#define BLITZDB_SERVER_COMMAND_BITMAP_H

#include "commands/data.h"

/**
 * Reads the offset of a bit, below 8 * proto-max-bulk-len; "#n" is n times `multiple`, unless that is 0.
 * False: the error reply has been written.
 */
bool bzs_bitmap_offset(struct bzs_call *call, struct bzs_slice text, unsigned multiple, uint64_t *offset_out);

#endif
