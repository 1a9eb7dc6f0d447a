/**
 * @file
 * @brief Why a subcommand cannot go on: a sentence for the user, and the exit status that belongs to it.
 *
 * The caller owns it; a function that fails fills it, one that does not leaves it alone. The first failure
 * wins: a filled one is not filled again.
 */
#ifndef BLITZDB_TRANSFER_FAILURE_H
#define BLITZDB_TRANSFER_FAILURE_H

#include <stdbool.h>

/** Exit statuses of the subcommands, as listed in blitzdb-cli-transfer(1). */
enum bzx_exit {
    BZX_EXIT_OK = 0,
    BZX_EXIT_FAILED = 1,     /**< a file, a server or the system refused; or what was asked cannot be done */
    BZX_EXIT_USAGE = 2,      /**< the command line is wrong */
    BZX_EXIT_INCOMPLETE = 3, /**< done, but something had to be left out, which was named */
    BZX_EXIT_DAMAGED = 4,    /**< what was to be read is damaged, cut off, or of a later version */
    BZX_EXIT_DIFFERENT = 5,  /**< --verify found differences, which were named */
    BZX_EXIT_INTERRUPTED = 130, /**< SIGINT, SIGTERM or SIGHUP ended it early */
};

/** Zeroed: nothing has failed. */
struct bzx_failure {
    enum bzx_exit exit;
    char text[768]; /**< one sentence without a newline and a full stop */
};

/** Fills in a failure; what does not fit is cut off. Always false, so that a caller can return it. */
bool bzx_fail(struct bzx_failure *failure, enum bzx_exit exit, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/** The same for refused memory. */
bool bzx_fail_memory(struct bzx_failure *failure);

/** Fails because a collection has the same name twice. */
bool bzx_fail_duplicate(struct bzx_failure *failure);

/** The same for work that ends because the user wants it to. */
bool bzx_fail_stopped(struct bzx_failure *failure);

/** Records why a connection or a request has failed. After Ctrl-C, it records the interruption instead. */
bool bzx_fail_request(struct bzx_failure *failure, const char *reason);

#endif
