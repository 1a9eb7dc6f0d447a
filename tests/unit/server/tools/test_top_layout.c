/** Pictures of blitzdb-top in windows of all sizes. */
#include <criterion/criterion.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "top_layout.h"

static struct top_sample earlier, now;
static struct top_rates rates;
static struct top_history history;
static struct top_view view;
static struct top_picture picture;
static struct top_frame frame;

static void read_into(struct top_sample *sample, double taken_s, const char *text) {
    struct bzt_reply reply = {.type = BZT_BULK, .text = (char *)text, .size = strlen(text)};
    cr_assert(top_sample_read_info(sample, &reply));
    sample->taken_s = taken_s;
}

static void read_clients(const char *text) {
    struct bzt_reply reply = {.type = BZT_BULK, .text = (char *)text, .size = strlen(text)};
    top_sample_read_clients(&now, &reply);
}

static void setup(void) {
    top_sample_init(&earlier);
    top_sample_init(&now);
    read_into(&earlier, 10,
              "run_id:a\r\ntotal_commands_processed:0\r\nevicted_keys:0\r\n"
              "keyspace_hits:0\r\nkeyspace_misses:0\r\n");
    read_into(&now, 11,
              "blitzdb_version:0.1.0\r\nrun_id:a\r\nuptime_in_seconds:184\r\nserver_time_usec:1000000000\r\n"
              "total_commands_processed:53684\r\nkeyspace_hits:30\r\nkeyspace_misses:10\r\n"
              "used_memory:1048576\r\nmaxmemory:2097152\r\nmaxmemory_policy:allkeys-lru\r\n"
              "blitzdb_table_bytes:2048\r\nused_memory_dataset:1024\r\n"
              "aof_enabled:1\r\naof_last_write_status:ok\r\naof_current_size:3072\r\naof_base_size:0\r\n"
              "blitzdb_log_unsynced_bytes:512\r\nevicted_keys:5\r\ndb0:keys=7,expires=2\r\n"
              "cmdstat_get:calls=50000,usec=20000\r\nblitzdb_histogram_ns_get:255=49000,4095=1000\r\n"
              "cmdstat_set:calls=3684,usec=60000\r\nblitzdb_histogram_ns_set:16383=3684\r\n");
    read_clients("id=1 addr=127.0.0.1:5000 name=small tot-mem=100 cmd=get age=5 idle=0\n"
                 "id=2 addr=127.0.0.1:5001 name=big tot-mem=4096 cmd=set age=9 idle=3\n");
    cr_assert(top_rates_compute(&earlier, &now, &rates));
    history = (struct top_history){.count = 0};
    top_history_add(&history, 10, 1, 10);
    top_history_add(&history, 11, 1, 53684);
    top_view_init(&view, 1000);
    picture = (struct top_picture){.sample = &now,
                                   .rates = &rates,
                                   .history = &history,
                                   .view = &view,
                                   .server = "127.0.0.1:6379",
                                   .clock = "10:12:33",
                                   .is_for_keys = true};
}

static void teardown(void) {
    top_sample_deinit(&earlier);
    top_sample_deinit(&now);
    top_rates_deinit(&rates);
    top_frame_deinit(&frame);
}

TestSuite(top_layout, .init = setup, .fini = teardown);

static void draw(unsigned width, unsigned height) {
    cr_assert(top_frame_resize(&frame, width, height));
    cr_assert(top_layout_draw(&picture, &frame));
}

/** A row of the frame as text. */
static const char *row_text(unsigned row) {
    static char text[TOP_FRAME_ROW_SIZE(500)];
    top_frame_row_text(&frame, row, text);
    return text;
}

/** The first row that begins with this text; its number, or -1. */
static int find_row(const char *beginning) {
    for (unsigned row = 0; row < frame.height; row++)
        if (strncmp(row_text(row), beginning, strlen(beginning)) == 0)
            return (int)row;
    return -1;
}

static void expect_row(const char *beginning, const char *rest) {
    int row = find_row(beginning);
    cr_assert_geq(row, 0, "no row begins with '%s'", beginning);
    cr_assert_not_null(strstr(row_text((unsigned)row), rest), "'%s' is not in '%s'", rest,
                       row_text((unsigned)row));
}

static enum top_style style_at(const char *beginning, const char *text) {
    int row = find_row(beginning);
    cr_assert_geq(row, 0);
    const char *line = row_text((unsigned)row);
    const char *place = strstr(line, text);
    cr_assert_not_null(place, "%s is not in %s", text, line);
    return (enum top_style)frame.cells[(size_t)row * frame.width + (size_t)(place - line)].style;
}

/** Every theme has its line. */
Test(top_layout, overview) {
    draw(100, 30);

    cr_assert_not_null(strstr(row_text(0), "blitzdb-top  127.0.0.1:6379  BlitzDB 0.1.0  up 3m04s"));
    cr_assert_not_null(strstr(row_text(0), "last 1.0s  10:12:33"));
    cr_assert_str_eq(row_text(1), "[1 overview] 2 commands 3 clients 4 slow");
    expect_row("operations ", "53684/s");
    expect_row("operations ", "max 53684/s");
    expect_row("latency ", "p50 0.26us  p90 0.26us  p99 16.4us  p99.9 16.4us  mean 1.49us");
    expect_row("lookups ", "75.0% hits");
    expect_row("keys ", "7  evicted 5/s");
    expect_row("memory ", "1.00M used  50.0% of 2.00M");
    expect_row("memory ", "allkeys-lru");
    expect_row("of memory ", "entries 1.00K  tables 2.00K  slack -");
    expect_row("log ", "512 not synced  3.00K since snapshot");
    expect_row("COMMAND ", "CALLS/S");
    expect_row("get ", "50000");
    expect_row(" MEMORY ", "CLIENT");
    cr_assert_eq(find_row("q quit"), 29);
    cr_assert_lt(find_row("get "), find_row("set "));
}

/** What is wrong catches the eye. */
Test(top_layout, alarms) {
    strcpy(now.log_status, "err");
    strcpy(now.save_status, "err");
    now.numbers[TOP_MEMORY] = 2000000;
    picture.problem = "the server is gone";
    draw(100, 30);

    cr_assert_eq(style_at("log ", "cannot be written"), TOP_ALARM);
    cr_assert_eq(style_at("snapshot ", "failed"), TOP_ALARM);
    cr_assert_eq(style_at("memory ", "95.4%"), TOP_WARNING);
    cr_assert_eq(style_at("keys ", "evicted 5/s"), TOP_WARNING);
    cr_assert_eq(style_at("the server is gone", "gone"), TOP_ALARM);
    cr_assert_eq(find_row("operations"), 3, "below the problem");
}

/** In a window of 40x10 the most important lines are there, each with whole statements. */
Test(top_layout, small_window) {
    draw(40, 10);

    cr_assert_str_eq(row_text(1), "[1 overview] 2 commands 3 clients 4 slow");
    cr_assert_eq(find_row("operations"), 2);
    cr_assert_str_eq(row_text(3), "latency     p50 0.26us  p90 0.26us");
    cr_assert_eq(find_row("log"), 7);
    cr_assert_eq(find_row("q quit"), 9);
}

/** No size breaks anything, with any panel, the help or the prompt. */
Test(top_layout, all_sizes) {
    for (unsigned width = 0; width <= 130; width += width < 20 ? 1 : 11)
        for (unsigned height = 0; height <= 60; height += height < 16 ? 1 : 11)
            for (unsigned panel = 0; panel < TOP_PANEL_COUNT; panel++) {
                view.panel = (enum top_panel)panel;
                view.shows_help = (width + height) % 3 == 0;
                view.is_prompting = (width + height) % 3 == 1;
                picture.problem = height % 2 == 0 ? "lost" : NULL;
                draw(width, height);
            }
}

/** Before the first sample, and with a server that tells nothing at all. */
Test(top_layout, nothing_known) {
    picture.sample = NULL;
    draw(80, 24);
    cr_assert_not_null(strstr(row_text(0), "127.0.0.1:6379"));
    cr_assert_eq(find_row("operations"), -1);

    top_sample_deinit(&now);
    top_rates_deinit(&rates);
    top_sample_init(&now);
    cr_assert(top_rates_compute(NULL, &now, &rates));
    picture.sample = &now;
    draw(80, 24);
    cr_assert_str_eq(row_text((unsigned)find_row("latency")),
                     "latency     p50 -  p90 -  p99 -  p99.9 -  mean -");
    expect_row("memory ", "- used");
    view.panel = TOP_CLIENTS_PANEL;
    draw(80, 24);
    expect_row("the server does not report", "CLIENT LIST");
}

/** A server that loads says how far it is. */
Test(top_layout, loading) {
    now.numbers[TOP_LOADING] = 1;
    now.numbers[TOP_LOADED] = 37.5;
    draw(80, 24);
    expect_row("loading the database", "37.5%");
}

/** Blocks where the terminal has Unicode, else plain characters; columns are as high as the rate. */
Test(top_layout, the_last_minute) {
    picture.has_unicode = true;
    draw(100, 24);
    expect_row("operations ", "\u2581\u2588 max 53684/s");

    picture.has_unicode = false;
    draw(100, 24);
    expect_row("operations ", ".# max 53684/s");
    for (unsigned i = 0; i < 100 * 24; i++)
        cr_assert_lt(frame.cells[i].character, 128);
}

/** Sorted by any column, either way, and from any item on. */
Test(top_layout, tables) {
    struct top_order *order = &view.orders[TOP_CLIENTS_PANEL];
    view.panel = TOP_CLIENTS_PANEL;
    draw(130, 10);
    cr_assert_not_null(strstr(row_text(2), "MEMORY CLIENT"));
    cr_assert_eq(style_at(" MEMORY", "MEMORY"), TOP_SELECTED);
    cr_assert_not_null(strstr(row_text(3), "127.0.0.1:5001"));
    cr_assert_not_null(strstr(row_text(3), "big"));
    cr_assert_not_null(strstr(row_text(4), "127.0.0.1:5000"));

    order->reversed = true;
    draw(130, 10);
    cr_assert_not_null(strstr(row_text(3), "127.0.0.1:5000"));

    *order = (struct top_order){.column = 1};
    draw(130, 10);
    cr_assert_not_null(strstr(row_text(3), "127.0.0.1:5000"), "addresses begin with the lowest");

    order->first = 1;
    draw(130, 5);
    cr_assert_not_null(strstr(row_text(3), "127.0.0.1:5001"));

    order->first = 7;
    draw(130, 5);
    cr_assert_not_null(strstr(row_text(3), "127.0.0.1:5001"), "the last page, as there are fewer now");
}

/** Columns that do not fit are left out whole; the slow log's last one gets what is left. */
Test(top_layout, columns_of_narrow_tables) {
    struct top_slow *slow = top_list_add(&now.slow, sizeof(*slow));
    memset(slow->arguments, 'x', sizeof(slow->arguments) - 1);
    slow->microseconds = 12345;
    now.has_slow = true;
    view.panel = TOP_SLOW_PANEL;
    draw(40, 10);
    cr_assert_str_eq(row_text(2), "    TOOK    AGO COMMAND");
    cr_assert_str_eq(row_text(3), "  12.3ms     0s xxxxxxxxxxxxxxxxxxxxxxx~");
    draw(120, 10);
    cr_assert_not_null(strstr(row_text(2), "CLIENT"));

    view.panel = TOP_COMMANDS_PANEL;
    draw(40, 10);
    cr_assert_str_eq(row_text(2), "COMMAND             CALLS/S   TIME");
}

/** The foot shows the keys, or the prompt and what is wrong with what was typed. */
Test(top_layout, foot) {
    view.is_prompting = view.is_refused = true;
    strcpy(view.typed, "99999");
    draw(80, 10);
    cr_assert_str_eq(row_text(9), "seconds between updates (1.0): 99999_  0.1 to 3600, please");

    view.is_prompting = false;
    view.paused = true;
    draw(80, 10);
    cr_assert_not_null(strstr(row_text(9), "p go on"));
    cr_assert_not_null(strstr(row_text(0), "PAUSED"));

    picture.is_for_keys = false;
    draw(80, 20);
    cr_assert_eq(find_row("q quit"), -1);
    cr_assert_eq(find_row("operations"), 1);
}

/** Clients are asked for where they are shown; the overview does without where they are many. */
Test(top_layout, shows_clients) {
    cr_assert(top_layout_shows_clients(TOP_OVERVIEW, &now), "their number is not known");
    now.numbers[TOP_CLIENTS] = 256;
    cr_assert(top_layout_shows_clients(TOP_OVERVIEW, &now));
    now.numbers[TOP_CLIENTS] = 257;
    cr_assert_not(top_layout_shows_clients(TOP_OVERVIEW, &now));
    cr_assert(top_layout_shows_clients(TOP_CLIENTS_PANEL, &now));
    cr_assert_not(top_layout_shows_clients(TOP_SLOW_PANEL, &now));
}

/** A page is what the tables really show. */
Test(top_layout, page) {
    view.panel = TOP_CLIENTS_PANEL;
    for (unsigned i = 0; i < 50; i++)
        ((struct top_client *)top_list_add(&now.clients, sizeof(struct top_client)))->id = i;
    for (unsigned height = 5; height < 30; height++) {
        unsigned shown = 0;
        draw(80, height);
        for (unsigned row = 3; row + 1 < height; row++)
            shown += row_text(row)[0] != '\0';
        cr_assert_eq(shown, top_layout_page(height));
    }
}
