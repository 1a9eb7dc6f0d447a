/**
 * @file
 * @brief What is looked at and how, and how keys change that. Knows no terminal.
 */
#ifndef BLITZDB_TOP_VIEW_H
#define BLITZDB_TOP_VIEW_H

#include "top_table.h"

/** What there is to see. */
enum top_panel { TOP_OVERVIEW, TOP_COMMANDS_PANEL, TOP_CLIENTS_PANEL, TOP_SLOW_PANEL, TOP_PANEL_COUNT };

/** Keys that are no characters. */
enum top_key {
    TOP_KEY_NONE = -1, /**< nothing was pressed */
    TOP_KEY_TAB = '\t',
    TOP_KEY_ENTER = '\n',
    TOP_KEY_ESCAPE = 27,
    TOP_KEY_ERASE = 127,
    TOP_KEY_UP = 256,
    TOP_KEY_DOWN,
    TOP_KEY_PAGE_UP,
    TOP_KEY_PAGE_DOWN,
    TOP_KEY_HOME,
    TOP_KEY_END,
    TOP_KEY_LEFT,
    TOP_KEY_RIGHT,
    TOP_KEY_BACK_TAB,
    TOP_KEY_RESIZE, /**< no key: the screen has another size */
    TOP_KEY_OTHER,  /**< of no use here */
};

/** Limits of the interval between two looks at the server. */
static constexpr int TOP_INTERVAL_MIN_MS = 100;
static constexpr int TOP_INTERVAL_MAX_MS = 3600 * 1000;

/** The state. */
struct top_view {
    enum top_panel panel;
    struct top_order orders[TOP_PANEL_COUNT];
    unsigned interval_ms;
    bool paused; /**< the server is not asked */
    bool shows_help;
    bool wants_sample; /**< now, whatever the interval says; whoever asks for it sets this to false */
    bool quits;
    bool is_prompting; /**< for an interval */
    bool is_refused;   /**< what was typed is no interval */
    char typed[12];
    unsigned page; /**< items that one page of a table shows */
};

/** Begins with the overview. */
void top_view_init(struct top_view *view, unsigned interval_ms);

/** Does what a key is there for. `items` is the number of items in the panel's table. */
void top_view_key(struct top_view *view, int key, size_t items);

/** The names of the panels, terminated by NULL. */
extern const char *const top_view_panel_names[];

/** The table of a panel; NULL for the overview. */
const struct top_table *top_view_table(enum top_panel panel);

/** Reads an interval in seconds, such as 0.5; false if it is none or beyond the limits. */
bool top_view_parse_interval(const char *text, unsigned *interval_ms_out);

#endif
