/**
 * @file
 * @brief Presents the files of a member as a ::blitzdb_history_source. It neither locks nor changes them.
 *
 * The Raft log does not say which of its entries are committed. Time marks (history_files.h) and snapshots
 * do, because each names the index and term of a committed entry. A log that has this entry also has the
 * right entries before it (Ongaro's thesis, section 3.5). The source passes on only the entries that are
 * proven in this way.
 */
#ifndef BLITZDB_SERVER_HISTORY_SOURCE_H
#define BLITZDB_SERVER_HISTORY_SOURCE_H

#include <blitzdb/history.h>

/** Opens the history in a server's directory. Returns NULL and fills `error` on failure. */
blitzdb_history_source *bzs_history_source_open(const blitzdb_env *env, const char *server_dir,
                                                blitzdb_error *error);
/** Closes a source, which may be NULL. */
void bzs_history_source_close(blitzdb_history_source *source);

#endif
