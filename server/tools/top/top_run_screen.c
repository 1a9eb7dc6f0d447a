/**
 * @file
 * @brief On a screen: a frame after every sample and every key.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "top_layout.h"
#include "top_modes.h"
#include "top_screen.h"

static struct top_wish wish_of(const struct top_view *view, const struct top_watch *watch) {
    return (struct top_wish){.interval_ms = view->interval_ms,
                             .is_now = view->wants_sample,
                             .never = view->paused,
                             .with_clients = top_layout_shows_clients(view->panel, &watch->now)};
}

static struct top_picture picture_of(const struct top_run *run, const struct top_view *view,
                                     const char *server) {
    const struct top_watch *watch = run->watch;
    return (struct top_picture){
        .sample = watch->samples > 0 ? &watch->now : NULL,
        .rates = &watch->rates,
        .history = &watch->history,
        .view = view,
        .server = server,
        .problem = watch->problem.text[0] != '\0' ? watch->problem.text : NULL,
        .clock = watch->clock,
        .has_unicode = run->has_unicode,
        .is_for_keys = true,
    };
}

/** Draws and shows a frame as large as the screen is now; false: no memory. */
static bool show(const struct top_picture *picture, struct top_view *view, struct top_frame *frame) {
    unsigned width, height;
    top_screen_size(&width, &height);
    view->page = top_layout_page(height);
    if (!top_frame_resize(frame, width, height) || !top_layout_draw(picture, frame))
        return false;
    top_screen_show(frame);
    return true;
}

/** Does what the keys that were pressed say; true: there was one. */
static bool take_keys(struct top_view *view, const struct top_picture *picture) {
    bool was_one = false;
    for (int key = top_screen_key(); key != TOP_KEY_NONE && !view->quits; key = top_screen_key()) {
        top_view_key(view, key, top_layout_list(picture)->count);
        was_one = true;
    }
    return was_one;
}

/** Until it ends by itself, somebody quits, or a signal comes; false: no memory. */
static bool go_on(const struct top_run *run, struct top_view *view, const char *server) {
    struct top_frame frame = {.width = 0};
    uint64_t frames_left = run->options->frames;
    bool has_room = true;
    bool is_new = true;
    while (has_room && !view->quits && run->wake->signal == 0 && !run->wake->is_cut) {
        size_t samples = run->watch->samples;
        struct top_wish condition = wish_of(view, run->watch);
        is_new = top_watch_step(run->watch, &condition) || is_new;
        view->wants_sample = condition.is_now;
        struct top_picture picture = picture_of(run, view, server);
        if (is_new)
            has_room = show(&picture, view, &frame);
        if (run->watch->samples > samples && frames_left > 0 && --frames_left == 0)
            break;
        condition = wish_of(view, run->watch);
        top_wake_wait(run->wake, top_watch_fd(run->watch), top_watch_patience_s(run->watch, &condition));
        is_new = take_keys(view, &picture);
    }
    top_frame_deinit(&frame);
    return has_room;
}

int top_run_screen(const struct top_run *run) {
    const char *no_color = getenv("NO_COLOR");
    char name[BZT_ENDPOINT_NAME_SIZE], server[BZT_ENDPOINT_NAME_SIZE];
    struct top_view view;
    top_view_init(&view, run->options->interval_ms);
    view.panel = run->options->panel;
    bzt_endpoint_name(&run->options->endpoint, name);
    top_text_copy((struct top_slice){name, strlen(name)}, server, sizeof(server));
    if (!top_screen_open(no_color == NULL || no_color[0] == '\0')) {
        fputs("blitzdb-top: the terminal (variable TERM) is not known; -b writes plain text\n", stderr);
        return TOP_EXIT_USAGE;
    }
    bool fine = go_on(run, &view, server);
    top_screen_close();
    if (!fine)
        fputs("blitzdb-top: out of memory\n", stderr);
    return fine ? TOP_EXIT_OK : TOP_EXIT_FAILED;
}
