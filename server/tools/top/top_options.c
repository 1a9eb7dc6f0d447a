#include "top_options.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#include <blitzdb/version.h>

static const char usage_text[] =
    "usage: blitzdb-top [OPTION...]\n"
    "\n"
    "Shows live statistics of a Redis-protocol server. Press h for help and q to quit.\n"
    "\n"
    "Display:\n"
    "  -d SECONDS                 refresh interval (default: 1)\n"
    "  -n COUNT                   exit after this many frames\n"
    "  --panel NAME               first panel: overview, commands, clients or slow\n"
    "  -b                         print frames as plain text\n"
    "  --json                     print each frame as one line of JSON\n"
    "  --once                     print one frame that covers one interval, and exit\n"
    "  --help, --version\n"
    "Connection:\n";

/** The options of all tools, but -n, which is a number of frames here: a server's databases are seen
 * together. */
static void print_help(void) {
    printf("%s%s", usage_text, bzt_endpoint_help());
    fputs("\nThe terminal's colours are used unless NO_COLOR is set.\n", stdout);
}

/** Parses an option. Returns false with an error. */
static bool read_option(struct top_options *options, double *interval_s, struct bzt_arguments *arguments,
                        struct bzt_error *error) {
    const struct bzt_option_row rows[] = {
        {"-d", NULL, BZT_OPTION_SECONDS, interval_s, TOP_INTERVAL_MIN_MS, .most = TOP_INTERVAL_MAX_MS},
        {"-n", NULL, BZT_OPTION_NUMBER, &options->frames, .least = 1, .most = UINT64_MAX},
        {"--panel", NULL, BZT_OPTION_WORD, &options->panel, .words = top_view_panel_names},
        {"-b", NULL, BZT_OPTION_FLAG, .target = &options->is_batch},
        {"--json", NULL, BZT_OPTION_FLAG, .target = &options->is_json},
        {"--once", NULL, BZT_OPTION_FLAG, .target = &options->skips_first},
    };
    return bzt_option_read(rows, sizeof rows / sizeof rows[0], &options->endpoint, arguments, error);
}

/** Reads all arguments; false with an error. */
static bool read_all(struct top_options *options, int argc, char **argv, struct bzt_error *error) {
    double interval_s = 1;
    struct bzt_arguments arguments = {argc, argv, 1};
    for (; arguments.index < argc; arguments.index++)
        if (!read_option(options, &interval_s, &arguments, error))
            return false;
    options->interval_ms = (unsigned)lround(interval_s * 1000);
    options->is_batch |= options->is_json || options->skips_first;
    if (options->skips_first)
        options->frames = 1;
    return bzt_endpoint_prepare(&options->endpoint, error);
}

enum top_intent top_options_read(int argc, char **argv, struct top_options *options_out) {
    enum { ANSWER_MS = 5000 };
    struct bzt_error error;
    *options_out = (struct top_options){0};
    for (int i = 1; i < argc; i++) {
        if (strcmp(argv[i], "--help") == 0) {
            print_help();
            return TOP_END_OK;
        }
        if (strcmp(argv[i], "--version") == 0) {
            puts("blitzdb-top " BLITZDB_VERSION_TEXT);
            return TOP_END_OK;
        }
    }
    if (!bzt_endpoint_init(&options_out->endpoint)) {
        fputs("blitzdb-top: out of memory\n", stderr);
        return TOP_END_USAGE;
    }
    options_out->endpoint.read_timeout_ms = ANSWER_MS; /* a stopped server lets connect, and says nothing */
    if (!read_all(options_out, argc, argv, &error)) {
        fprintf(stderr, "blitzdb-top: %s; see --help\n", error.text);
        return TOP_END_USAGE;
    }
    const char *warning = bzt_endpoint_warning(&options_out->endpoint);
    if (warning != NULL)
        fprintf(stderr, "%s\n", warning);
    return TOP_RUN;
}

void top_options_deinit(struct top_options *options) {
    bzt_endpoint_deinit(&options->endpoint);
}
