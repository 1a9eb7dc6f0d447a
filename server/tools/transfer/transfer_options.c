#include "transfer_options.h"

#include <stdlib.h>
#include <string.h>

#include "protocol/dump/dump_format.h"

static bool fail_usage(struct bzx_failure *failure, const char *what, const char *word) {
    return bzx_fail(failure, BZX_EXIT_USAGE, "%s%s%.200s; see --help", what, word != NULL ? ": " : "",
                    word != NULL ? word : "");
}

/* The values that are validated or interpreted after all options are parsed. */
struct raw {
    uint64_t keyspace, save_period_ms;
    int format; /* negative if the option is absent */
    double from_timeout_s;
    const char *from, *from_user, *to;
    bool replaces, skips_existing;
};

/* An option that only some subcommands have. */
struct row {
    unsigned set;
    struct bzt_option_row option;
};

/* Selects the options that these subcommands have, and returns their number. */
static size_t choose_rows(const struct row *rows, size_t count, unsigned set,
                          struct bzt_option_row *chosen_out) {
    size_t chosen = 0;
    for (size_t i = 0; i < count; i++)
        if ((rows[i].set & set) != 0)
            chosen_out[chosen++] = rows[i].option;
    return chosen;
}

/* As -u does, which overwrites a password. */
static bool read_url(const char *url, struct bzt_endpoint *endpoint, struct bzx_failure *failure) {
    struct bzt_error error = {""};
    char option[] = "-u";
    char *words[] = {option, (char *)(uintptr_t)url}; /* The URL is a program argument, so it is writable. */
    struct bzt_arguments arguments = {2, words, 0};
    return bzt_endpoint_option(endpoint, &arguments, &error) == BZT_OPTION_TAKEN ||
           bzx_fail(failure, BZX_EXIT_USAGE, "%s", error.text);
}

/* Without --format, a file whose name ends in .rdb gets that format. */
static enum bzx_export_format choose_format(int given, const char *output) {
    const char *extension = output != NULL ? strrchr(output, '.') : NULL;
    if (given >= 0)
        return (enum bzx_export_format)given;
    return extension != NULL && strcmp(extension, ".rdb") == 0 ? BZX_EXPORT_RDB : BZX_EXPORT_JSONL;
}

static bool read_raw(struct bzx_options *options, const struct raw *raw, struct bzx_failure *failure) {
    options->keyspace = raw->keyspace <= BZS_DUMP_KEYSPACE_MAX ? (int)raw->keyspace : -1;
    options->save_period_ms = (long)raw->save_period_ms;
    options->has_from = raw->from != NULL;
    options->format = choose_format(raw->format, options->output);
    options->mode = raw->replaces         ? BZX_PUT_REPLACE
                    : raw->skips_existing ? BZX_PUT_SKIP_EXISTING
                                          : BZX_PUT_INTO_EMPTY;
    if (raw->replaces && raw->skips_existing)
        return fail_usage(failure, "--replace and --skip-existing exclude each other", NULL);
    options->from.read_timeout_ms = (unsigned)(raw->from_timeout_s * 1000 + 0.5);
    if (raw->from == NULL && (raw->from_user != NULL || options->from.tls.is_on ||
                              options->from_master != NULL || raw->from_timeout_s > 0))
        return fail_usage(failure, "the options that begin with --from- need --from", NULL);
    options->from.user = raw->from_user != NULL ? strdup(raw->from_user) : NULL;
    if (raw->from_user != NULL && options->from.user == NULL)
        return bzx_fail_memory(failure);
    return (raw->from == NULL || read_url(raw->from, &options->from, failure)) &&
           (raw->to == NULL || read_url(raw->to, &options->server, failure));
}

/* Parses a word that is not an option as the directory or the file, if the subcommand takes one. */
static bool take_word(struct bzx_options *options, unsigned set, const char *word,
                      struct bzx_failure *failure) {
    if (word[0] == '-' && word[1] != '\0')
        return fail_usage(failure, "unknown option", word);
    const char **place = (set & BZX_OPTION_DIR) != 0    ? &options->dir
                         : (set & BZX_OPTION_FILE) != 0 ? &options->input
                                                        : NULL;
    if (place == NULL || *place != NULL)
        return fail_usage(failure,
                          place == NULL ? "only options are accepted; unexpected"
                                        : "only one path is accepted; unexpected",
                          word);
    *place = word;
    return true;
}

static bool take_argument(struct bzx_options *options, unsigned set, struct raw *raw,
                          struct bzt_arguments *arguments, struct bzx_failure *failure) {
    static const char *const formats[] = {"jsonl", "csv", "resp", "rdb", NULL};
    const uint64_t day_ms = 24 * 60 * 60 * 1000;
    const struct row rows[] = {
        {~0U, {"--quiet", NULL, BZT_OPTION_FLAG, .target = &options->is_quiet}},
        {~0U, {"--help", NULL, BZT_OPTION_FLAG, .target = &options->wants_help}},
        {BZX_OPTION_DOOR | BZX_OPTION_DIR, {"--dir", NULL, BZT_OPTION_ONCE, .target = &options->dir}},
        {BZX_OPTION_OUTPUT, {"-o", NULL, BZT_OPTION_ONCE, .target = &options->output}},
        {BZX_OPTION_INPUT, {"-i", NULL, BZT_OPTION_ONCE, .target = &options->input}},
        {BZX_OPTION_CHOICE, {"-n", NULL, BZT_OPTION_NUMBER, &raw->keyspace, .most = BZS_DUMP_KEYSPACE_MAX}},
        {BZX_OPTION_CHOICE, {"--pattern", NULL, BZT_OPTION_ONCE, .target = &options->pattern}},
        {BZX_OPTION_OUTPUT | BZX_OPTION_FROM, {"--scan", NULL, BZT_OPTION_FLAG, .target = &options->scans}},
        {BZX_OPTION_PUT, {"--replace", NULL, BZT_OPTION_FLAG, .target = &raw->replaces}},
        {BZX_OPTION_PUT, {"--skip-existing", NULL, BZT_OPTION_FLAG, .target = &raw->skips_existing}},
        {BZX_OPTION_STATE, {"--state", NULL, BZT_OPTION_ONCE, .target = &options->state}},
        {BZX_OPTION_STATE, {"--state-every", NULL, BZT_OPTION_NUMBER, &raw->save_period_ms, .most = day_ms}},
        {BZX_OPTION_STATE, {"--no-state", NULL, BZT_OPTION_FLAG, .target = &options->has_no_state}},
        {BZX_OPTION_FORMAT, {"--format", NULL, BZT_OPTION_WORD, &raw->format, .words = formats}},
        {BZX_OPTION_FORMAT,
         {"--rdb-target", NULL, BZT_OPTION_WORD, &options->rdb_target, .words = bzs_rdb_target_names}},
        {BZX_OPTION_FROM, {"--from", NULL, BZT_OPTION_ONCE, .target = &raw->from}},
        {BZX_OPTION_FROM, {"--from-user", NULL, BZT_OPTION_ONCE, .target = &raw->from_user}},
        {BZX_OPTION_FROM, {"--from-master", NULL, BZT_OPTION_ONCE, .target = &options->from_master}},
        {BZX_OPTION_FROM,
         {"--from-timeout", NULL, BZT_OPTION_SECONDS, &raw->from_timeout_s, 1, .most = day_ms}},
        {BZX_OPTION_FROM, {"--follow", NULL, BZT_OPTION_FLAG, .target = &options->follows}},
        {BZX_OPTION_FROM, {"--verify", NULL, BZT_OPTION_FLAG, .target = &options->verifies}},
        {BZX_OPTION_FROM, {"--to", NULL, BZT_OPTION_ONCE, .target = &raw->to}},
        {BZX_OPTION_FROM, {"--rdb", NULL, BZT_OPTION_ONCE, .target = &options->rdb}},
        {BZX_OPTION_FROM, {"--aof", NULL, BZT_OPTION_ONCE, .target = &options->aof}},
        {BZX_OPTION_FROM, {"--jsonl", NULL, BZT_OPTION_ONCE, .target = &options->jsonl}},
        {BZX_OPTION_DUMP, {"--dump", NULL, BZT_OPTION_ONCE, .target = &options->dump}},
        {BZX_OPTION_FILES, {"--files", NULL, BZT_OPTION_FLAG, .target = &options->lists_files_only}},
        {BZX_OPTION_SALVAGE, {"--salvage", NULL, BZT_OPTION_ONCE, .target = &options->salvage}},
    };
    enum { ROW_COUNT = sizeof rows / sizeof rows[0] };
    struct bzt_option_row chosen[ROW_COUNT];
    struct bzt_error error;
    const char *word = arguments->argv[arguments->index];
    size_t count = choose_rows(rows, ROW_COUNT, set, chosen);
    enum bzt_option taken = bzt_options_take(chosen, count, arguments, &error);
    if (taken == BZT_OPTION_OTHER && (set & BZX_OPTION_DOOR) != 0)
        taken = bzt_endpoint_option(&options->server, arguments, &error);
    if (taken == BZT_OPTION_OTHER && (set & BZX_OPTION_FROM) != 0)
        taken = bzt_endpoint_tls_option(&options->from, arguments, &error);
    if (taken == BZT_OPTION_WRONG)
        return bzx_fail(failure, BZX_EXIT_USAGE, "%s; see --help", error.text);
    return taken == BZT_OPTION_TAKEN || take_word(options, set, word, failure);
}

/* The database in the URI of a source chooses as -n does. Keys stay in their keyspace, so that of a target
 * can only agree. */
static bool obey_databases(struct bzx_options *options, unsigned set, struct bzx_failure *failure) {
    bool has_target = (set & BZX_OPTION_PUT) != 0;
    const struct bzt_endpoint *source = has_target ? &options->from : &options->server;
    if ((set & BZX_OPTION_CHOICE) == 0)
        return true;
    if (source->is_database_in_uri && options->keyspace < 0)
        options->keyspace = (int)source->database;
    if (source->is_database_in_uri && options->keyspace != (int)source->database)
        return fail_usage(failure, "-n and the URI of the source name different databases", NULL);
    if (!has_target || !options->server.is_database_in_uri ||
        options->keyspace == (int)options->server.database)
        return true;
    return bzx_fail(
        failure, BZX_EXIT_USAGE,
        "keys go to the keyspace they come from: leave the database out of the target's URI, or take "
        "only the keys of that keyspace with -n %u",
        options->server.database);
}

/* What goes together and what does not. */
static bool check(const struct bzx_options *options, struct bzx_failure *failure) {
    if (options->dir != NULL && options->has_from && options->server.tls.is_on)
        return fail_usage(failure, "a directory needs no TLS; the source has --from-cacert and the like",
                          NULL);
    if (options->dir != NULL && options->server.is_named)
        return fail_usage(failure, "name a directory or a server, not both", NULL);
    if (options->rdb_target != BZS_RDB_AUTO && options->format != BZX_EXPORT_RDB)
        return fail_usage(failure, "--rdb-target needs --format rdb", NULL);
    if (options->verifies &&
        (!options->has_from || options->rdb != NULL || options->aof != NULL || options->jsonl != NULL))
        return fail_usage(
            failure, "--verify compares with a running server, so it needs --from as the only source", NULL);
    if (options->has_no_state && options->state != NULL)
        return fail_usage(failure, "--state and --no-state exclude each other", NULL);
    return true;
}

/* Of another server: the password that is meant for the target is none of its business. */
static bool init_source(struct bzt_endpoint *from) {
    const char *password = getenv("BLITZDBCLI_FROM_AUTH");
    if (!bzt_endpoint_init(from))
        return false;
    from->password_options = "its URI or BLITZDBCLI_FROM_AUTH";
    from->tls.prefix = "--from-";
    bzt_endpoint_forget_login(from);
    from->password = password != NULL ? strdup(password) : NULL;
    return password == NULL || from->password != NULL;
}

bool bzx_options_read(struct bzx_options *options, unsigned set, struct bzt_arguments arguments,
                      struct bzx_failure *failure) {
    struct raw raw = {.keyspace = UINT64_MAX, .save_period_ms = 1000, .format = -1};
    *options = (struct bzx_options){0};
    if (!bzt_endpoint_init(&options->server) || !init_source(&options->from))
        return bzx_fail_memory(failure);
    for (; arguments.index < arguments.argc; arguments.index++)
        if (!take_argument(options, set, &raw, &arguments, failure))
            return false;
    return read_raw(options, &raw, failure) && obey_databases(options, set, failure) &&
           check(options, failure);
}

void bzx_options_deinit(struct bzx_options *options) {
    bzt_endpoint_deinit(&options->server);
    bzt_endpoint_deinit(&options->from);
}
