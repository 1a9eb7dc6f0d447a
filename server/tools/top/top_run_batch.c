/**
 * @file
 * @brief As text: one frame, or line of JSON, for each sample, for files and programs.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "top_layout.h"
#include "top_modes.h"
#include "top_report.h"

/** Size of a frame; COLUMNS of the environment changes the width. */
enum { BATCH_WIDTH = 100, BATCH_WIDTH_MIN = 40, BATCH_WIDTH_MAX = 500, BATCH_HEIGHT = 48 };

static unsigned batch_width(void) {
    const char *text = getenv("COLUMNS");
    long width = text != NULL ? strtol(text, NULL, 10) : 0;
    return width >= BATCH_WIDTH_MIN && width <= BATCH_WIDTH_MAX ? (unsigned)width : BATCH_WIDTH;
}

/** Writes the rows of a frame up to the last one that is not empty, and an empty one. */
static bool write_frame(const struct top_frame *frame) {
    char *line = malloc(TOP_FRAME_ROW_SIZE(frame->width));
    unsigned end = frame->height;
    if (line == NULL)
        return false;
    while (end > 0 && top_frame_row_text(frame, end - 1, line) == 0)
        end--;
    for (unsigned row = 0; row < end; row++) {
        top_frame_row_text(frame, row, line);
        puts(line);
    }
    putchar('\n');
    free(line);
    return true;
}

static bool draw(const struct top_run *run) {
    char name[BZT_ENDPOINT_NAME_SIZE], server[BZT_ENDPOINT_NAME_SIZE];
    struct top_view view;
    struct top_frame frame = {.width = 0};
    top_view_init(&view, run->options->interval_ms);
    view.panel = run->options->panel;
    bzt_endpoint_name(&run->options->endpoint, name);
    top_text_copy((struct top_slice){name, strlen(name)}, server, sizeof(server));
    struct top_picture picture = {
        .sample = &run->watch->now,
        .rates = &run->watch->rates,
        .history = &run->watch->history,
        .view = &view,
        .server = server,
        .clock = run->watch->clock,
        .has_unicode = run->has_unicode,
    };
    bool has_room = top_frame_resize(&frame, batch_width(), BATCH_HEIGHT) &&
                    top_layout_draw(&picture, &frame) && write_frame(&frame);
    top_frame_deinit(&frame);
    return has_room;
}

/** Writes what is new; false: nobody reads any more, or there is no memory. */
static bool write_sample(const struct top_run *run) {
    bool has_room = true;
    if (run->options->is_json)
        top_report_json(stdout, &run->watch->now, &run->watch->rates, (double)time(NULL));
    else
        has_room = draw(run);
    return fflush(stdout) == 0 && !ferror(stdout) && has_room;
}

int top_run_batch(const struct top_run *run) {
    const struct top_options *options = run->options;
    struct top_watch *watch = run->watch;
    uint64_t frames_left = options->frames;
    while (run->wake->signal == 0) {
        size_t samples = watch->samples;
        struct top_wish condition = {.interval_ms = options->interval_ms,
                                     .with_clients = !options->is_json &&
                                                     top_layout_shows_clients(options->panel, &watch->now)};
        bool is_new = top_watch_step(watch, &condition);
        bool is_sample = watch->samples > samples;
        if (is_new && !is_sample)
            fprintf(stderr, "blitzdb-top: %s\n", watch->problem.text);
        if (is_new && watch->samples == 0)
            return TOP_EXIT_FAILED; /* it will not get better: INFO is refused, or this is no such server */
        if (is_new && !is_sample && options->skips_first)
            return TOP_EXIT_FAILED; /* A script that asks for one frame must not wait for the server's return.
                                     */
        if (is_sample && !(watch->samples == 1 && options->skips_first)) {
            if (!write_sample(run))
                return TOP_EXIT_FAILED;
            if (frames_left > 0 && --frames_left == 0)
                break;
        }
        top_wake_wait(run->wake, top_watch_fd(watch), top_watch_patience_s(watch, &condition));
    }
    return TOP_EXIT_OK;
}
