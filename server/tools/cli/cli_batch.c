#include "cli_batch.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "base/decimal.h"
#include "base/line_reader.h"
#include "base/utf8.h"
#include "bzt_interrupt.h"
#include "cli_docs.h"

/** Repeats a command; the worst that happened. */
static enum cli_result repeat(struct cli_session *session, const struct cli_words *words) {
    const struct cli_settings *settings = session->settings;
    enum cli_result worst = CLI_RAN;
    for (long i = 0; settings->repeat < 0 || i < settings->repeat; i++) {
        if (i > 0 && bzt_interrupt_wait((int64_t)(settings->interval_s * 1000)))
            return CLI_INTERRUPTED;
        enum cli_result result = cli_session_run(session, words);
        worst = result > worst ? result : worst;
        if (result >= CLI_FAILED || (result == CLI_RAN_INTO_ERROR && settings->fails_on_error))
            break;
        if (bzt_interrupted())
            return CLI_INTERRUPTED;
    }
    return worst;
}

static int status_of(const struct cli_session *session, enum cli_result result) {
    if (result == CLI_INTERRUPTED)
        return CLI_EXIT_INTERRUPTED;
    bool failed = result == CLI_FAILED || (result == CLI_RAN_INTO_ERROR && session->settings->fails_on_error);
    return failed ? CLI_EXIT_FAILED : CLI_EXIT_OK;
}

/** Reads a whole file. Returns NULL if it cannot be read or memory runs out. */
static char *read_all(FILE *file, size_t *size_out) {
    char *data = NULL;
    char piece[16 * 1024];
    FILE *memory = open_memstream(&data, size_out);
    if (memory == NULL)
        return NULL;
    bool fine = true;
    for (size_t size; fine && (size = fread(piece, 1, sizeof piece, file)) > 0;)
        fine = fwrite(piece, 1, size, memory) == size;
    fine = fclose(memory) == 0 && fine && !ferror(file);
    if (fine)
        return data;
    free(data);
    return NULL;
}

/** HELP is a command of this program, here as at the prompt. */
static enum cli_result help(struct cli_session *session, const struct cli_words *words) {
    struct cli_docs docs = {0};
    struct bzt_error error;
    bool fine = words->count < 2 || cli_session_connect(session, &error);
    if (fine && session->client != NULL && !cli_docs_load(&docs, session->client)) {
        bzt_error_set(&error, "the connection was lost");
        fine = false;
    }
    if (fine)
        cli_docs_help(&docs, words, session->out);
    else
        fprintf(stderr, "Error: %s\n", error.text);
    cli_docs_deinit(&docs);
    return fine ? CLI_RAN : CLI_FAILED;
}

/** Appends the program's arguments. Those before a comma are keys. */
static bool add_operands(struct cli_words *command, const struct cli_words *words, size_t argc,
                         char count[BZS_DECIMAL_SIZE]) {
    size_t keys = 0;
    while (keys < argc && !cli_words_has(words, keys, ","))
        keys++;
    bool fine = cli_words_add(command, count, bzs_format_integer((int64_t)keys, count));
    for (size_t i = 0; fine && i < words->count; i++)
        if (i != keys || keys == argc)
            fine = cli_words_add(command, words->words[i].data, words->words[i].size);
    return fine;
}

static enum cli_result eval(struct cli_session *session, const struct cli_words *words) {
    const struct cli_settings *settings = session->settings;
    struct cli_words command = {0};
    char count[BZS_DECIMAL_SIZE], reason[BZS_LINE_REASON_SIZE];
    size_t size = 0;
    enum cli_result result = CLI_FAILED;
    FILE *file = fopen(settings->script, "rb");
    char *script = file != NULL ? read_all(file, &size) : NULL;
    /* A byte order mark is skipped, because it would hide the first line with the script's flags. */
    size_t mark = script != NULL ? bzs_utf8_mark(script, size) : 0;
    if (script != NULL && !bzs_line_check_encoding((struct bzs_slice){script, size}, reason))
        fprintf(stderr, "Error: %s:1: %s\n", settings->script, reason);
    else if (script != NULL && cli_words_add(&command, "EVAL", 4) &&
             cli_words_add(&command, script + mark, size - mark) &&
             add_operands(&command, words, (size_t)settings->argc, count))
        result = repeat(session, &command);
    else
        fprintf(stderr, "Error: %s cannot be read: %s\n", settings->script, strerror(errno));
    if (file != NULL)
        (void)fclose(file);
    cli_words_deinit(&command);
    free(script);
    return result;
}

int cli_batch_arguments(struct cli_session *session) {
    const struct cli_settings *settings = session->settings;
    struct cli_words words;
    char *input = NULL;
    size_t size = 0;
    bool fine = cli_words_take(&words, settings->argc, settings->argv);
    if (fine && settings->last_from_input) {
        input = read_all(stdin, &size);
        fine = input != NULL && cli_words_add(&words, input, size);
    }
    enum cli_result result = CLI_FAILED;
    if (fine && settings->script != NULL)
        result = eval(session, &words);
    else if (fine && cli_words_has(&words, 0, "help"))
        result = help(session, &words);
    else if (fine)
        result = repeat(session, &words);
    else
        fputs("Error: standard input cannot be read, or there is no memory for it\n", stderr);
    cli_words_deinit(&words);
    free(input);
    return status_of(session, result);
}

/**
 * Reads standard input. It fails after Ctrl-C, which may come in the middle of a line, because half a command
 * must not run.
 */
static ssize_t read_input(void *user, char *buffer, size_t size) {
    ssize_t got;
    (void)user;
    do
        got = read(STDIN_FILENO, buffer, size);
    while (got < 0 && errno == EINTR && !bzt_interrupted());
    return bzt_interrupted() ? -1 : got;
}

static bool begins_transaction(const struct bzs_line *line) {
    enum { NAME_SIZE = sizeof("multi") - 1 };
    size_t at = 0;
    while (at < line->size && (line->text[at] == ' ' || line->text[at] == '\t'))
        at++;
    return line->size - at >= NAME_SIZE && (strncasecmp(line->text + at, "multi", NAME_SIZE) == 0 ||
                                            strncasecmp(line->text + at, "watch", NAME_SIZE) == 0);
}

static enum cli_result run_line(struct cli_session *session, const struct bzs_line *line, size_t number) {
    struct cli_words words;
    if (!cli_words_split(&words, line->text, line->size)) {
        fprintf(session->out, "Invalid argument(s): the quotes are not balanced in line %zu\n", number);
        if (!session->in_multi && !session->is_watching && !begins_transaction(line))
            return CLI_RAN_INTO_ERROR;
        fprintf(stderr,
                "Error: line %zu is invalid, so its transaction and the rest of the input did not run\n",
                number);
        return CLI_FAILED;
    }
    enum cli_result result = words.count == 0                   ? CLI_RAN
                             : cli_words_has(&words, 0, "exit") ? CLI_QUIT
                                                                : repeat(session, &words);
    cli_words_deinit(&words);
    return result;
}

/** Reports why no further line is run. */
static enum cli_result end_input(const struct bzs_line_reader *reader, enum bzs_line_result result) {
    if (bzt_interrupted())
        return CLI_INTERRUPTED;
    if (result == BZS_LINE_END)
        return CLI_RAN;
    if (result == BZS_LINE_REFUSED)
        fprintf(stderr, "Error: standard input:%zu: %s\n", reader->number, reader->reason);
    else
        fprintf(stderr, "Error: %s\n",
                result == BZS_LINE_NO_MEMORY ? "out of memory" : "standard input cannot be read");
    return CLI_FAILED;
}

int cli_batch_lines(struct cli_session *session) {
    const enum cli_result stops_at = session->settings->fails_on_error ? CLI_RAN_INTO_ERROR : CLI_FAILED;
    enum cli_result worst = CLI_RAN;
    struct bzs_line_reader reader;
    bzs_line_reader_init_source(&reader, BZS_SYNTAX_COMMANDS, read_input, NULL);
    for (bool has_line = true; has_line && worst < stops_at;) {
        struct bzs_line line;
        enum bzs_line_result found = bzs_line_reader_next(&reader, &line);
        has_line = found == BZS_LINE_OK && !bzt_interrupted();
        enum cli_result result =
            has_line ? run_line(session, &line, reader.number) : end_input(&reader, found);
        worst = result > worst ? result : worst;
    }
    bzs_line_reader_deinit(&reader);
    if (session->in_multi && (worst < stops_at || worst == CLI_QUIT)) {
        fputs("The input ends without EXEC, so its last transaction did not run.\n", stderr);
        worst = CLI_RAN_INTO_ERROR;
    }
    return status_of(session, worst);
}
