#include "cli_batch.h"

#include <stdlib.h>
#include <string.h>

#include "base/decimal.h"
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

/** NULL: no memory, or it cannot be read. */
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

/** The arguments of the program are keys up to a comma. */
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
    char count[BZS_DECIMAL_SIZE];
    size_t size = 0;
    enum cli_result result = CLI_FAILED;
    FILE *file = fopen(settings->script, "rb");
    char *script = file != NULL ? read_all(file, &size) : NULL;
    if (script != NULL && cli_words_add(&command, "EVAL", 4) && cli_words_add(&command, script, size) &&
        add_operands(&command, words, (size_t)settings->argc, count))
        result = repeat(session, &command);
    else
        fprintf(stderr, "Error: %s cannot be read, or there is no memory for it\n", settings->script);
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

/** Reads a line; at the end of the input false. So does Ctrl-C or a failure, which may be in the middle of a
 * line: half a command is not run. */
static bool read_line(char **line, size_t *capacity, size_t *size_out) {
    ssize_t size = getline(line, capacity, stdin);
    *size_out = size > 0 ? (size_t)size : 0;
    return size > 0 && !ferror(stdin) && !bzt_interrupted();
}

/** How reading ended. */
static enum cli_result result_of_input(void) {
    if (bzt_interrupted())
        return CLI_INTERRUPTED;
    if (!ferror(stdin))
        return CLI_RAN;
    fputs("Error: standard input cannot be read\n", stderr);
    return CLI_FAILED;
}

int cli_batch_lines(struct cli_session *session) {
    enum cli_result worst = CLI_RAN;
    char *line = NULL;
    size_t size, capacity = 0;
    while (worst < CLI_FAILED && read_line(&line, &capacity, &size)) {
        struct cli_words words;
        enum cli_result result = CLI_RAN;
        size_t mark = bzs_utf8_mark(line, size);
        if (!cli_words_split(&words, line + mark, size - mark)) {
            fprintf(session->out, "Invalid argument(s): the quotes are not balanced\n");
            result = CLI_RAN_INTO_ERROR;
        } else {
            if (words.count > 0)
                result = repeat(session, &words);
            cli_words_deinit(&words);
        }
        worst = result > worst ? result : worst;
        if (result == CLI_RAN_INTO_ERROR && session->settings->fails_on_error)
            break;
    }
    free(line);
    if (worst < CLI_FAILED) {
        enum cli_result ended = result_of_input();
        worst = ended > worst ? ended : worst;
    }
    return status_of(session, worst);
}
