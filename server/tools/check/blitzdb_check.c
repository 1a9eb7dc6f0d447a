/*
 * Checks a database directory byte by byte, and saves what is sound of a damaged one; docs/tools.md.
 */
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include <blitzdb/version.h>

#include "bzt_endpoint.h"
#include "check_directory.h"

static const char usage[] =
    "usage: blitzdb-check DIR [--salvage OUT] [--quiet]\n"
    "       blitzdb-check --help | --version\n"
    "\n"
    "Verifies every byte of the database in DIR, and prints one line for each problem and a summary.\n"
    "The database must not be open. Nothing in DIR is changed.\n"
    "\n"
    "  --salvage OUT  copy all undamaged data to a new database in OUT, which must be new or empty\n"
    "  --quiet        print only damage and errors\n"
    "\n"
    "Exit status: 0 no damage, 1 damage found (--salvage still writes OUT), 2 usage error,\n"
    "the database is missing, in use or unreadable, or OUT could not be written.\n";

/* Parses the command line. Returns false with an error. */
static bool parse(int argc, char *argv[], struct bzk_check *check, struct bzt_error *error) {
    const struct bzt_option_row rows[] = {
        {"--quiet", NULL, BZT_OPTION_FLAG, .target = &check->is_quiet},
        {"--salvage", NULL, BZT_OPTION_ONCE, .target = &check->out},
        {"--dir", NULL, BZT_OPTION_ONCE, .target = &check->dir},
    };
    struct bzt_arguments arguments = {argc, argv, 1};
    for (; arguments.index < argc; arguments.index++) {
        const char *word = argv[arguments.index];
        if (word[0] != '-' && check->dir != NULL)
            return bzt_error_set(error, "only one directory can be checked; unexpected '%s'", word);
        if (word[0] != '-')
            check->dir = word;
        else if (!bzt_option_read(rows, sizeof rows / sizeof rows[0], NULL, &arguments, error))
            return false;
    }
    return check->dir != NULL || bzt_error_set(error, "name the directory of a database");
}

int main(int argc, char *argv[]) {
    struct bzk_check check = {"blitzdb-check", NULL, NULL, false};
    if (argc == 2 && strcmp(argv[1], "--help") == 0)
        return fputs(usage, stdout) < 0 || fflush(stdout) != 0 ? BZK_CHECK_TROUBLE : 0;
    if (argc == 2 && strcmp(argv[1], "--version") == 0)
        return printf("blitzdb-check %s\n", blitzdb_version()) < 0 || fflush(stdout) != 0 ? BZK_CHECK_TROUBLE
                                                                                          : 0;
    struct bzt_error error;
    (void)signal(SIGXFSZ, SIG_IGN); /* A write beyond the file size limit then fails, and is reported. */
    if (parse(argc, argv, &check, &error))
        return bzk_check_directory(&check);
    (void)fprintf(stderr, "blitzdb-check: %s; see --help\n", error.text);
    return BZK_CHECK_TROUBLE;
}
