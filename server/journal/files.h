/**
 * @file
 * @brief What the files of a member have in common; docs/file-formats.md describes them.
 *
 * Calls answer 0 or an errno. ENOSPC means that the call may be repeated, so no sync answers it.
 */
#ifndef BLITZDB_SERVER_FILES_H
#define BLITZDB_SERVER_FILES_H

#include <blitzdb/env.h>
#include <blitzdb/status.h>

/** Where they are in the directory of a server. */
#define BZS_GROUP_FOLDER "group"

/** Bytes of magic, version and checksum at the beginning of a header. */
enum { BZS_PREAMBLE_SIZE = 16 };

/** A path, as a value. */
struct bzs_file_path {
    char text[4096];
};

/** Empty, which names no file, if it does not fit. */
struct bzs_file_path bzs_file_path(const char *dir, const char *name);

/** Makes an empty file, in place of one that has its name. */
int bzs_file_create(const blitzdb_env *env, const char *dir, const char *name, blitzdb_file **file_out);
/** Closes a file, if there is one, and forgets it. */
void bzs_file_close(const blitzdb_env *env, blitzdb_file **file);
/** EBADMSG if the file ends too soon. */
int bzs_file_read(const blitzdb_env *env, blitzdb_file *file, void *bytes_out, size_t size, uint64_t offset);
/** A failure may leave a part. */
int bzs_file_write(const blitzdb_env *env, blitzdb_file *file, const void *bytes, size_t size,
                   uint64_t offset);
/** Makes its contents durable. */
int bzs_file_sync(const blitzdb_env *env, blitzdb_file *file);
/** Makes the names in a directory durable. */
int bzs_file_sync_dir(const blitzdb_env *env, const char *dir);
/** Renames durably. */
int bzs_file_rename(const blitzdb_env *env, const char *dir, const char *from, const char *to);

/** Completes a header that is filled in behind its stamp. `magic` has eight letters. */
void bzs_file_put_preamble(uint8_t *header, size_t size, const char *magic, uint32_t format);
/** EBADMSG, or EPROTONOSUPPORT for a format above `newest`. */
int bzs_file_check_preamble(const uint8_t *header, size_t size, const char *magic, uint32_t newest);
/** Returns the format that a stamp names. */
uint32_t bzs_file_format(const uint8_t *header);

/** Says why a directory cannot be opened, and what helps. `damage` is what EBADMSG is about. */
void bzs_file_explain(int failure, const char *dir, const char *damage, blitzdb_error *error);

#endif
