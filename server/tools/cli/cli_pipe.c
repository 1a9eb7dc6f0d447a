/* --pipe: standard input, which is RESP already, goes to the server as it is; replies are counted. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/line_check.h"
#include "base/utf8.h"
#include "bzt_interrupt.h"
#include "cli_modes.h"
#include "cli_size.h"
#include "progress_line.h"

enum { PIECE_SIZE = 64 * 1024, MARK_SIZE = 20, LAST_REPLY_MS = 30000, QUEUED_PATIENCE_MS = 200 };

/** What the command that is being sent still lacks. */
struct unfinished {
    uint64_t arguments, bytes; /**< bytes: of the current argument and the end of its line */
    char line[24];             /**< the beginning of the current line */
    size_t line_size;
};

/** A transfer. */
struct transfer {
    struct cli_session *session;
    struct unfinished unfinished;
    uint64_t sent, total; /**< bytes; total 0: not known */
    uint64_t replies, errors;
    char mark[MARK_SIZE + 1]; /**< the last command echoes it */
    bool saw_mark;
    bool has_sent_discard, saw_discard_mark; /**< See send_discard(). */
    bool was_queued;                         /**< The last reply was QUEUED. */
    struct progress_line progress;
};

/** Counts a reply. An error is said at once. */
static void count(struct transfer *transfer, struct bzt_reply *reply) {
    if (reply->type == BZT_BULK && reply->size == MARK_SIZE &&
        memcmp(reply->text, transfer->mark, MARK_SIZE) == 0) {
        transfer->saw_mark = true;
    } else if (transfer->has_sent_discard && reply->type == BZT_BULK &&
               bzt_reply_is(reply, transfer->mark + 1)) {
        transfer->saw_discard_mark = true;
        transfer->replies -=
            2; /* The replies to the queued ECHO and to DISCARD do not belong to the input. */
    } else if (reply->type != BZT_PUSH) {
        transfer->replies++;
        transfer->was_queued = reply->type != BZT_BULK && bzt_reply_is(reply, "QUEUED");
        if (reply->type == BZT_ERROR) {
            transfer->errors++;
            fprintf(stderr, "%s\n", reply->text);
        }
    }
    bzt_reply_destroy(reply);
}

/** Takes the replies that are there, or waits for the next one. */
static enum bzt_outcome take_replies(struct transfer *transfer, int timeout_ms, struct bzt_error *error) {
    struct bzt_reply *reply;
    enum bzt_outcome outcome;
    while ((outcome = bzt_client_next(transfer->session->client, timeout_ms, &reply, error)) ==
           BZT_GOT_REPLY) {
        count(transfer, reply);
        if (timeout_ms != 0)
            break;
    }
    return outcome;
}

static void show(struct transfer *transfer) {
    char size[CLI_SIZE_ROOM], detail[96];
    cli_size_text(transfer->sent, size);
    snprintf(detail, sizeof detail, "%s sent, %" PRIu64 " replies, %" PRIu64 " errors", size,
             transfer->replies, transfer->errors);
    progress_line_show(&transfer->progress,
                       transfer->total > 0 ? (double)transfer->sent / (double)transfer->total : -1, detail);
}

/** Takes note of a line: how many arguments come, how long one is, or a command as people type it. */
static void end_line(struct unfinished *command) {
    command->line[command->line_size] = '\0';
    command->line_size = 0;
    long long number = strtoll(command->line + (*command->line == '*' || *command->line == '$'), NULL, 10);
    if (command->arguments > 0) {
        command->arguments--;
        command->bytes = number >= 0 ? (uint64_t)number + 2 : 0;
    } else if (command->line[0] == '*' && number > 0) {
        command->arguments = (uint64_t)number;
    }
}

/** Follows the commands in what is sent. */
static void follow(struct unfinished *command, const char *data, size_t size) {
    for (size_t at = 0; at < size; at++) {
        if (command->bytes > 0) {
            size_t skipped = command->bytes < size - at ? (size_t)command->bytes : size - at;
            command->bytes -= skipped;
            at += skipped - 1;
        } else if (data[at] == '\n') {
            end_line(command);
        } else if (command->line_size + 1 < sizeof command->line) {
            command->line[command->line_size++] = data[at];
        }
    }
}

/** Reads at least `wanted` bytes, or fewer at the end of the input. Returns -1 with an error. */
static ssize_t read_input(char piece[PIECE_SIZE], size_t wanted, struct bzt_error *error) {
    size_t size = 0;
    while (size < wanted) {
        ssize_t got = read(STDIN_FILENO, piece + size, PIECE_SIZE - size);
        if (got < 0 && errno == EINTR && !bzt_interrupted())
            continue;
        if (got < 0)
            bzt_error_set(error, "cannot read standard input: %s", strerror(errno));
        if (got <= 0)
            return got < 0 ? -1 : (ssize_t)size;
        size += (size_t)got;
    }
    return (ssize_t)size;
}

/** Sends all of standard input, without the byte order mark that programs on Windows write. */
static bool send_all(struct transfer *transfer, struct bzt_error *error) {
    static char piece[PIECE_SIZE];
    struct bzt_client *client = transfer->session->client;
    for (;;) {
        /* No command is shorter than a byte order mark. */
        ssize_t size = read_input(piece, transfer->sent == 0 ? 3 : 1, error);
        if (size <= 0)
            return size == 0;
        char reason[BZS_LINE_REASON_SIZE];
        if (transfer->sent == 0 && !bzs_line_check_encoding((struct bzs_slice){piece, (size_t)size}, reason))
            return bzt_error_set(error, "standard input:1: %s", reason);
        size_t mark = transfer->sent == 0 ? bzs_utf8_mark(piece, (size_t)size) : 0;
        if (!bzt_client_append_raw(client, piece + mark, (size_t)size - mark))
            return bzt_error_set(error, "out of memory");
        follow(&transfer->unfinished, piece + mark, (size_t)size - mark);
        transfer->sent += (uint64_t)size;
        if (take_replies(transfer, 0, error) == BZT_FAILED || bzt_interrupted())
            return false;
        show(transfer);
    }
}

/** Ends the connection behind an unfinished command, when the server has done what came before it. */
static bool end_unfinished(struct transfer *transfer, int timeout_ms, struct bzt_error *error) {
    struct bzt_client *client = transfer->session->client;
    if (!bzt_client_flush(client, error))
        return false;
    bzt_client_end_sending(client);
    while (take_replies(transfer, timeout_ms, error) == BZT_GOT_REPLY)
        continue;
    return bzt_error_set(error, "the input ends in the middle of a command, which was not carried out");
}

/**
 * Finds out whether the input has left a transaction open, in which the server has only queued the ECHO of
 * the mark. It sends DISCARD and the ECHO of a second mark. If EXEC is merely slow, the first mark arrives
 * first.
 */
static bool send_discard(struct transfer *transfer, struct bzt_error *error) {
    struct bzt_client *client = transfer->session->client;
    transfer->has_sent_discard = true;
    return (bzt_client_append_words(client, "DISCARD", NULL) &&
            bzt_client_append_words(client, "ECHO", transfer->mark + 1, NULL)) ||
           bzt_error_set(error, "out of memory");
}

/** Waits for the replies to all that was sent. */
static bool wait_for_the_rest(struct transfer *transfer, struct bzt_error *error) {
    struct cli_session *session = transfer->session;
    const struct unfinished *command = &transfer->unfinished;
    unsigned timeout_ms =
        session->endpoint->read_timeout_ms > 0 ? session->endpoint->read_timeout_ms : LAST_REPLY_MS;
    /* There the marker would become a part of the command. */
    if (command->arguments > 0 || command->bytes > 0 || command->line_size > 0)
        return end_unfinished(transfer, (int)timeout_ms, error);
    if (!bzt_client_append_words(session->client, "ECHO", transfer->mark, NULL))
        return bzt_error_set(error, "out of memory");
    while (!transfer->saw_mark) {
        const bool may_be_in_transaction = transfer->was_queued && !transfer->has_sent_discard;
        enum bzt_outcome outcome =
            take_replies(transfer, may_be_in_transaction ? QUEUED_PATIENCE_MS : (int)timeout_ms, error);
        if (transfer->saw_discard_mark)
            return bzt_error_set(error, "the input ends without EXEC, so its transaction was discarded");
        if (outcome == BZT_TIMED_OUT && may_be_in_transaction) {
            if (!send_discard(transfer, error))
                return false;
            continue;
        }
        if (outcome == BZT_TIMED_OUT && transfer->was_queued)
            bzt_error_set(error,
                          "no reply for %u s after a queued command: either the input ends without EXEC, or "
                          "EXEC is still running and --read-timeout SECONDS waits longer",
                          timeout_ms / 1000);
        else if (outcome == BZT_TIMED_OUT)
            bzt_error_set(error, "no reply for %u s; --read-timeout SECONDS waits longer", timeout_ms / 1000);
        if (outcome != BZT_GOT_REPLY)
            return false;
        show(transfer);
    }
    return true;
}

/** Random letters that no value has by chance. */
static void make_mark(struct transfer *transfer) {
    unsigned char bytes[MARK_SIZE] = {0};
    ssize_t size = getrandom(bytes, sizeof bytes, 0);
    (void)size; /* even letters that are not random would do */
    for (size_t i = 0; i < MARK_SIZE; i++)
        transfer->mark[i] = (char)('a' + bytes[i] % 26);
}

int cli_pipe(struct cli_session *session) {
    struct transfer transfer = {.session = session};
    struct bzt_error error;
    struct stat input;
    if (!cli_session_connect(session, &error))
        return cli_mode_fail(&error);
    if (fstat(STDIN_FILENO, &input) == 0 && S_ISREG(input.st_mode))
        transfer.total = (uint64_t)input.st_size;
    make_mark(&transfer);
    progress_line_begin(&transfer.progress, "sending", false);
    bool fine = send_all(&transfer, &error) && wait_for_the_rest(&transfer, &error);
    progress_line_clear(&transfer.progress);
    fprintf(session->out, "errors: %" PRIu64 ", replies: %" PRIu64 "\n", transfer.errors, transfer.replies);
    if (!fine)
        return cli_mode_fail(&error);
    return transfer.errors > 0 ? CLI_EXIT_FAILED : CLI_EXIT_OK;
}
