/**
 * @file
 * @brief What the command line of blitzdb-cli asks for.
 */
#ifndef BLITZDB_CLI_SETTINGS_H
#define BLITZDB_CLI_SETTINGS_H

#include "bzt_endpoint.h"
#include "cli_format.h"

/** What the program does. */
enum cli_mode {
    CLI_MODE_COMMANDS, /**< of the arguments, of standard input, or of somebody at a terminal */
    CLI_MODE_PIPE,
    CLI_MODE_STAT,
    CLI_MODE_SCAN,
    CLI_MODE_BIGKEYS,
    CLI_MODE_MEMKEYS,
    CLI_MODE_ESTIMATE,
    CLI_MODE_INDEXES,
    CLI_MODE_LATENCY,
    CLI_MODE_LATENCY_HISTORY,
    CLI_MODE_CLUSTER,
    CLI_MODE_HELP,
    CLI_MODE_VERSION,
};

/** The word after `cluster`. */
enum cli_task {
    CLI_TASK_STATUS,
    CLI_TASK_ADD,
    CLI_TASK_REMOVE,
    CLI_TASK_HAND_OVER,
    CLI_TASK_MOVE,
    CLI_TASKS
};

/** The settings; texts are borrowed from the arguments. */
struct cli_settings {
    enum cli_mode mode;
    struct bzt_endpoint endpoint;
    const char *dir; /**< a directory instead of a server, or NULL */
    bool writes;     /**< it may be changed */

    enum cli_form form;
    bool shows_tables;    /**< --table */
    bool fails_on_error;  /**< -e */
    bool follows_moves;   /**< -c */
    bool last_from_input; /**< -x */
    bool is_ascii;        /**< --ascii: no other characters are drawn */
    bool has_repeat;
    long repeat;       /**< -r, default 1; negative: for ever */
    double interval_s; /**< -i; 0: none, or the mode's own */

    const char *pattern, *type; /**< --pattern, --type; NULL: all */
    uint64_t count;             /**< --count of SCAN; 0: the server's */
    uint64_t samples;           /**< --samples; 0: no limit */
    double duration_s;          /**< --duration; 0: no limit */

    enum cli_task task;
    const char *operands[3]; /**< the operands of the task, or NULL where omitted */

    const char *script; /**< the file of --eval; the command then holds its keys, a comma and its arguments */
    int argc;           /**< the command */
    char **argv;
};

/** Exit statuses. */
enum {
    CLI_EXIT_OK = 0,
    CLI_EXIT_FAILED = 1,        /**< no connection, or with -e an error reply */
    CLI_EXIT_USAGE = 2,         /**< wrong usage */
    CLI_EXIT_INTERRUPTED = 130, /**< by Ctrl-C */
};

/** Reads the arguments; false with an error. Release with cli_settings_deinit() in any case. */
bool cli_settings_read(struct cli_settings *settings, int argc, char **argv, struct bzt_error *error);
void cli_settings_deinit(struct cli_settings *settings);

/** Prints how the program is called. */
void cli_settings_print_help(FILE *out);

#endif
