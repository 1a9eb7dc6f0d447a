/**
 * @file
 * @brief DUMPALL, with which `blitzdb-cli dump` takes a point-in-time backup.
 */
#include "backup/dump_encoder.h"
#include "commands/command.h"

static void run_dumpall(struct bzs_call *call) {
    int64_t keyspace = -1;
    const struct bzs_slice *pattern = NULL;
    for (size_t i = 1; i < call->argc; i += 2) {
        bool has_value = i + 1 < call->argc;
        if (has_value && bzs_arg_is(call->argv[i], "match")) {
            pattern = &call->argv[i + 1];
        } else if (!has_value || !bzs_arg_is(call->argv[i], "db")) {
            bzs_reply_syntax_error(call);
            return;
        } else {
            unsigned number;
            if (!bzs_arg_keyspace(call, i + 1, &number))
                return;
            keyspace = number;
        }
    }
    void *state = bzs_dump_encoder_create((int)keyspace, pattern);
    if (state != NULL)
        bzs_backup_start(call, &bzs_dump_encoder, state);
    else
        bzs_reply_status(call, BLITZDB_NO_MEMORY);
}

const struct bzs_command bzs_commands_dumpall[] = {
    {.name = "dumpall",
     .handler = run_dumpall,
     .arity = -1,
     .flags = BZS_ADMIN | BZS_NOSCRIPT | BZS_NO_ASYNC_LOADING | BZS_NO_MULTI,
     .traits = BZS_SEES_DATA,
     .family = BZS_FAMILY_SERVER,
     .since = "0.1.2",
     .summary = "Streams a dump of one point in time for blitzdb-cli, and closes the connection.",
     .complexity = "O(N) for N keys and elements, in the background",
     .arguments = "?index:integer=DB ?pattern:pattern=MATCH"},
    {.name = NULL},
};
