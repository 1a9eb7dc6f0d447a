/**
 * @file
 * @brief The IMPORT command, through which `blitzdb-cli import --follow` applies the writes of another server
 * exactly once.
 *
 *     IMPORT BEGIN id 0 --> IMPORT APPLY id 1 commands --> IMPORT APPLY id 2 commands --> IMPORT END id 3
 *
 * Each step has a sequence number, which is stored atomically with its changes. A client that has lost a
 * reply sends the step again, possibly to a new leader, and the step is skipped if it was applied. A step
 * that does not follow the last one gets the error IMPORTGAP. The next step also gets IMPORTGAP after a
 * client has flushed or swapped a database. Once a command of a batch has failed, every step but a later
 * BEGIN gets that command's error.
 *
 * As on a replica of Redis, only the source decides when a key expires. The commands of a batch see expired
 * keys, and maintenance does not remove such keys between BEGIN and END. The deadlines themselves are never
 * changed, so END takes constant time, and other clients never see an expired key.
 */
#include <inttypes.h>
#include <stdio.h>

#include "base/import_marks.h"
#include "commands/command.h"
#include "commands/server/import_batch.h"
#include "session/dispatch/execution_retry.h"

/* The progress of the latest import. It is stored as the text "id sequence error". */
struct state {
    int64_t id, sequence;              /* The id is 0 if there has been no import. */
    char error[BZS_IMPORT_ERROR_SIZE]; /* The text is empty unless a command has failed. */
};

/* One call of a subcommand, which runs in a section. */
struct step {
    struct bzs_call *call;
    blitzdb_section *section;
    blitzdb *db;
    int64_t id, sequence;
    struct state state;
};

static blitzdb_status clear_marks(const struct step *step) {
    blitzdb *db = step->db;
    blitzdb_status status = bzs_import_clear_partial(db, step->call->server->config->dir);
    return status == BLITZDB_OK ? blitzdb_attachment_set(db, BLITZDB_ATTACHMENT_KEEP_EXPIRED, NULL, 0)
                                : status;
}

static blitzdb_status load_state(struct step *step) {
    void *value = NULL;
    size_t size = 0;
    blitzdb_status status = blitzdb_attachment_get(step->db, BZS_IMPORT_STATE_ATTACHMENT, &value, &size);
    if (status != BLITZDB_OK)
        return status == BLITZDB_NOT_FOUND ? BLITZDB_OK : status;
    struct state *state = &step->state;
    struct bzs_slice rest = {value, size}, id, sequence;
    if (bzs_slice_next_word(&rest, &id) && bzs_slice_next_word(&rest, &sequence) &&
        bzs_parse_integer(id, &state->id) && bzs_parse_integer(sequence, &state->sequence))
        (void)snprintf(state->error, sizeof state->error, "%s", rest.data + strspn(rest.data, " "));
    blitzdb_free(step->db, value);
    return BLITZDB_OK;
}

static blitzdb_status store_state(const struct step *step) {
    char text[2 * (BZS_DECIMAL_SIZE + 1) + BZS_IMPORT_ERROR_SIZE];
    (void)snprintf(text, sizeof text, "%" PRId64 " %" PRId64 " %s", step->id, step->sequence,
                   step->state.error);
    return blitzdb_attachment_set(step->db, BZS_IMPORT_STATE_ATTACHMENT, text, strlen(text));
}

/* Runs `work` in a section. `work` must write the reply, unless it returns a failure. */
static void run_step(struct step *step, blitzdb_status (*work)(struct step *step)) {
    struct bzs_call *call = step->call;
    const blitzdb_section_options options = {
        .struct_size = sizeof options, .kind = BLITZDB_SECTION_REPLAYS, .whole = 1};
    uint64_t reply_start = bzs_reply_stream_end(call->reply);
    blitzdb_status status = blitzdb_section_begin(call->db, &options, &step->section);
    if (status != BLITZDB_OK) {
        bzs_reply_status(call, status);
        return;
    }
    status = blitzdb_section_handle(step->section, 0, &step->db);
    if (status == BLITZDB_OK)
        status = load_state(step);
    if (status == BLITZDB_OK)
        status = work(step);
    blitzdb_status ended = blitzdb_section_end(step->section, BLITZDB_DURABILITY_DEFAULT);
    if (status != BLITZDB_OK || ended != BLITZDB_OK) {
        bzs_reply_truncate(call->reply, reply_start);
        bzs_reply_status(call, status != BLITZDB_OK ? status : ended);
    }
}

static void run_numbered_step(struct bzs_call *call, blitzdb_status (*work)(struct step *step)) {
    struct step step = {.call = call};
    if (bzs_arg_at_least(call, 2, 1, BZS_NOT_POSITIVE, &step.id) &&
        bzs_arg_at_least(call, 3, 0, BZS_NOT_POSITIVE, &step.sequence))
        run_step(&step, work);
}

/* Returns true if the step has the next sequence number of the current import. Otherwise it replies with an
 * error, or with 0 if the step has already been applied. */
static bool is_next(const struct step *step) {
    const struct state *state = &step->state;
    struct bzs_reply *reply = step->call->reply;
    if (state->id != step->id && state->id != 0)
        bzs_reply_error(reply, "ERR another import has begun on this server");
    else if (state->error[0] != '\0')
        bzs_reply_error(reply, "ERR %s", state->error);
    else if (state->id == 0 || step->sequence - 1 > state->sequence)
        bzs_reply_error(reply, "IMPORTGAP the previous step of this import is missing");
    else if (step->sequence <= state->sequence)
        bzs_reply_integer(reply, 0);
    else if (!bzs_import_is_unfinished(step->db))
        bzs_reply_error(reply, "ERR this import has ended or was aborted");
    else
        return true;
    return false;
}

static blitzdb_status begin(struct step *step) {
    bzs_reply_integer(step->call->reply, 0);
    if (step->state.id == step->id && step->sequence <= step->state.sequence)
        return BLITZDB_OK;
    step->state.error[0] = '\0';
    blitzdb_status status = blitzdb_attachment_set(step->db, BLITZDB_ATTACHMENT_KEEP_EXPIRED, "1", 1);
    return status == BLITZDB_OK ? store_state(step) : status;
}

static blitzdb_status apply(struct step *step) {
    struct bzs_call *call = step->call;
    uint64_t clamped = 0;
    if (!is_next(step))
        return BLITZDB_OK;
    /* The sequence number is stored first. If storing it failed after the batch had run, a retry would apply
     * the batch twice. */
    blitzdb_status status = store_state(step);
    if (status != BLITZDB_OK)
        return status;
    if (bzs_import_batch_run(call, step->section, call->argv[4], &clamped, step->state.error))
        bzs_reply_integer(call->reply, (int64_t)clamped);
    else
        bzs_reply_error(call->reply, "ERR %s", step->state.error);
    return step->state.error[0] != '\0' ? store_state(step) : BLITZDB_OK;
}

static blitzdb_status end(struct step *step) {
    if (!is_next(step))
        return BLITZDB_OK;
    bzs_reply_integer(step->call->reply, 0);
    blitzdb_status status = store_state(step);
    return status == BLITZDB_OK ? clear_marks(step) : status;
}

static blitzdb_status abort_import(struct step *step) {
    bzs_reply_simple(step->call->reply, "OK");
    return clear_marks(step);
}

static blitzdb_status read_with_expired_keys(struct step *step) {
    bzs_import_batch_read(step->call, step->section, 2);
    return BLITZDB_OK;
}

static void run_begin(struct bzs_call *call) {
    run_numbered_step(call, begin);
}

static void run_apply(struct bzs_call *call) {
    run_numbered_step(call, apply);
    bzs_execution_serve_all_blocked(call->server);
    bzs_session_save_flush(call->session);
}

static void run_end(struct bzs_call *call) {
    run_numbered_step(call, end);
}

static void run_abort(struct bzs_call *call) {
    run_step(&(struct step){.call = call}, abort_import);
}

static void run_partial(struct bzs_call *call) {
    int64_t is_partial = 0;
    if (!bzs_arg_at_least(call, 2, 0, BZS_NOT_POSITIVE, &is_partial))
        return;
    if (is_partial == 0 && bzs_import_was_flushed(call->db)) {
        bzs_reply_error(call->reply, "IMPORTGAP a database was flushed or swapped during this import");
        return;
    }
    blitzdb_status status = is_partial != 0 ? bzs_import_mark_partial(call->db)
                                            : bzs_import_clear_partial(call->db, call->server->config->dir);
    if (status == BLITZDB_OK)
        bzs_reply_simple(call->reply, "OK");
    else
        bzs_reply_status(call, status);
}

static void run_read(struct bzs_call *call) {
    run_step(&(struct step){.call = call}, read_with_expired_keys);
}

static void run_help(struct bzs_call *call) {
    static const char *const lines[] = {
        "ABORT", "    Gives up an unfinished import. Its keys stay, and expired keys are removed again.",
        "BEGIN, APPLY, READ, END, PARTIAL", "    Used by blitzdb-cli import and restore.", NULL};
    bzs_reply_help(call, lines);
}

/* IMPORT READ is declared as a write too, so that it runs on the leader. */
enum { STEP = BZS_WRITE | BZS_ADMIN | BZS_NOSCRIPT | BZS_NO_MULTI };

static const struct bzs_command import_commands[] = {
    {.name = "import|abort",
     .handler = run_abort,
     .arity = 2,
     .flags = STEP,
     .since = "0.1.2",
     .summary = "Gives up an unfinished import, and keeps the keys that have arrived."},
    {.name = "import|apply",
     .handler = run_apply,
     .arity = 5,
     .flags = STEP,
     .since = "0.1.2",
     .summary = "Runs a batch of write commands, unless it has been run before.",
     .complexity = "the sum of the commands",
     .arguments = "id:integer sequence:integer commands"},
    {.name = "import|begin",
     .handler = run_begin,
     .arity = 4,
     .flags = STEP,
     .since = "0.1.2",
     .summary = "Begins an import, during which expired keys are not removed.",
     .arguments = "id:integer sequence:integer"},
    {.name = "import|end",
     .handler = run_end,
     .arity = 4,
     .flags = STEP,
     .since = "0.1.2",
     .summary = "Ends an import whose batches have all been applied.",
     .arguments = "id:integer sequence:integer"},
    {.name = "import|help",
     .handler = run_help,
     .arity = 2,
     .flags = BZS_LOADING | BZS_STALE,
     .since = "0.1.2",
     .summary = "Explains the subcommands."},
    {.name = "import|partial",
     .handler = run_partial,
     .arity = 3,
     .flags = STEP,
     .since = "0.1.2",
     .summary = "Records that a copy into this server has begun (1) or is complete (0).",
     .arguments = "is-partial:integer"},
    {.name = "import|read",
     .handler = run_read,
     .arity = -3,
     .flags = STEP,
     .since = "0.1.2",
     .summary = "Runs a read-only command that also sees expired keys.",
     .complexity = "that of the command",
     .arguments = "command ?*argument"},
    {.name = NULL},
};

const struct bzs_command bzs_commands_import[] = {
    {.name = "import",
     .arity = -2,
     .subcommands = import_commands,
     .family = BZS_FAMILY_SERVER,
     .since = "0.1.2",
     .summary = "Groups the commands that apply the writes of another server."},
    {.name = NULL},
};
