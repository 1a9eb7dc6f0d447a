/* blitzdb-cli: chooses what to do by the arguments. */
#include <locale.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <blitzdb/version.h>

#include "base/streams.h"
#include "bzt_interrupt.h"
#include "cli_batch.h"
#include "cli_interactive.h"
#include "cli_modes.h"
#include "history_tool.h"
#include "transfer.h"

static int run_mode(struct cli_session *session) {
    switch (session->settings->mode) {
    case CLI_MODE_PIPE:
        return cli_pipe(session);
    case CLI_MODE_STAT:
        return cli_stat(session);
    case CLI_MODE_SCAN:
        return cli_scan(session);
    case CLI_MODE_BIGKEYS:
    case CLI_MODE_MEMKEYS:
        return cli_keys(session);
    case CLI_MODE_ESTIMATE:
        return cli_estimate(session);
    case CLI_MODE_INDEXES:
        return cli_indexes(session);
    case CLI_MODE_LATENCY:
    case CLI_MODE_LATENCY_HISTORY:
        return cli_latency(session);
    case CLI_MODE_CLUSTER:
        return cli_cluster(session);
    default:
        break;
    }
    if (session->settings->argc > 0 || session->settings->script != NULL)
        return cli_batch_arguments(session);
    bool is_terminal = isatty(STDIN_FILENO) && isatty(STDOUT_FILENO);
    return is_terminal ? cli_interactive(session) : cli_batch_lines(session);
}

/** Whether the command is a subcommand that came behind its options. Some are called like a command of the
 * server, which is told by its arguments; in upper case all are meant for the server. */
static bool is_late_subcommand(const struct cli_settings *settings) {
    static const struct {
        const char *name;
        int words_min;
    } commands[] = {{"info", 1}, {"dump", 2}, {"restore", 4}};
    if (settings->argc == 0 || settings->script != NULL ||
        !(bzx_transfer_knows(settings->argv[0]) || history_tool_knows(settings->argv[0])))
        return false;
    bool has_option = settings->argc > 1 && settings->argv[1][0] == '-';
    int words = settings->argc + settings->last_from_input;
    for (size_t i = 0; i < sizeof commands / sizeof commands[0]; i++)
        if (strcmp(settings->argv[0], commands[i].name) == 0)
            return has_option || words < commands[i].words_min;
    return true;
}

static int run(struct cli_settings *settings) {
    struct cli_session session;
    struct bzt_error error;
    const char *warning = bzt_endpoint_warning(&settings->endpoint);
    if (warning != NULL)
        fprintf(stderr, "%s\n", warning);
    if (!bzt_interrupt_catch(BZT_INTERRUPT_EACH)) {
        fputs("blitzdb-cli: cannot create a file descriptor\n", stderr);
        return CLI_EXIT_FAILED;
    }
    int status;
    if (bzt_endpoint_prepare(&settings->endpoint, &error) && cli_session_open(&session, settings, &error)) {
        status = run_mode(&session);
        cli_session_close(&session);
    } else {
        status = cli_mode_fail(&error);
    }
    return status;
}

/** The exit status: output that was lost is a failure, but not at a terminal that went away with its user. */
static int finish(int status, bool was_terminal) {
    bool is_written = fflush(stdout) == 0 && !ferror(stdout);
    if (is_written || status != CLI_EXIT_OK || was_terminal)
        return status;
    fputs("Error: cannot write to standard output\n", stderr);
    return CLI_EXIT_FAILED;
}

int main(int argc, char **argv) {
    struct cli_settings settings;
    struct bzt_error error;
    int status = CLI_EXIT_OK;
    bzs_streams_complete();
    bool is_terminal = isatty(STDOUT_FILENO);
    setlocale(LC_CTYPE, "");
    /* In lower case; the commands of the server that are called alike go by upper case. */
    if (argc > 1 && bzx_transfer_knows(argv[1]))
        return bzx_transfer(argc - 1, argv + 1);
    if (argc > 1 && history_tool_knows(argv[1]))
        return finish(history_tool_run(argc - 1, argv + 1), is_terminal);
    if (!cli_settings_read(&settings, argc, argv, &error)) {
        fprintf(stderr, "blitzdb-cli: %s; see --help\n", error.text);
        status = CLI_EXIT_USAGE;
    } else if (settings.mode == CLI_MODE_HELP) {
        cli_settings_print_help(stdout);
    } else if (settings.mode == CLI_MODE_VERSION) {
        printf("blitzdb-cli %s\n", BLITZDB_VERSION_TEXT);
    } else if (is_late_subcommand(&settings)) {
        fprintf(stderr, "blitzdb-cli: a subcommand comes before its options: blitzdb-cli %s OPTION...\n",
                settings.argv[0]);
        status = CLI_EXIT_USAGE;
    } else {
        status = run(&settings);
    }
    cli_settings_deinit(&settings);
    return finish(status, is_terminal);
}
