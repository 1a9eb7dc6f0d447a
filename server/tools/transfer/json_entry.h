/**
 * @file
 * @brief An entry that is a JSON document. Its value is the text, which has been validated only if it comes
 * from a JSON line.
 */
#ifndef BLITZDB_TRANSFER_JSON_ENTRY_H
#define BLITZDB_TRANSFER_JSON_ENTRY_H

#include "entry.h"
#include "failure.h"

/**
 * Returns true if the text is a valid document. Otherwise the failure names the key and the position of the
 * error.
 */
bool bzx_document_check(const struct bzx_entry *entry, struct bzx_failure *failure);

/** Loads the document into a new value of a database. Returns ::BLITZDB_CORRUPT if the text is invalid. */
blitzdb_status bzx_document_read(const struct bzx_entry *entry, blitzdb *db, blitzdb_value **value_out);

/** Replaces the packed value with the document of a key. If the key has expired, the value is empty. */
blitzdb_status bzx_packing_of_document(struct bzx_packing *packing, blitzdb *db, const void *key,
                                       size_t key_size);

/**
 * Checks the document, and rewrites its text as BlitzDB prints it: without blanks, and with one form for each
 * string and number. The entry then borrows its value from `packing`, which may be the buffer that held the
 * old text.
 */
bool bzx_document_normalize(struct bzx_entry *entry, struct bzx_packing *packing,
                            struct bzx_failure *failure);

#endif
