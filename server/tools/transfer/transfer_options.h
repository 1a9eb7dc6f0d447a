/**
 * @file
 * @brief What the command line of a subcommand says.
 */
#ifndef BLITZDB_TRANSFER_TRANSFER_OPTIONS_H
#define BLITZDB_TRANSFER_TRANSFER_OPTIONS_H

#include <stdbool.h>

#include "bzt_endpoint.h"
#include "export_sink.h"
#include "failure.h"
#include "protocol/rdb/rdb_writer.h"
#include "put_mode.h"

/** Options that not every subcommand has; combined with `|`. */
enum bzx_option_set {
    BZX_OPTION_DOOR = 1,       /**< --dir, or a server: the options of bzt_endpoint_option() */
    BZX_OPTION_OUTPUT = 2,     /**< -o */
    BZX_OPTION_INPUT = 4,      /**< -i */
    BZX_OPTION_CHOICE = 8,     /**< -n, --pattern: which keys */
    BZX_OPTION_PUT = 16,       /**< --replace, --skip-existing */
    BZX_OPTION_STATE = 32,     /**< --state, --state-every, --no-state */
    BZX_OPTION_FORMAT = 64,    /**< --format, --rdb-target */
    BZX_OPTION_FROM = 128,     /**< --from, --rdb, --aof, --jsonl */
    BZX_OPTION_DUMP = 256,     /**< --dump */
    BZX_OPTION_FILES = 512,    /**< --files */
    BZX_OPTION_SALVAGE = 1024, /**< --salvage */
    BZX_OPTION_DIR = 2048,     /**< a directory, as a word or with --dir */
    BZX_OPTION_FILE = 4096,    /**< one word that is no option: a file, as with -i */
};

/** The options; texts are borrowed from the command line. */
struct bzx_options {
    struct bzt_endpoint server; /**< where the data is, or goes to, if there is no directory */
    struct bzt_endpoint from;   /**< of --from */
    bool has_from;
    bool scans;              /**< --scan */
    const char *from_master; /**< the name of a master, if --from is a Sentinel; may be NULL */
    bool verifies, follows;
    const char *dir;
    const char *input, *output; /**< default "-" */
    const char *rdb, *aof, *jsonl, *dump;
    const char *pattern;
    const char *state; /**< NULL: the default */
    const char *salvage;
    long save_period_ms; /**< of the state */
    int keyspace;        /**< negative: all */
    enum bzx_put_mode mode;
    enum bzx_export_format format;
    enum bzs_rdb_target rdb_target;
    bool has_no_state, is_quiet, lists_files_only, wants_help;
};

/** Reads the arguments from the index on. A failure has the status of wrong usage. */
bool bzx_options_read(struct bzx_options *options, unsigned set, struct bzt_arguments arguments,
                      struct bzx_failure *failure);

void bzx_options_deinit(struct bzx_options *options);

#endif
