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
     "usage: blitzdb-cli dump [-o FILE] [[--dir] DIR | SERVER] [-n KEYSPACE] [--pattern GLOB] [--quiet]\n"
     "\n"
     "Writes all keys, with values and expiries, to FILE or standard output, checksummed, for restore.\n"},
    {"restore",
     BZX_OPTION_DOOR | BZX_OPTION_INPUT | BZX_OPTION_FILE | BZX_OPTION_CHOICE | BZX_OPTION_PUT |
         BZX_OPTION_STATE,
     bzx_work_restore,
     "usage: blitzdb-cli restore [[-i] FILE] [--dir DIR | SERVER] [--replace | --skip-existing]\n"
     "                           [-n KEYSPACE] [--pattern GLOB] [--state FILE | --no-state] [--quiet]\n"
     "\n"
     "Puts the keys of a dump into a database or a server, which must be empty unless told otherwise. A file "
     "is\n"
     "checked as a whole before anything is changed. The same command goes on where an earlier one was "
     "ended.\n"},
    {"import", BZX_OPTION_DOOR | BZX_OPTION_FROM | BZX_OPTION_CHOICE | BZX_OPTION_PUT | BZX_OPTION_STATE,
     bzx_work_import,
     "usage: blitzdb-cli import --from URI | --rdb FILE | --aof PATH | --jsonl PATH\n"
     "                          [--dir DIR | --to URI | SERVER]\n"
     "                          [--replace | --skip-existing] [-n KEYSPACE] [--pattern GLOB]\n"
     "                          [--state FILE | --no-state] [--quiet]\n"
     "\n"
     "Copies the keys of a running server of the Redis protocol, of its dump.rdb, the outcome of its\n"
     "append-only log (a file, a manifest or their folder), or JSON lines of export. The target must be\n"
     "empty unless told otherwise. The same command goes on where an earlier one was ended.\n"},
    {"export", BZX_OPTION_DOOR | BZX_OPTION_OUTPUT | BZX_OPTION_CHOICE | BZX_OPTION_FORMAT | BZX_OPTION_DUMP,
     bzx_work_export,
     "usage: blitzdb-cli export [--format jsonl | csv | resp] [-o FILE] [--dir DIR | --dump FILE | SERVER]\n"
     "                          [-n KEYSPACE] [--pattern GLOB] [--quiet]\n"
     "\n"
     "Writes all keys as JSON lines, as CSV, or as commands for a pipe into redis-cli --pipe.\n"},
    {"check", BZX_OPTION_DIR | BZX_OPTION_SALVAGE, bzx_work_check,
     "usage: blitzdb-cli check [--dir] DIR [--salvage OUT] [--quiet]\n"
     "\n"
     "Reads every byte of a database and names what is damaged, as blitzdb-check does.\n"},
    {"info", BZX_OPTION_DOOR | BZX_OPTION_DIR | BZX_OPTION_FILES, bzx_work_info,
     "usage: blitzdb-cli info [[--dir] DIR [--files] | SERVER] [--quiet]\n"
     "\n"
     "Shows the files and keys of a database, with --files without loading it, or what a server tells.\n"},
};

/* What each option means, for --help. */
static const struct {
    unsigned options; /* a subcommand that has one of these takes it */
    const char *help;
} option_helps[] = {
    {BZX_OPTION_FROM,
     "  --from URI                 a running server, redis[s]://host:port or unix:///path\n"
     "  --from-user USER, --from-tls, --from-cacert FILE, --from-cacertdir DIR,\n"
     "  --from-cert FILE, --from-key FILE, --from-sni NAME, --from-insecure\n"
     "                             for that server what --user and so on are for the target\n"
     "  --rdb FILE                 a dump.rdb of Redis or Valkey; -: standard input\n"
     "  --aof PATH                 an append-only log of Redis\n"
     "  --jsonl PATH               JSON lines of export; -: standard input\n"},
    {BZX_OPTION_FORMAT,
     "  --format FORMAT            jsonl (JSON lines, the default), csv, or resp (commands)\n"},
    {BZX_OPTION_DUMP, "  --dump FILE                takes the keys from a dump\n"},
    {BZX_OPTION_OUTPUT, "  -o FILE                    where to write, instead of standard output\n"},
    {BZX_OPTION_INPUT, "  -i FILE                    the dump, instead of standard input\n"},
    {BZX_OPTION_DOOR | BZX_OPTION_DIR,
     "  --dir DIR                  a database directory that no process has open\n"},
    {BZX_OPTION_FROM, "  --to URI                   the server to import into, as -u\n"},
    {BZX_OPTION_FILES, "  --files                    shows the files only, and does not load the database\n"},
    {BZX_OPTION_SALVAGE, "  --salvage OUT              writes what is sound to a new database\n"},
    {BZX_OPTION_CHOICE,
     "  -n KEYSPACE                only this keyspace, a server's database; without it all\n"
     "  --pattern GLOB             only keys that match, such as 'user:*'\n"},
    {BZX_OPTION_PUT, "  --replace                  keys the target has already get what comes\n"
                     "  --skip-existing            they stay as they are\n"},
    {BZX_OPTION_STATE, "  --state FILE               where to note how far it has come\n"
                       "  --state-every MS           how often (1000)\n"
                       "  --no-state                 does not note it\n"},
    {~0U, "  --quiet                    says nothing but errors and what was left out\n"},
};

static void print_options(unsigned options) {
    (void)fputs("\n", stdout);
    for (size_t i = 0; i < sizeof option_helps / sizeof option_helps[0]; i++)
        if ((option_helps[i].options & options) != 0)
            (void)fputs(option_helps[i].help, stdout);
}

static const char servers[] = "\nSERVER is 127.0.0.1:6379, or what these options say:\n";

static const char statuses[] = "\nExit status: 0 done, 1 failed, 2 wrong usage, 3 done but something was "
                               "left out and named, 4 the input is\n"
                               "damaged or cut off, 130 interrupted. See blitzdb-cli-transfer(1).\n";

static const char check_statuses[] = "\nExit status: 0 sound, 1 damaged (with --salvage: and OUT was "
                                     "written), 2 wrong usage, no database, in use,\n"
                                     "not to be read, or OUT could not be written.\n";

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
