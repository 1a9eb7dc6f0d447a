/**
 * @file
 * @brief The overview: one line for each theme, and below as much of the tables as there is room for.
 */
#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "top_layout.h"

enum { LABEL_WIDTH = 11, LINE_SIZE = 128 };

/** Texts of several numbers within one expression. */
struct numbers {
    char texts[8][TOP_NUMBER_SIZE];
    unsigned used;
};

static const char *text_of(struct numbers *numbers, double number, enum top_unit unit) {
    return top_number_text(number, unit, numbers->texts[numbers->used++ % 8]);
}

/** Adds a statement to a line, with two spaces before it. If there is no room for all of it, none is written.
 */
static void say(struct top_pen *pen, const char *format, ...) {
    char text[LINE_SIZE];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    if (strlen(text) + 2 > top_pen_room(pen))
        return;
    top_pen_text(pen, text);
    enum top_style style = pen->style;
    pen->style = TOP_PLAIN;
    top_pen_text(pen, "  ");
    pen->style = style;
}

/* ---- The last minute ---- */

/** Character for a height of 1 to 8. */
static uint32_t level_character(unsigned level, bool has_unicode) {
    static const char plain[] = ".:-=+*%#";
    return has_unicode ? 0x2580 + level : (uint32_t)plain[level - 1];
}

/** Draws a column for each second, or for two in a narrow window, and how high the highest one is. */
static void draw_minute(const struct top_picture *picture, struct top_pen *pen) {
    enum { SPARE = 14 }; /* room for the number behind it */
    constexpr int LEVELS = 8;
    double columns[TOP_HISTORY_SECONDS];
    double highest = 0;
    unsigned width = TOP_HISTORY_SECONDS;
    while (width > top_pen_room(pen) - SPARE)
        width /= 2;
    if (width < TOP_HISTORY_SECONDS / 4 || picture->history->count == 0)
        return;
    top_history_columns(picture->history, picture->sample->taken_s, columns, width);
    for (unsigned i = 0; i < width; i++)
        highest = fmax(highest, columns[i]);
    pen->style = TOP_BAR;
    for (unsigned i = 0; i < width; i++) {
        double level = highest > 0 ? ceil(columns[i] / highest * LEVELS) : 1;
        top_pen_character(
            pen, isnan(columns[i]) ? ' ' : level_character((unsigned)fmax(level, 1), picture->has_unicode));
    }
    struct numbers numbers = {.used = 0};
    pen->style = TOP_LABEL;
    say(pen, " max %s/s", text_of(&numbers, highest, TOP_COUNT));
}

/* ---- Lines ---- */

static void say_operations(const struct top_picture *picture, struct top_pen *pen) {
    struct numbers numbers = {.used = 0};
    char text[LINE_SIZE];
    snprintf(text, sizeof(text), "%s/s", text_of(&numbers, picture->rates->grown[TOP_COMMANDS], TOP_COUNT));
    pen->style = TOP_TITLE;
    say(pen, "%-8s", text);
    if (top_pen_room(pen) > 30)
        draw_minute(picture, pen);
}

static void say_latency(const struct top_picture *picture, struct top_pen *pen) {
    static const char *const names[] = {"p50", "p90", "p99", "p99.9"};
    struct numbers numbers = {.used = 0};
    for (size_t i = 0; i < TOP_PERCENTILE_COUNT; i++)
        say(pen, "%s %s", names[i], text_of(&numbers, picture->rates->percentiles_us[i], TOP_MICROSECONDS));
    say(pen, "mean %s", text_of(&numbers, picture->rates->mean_us, TOP_MICROSECONDS));
}

static void say_lookups(const struct top_picture *picture, struct top_pen *pen) {
    struct numbers numbers = {.used = 0};
    say(pen, "%s hits", text_of(&numbers, picture->rates->hit_ratio, TOP_PERCENT));
    say(pen, "%s hits/s", text_of(&numbers, picture->rates->grown[TOP_HITS], TOP_COUNT));
    say(pen, "%s misses/s", text_of(&numbers, picture->rates->grown[TOP_MISSES], TOP_COUNT));
}

static void say_keys(const struct top_picture *picture, struct top_pen *pen) {
    const double *now = picture->sample->numbers;
    const double *grown = picture->rates->grown;
    struct numbers numbers = {.used = 0};
    say(pen, "%s", text_of(&numbers, now[TOP_KEYS], TOP_COUNT));
    pen->style = grown[TOP_EVICTED] > 0 ? TOP_WARNING : TOP_PLAIN;
    say(pen, "evicted %s/s", text_of(&numbers, grown[TOP_EVICTED], TOP_COUNT));
    pen->style = TOP_PLAIN;
    say(pen, "expired %s/s", text_of(&numbers, grown[TOP_EXPIRED], TOP_COUNT));
    say(pen, "%s with expiry", text_of(&numbers, now[TOP_KEYS_EXPIRING], TOP_COUNT));
    say(pen, "in all %s evicted, %s expired", text_of(&numbers, now[TOP_EVICTED], TOP_COUNT),
        text_of(&numbers, now[TOP_EXPIRED], TOP_COUNT));
}

static void say_memory(const struct top_picture *picture, struct top_pen *pen) {
    const double *now = picture->sample->numbers;
    struct numbers numbers = {.used = 0};
    double share = 100 * now[TOP_MEMORY] / now[TOP_MEMORY_LIMIT];
    say(pen, "%s used", text_of(&numbers, now[TOP_MEMORY], TOP_BYTES));
    if (now[TOP_MEMORY_LIMIT] > 0) {
        pen->style = share >= 90 ? TOP_WARNING : TOP_PLAIN;
        say(pen, "%s of %s", text_of(&numbers, share, TOP_PERCENT),
            text_of(&numbers, now[TOP_MEMORY_LIMIT], TOP_BYTES));
        pen->style = TOP_PLAIN;
    }
    say(pen, "%s resident", text_of(&numbers, now[TOP_MEMORY_RESIDENT], TOP_BYTES));
    say(pen, "%s at most", text_of(&numbers, now[TOP_MEMORY_PEAK], TOP_BYTES));
    if (now[TOP_MEMORY_LIMIT] > 0)
        say(pen, "%s", picture->sample->policy);
    else
        say(pen, "no limit");
}

static void say_kinds(const struct top_picture *picture, struct top_pen *pen) {
    const double *now = picture->sample->numbers;
    struct numbers numbers = {.used = 0};
    say(pen, "entries %s", text_of(&numbers, now[TOP_MEMORY_ENTRIES], TOP_BYTES));
    say(pen, "tables %s", text_of(&numbers, now[TOP_MEMORY_TABLES], TOP_BYTES));
    say(pen, "slack %s", text_of(&numbers, now[TOP_MEMORY_ACTIVE] - now[TOP_MEMORY_ALLOCATED], TOP_BYTES));
    say(pen, "log %s", text_of(&numbers, now[TOP_MEMORY_LOG], TOP_BYTES));
    say(pen, "clients %s", text_of(&numbers, now[TOP_MEMORY_CLIENTS], TOP_BYTES));
}

static void say_log(const struct top_picture *picture, struct top_pen *pen) {
    const double *now = picture->sample->numbers;
    struct numbers numbers = {.used = 0};
    if (now[TOP_LOG_ENABLED] == 0) {
        say(pen, "off");
        return;
    }
    if (strcmp(picture->sample->log_status, "ok") != 0) {
        pen->style = TOP_ALARM;
        say(pen, "cannot be written");
        pen->style = TOP_PLAIN;
    }
    say(pen, "%s not synced", text_of(&numbers, now[TOP_LOG_UNSYNCED], TOP_BYTES));
    say(pen, "%s since snapshot", text_of(&numbers, now[TOP_LOG_SIZE] - now[TOP_LOG_BASE], TOP_BYTES));
    say(pen, "%s syncs/s", text_of(&numbers, picture->rates->grown[TOP_LOG_SYNCS], TOP_COUNT));
}

static void say_snapshot(const struct top_picture *picture, struct top_pen *pen) {
    const double *now = picture->sample->numbers;
    struct numbers numbers = {.used = 0};
    if (now[TOP_SAVING] > 0)
        say(pen, "running, %s",
            text_of(&numbers, 100 * now[TOP_SAVED_KEYS] / now[TOP_SAVED_KEYS_TOTAL], TOP_PERCENT));
    if (strcmp(picture->sample->save_status, "err") == 0) {
        pen->style = TOP_ALARM;
        say(pen, "the last one failed");
        pen->style = TOP_PLAIN;
    }
    if (now[TOP_SAVES] == 0)
        say(pen, "none since the start");
    else
        say(pen, "%s ago", text_of(&numbers, now[TOP_SERVER_TIME] / 1e6 - now[TOP_SAVE_TIME], TOP_SECONDS));
    say(pen, "%s changes since", text_of(&numbers, now[TOP_CHANGES], TOP_COUNT));
}

static void say_clients(const struct top_picture *picture, struct top_pen *pen) {
    const double *now = picture->sample->numbers;
    struct numbers numbers = {.used = 0};
    say(pen, "%s of %s", text_of(&numbers, now[TOP_CLIENTS], TOP_COUNT),
        text_of(&numbers, now[TOP_CLIENTS_MAX], TOP_COUNT));
    say(pen, "%s blocked", text_of(&numbers, now[TOP_CLIENTS_BLOCKED], TOP_COUNT));
    say(pen, "%s new/s", text_of(&numbers, picture->rates->grown[TOP_CONNECTIONS], TOP_COUNT));
    if (picture->rates->grown[TOP_CONNECTIONS_REJECTED] > 0)
        pen->style = TOP_WARNING;
    say(pen, "%s refused/s", text_of(&numbers, picture->rates->grown[TOP_CONNECTIONS_REJECTED], TOP_COUNT));
}

static void say_traffic(const struct top_picture *picture, struct top_pen *pen) {
    const struct top_rates *rates = picture->rates;
    struct numbers numbers = {.used = 0};
    say(pen, "in %s/s", text_of(&numbers, rates->grown[TOP_INPUT], TOP_BYTES));
    say(pen, "out %s/s", text_of(&numbers, rates->grown[TOP_OUTPUT], TOP_BYTES));
    pen->style = rates->grown[TOP_ERRORS] > 0 ? TOP_WARNING : TOP_PLAIN;
    say(pen, "errors %s/s", text_of(&numbers, rates->grown[TOP_ERRORS], TOP_COUNT));
}

static void say_processor(const struct top_picture *picture, struct top_pen *pen) {
    const struct top_rates *rates = picture->rates;
    struct numbers numbers = {.used = 0};
    say(pen, "%s", text_of(&numbers, rates->cpu_user + rates->cpu_system, TOP_PERCENT));
    say(pen, "user %s", text_of(&numbers, rates->cpu_user, TOP_PERCENT));
    say(pen, "system %s", text_of(&numbers, rates->cpu_system, TOP_PERCENT));
}

/** In a low window the first ones are there. */
static const struct line {
    const char *label;
    void (*say)(const struct top_picture *picture, struct top_pen *pen);
} lines[] = {
    {"operations", say_operations}, {"latency", say_latency},   {"memory", say_memory},
    {"lookups", say_lookups},       {"keys", say_keys},         {"log", say_log},
    {"of memory", say_kinds},       {"clients", say_clients},   {"traffic", say_traffic},
    {"processor", say_processor},   {"snapshot", say_snapshot},
};
enum { LINE_COUNT = sizeof(lines) / sizeof(lines[0]) };

/* ---- Tables below ---- */

/** Draws the tables that have something to show into what is left, a blank row before each. */
static bool draw_tables(const struct top_picture *picture, const struct top_area *area) {
    enum { ROWS_MIN = 4, ITEMS_MAX = 10, TABLES = 3 }; /* at least a blank row, the titles, two items */
    const struct top_list *lists[TABLES] = {&picture->rates->commands, &picture->sample->slow,
                                            &picture->sample->clients};
    static const struct top_table *const tables[TABLES] = {&top_table_commands, &top_table_slow,
                                                           &top_table_clients};
    unsigned row = area->row;
    unsigned end = area->row + area->rows;
    unsigned missing = 0;
    bool has_room = true;
    for (size_t i = 0; i < TABLES; i++)
        missing += lists[i]->count > 0;
    for (size_t i = 0; i < TABLES; i++) {
        struct top_order order = {.column = tables[i]->sorted_by};
        if (lists[i]->count == 0)
            continue;
        unsigned rows = (end - row) / missing--;
        if (rows < ROWS_MIN)
            rows = end - row < ROWS_MIN ? 0 : ROWS_MIN;
        unsigned items = lists[i]->count < ITEMS_MAX ? (unsigned)lists[i]->count : ITEMS_MAX;
        if (rows > items + 2)
            rows = items + 2;
        struct top_area part = {area->frame, row + 1, rows - 1};
        if (rows > 0)
            has_room = top_table_draw(&part, tables[i], lists[i], &order) && has_room;
        row += rows;
    }
    return has_room;
}

bool top_overview_draw(const struct top_picture *picture, const struct top_area *area) {
    const double *now = picture->sample->numbers;
    struct top_area rest = *area;
    struct numbers numbers = {.used = 0};
    if (now[TOP_LOADING] > 0 && rest.rows > 0) {
        struct top_pen pen = {.frame = area->frame, .row = rest.row++, .style = TOP_WARNING};
        say(&pen, "loading the database: %s", text_of(&numbers, now[TOP_LOADED], TOP_PERCENT));
        rest.rows--;
    }
    for (size_t i = 0; i < LINE_COUNT && rest.rows > 0; i++, rest.row++, rest.rows--) {
        struct top_pen pen = {.frame = area->frame, .row = rest.row, .style = TOP_LABEL};
        top_pen_field(&pen, lines[i].label, LABEL_WIDTH, false);
        pen.style = TOP_PLAIN;
        lines[i].say(picture, &pen);
    }
    return draw_tables(picture, &rest);
}
