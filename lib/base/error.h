/**
 * @file
 * @brief Writes error messages into the caller's ::blitzdb_error: what went wrong, why, and how to fix it.
 *
 * The first error is kept, so a failure during cleanup does not overwrite it. The error may be NULL if the
 * caller wants no message.
 */
#ifndef BZD_ERROR_H
#define BZD_ERROR_H

#include <stddef.h>

#include <blitzdb/options.h>
#include <blitzdb/status.h>

/**
 * Fills `error`, unless it is NULL or already holds an error, and returns `status`. If `system_errno` is not
 * 0 and `status` is not NOT_FOUND, it appends an explanation of the errno, unless the text already has it.
 */
blitzdb_status bzd_error_set(blitzdb_error *error, blitzdb_status status, int system_errno,
                             const char *format, ...) __attribute__((format(printf, 4, 5)));

/** Clears an error at the start of a call. The error may be NULL. */
void bzd_error_clear(blitzdb_error *error);

/**
 * Finishes a call that takes an error. If the call failed without setting a message, this sets a general one.
 * Returns `status`.
 */
blitzdb_status bzd_error_complete(blitzdb_error *error, blitzdb_status status);

/**
 * Reports that the `struct_size` of the structure `name` is not initialized, or is larger than `known`, which
 * is the structure's size in this version.
 */
blitzdb_status bzd_error_struct_size(blitzdb_error *error, const char *name, size_t given, size_t known);

/**
 * Returns the status for an errno: NO_SPACE for ENOSPC and EDQUOT, NO_MEMORY for ENOMEM, EMFILE and ENFILE,
 * and IO for all others.
 */
blitzdb_status bzd_status_of_errno(int system_errno);

/**
 * Works like bzd_status_of_errno() for `make_dir`, but returns NOT_FOUND if the parent directory is missing.
 */
blitzdb_status bzd_status_of_make_dir(int system_errno);

/**
 * Returns a static string that tells the user why a file or directory could not be opened. For an errno
 * without a specific explanation, the string is "cannot be opened".
 */
const char *bzd_text_of_errno(int system_errno);

/** The size of the buffer for the text "system error N". */
enum { BZD_REASON_MAX = 32 };

/**
 * Returns a static string that explains why a file operation failed. For an unknown errno, it writes "system
 * error N" to `number_out` and returns that buffer.
 */
const char *bzd_reason_of_errno(int system_errno, char number_out[BZD_REASON_MAX]);

#endif
