#include "top_layout.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

/** Rows above and below a panel. */
enum { HEAD_ROWS = 2, FOOT_ROWS = 1 };

/** Writes a piece with two spaces before it if there is room for all of it. */
static void put_piece(struct top_pen *pen, enum top_style style, const char *text) {
    size_t gap = pen->column > 0 ? 2 : 0;
    if (strlen(text) + gap > top_pen_room(pen))
        return;
    pen->column += (unsigned)gap;
    pen->style = style;
    top_pen_text(pen, text);
}

/** Which time the rates are about, and when that was, at the right end of the row. */
static void draw_time(const struct top_picture *picture, struct top_pen *pen) {
    char text[64];
    if (picture->rates->since_start)
        snprintf(text, sizeof(text), "since its start");
    else
        snprintf(text, sizeof(text), "last %.1fs", picture->rates->seconds);
    size_t size = strlen(text) + 2;
    bool has_room = size + 2 + strlen(picture->clock) <= top_pen_room(pen);
    size += has_room ? 2 + strlen(picture->clock) : 0;
    if (size <= top_pen_room(pen))
        pen->column = pen->frame->width - (unsigned)size;
    put_piece(pen, TOP_LABEL, text);
    if (has_room)
        put_piece(pen, TOP_LABEL, picture->clock);
}

static void draw_title(const struct top_picture *picture, struct top_frame *frame) {
    const struct top_sample *sample = picture->sample;
    struct top_pen pen = {.frame = frame};
    char uptime[TOP_NUMBER_SIZE];
    char text[TOP_NUMBER_SIZE + 4];
    put_piece(&pen, TOP_TITLE, "blitzdb-top");
    if (picture->view->paused)
        put_piece(&pen, TOP_WARNING, "PAUSED");
    put_piece(&pen, TOP_PLAIN, picture->server);
    if (sample == NULL)
        return;
    put_piece(&pen, TOP_PLAIN, sample->product);
    snprintf(text, sizeof(text), "up %s", top_number_text(sample->numbers[TOP_UPTIME], TOP_SECONDS, uptime));
    put_piece(&pen, TOP_PLAIN, text);
    draw_time(picture, &pen);
}

/** The selected one has brackets too, for screens without colours. */
static void draw_tabs(const struct top_picture *picture, struct top_frame *frame) {
    struct top_pen pen = {.frame = frame, .row = 1};
    for (unsigned i = 0; i < TOP_PANEL_COUNT; i++) {
        char text[32];
        bool is_shown = i == (unsigned)picture->view->panel;
        snprintf(text, sizeof(text), is_shown ? "[%u %s]" : "%u %s", i + 1, top_view_panel_names[i]);
        pen.style = is_shown ? TOP_SELECTED : TOP_LABEL;
        top_pen_text(&pen, text);
        pen.style = TOP_PLAIN;
        top_pen_character(&pen, ' ');
    }
}

static void draw_foot(const struct top_picture *picture, struct top_frame *frame) {
    const struct top_view *view = picture->view;
    struct top_pen pen = {.frame = frame, .row = frame->height - 1};
    char text[96];
    if (view->is_prompting) {
        snprintf(text, sizeof(text), "seconds between updates (%.1f): %s_", (double)view->interval_ms / 1000,
                 view->typed);
        put_piece(&pen, TOP_TITLE, text);
        if (view->is_refused)
            put_piece(&pen, TOP_ALARM, "0.1 to 3600, please");
        return;
    }
    snprintf(text, sizeof(text), "s every %.1fs", (double)view->interval_ms / 1000);
    const char *const pieces[] = {"q quit", "h help",   "tab next",  view->paused ? "p go on" : "p pause",
                                  text,     "< > sort", "r reverse", "up down scroll"};
    size_t count = sizeof(pieces) / sizeof(pieces[0]);
    if (top_view_table(view->panel) == NULL)
        count -= 3;
    for (size_t i = 0; i < count; i++)
        put_piece(&pen, TOP_LABEL, pieces[i]);
}

/** One thing in a line, so that a narrow window cuts off no key. */
static void draw_help(const struct top_area *area) {
    static const char *const lines[] = {
        "q        quit",
        "1-4 tab  another panel",
        "p        pause, go on",
        "space    update now",
        "s        type the seconds between updates",
        "+ -      double or halve the interval",
        "< >      sort by another column",
        "r        reverse the sort order",
        "up down  scroll, also by pages",
        "Ctrl-L   draw the screen again",
        "h ?      this help; any key closes it",
        "",
        "Rates are for the last interval. '-' means that the server does not report it.",
        "Latency is what the server itself takes for a command, without the network.",
        "The log: what a power failure could lose, and what the next start has to read.",
    };
    struct top_pen pen = {.frame = area->frame, .row = area->row};
    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]) && i < area->rows; i++, pen.row++, pen.column = 0)
        top_pen_text(&pen, lines[i]);
}

bool top_layout_shows_clients(enum top_panel panel, const struct top_sample *sample) {
    constexpr int FEW = 256;
    bool many = sample->numbers[TOP_CLIENTS] > FEW;
    return panel == TOP_CLIENTS_PANEL || (panel == TOP_OVERVIEW && !many);
}

const struct top_list *top_layout_list(const struct top_picture *picture) {
    static const struct top_list nothing = {.count = 0};
    if (picture->sample == NULL)
        return &nothing;
    switch (picture->view->panel) {
    case TOP_COMMANDS_PANEL:
        return &picture->rates->commands;
    case TOP_CLIENTS_PANEL:
        return &picture->sample->clients;
    case TOP_SLOW_PANEL:
        return &picture->sample->slow;
    default:
        return &nothing;
    }
}

/** Why a table has no items; NULL: it has some, or there is nothing to say. */
static const char *reason_for_nothing(const struct top_picture *picture) {
    switch (picture->view->panel) {
    case TOP_COMMANDS_PANEL:
        return "no command ran";
    case TOP_CLIENTS_PANEL:
        return picture->sample->has_clients ? "no clients" : "the server does not report this (CLIENT LIST)";
    case TOP_SLOW_PANEL:
        return picture->sample->has_slow ? "nothing was slow"
                                         : "the server does not report this (SLOWLOG GET)";
    default:
        return "";
    }
}

static bool draw_panel(const struct top_picture *picture, const struct top_area *area) {
    const struct top_table *table = top_view_table(picture->view->panel);
    const struct top_list *list = top_layout_list(picture);
    if (picture->view->shows_help) {
        draw_help(area);
        return true;
    }
    if (picture->sample == NULL)
        return true;
    if (table == NULL)
        return top_overview_draw(picture, area);
    if (list->count == 0 && area->rows > 1) {
        struct top_pen pen = {.frame = area->frame, .row = area->row + 1, .style = TOP_LABEL};
        top_pen_text(&pen, reason_for_nothing(picture));
    }
    return top_table_draw(area, table, list, &picture->view->orders[picture->view->panel]);
}

unsigned top_layout_page(unsigned height) {
    const unsigned others = HEAD_ROWS + FOOT_ROWS + 1; /* and the titles of the columns */
    return height > others ? height - others : 1;
}

bool top_layout_draw(const struct top_picture *picture, struct top_frame *frame) {
    if (!top_frame_resize(frame, frame->width, frame->height))
        return false;
    unsigned foot = picture->is_for_keys ? FOOT_ROWS : 0;
    struct top_area area = {.frame = frame, .row = picture->is_for_keys ? HEAD_ROWS : 1};
    draw_title(picture, frame);
    if (picture->is_for_keys && frame->height > HEAD_ROWS) {
        draw_tabs(picture, frame);
        draw_foot(picture, frame);
    }
    if (picture->problem != NULL) {
        struct top_pen pen = {.frame = frame, .row = area.row, .style = TOP_ALARM};
        top_pen_text(&pen, picture->problem);
        area.row++;
    }
    area.rows = frame->height > area.row + foot ? frame->height - area.row - foot : 0;
    return draw_panel(picture, &area);
}
