/**
 * @file
 * @brief The IMPORT command, through which `blitzdb-cli import --follow` applies the writes of another server
 * exactly once.
 *
 *     IMPORT BEGIN id 0 --> IMPORT APPLY id 1 commands --> IMPORT APPLY id 2 commands --> IMPORT END id 3
 *
 * Each step has a sequence number, which is stored atomically with its changes. A client that has lost a
 * reply sends the step again, possibly to a new leader, and the step is skipped if it was applied. A step
 * that does not follow the last one gets the error IMPORTGAP. Once a command of a batch has failed, every
 * step but a later BEGIN gets that error.
 *
 * As on a replica of Redis, only the source decides when a key expires. The commands of a batch see expired
 * keys, and maintenance does not remove such keys between BEGIN and END. The deadlines themselves are never
 * changed, so END takes constant time, and other clients never see an expired key.
 */
#ifndef BLITZDB_SERVER_IMPORT_H
#define BLITZDB_SERVER_IMPORT_H

#include <stdbool.h>

#include <blitzdb/blitzdb.h>

/** Returns true between IMPORT BEGIN and IMPORT END. */
bool bzs_import_is_unfinished(blitzdb *db);

/** Returns true if a restore, or an import that does not follow its source, has begun and not succeeded. */
bool bzs_import_is_partial(blitzdb *db);

#endif
