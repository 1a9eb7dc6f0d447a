/**
 * @file
 * @brief blitzdb-top: shows what a server is doing.
 */
#include <errno.h>
#include <langinfo.h>
#include <locale.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "top_modes.h"

static int fail(const char *reason) {
    fprintf(stderr, "blitzdb-top: %s\n", reason);
    return TOP_EXIT_FAILED;
}

/** Connects, and shows until it ends; `run` has everything but the connection. */
static int connect_and_run(const struct top_run *run) {
    if (!top_watch_open(run->watch)) {
        top_wake_wait(run->wake, -1, 0); /* perhaps a signal ended it */
        return run->wake->signal == 0 ? fail(run->watch->problem.text) : TOP_EXIT_FAILED;
    }
    return run->options->is_batch ? top_run_batch(run) : top_run_screen(run);
}

static int run(struct top_options *options) {
    struct top_watch watch;
    struct top_wake wake;
    setlocale(LC_CTYPE, "");
    if (!options->is_batch && (!isatty(STDIN_FILENO) || !isatty(STDOUT_FILENO))) {
        fputs("blitzdb-top: the output is not a terminal; -b writes plain text\n", stderr);
        return TOP_EXIT_USAGE;
    }
    if (!top_wake_init(&wake, !options->is_batch))
        return fail(strerror(errno));
    options->endpoint.interrupt_fd = wake.interrupt;
    top_watch_init(&watch, &options->endpoint);
    struct top_run run = {.options = options,
                          .watch = &watch,
                          .wake = &wake,
                          .has_unicode = strcmp(nl_langinfo(CODESET), "UTF-8") == 0};
    int status = connect_and_run(&run);
    top_watch_deinit(&watch);
    top_wake_deinit(&wake);
    if (wake.signal != 0)
        top_wake_die(&wake);
    return status;
}

int main(int argc, char **argv) {
    struct top_options options;
    enum top_intent intent = top_options_read(argc, argv, &options);
    int status = intent == TOP_END_OK ? TOP_EXIT_OK : TOP_EXIT_USAGE;
    if (intent == TOP_RUN)
        status = run(&options);
    top_options_deinit(&options);
    return fflush(stdout) == 0 && !ferror(stdout) ? status : fail("cannot write to standard output");
}
