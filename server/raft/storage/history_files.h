/**
 * @file
 * @brief The files that hold a member's history for point-in-time recovery. docs/file-formats.md describes
 * them.
 *
 * Old segments of the Raft log keep their names. An old Raft snapshot is `image-` and the index of its last
 * entry. The file `times-` and such an index holds the time marks (::bzs_history_mark) that were made while
 * that snapshot was current. The functions return 0 or an errno.
 */
#ifndef BLITZDB_SERVER_HISTORY_FILES_H
#define BLITZDB_SERVER_HISTORY_FILES_H

#include "raft/storage/fifo.h"
#include "raft/storage/files.h"

/** The kinds of numbered file. */
enum bzs_history_file { BZS_HISTORY_SEGMENT, BZS_HISTORY_SNAPSHOT, BZS_HISTORY_TIMES };

/** A mark says that an entry was committed, and on this member's disk, at a Unix time. */
struct bzs_history_mark {
    int64_t time_ms;
    uint64_t position, index, term;
};

/** The numbers of the files of one kind, in ascending order. */
struct bzs_history_listing {
    uint64_t *numbers;
    size_t count;
};

/** Returns the path of a numbered file. */
struct bzs_file_path bzs_history_path(const char *dir, enum bzs_history_file kind, uint64_t number);
/** Lists the files of one kind. The caller frees `numbers`, even after a failure. */
int bzs_history_list(const blitzdb_env *env, const char *dir, enum bzs_history_file kind,
                     struct bzs_history_listing *listing_out);
/**
 * Finds the newest segment from which the log holds every entry after `index`, and returns its position in
 * `segments`. Returns ENOENT if there is none.
 */
int bzs_history_find_segment(const blitzdb_env *env, const char *dir,
                             const struct bzs_history_listing *segments, uint64_t index, size_t *place_out);

/** Appends a mark to the times file of a snapshot, without a sync. */
int bzs_history_append_mark(const blitzdb_env *env, const char *dir, uint64_t snapshot_index,
                            struct bzs_history_mark mark);
/** Appends up to `count_max` marks of a times file to an array, and skips damaged ones. */
int bzs_history_read_marks(const blitzdb_env *env, const char *dir, uint64_t snapshot_index, size_t count_max,
                           struct bzs_fifo *marks);

#endif
