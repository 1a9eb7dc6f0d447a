#include "cli_edit.h"

#include <errno.h>
#include <locale.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include <wchar.h>

#include "bzt_interrupt.h"
#include "cli_complete.h"
#include "cli_history.h"

enum { HINT_ROOM = 512, COLUMNS_DEFAULT = 80, COLUMN_GAP = 2 };

struct cli_edit {
    EditLine *line;
    struct cli_history history;
    const struct cli_docs *docs;
    const char *prompt;
    bool was_canceled;
    bool has_hints; /**< the terminal knows the sequences they need */
    bool shows_hint;
};

static struct cli_edit *edit_of(EditLine *line) {
    void *edit = NULL;
    el_get(line, EL_CLIENTDATA, &edit);
    return edit;
}

static char *prompt_of(EditLine *line) {
    return (char *)(uintptr_t)edit_of(line)->prompt;
}

static int columns_of_terminal(void) {
    struct winsize size;
    return ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 ? size.ws_col : COLUMNS_DEFAULT;
}

/** Columns that a text takes; bytes that are no character count as one. */
static int width_of(const char *text, size_t size) {
    int width = 0;
    mbstate_t state = {0};
    while (size > 0) {
        wchar_t wide;
        size_t taken = mbrtowc(&wide, text, size, &state);
        int columns = 1;
        if (taken == 0 || taken > size) {
            taken = 1;
            memset(&state, 0, sizeof state);
        } else if ((columns = wcwidth(wide)) < 0) {
            columns = 2; /* shown as ^X */
        }
        width += columns;
        text += taken;
        size -= taken;
    }
    return width;
}

/** Writes the hint behind the cursor, if that is at the end of the line and there is room; the cursor stays.
 */
static void show_hint(struct cli_edit *edit) {
    char hint[HINT_ROOM];
    const LineInfo *info = el_line(edit->line);
    size_t size = (size_t)(info->lastchar - info->buffer);
    if (!edit->has_hints || info->cursor != info->lastchar ||
        !cli_complete_hint(edit->docs, info->buffer, size, hint, sizeof hint))
        return;
    int room = columns_of_terminal() - 1 - width_of(edit->prompt, strlen(edit->prompt)) -
               width_of(info->buffer, size);
    if (room <= 0)
        return;
    int shown = (int)strlen(hint) < room ? (int)strlen(hint) : room;
    printf("\033[90m%.*s\033[0m\033[%dD", shown, hint, shown);
    fflush(stdout);
    edit->shows_hint = true;
}

static void hide_hint(struct cli_edit *edit) {
    if (!edit->shows_hint)
        return;
    fputs("\033[K", stdout);
    fflush(stdout);
    edit->shows_hint = false;
}

/** Waits for a byte or for Ctrl-C; 1, or 0 if there is none. */
static int read_byte(struct cli_edit *edit, char *byte_out) {
    struct pollfd polled[] = {{.fd = STDIN_FILENO, .events = POLLIN},
                              {.fd = bzt_interrupt_fd(), .events = POLLIN}};
    for (;;) {
        if (poll(polled, 2, -1) < 0 && errno != EINTR)
            return 0;
        if (bzt_interrupted()) {
            edit->was_canceled = true;
            return 0;
        }
        if (polled[0].revents == 0)
            continue;
        ssize_t size = read(STDIN_FILENO, byte_out, 1);
        if (size >= 0 || errno != EINTR)
            return size == 1;
    }
}

/** Reads a character for libedit: 1, or 0 at the end. */
static int read_character(EditLine *line, wchar_t *character_out) {
    struct cli_edit *edit = edit_of(line);
    mbstate_t state = {0};
    char byte;
    size_t taken;
    show_hint(edit);
    do {
        if (read_byte(edit, &byte) != 1) {
            hide_hint(edit);
            return 0;
        }
        taken = mbrtowc(character_out, &byte, 1, &state);
        if (taken == (size_t)-1) { /* no character of this locale: as it is */
            *character_out = (unsigned char)byte;
            taken = 1;
        }
    } while (taken == (size_t)-2);
    hide_hint(edit);
    return 1;
}

/** Prints what could be meant, in columns. */
static void list_candidates(const struct cli_candidates *candidates) {
    int width = 1;
    for (size_t i = 0; i < candidates->count; i++)
        if ((int)strlen(candidates->names[i]) + COLUMN_GAP > width)
            width = (int)strlen(candidates->names[i]) + COLUMN_GAP;
    int in_line = columns_of_terminal() / width > 0 ? columns_of_terminal() / width : 1;
    for (size_t i = 0; i < candidates->count; i++)
        printf("%s%-*s", i % (size_t)in_line == 0 ? "\n" : "", width, candidates->names[i]);
    putchar('\n');
    fflush(stdout);
}

/** Tab. */
static unsigned char complete(EditLine *line, int key) {
    (void)key;
    struct cli_edit *edit = edit_of(line);
    const LineInfo *info = el_line(line);
    struct cli_candidates candidates;
    char insert[HINT_ROOM];
    cli_complete(edit->docs, info->buffer, (size_t)(info->cursor - info->buffer), &candidates);
    cli_complete_insertion(&candidates, insert, sizeof insert);
    unsigned char answer = CC_ERROR;
    if (insert[0] != '\0' && el_insertstr(line, insert) == 0) {
        answer = CC_REFRESH;
    } else if (candidates.count > 1) {
        list_candidates(&candidates);
        answer = CC_REDISPLAY;
    }
    cli_candidates_deinit(&candidates);
    return answer;
}

static void bind_keys(struct cli_edit *edit) {
    EditLine *line = edit->line;
    el_set(line, EL_CLIENTDATA, edit);
    el_set(line, EL_PROMPT, prompt_of);
    el_set(line, EL_EDITOR, "emacs");
    el_set(line, EL_HIST, history, edit->history.lines);
    el_set(line, EL_GETCFN, read_character);
    el_wset(line, EL_ADDFN, L"cli-complete", L"completes a command",
            complete); /* el_set() would leak the texts */
    el_set(line, EL_BIND, "^R", "em-inc-search-prev", NULL);
    el_source(line, NULL); /* ~/.editrc may choose vi, and other keys */
    el_set(line, EL_BIND, "^I", "cli-complete", NULL);
}

struct cli_edit *cli_edit_create(const struct cli_docs *docs) {
    const char *terminal = getenv("TERM");
    struct cli_edit *edit = calloc(1, sizeof *edit);
    if (edit == NULL)
        return NULL;
    edit->docs = docs;
    edit->prompt = "";
    edit->has_hints = terminal != NULL && strcmp(terminal, "dumb") != 0;
    /* In the C locale, which containers often have, libedit would drop every byte outside ASCII. */
    if (strcmp(setlocale(LC_CTYPE, NULL), "C") == 0)
        (void)setlocale(LC_CTYPE, "C.UTF-8");
    if (cli_history_open(&edit->history))
        edit->line = el_init("blitzdb-cli", stdin, stdout, stderr);
    if (edit->line == NULL) {
        cli_history_close(&edit->history);
        free(edit);
        return NULL;
    }
    bind_keys(edit);
    return edit;
}

void cli_edit_destroy(struct cli_edit *edit) {
    if (edit == NULL)
        return;
    el_end(edit->line);
    cli_history_close(&edit->history);
    free(edit);
}

enum cli_edit_result cli_edit_read(struct cli_edit *edit, const char *prompt, char **line_out,
                                   size_t *size_out) {
    int count = 0;
    edit->prompt = prompt;
    edit->was_canceled = false;
    el_resize(edit->line);
    const char *line = el_gets(edit->line, &count);
    if (edit->was_canceled) {
        fputs("^C\n", stdout);
        el_reset(edit->line);
        bzt_interrupt_clear();
        return bzt_interrupt_is_end() ? CLI_EDIT_END : CLI_EDIT_CANCELED;
    }
    if (line == NULL || count <= 0)
        return CLI_EDIT_END;
    *line_out = (char *)(uintptr_t)line;
    *size_out = (size_t)count;
    while (*size_out > 0 && ((*line_out)[*size_out - 1] == '\n' || (*line_out)[*size_out - 1] == '\r'))
        (*line_out)[--*size_out] = '\0';
    return CLI_EDIT_LINE;
}

void cli_edit_remember(struct cli_edit *edit, const char *line) {
    cli_history_add(&edit->history, line);
}
