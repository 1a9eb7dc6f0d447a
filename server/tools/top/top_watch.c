#include "top_watch.h"

#include <math.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

/** How long it takes until the server is called silent, and longest time between two attempts to connect. */
static const double silence_s = 3, retry_max_s = 8;

void top_watch_init(struct top_watch *watch, const struct bzt_endpoint *endpoint) {
    *watch = (struct top_watch){.asked_s = -INFINITY, .patience_s = 0.5};
    top_source_init(&watch->source, endpoint);
    top_sample_init(&watch->earlier);
    top_sample_init(&watch->now);
}

void top_watch_deinit(struct top_watch *watch) {
    top_source_deinit(&watch->source);
    top_sample_deinit(&watch->earlier);
    top_sample_deinit(&watch->now);
    top_rates_deinit(&watch->rates);
}

/** Says what keeps samples from coming; what the server said is in it. */
static void complain(struct top_watch *watch, const char *text) {
    top_text_copy((struct top_slice){text, strlen(text)}, watch->problem.text, sizeof(watch->problem.text));
}

/** After each failure the next one comes later, so that wrong passwords do not rain on the server. */
bool top_watch_open(struct top_watch *watch) {
    if (top_source_open(&watch->source)) {
        watch->patience_s = 0.5;
        watch->asked_s = -INFINITY;
        watch->connected_s = top_now_s();
        return true;
    }
    complain(watch, watch->source.error.text);
    watch->patience_s = fmin(watch->patience_s * 2, retry_max_s);
    watch->retry_s = top_now_s() + watch->patience_s;
    return false;
}

static void note_clock(struct top_watch *watch) {
    time_t seconds = time(NULL);
    struct tm parts;
    if (localtime_r(&seconds, &parts) == NULL ||
        strftime(watch->clock, sizeof(watch->clock), "%H:%M:%S", &parts) == 0)
        watch->clock[0] = '\0';
}

/** Makes a sample the latest one. */
static void take_sample(struct top_watch *watch) {
    top_sample_deinit(&watch->earlier);
    watch->earlier = watch->now;
    top_source_take(&watch->source, &watch->now);
    top_rates_deinit(&watch->rates);
    bool has_room =
        top_rates_compute(watch->samples > 0 ? &watch->earlier : NULL, &watch->now, &watch->rates);
    if (!watch->rates.since_start)
        top_history_add(&watch->history, watch->now.taken_s, watch->rates.seconds,
                        watch->rates.grown[TOP_COMMANDS]);
    watch->samples++;
    note_clock(watch);
    watch->problem.text[0] = '\0';
    if (!has_room || watch->now.out_of_memory)
        complain(watch, "out of memory: something is missing");
}

static bool is_due(const struct top_watch *watch, const struct top_wish *condition) {
    return condition->is_now ||
           (!condition->never && top_now_s() >= watch->asked_s + condition->interval_ms / 1000.0);
}

/** Reads what has come. True: there is something new to see. */
static bool read_on(struct top_watch *watch) {
    double waited_s = top_now_s() - watch->asked_s;
    switch (top_source_read(&watch->source)) {
    case TOP_ANSWERED:
        take_sample(watch);
        return true;
    case TOP_REFUSED:
        complain(watch, watch->source.error.text);
        return true;
    case TOP_LOST:
        complain(watch, watch->source.error.text);
        watch->retry_s = fmax(top_now_s(), watch->connected_s + 1); /* not again and again at once */
        return true;
    case TOP_IDLE:
        return false;
    default:
        if (waited_s > silence_s)
            bzt_error_set(&watch->problem, "no answer for %.0f s", waited_s);
        return waited_s > silence_s;
    }
}

bool top_watch_step(struct top_watch *watch, struct top_wish *condition) {
    if (watch->source.client == NULL) {
        if (!condition->is_now && top_now_s() < watch->retry_s)
            return false;
        condition->is_now = false;
        if (!top_watch_open(watch))
            return true;
    }
    if (!top_source_is_waiting(&watch->source) && is_due(watch, condition)) {
        condition->is_now = false;
        watch->asked_s = top_now_s();
        top_source_ask(&watch->source, condition->with_clients);
    }
    return read_on(watch);
}

double top_watch_patience_s(const struct top_watch *watch, const struct top_wish *condition) {
    double until_s = watch->asked_s + condition->interval_ms / 1000.0;
    if (watch->source.client == NULL)
        until_s = watch->retry_s;
    else if (top_source_is_waiting(&watch->source))
        return 1; /* to tell for how long there was no answer */
    else if (condition->never)
        return INFINITY;
    return fmax(until_s - top_now_s(), 0);
}

int top_watch_fd(const struct top_watch *watch) {
    return watch->source.client != NULL ? bzt_client_fd(watch->source.client) : -1;
}
