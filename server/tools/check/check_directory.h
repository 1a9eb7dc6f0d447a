/**
 * @file
 * @brief Checks or salvages a database directory and prints what is found: blitzdb-check and `blitzdb-cli
 * check`.
 */
#ifndef BLITZDB_TOOLS_CHECK_DIRECTORY_H
#define BLITZDB_TOOLS_CHECK_DIRECTORY_H

#include <stdbool.h>

/** Exit statuses beside 0. */
enum { BZK_CHECK_DAMAGE = 1, BZK_CHECK_TROUBLE = 2 };

/** What is asked for. */
struct bzk_check {
    const char *program; /**< who says what is said on standard error */
    const char *dir;
    const char *out; /**< of a salvage; NULL: check only */
    bool is_quiet;   /**< print nothing but damage and errors */
};

/** Returns the exit status; findings go to standard output, trouble and progress to standard error. */
int bzk_check_directory(const struct bzk_check *check);

/**
 * Returns NULL unless the directory belongs to a member of a group. Then it returns why the directory must
 * not be opened as a database, as a text that follows its name.
 */
const char *bzk_member_refusal(const char *dir);

#endif
