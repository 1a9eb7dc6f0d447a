/**
 * @file
 * @brief Writes error messages into the caller's ::blitzdb_error: what went wrong, why, and what helps.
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
 * Fills `error` (may be NULL) unless it holds an earlier one; returns `status`. `system_errno` 0: none;
 * otherwise the text is ended with what that means and what helps, unless it says so itself.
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
 * Reports that the structure `name` is not initialized, or is larger than the `known` bytes of this version.
 */
blitzdb_status bzd_error_struct_size(blitzdb_error *error, const char *name, size_t given, size_t known);

/** The status for an errno of the environment: NO_SPACE for ENOSPC and EDQUOT, NO_MEMORY for ENOMEM and where
 * descriptors lack (EMFILE, ENFILE), IO for all others. */
blitzdb_status bzd_status_of_errno(int system_errno);

/** The status for an errno of `make_dir`: NOT_FOUND if there is no directory to make it in, otherwise as
 * above. */
blitzdb_status bzd_status_of_make_dir(int system_errno);

/**
 * What kept a file or directory from being opened, in the words of somebody who has to do something about it;
 * for errors that say nothing special "cannot be opened". A static string.
 */
const char *bzd_text_of_errno(int system_errno);

/** Room for a reason without words. */
enum { BZD_REASON_MAX = 32 };

/** Why a call on a file failed, of whatever kind: a static string, or `number_out` if there are no words. */
const char *bzd_reason_of_errno(int system_errno, char number_out[BZD_REASON_MAX]);

#endif
