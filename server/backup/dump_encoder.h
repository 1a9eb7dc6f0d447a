/**
 * @file
 * @brief The encoder that writes a backup as a dump, for DUMPALL (protocol/dump/dump_format.h).
 */
#ifndef BLITZDB_SERVER_DUMP_ENCODER_H
#define BLITZDB_SERVER_DUMP_ENCODER_H

#include "backup/backup.h"

extern const struct bzs_backup_encoder bzs_dump_encoder;

/**
 * Creates the state of the encoder, or returns NULL if memory ran out.
 * @param keyspace selects the keys of one database, or of all if it is negative
 * @param pattern selects the keys that match it, or all if it is NULL; it is copied
 */
void *bzs_dump_encoder_create(int keyspace, const struct bzs_slice *pattern);

#endif
