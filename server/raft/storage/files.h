/**
 * @file
 * @brief File helpers for the Raft log, the hard state and the Raft snapshot. docs/file-formats.md describes
 * the files.
 *
 * The functions return 0 or an errno. ENOSPC means that the call may be retried, so a sync never returns it.
 */
#ifndef BLITZDB_SERVER_FILES_H
#define BLITZDB_SERVER_FILES_H

#include <blitzdb/env.h>
#include <blitzdb/status.h>

/** The subdirectory of the server's directory that holds these files. */
#define BZS_GROUP_FOLDER "group"

/** The size of the preamble that starts a header: magic, format version and checksum. */
enum { BZS_PREAMBLE_SIZE = 16 };

/** A path that can be returned by value. */
struct bzs_file_path {
    char text[4096];
};

/** Joins a directory and a name. A path that does not fit becomes empty, and so names no file. */
struct bzs_file_path bzs_file_path(const char *dir, const char *name);

/** Creates an empty file, and replaces any file of that name. */
int bzs_file_create(const blitzdb_env *env, const char *dir, const char *name, blitzdb_file **file_out);
/** Closes the file, if there is one, and sets the pointer to NULL. */
void bzs_file_close(const blitzdb_env *env, blitzdb_file **file);
/** Reads exactly `size` bytes. Returns EBADMSG if the file ends before that. */
int bzs_file_read(const blitzdb_env *env, blitzdb_file *file, void *bytes_out, size_t size, uint64_t offset);
/** Writes `size` bytes. After a failure, some of them may have been written. */
int bzs_file_write(const blitzdb_env *env, blitzdb_file *file, const void *bytes, size_t size,
                   uint64_t offset);
/** Makes the contents of a file durable. */
int bzs_file_sync(const blitzdb_env *env, blitzdb_file *file);
/** Makes the entries of a directory durable. */
int bzs_file_sync_dir(const blitzdb_env *env, const char *dir);
/** Renames a file and syncs the directory. */
int bzs_file_rename(const blitzdb_env *env, const char *dir, const char *from, const char *to);

/** Writes the preamble of a header whose other bytes are filled in. `magic` has eight characters. */
void bzs_file_put_preamble(uint8_t *header, size_t size, const char *magic, uint32_t format);
/** Checks a header. Returns EBADMSG if it is damaged, or EPROTONOSUPPORT if its format is above `newest`. */
int bzs_file_check_preamble(const uint8_t *header, size_t size, const char *magic, uint32_t newest);
/** Returns the format version in a preamble. */
uint32_t bzs_file_format(const uint8_t *header);

/**
 * Fills `error` with the reason why a directory cannot be opened, and the remedy. `damage` names what is
 * damaged if `failure` is EBADMSG.
 */
void bzs_file_explain(int failure, const char *dir, const char *damage, blitzdb_error *error);

#endif
