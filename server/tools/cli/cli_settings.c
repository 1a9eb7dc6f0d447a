#include "cli_settings.h"

#include <limits.h>
#include <string.h>
#include <unistd.h>

enum { SECONDS_MAX_MS = 1000000000 };

/** Takes one option; false with an error. */
static bool take_option(struct cli_settings *settings, const char **repeat, struct bzt_arguments *arguments,
                        struct bzt_error *error) {
    const struct bzt_option_row rows[] = {
        {"--dir", NULL, BZT_OPTION_TEXT, .target = &settings->dir},
        {"--write", NULL, BZT_OPTION_FLAG, .target = &settings->writes},
        {"--raw", NULL, BZT_OPTION_CHOICE, &settings->form, .least = CLI_FORM_RAW},
        {"--no-raw", NULL, BZT_OPTION_CHOICE, &settings->form, .least = CLI_FORM_PRETTY},
        {"--json", NULL, BZT_OPTION_CHOICE, &settings->form, .least = CLI_FORM_JSON},
        {"--table", NULL, BZT_OPTION_FLAG, .target = &settings->shows_tables},
        {"-c", NULL, BZT_OPTION_FLAG, .target = &settings->follows_moves},
        {"-e", NULL, BZT_OPTION_FLAG, .target = &settings->fails_on_error},
        {"-r", NULL, BZT_OPTION_TEXT, .target = repeat},
        {"-i", NULL, BZT_OPTION_SECONDS, &settings->interval_s, .most = SECONDS_MAX_MS},
        {"-x", NULL, BZT_OPTION_FLAG, .target = &settings->last_from_input},
        {"--ascii", NULL, BZT_OPTION_FLAG, .target = &settings->is_ascii},
        {"--eval", NULL, BZT_OPTION_TEXT, .target = &settings->script},
        {"--pipe", NULL, BZT_OPTION_CHOICE, &settings->mode, .least = CLI_MODE_PIPE},
        {"--stat", NULL, BZT_OPTION_CHOICE, &settings->mode, .least = CLI_MODE_STAT},
        {"--scan", NULL, BZT_OPTION_CHOICE, &settings->mode, .least = CLI_MODE_SCAN},
        {"--bigkeys", NULL, BZT_OPTION_CHOICE, &settings->mode, .least = CLI_MODE_BIGKEYS},
        {"--memkeys", NULL, BZT_OPTION_CHOICE, &settings->mode, .least = CLI_MODE_MEMKEYS},
        {"--estimate-compression", NULL, BZT_OPTION_CHOICE, &settings->mode, .least = CLI_MODE_ESTIMATE},
        {"--indexes", NULL, BZT_OPTION_CHOICE, &settings->mode, .least = CLI_MODE_INDEXES},
        {"--pattern", NULL, BZT_OPTION_TEXT, .target = &settings->pattern},
        {"--type", NULL, BZT_OPTION_TEXT, .target = &settings->type},
        {"--count", NULL, BZT_OPTION_NUMBER, &settings->count, .least = 1, .most = INT64_MAX},
        {"--latency", NULL, BZT_OPTION_CHOICE, &settings->mode, .least = CLI_MODE_LATENCY},
        {"--latency-history", NULL, BZT_OPTION_CHOICE, &settings->mode, .least = CLI_MODE_LATENCY_HISTORY},
        {"--samples", NULL, BZT_OPTION_NUMBER, &settings->samples, .least = 1, .most = INT64_MAX},
        {"--duration", NULL, BZT_OPTION_SECONDS, &settings->duration_s, .most = SECONDS_MAX_MS},
        {"--help", NULL, BZT_OPTION_CHOICE, &settings->mode, .least = CLI_MODE_HELP},
        {"--version", "-v", BZT_OPTION_CHOICE, &settings->mode, .least = CLI_MODE_VERSION},
    };
    return bzt_option_read(rows, sizeof rows / sizeof rows[0], &settings->endpoint, arguments, error);
}

/** Parses the value of -r, which is a number, or -1 to repeat forever. */
static bool read_repeat(struct cli_settings *settings, const char *text, struct bzt_error *error) {
    uint64_t number;
    settings->has_repeat = text != NULL;
    if (text == NULL)
        return true;
    if (strcmp(text, "-1") == 0)
        settings->repeat = -1;
    else if (bzt_number_read("-r", text, 0, LONG_MAX, &number, error))
        settings->repeat = (long)number;
    else
        return false;
    return true;
}

static const struct {
    const char *name, *usage;
    size_t operands_min, operands_max;
} tasks[CLI_TASKS] = {
    [CLI_TASK_STATUS] = {"status", "options only", 0, 0},
    [CLI_TASK_ADD] = {"add", "ADDRESS", 1, 1},
    [CLI_TASK_REMOVE] = {"remove", "ADDRESS", 1, 1},
    [CLI_TASK_HAND_OVER] = {"hand-over", "one ADDRESS at most", 0, 1},
    [CLI_TASK_MOVE] = {"move", "FIRST-SLOT LAST-SLOT ADDRESS", 3, 3},
};

/** Parses `cluster` and a task. Any other word after `cluster` makes a command for the server. */
static void take_task(struct cli_settings *settings, struct bzt_arguments *arguments) {
    char **words = arguments->argv + arguments->index;
    if (settings->mode != CLI_MODE_COMMANDS || settings->script != NULL ||
        arguments->argc - arguments->index < 2 || strcmp(words[0], "cluster") != 0)
        return;
    if (strcmp(words[1], "--help") == 0)
        settings->mode = CLI_MODE_HELP;
    for (enum cli_task task = 0; task < CLI_TASKS; task++)
        if (strcmp(words[1], tasks[task].name) == 0) {
            settings->mode = CLI_MODE_CLUSTER;
            settings->task = task;
            arguments->index += 2;
        }
}

/** Parses everything after a task, including options. */
static bool take_operands(struct cli_settings *settings, const char **repeat, struct bzt_arguments *arguments,
                          struct bzt_error *error) {
    size_t count = 0, least = tasks[settings->task].operands_min, most = tasks[settings->task].operands_max;
    for (; arguments->index < arguments->argc; arguments->index++) {
        const char *word = arguments->argv[arguments->index];
        if (word[0] == '-' && !take_option(settings, repeat, arguments, error))
            return false;
        if (word[0] != '-' && count++ < most)
            settings->operands[count - 1] = word;
    }
    if (settings->mode < CLI_MODE_CLUSTER || settings->dir != NULL || settings->form == CLI_FORM_JSON ||
        *repeat != NULL)
        return bzt_error_set(error, "cluster accepts only the options that name a server");
    return settings->mode != CLI_MODE_CLUSTER || (count >= least && count <= most) ||
           bzt_error_set(error, "cluster %s takes %s", tasks[settings->task].name,
                         tasks[settings->task].usage);
}

/** Checks what no option knows alone. */
static bool check(const struct cli_settings *settings, struct bzt_error *error) {
    const char *wrong = NULL;
    if (settings->dir != NULL && settings->endpoint.is_named)
        wrong = "--dir opens a directory, -h, -p, -s, -u and the options of TLS name a server: choose one";
    else if (settings->writes && settings->dir == NULL)
        wrong = "--write needs --dir";
    else if (settings->mode == CLI_MODE_PIPE && settings->dir != NULL && !settings->writes)
        wrong = "--pipe into a directory needs --write";
    else if (settings->mode != CLI_MODE_COMMANDS && settings->mode != CLI_MODE_LATENCY &&
             settings->mode != CLI_MODE_LATENCY_HISTORY && settings->argc > 0 &&
             settings->mode != CLI_MODE_HELP && settings->mode != CLI_MODE_VERSION)
        wrong = "this mode takes no command";
    else if (settings->script != NULL && settings->mode != CLI_MODE_COMMANDS &&
             settings->mode < CLI_MODE_HELP)
        wrong = "this mode takes no script";
    else if (settings->last_from_input && settings->argc == 0 && settings->script == NULL)
        wrong = "-x needs a command, whose last argument it reads";
    else if (settings->shows_tables && (settings->form == CLI_FORM_JSON || settings->endpoint.protocol == 2))
        wrong = "--table cannot be combined with --json or -2";
    if (wrong != NULL)
        bzt_error_set(error, "%s", wrong);
    return wrong == NULL;
}

bool cli_settings_read(struct cli_settings *settings, int argc, char **argv, struct bzt_error *error) {
    *settings = (struct cli_settings){.repeat = 1};
    if (!bzt_endpoint_init(&settings->endpoint))
        return bzt_error_set(error, "out of memory");
    settings->endpoint.allows_no_login = true;
    settings->form = isatty(STDOUT_FILENO) ? CLI_FORM_PRETTY : CLI_FORM_RAW;
    const char *repeat = NULL;
    struct bzt_arguments arguments = {argc, argv, 1};
    for (; arguments.index < argc; arguments.index++) {
        const char *word = argv[arguments.index];
        if (word[0] != '-' || word[1] == '\0')
            break;
        if (strcmp(word, "--") == 0) {
            arguments.index++;
            break;
        }
        if (!take_option(settings, &repeat, &arguments, error))
            return false;
    }
    take_task(settings, &arguments);
    if (settings->mode == CLI_MODE_CLUSTER && !take_operands(settings, &repeat, &arguments, error))
        return false;
    settings->argc = argc - arguments.index;
    settings->argv = argv + arguments.index;
    return read_repeat(settings, repeat, error) && check(settings, error);
}

void cli_settings_deinit(struct cli_settings *settings) {
    bzt_endpoint_deinit(&settings->endpoint);
}

void cli_settings_print_help(FILE *out) {
    fputs("Usage: blitzdb-cli [OPTION...] [COMMAND [ARGUMENT...]]\n"
          "       blitzdb-cli dump|restore|import|export|check|info|history|recover --help\n"
          "\n"
          "Runs commands on a Redis-protocol server or on a BlitzDB directory. Without a command, it\n"
          "shows an interactive prompt, or reads one command from each line of standard input.\n"
          "\n"
          "Connection:\n",
          out);
    fprintf(out, "%s%s", bzt_endpoint_help(), bzt_endpoint_help_database());
    fputs("  --dir DIR                  open the database in DIR read-only, without a server\n"
          "  --write                    allow writes with --dir\n"
          "\n"
          "Input and output:\n"
          "  --raw, --no-raw, --json    format of replies (default: raw, except on a terminal)\n"
          "  --table                    show replies to FT.SEARCH, FT.AGGREGATE and FT.CURSOR as tables\n"
          "  -c                         follow MOVED and ASK redirections\n"
          "  -e                         exit with status 1 after an error reply\n"
          "  -r COUNT                   repeat the command; -1 repeats it forever\n"
          "  -i SECONDS                 interval between repetitions, or between lines of --stat\n"
          "  -x                         read the last argument from standard input\n"
          "  --ascii                    draw with ASCII characters only\n"
          "\n"
          "Modes:\n"
          "  --eval FILE [KEY...] [, ARGUMENT...]    run a Lua script\n"
          "  --pipe                     send RESP commands from standard input, and count the replies\n"
          "  --stat                     print a line of statistics every second\n"
          "  --scan                     list keys\n"
          "  --bigkeys                  find the largest keys of each type by length\n"
          "  --memkeys                  find the largest keys of each type by memory\n"
          "  --estimate-compression     estimate what value-compression would save, also on Redis\n"
          "    --pattern GLOB           limit these four modes to matching keys\n"
          "    --type TYPE              limit --scan to keys of this type\n"
          "    --count NUMBER           number of keys to scan in each step\n"
          "  --indexes                  list indexes with their size, build progress and fields\n"
          "  --latency [COMMAND]        draw a latency histogram of PING or COMMAND until Ctrl-C\n"
          "  --latency-history          print a line of latencies every 15 seconds (see -i)\n"
          "    --samples NUMBER, --duration SECONDS    when these two modes stop\n"
          "  --help, --version\n"
          "\n"
          "Managing a Raft group through any member:\n"
          "  cluster status             show members, term, lag and slots; exit with 1 if unhealthy\n"
          "  cluster add ADDRESS        add an empty server, and wait until it is a voter\n"
          "  cluster remove ADDRESS     remove a member\n"
          "  cluster hand-over [ADDRESS]       transfer leadership to another member\n"
          "  cluster move FIRST LAST ADDRESS   migrate these slots to the group at ADDRESS\n"
          "\n"
          "Exit status: 0 success, 1 no connection or an error reply with -e, 2 usage error, 130 Ctrl-C.\n",
          out);
}
