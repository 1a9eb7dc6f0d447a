/**
 * @file
 * @brief Remembers which function libraries a source has returned.
 *
 * Every shard of a cluster has its own libraries, so one name can occur several times, and with different
 * code.
 */
#ifndef BLITZDB_TRANSFER_LIBRARY_VERSIONS_H
#define BLITZDB_TRANSFER_LIBRARY_VERSIONS_H

#include "byte_buffer.h"
#include "entry.h"
#include "tally.h"
#include "transfer_progress.h"

/** The set starts zeroed. It holds the checksums of the name and of the code of each library. */
struct bzx_library_versions {
    struct bzx_byte_buffer checksums;
};

enum bzx_library_version {
    BZX_LIBRARY_NEW,       /**< The name has not occurred before, or the code declares none. */
    BZX_LIBRARY_REPEATED,  /**< The name has occurred with the same code. */
    BZX_LIBRARY_DIFFERENT, /**< The name has occurred with other code. */
    BZX_LIBRARY_NO_MEMORY,
};

/** Compares the library of an entry with the first one that had its name, and adds it if there is none. */
enum bzx_library_version bzx_library_versions_add(struct bzx_library_versions *versions,
                                                  const struct bzx_entry *entry);

/** Works like bzx_library_versions_add(), and warns the user of a different version. */
enum bzx_library_version bzx_library_versions_check(struct bzx_library_versions *versions,
                                                    const struct bzx_entry *entry, struct bzx_tally *tally,
                                                    struct progress_line *line);

/** Frees the memory of the set, which is then empty. */
void bzx_library_versions_clear(struct bzx_library_versions *versions);

#endif
