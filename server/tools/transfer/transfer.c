#include "transfer.h"

#include <stdio.h>
#include <string.h>

#include "bzt_interrupt.h"
#include "transfer_work.h"

/* A subcommand: its name, the options it takes, and what --help says. */
struct subcommand {
    const char *name;
    unsigned options; /* bzx_option_set */
    int (*run)(struct bzx_work *work);
    const char *usage;
};

static const struct subcommand subcommands[] = {
    {"dump", BZX_OPTION_DOOR | BZX_OPTION_DIR | BZX_OPTION_OUTPUT | BZX_OPTION_CHOICE, bzx_work_dump,
     "usage: blitzdb-cli dump [-o FILE] [[--dir] DIR | SERVER] [-n KEYSPACE] [--pattern GLOB]\n"
     "                        [--scan] [--quiet]\n"
     "\n"
     "Writes all keys, functions and indexes as of one point in time to a checksummed dump, which\n"
     "restore can load. With --scan, and from Redis, the keys are read one by one instead.\n"},
    {"restore",
     BZX_OPTION_DOOR | BZX_OPTION_INPUT | BZX_OPTION_FILE | BZX_OPTION_CHOICE | BZX_OPTION_PUT |
         BZX_OPTION_STATE,
     bzx_work_restore,
     "usage: blitzdb-cli restore [[-i] FILE] [--dir DIR | SERVER] [--replace | --skip-existing]\n"
     "                           [-n KEYSPACE] [--pattern GLOB] [--state FILE | --no-state] [--quiet]\n"
     "\n"
     "Loads a dump into a directory or server. The target must be empty unless you use --replace or\n"
     "--skip-existing. A file is verified before anything is changed. To resume after an\n"
     "interruption, run the same command again.\n"},
    {"import", BZX_OPTION_DOOR | BZX_OPTION_FROM | BZX_OPTION_CHOICE | BZX_OPTION_PUT | BZX_OPTION_STATE,
     bzx_work_import,
     "usage: blitzdb-cli import --from URI | --rdb FILE | --aof PATH | --jsonl PATH\n"
     "                          [--dir DIR | --to URI | SERVER]\n"
     "                          [--replace | --skip-existing] [-n KEYSPACE] [--pattern GLOB]\n"
     "                          [--state FILE | --no-state] [--quiet]\n"
     "       blitzdb-cli import --from URI --follow [--verify] [--to URI | SERVER] [--quiet]\n"
     "       blitzdb-cli import --from URI --verify [--dir DIR | --to URI | SERVER] [-n KEYSPACE]\n"
     "                          [--pattern GLOB] [--quiet]\n"
     "\n"
     "Copies keys from a running Redis-protocol server, an RDB file, an AOF or exported JSON lines.\n"
     "The target must be empty unless you use --replace or --skip-existing. To resume after an\n"
     "interruption, run the same command again.\n"},
    {"export", BZX_OPTION_DOOR | BZX_OPTION_OUTPUT | BZX_OPTION_CHOICE | BZX_OPTION_FORMAT | BZX_OPTION_DUMP,
     bzx_work_export,
     "usage: blitzdb-cli export [--format jsonl | csv | resp | rdb] [--rdb-target TARGET] [-o FILE]\n"
     "                          [--dir DIR | --dump FILE | SERVER] [-n KEYSPACE] [--pattern GLOB] [--quiet]\n"
     "\n"
     "Writes all keys as JSON lines, as CSV, as commands for a pipe into redis-cli --pipe, or as an\n"
     "RDB file that Redis and Valkey load.\n"},
    {"check", BZX_OPTION_DIR | BZX_OPTION_SALVAGE, bzx_work_check,
     "usage: blitzdb-cli check [--dir] DIR [--salvage OUT] [--quiet]\n"
     "\n"
     "Verifies every byte of a database and reports any damage, like blitzdb-check.\n"},
    {"info", BZX_OPTION_DOOR | BZX_OPTION_DIR | BZX_OPTION_FILES, bzx_work_info,
     "usage: blitzdb-cli info [[--dir] DIR [--files] | SERVER] [--quiet]\n"
     "\n"
     "Summarizes the files and keys of a database directory, or the state of a server.\n"},
};

/* What each option means, for --help. */
static const struct {
    unsigned options; /* a subcommand that has one of these takes it */
    const char *help;
} option_helps[] = {
    {BZX_OPTION_FROM,
     "  --from URI                 a running server: redis[s]://host:port or unix:///path\n"
     "  --from-user USER, --from-tls, --from-cacert FILE, --from-cacertdir DIR,\n"
     "  --from-cert FILE, --from-key FILE, --from-sni NAME, --from-insecure\n"
     "                             login and TLS options for the source server\n"
     "  --from-master NAME         the master to import, if the source is a Sentinel with several\n"
     "  --from-timeout SECONDS     how long the source may be silent (default: 60 with --follow)\n"
     "  --follow                   copy Redis or Valkey as its replica, and apply its writes until\n"
     "                             Ctrl-C, which ends the import once the target has caught up\n"
     "  --verify                   copy nothing, but compare the source server with the target key\n"
     "                             by key, and list the differences on standard output\n"
     "  --rdb FILE                 an RDB file of Redis or Valkey, or - for standard input\n"
     "  --aof PATH                 a Redis append-only file, its manifest or its directory\n"
     "  --jsonl PATH               JSON lines written by export, or - for standard input\n"},
    {BZX_OPTION_FORMAT,
     "  --format FORMAT            jsonl (JSON lines, the default), csv, resp (commands), or rdb\n"
     "                             (the default if the output file ends in .rdb)\n"
     "  --rdb-target TARGET        the server that loads the RDB file: redis-6.2, redis-7.0, redis-7.2,\n"
     "                             redis-7.4, redis-8.8 or valkey-9. The default, auto, writes each\n"
     "                             key in the oldest encoding that holds it\n"},
    {BZX_OPTION_DUMP, "  --dump FILE                read the keys from a dump\n"},
    {BZX_OPTION_OUTPUT, "  -o FILE                    output file (default: standard output)\n"},
    {BZX_OPTION_INPUT, "  -i FILE                    dump to restore (default: standard input)\n"},
    {BZX_OPTION_DOOR | BZX_OPTION_DIR,
     "  --dir DIR                  a database directory that no process has open\n"},
    {BZX_OPTION_FROM, "  --to URI                   target server, in the same form as -u\n"},
    {BZX_OPTION_FILES, "  --files                    list the files without loading the database\n"},
    {BZX_OPTION_SALVAGE, "  --salvage OUT              copy all undamaged data to a new database\n"},
    {BZX_OPTION_CHOICE,
     "  -n KEYSPACE                only this keyspace (database number); the default is all\n"
     "  --pattern GLOB             only keys that match, such as 'user:*'\n"},
    {BZX_OPTION_OUTPUT | BZX_OPTION_FROM,
     "  --scan                     read BlitzDB key by key instead of as of one point in time\n"},
    {BZX_OPTION_PUT, "  --replace                  overwrite keys that exist in the target\n"
                     "  --skip-existing            keep keys that exist in the target\n"},
    {BZX_OPTION_STATE, "  --state FILE               file that records progress, for resuming\n"
                       "  --state-every MS           how often to record progress (default: 1000)\n"
                       "  --no-state                 do not record progress\n"},
    {~0U, "  --quiet                    print only errors and what was skipped\n"},
};

static void print_options(unsigned options) {
    (void)fputs("\n", stdout);
    for (size_t i = 0; i < sizeof option_helps / sizeof option_helps[0]; i++)
        if ((option_helps[i].options & options) != 0)
            (void)fputs(option_helps[i].help, stdout);
}

static const char servers[] = "\n"
                              "SERVER stands for these connection options:\n";

static const char statuses[] =
    "\n"
    "Exit status: 0 success, 1 failure, 2 usage error, 3 finished but skipped the reported items,\n"
    "4 damaged or truncated input, 5 --verify found differences, 130 interrupted.\n"
    "See blitzdb-cli-transfer(1).\n";

static const char check_statuses[] =
    "\n"
    "Exit status: 0 no damage, 1 damage found (--salvage still writes OUT), 2 usage error,\n"
    "the database is missing, in use or unreadable, or OUT could not be written.\n";

static const struct subcommand *find(const char *name) {
    for (size_t i = 0; i < sizeof subcommands / sizeof subcommands[0]; i++)
        if (strcmp(subcommands[i].name, name) == 0)
            return &subcommands[i];
    return NULL;
}

bool bzx_transfer_knows(const char *subcommand) {
    return find(subcommand) != NULL;
}

static int print_help(const struct subcommand *subcommand) {
    (void)fputs(subcommand->usage, stdout);
    print_options(subcommand->options);
    if ((subcommand->options & BZX_OPTION_DOOR) != 0)
        (void)printf("%s%s", servers, bzt_endpoint_help());
    (void)fputs(subcommand->run == bzx_work_check ? check_statuses : statuses, stdout);
    return fflush(stdout) == 0 ? BZX_EXIT_OK : BZX_EXIT_FAILED;
}

int bzx_transfer(int argc, char **argv) {
    const struct subcommand *subcommand = argc > 0 ? find(argv[0]) : NULL;
    if (subcommand == NULL)
        return BZX_EXIT_USAGE;
    struct bzx_work work = {.name = subcommand->name};
    /* `check` never asks whether it should stop: a signal ends it, as it ends blitzdb-check. */
    if (subcommand->run != bzx_work_check) {
        (void)bzt_interrupt_catch(BZT_INTERRUPT_FIRST); /* without a descriptor only who waits is not woken */
        bzt_interrupt_catch_ends(BZT_INTERRUPT_FIRST);
    }
    const struct bzt_arguments arguments = {argc, argv, 1};
    if (!bzx_options_read(&work.options, subcommand->options, arguments, &work.failure))
        return bzx_work_close(&work);
    if (work.options.wants_help) {
        bzx_options_deinit(&work.options);
        return print_help(subcommand);
    }
    return subcommand->run(&work);
}
