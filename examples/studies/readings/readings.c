/**
 * @file
 * @brief Readings of many devices: every ten seconds one from each, the last hour of one at any moment, and
 * six hours of all that go by themselves.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "series.h"

static const char about[] =
    "Keeps the readings of many devices for some hours: writes them as they come, reads the\n"
    "last one and windows of an hour, and compares each with what was sent.\n";

enum {
    TICK_MS = 10 * 1000, /* between two readings of a device */
    TICKS = RETENTION_MS / TICK_MS,
    GATEWAY_DEVICES = 100, /* whose readings come together */
    WINDOW_READINGS = HOUR_MS / TICK_MS,
};

/** 2100-01-01; the devices have a time of their own. */
static const int64_t begin_ms = INT64_C(4102444800000);

struct plant {
    struct study study;
    struct series *series;
    uint32_t devices;
    int64_t clock_ms;
    uint64_t readings; /* that were sent */
};

static void run(struct plant *plant, uint32_t ticks);
static void measure_writes(struct plant *plant);
static void measure_reads(const struct plant *plant);
static void check_reads(const struct plant *plant);
static void check_retention(struct plant *plant);
static void check_silence(struct plant *plant);

int main(int argc, char **argv) {
    struct plant plant = {.study = study_begin(argc, argv, about), .clock_ms = begin_ms};
    plant.devices = plant.study.is_quick ? 5 : 100;
    plant.series = series_open(&plant.study);

    study_head();
    measure_writes(&plant); /* the first six hours: nothing is old enough to go */
    measure_reads(&plant);
    check_reads(&plant);
    check_retention(&plant);
    check_silence(&plant);
    series_close(plant.series);
    return 0;
}

/* -- The devices ----------------------------------------------------------------------------------------- */

/** What a device measures at a moment, or nothing: the radio is bad. Always the same for the same seed. */
static bool measure(const struct plant *plant, uint32_t device, int64_t time_ms,
                    struct reading *reading_out) {
    struct study_random random = {plant->study.seed ^ ((uint64_t)device << 40) ^ (uint64_t)time_ms};
    reading_out->time_ms = time_ms;
    reading_out->value = 20 + (double)study_random_below(&random, 1000) / 100;
    return study_random_below(&random, 16) != 0;
}

/** Sends what a group of devices measures at the plant's time. */
static void send_group(struct plant *plant, uint32_t first) {
    struct delivery deliveries[GATEWAY_DEVICES];
    size_t count = 0;
    for (uint32_t i = 0; i < GATEWAY_DEVICES && first + i < plant->devices; i++) {
        deliveries[count].device = first + i;
        count += measure(plant, first + i, plant->clock_ms, &deliveries[count].reading);
    }
    series_add(plant->series, deliveries, count);
    plant->readings += count;
}

static void run(struct plant *plant, uint32_t ticks) {
    for (uint32_t tick = 0; tick < ticks; tick++) {
        for (uint32_t first = 0; first < plant->devices; first += GATEWAY_DEVICES)
            send_group(plant, first);
        plant->clock_ms += TICK_MS;
    }
}

/* -- What is read must be what was sent ------------------------------------------------------------------ */

static struct reading last_sent(const struct plant *plant, uint32_t device) {
    struct reading sent;
    int64_t time_ms = plant->clock_ms - TICK_MS;
    while (!measure(plant, device, time_ms, &sent))
        time_ms -= TICK_MS;
    return sent;
}

/** Reads the hour from `from_ms` on and compares it with what was sent and has not gone since. */
static void expect_window(const struct plant *plant, uint32_t device, int64_t from_ms) {
    struct reading found[WINDOW_READINGS + 1];
    struct reading sent;
    size_t count =
        series_window(plant->series, device, from_ms, from_ms + HOUR_MS, found, WINDOW_READINGS + 1);
    int64_t oldest_ms = last_sent(plant, device).time_ms - RETENTION_MS;
    size_t at = 0;
    for (int64_t time_ms = from_ms; time_ms < from_ms + HOUR_MS; time_ms += TICK_MS) {
        bool was_sent = time_ms >= begin_ms && time_ms < plant->clock_ms;
        if (!was_sent || time_ms < oldest_ms || !measure(plant, device, time_ms, &sent))
            continue;
        study_expect(at < count && found[at].time_ms == sent.time_ms && found[at].value == sent.value,
                     "every reading that is not too old is in its window");
        at++;
    }
    study_expect(at == count, "nothing else is in the window");
}

/** The last reading is the newest one that was sent in the last minutes. */
static void expect_last(const struct plant *plant, uint32_t device) {
    struct reading found, sent = last_sent(plant, device);
    bool is_there = series_last(plant->series, device, plant->clock_ms, &found);
    study_expect(is_there == (sent.time_ms + SILENCE_MS > plant->clock_ms),
                 "who is not silent has a reading");
    study_expect(!is_there || (found.time_ms == sent.time_ms && found.value == sent.value),
                 "the last reading is the last one sent");
}

/* -- The parts of the study ------------------------------------------------------------------------------ */

static struct study_usage usage_of(const struct plant *plant) {
    return study_usage_now(series_server_cpu_s(plant->series));
}

static void measure_writes(struct plant *plant) {
    struct study_usage begin = usage_of(plant);
    run(plant, TICKS);
    struct study_usage end = usage_of(plant);
    study_row("readings", plant->readings, &begin, &end);
}

static uint32_t any_device(const struct plant *plant, struct study_random *random) {
    return (uint32_t)study_random_below(random, plant->devices);
}

/** Windows of the past hours, of any device. */
static int64_t any_time(const struct plant *plant, struct study_random *random) {
    return plant->clock_ms - HOUR_MS - (int64_t)study_random_below(random, 5 * HOUR_MS / TICK_MS) * TICK_MS;
}

static void measure_reads(const struct plant *plant) {
    struct study_random random = {plant->study.seed};
    uint32_t count = plant->study.is_quick ? 100 : 3000;
    struct reading found[WINDOW_READINGS];
    struct study_usage begin = usage_of(plant);
    for (uint32_t i = 0; i < count; i++)
        (void)series_last(plant->series, any_device(plant, &random), plant->clock_ms, found);
    struct study_usage middle = usage_of(plant);
    for (uint32_t i = 0; i < count; i++) {
        int64_t from_ms = any_time(plant, &random);
        (void)series_window(plant->series, any_device(plant, &random), from_ms, from_ms + HOUR_MS, found,
                            WINDOW_READINGS);
    }
    struct study_usage end = usage_of(plant);
    study_row("last", count, &begin, &middle);
    study_row("windows", count, &middle, &end);
}

/** The same reads again, looked at; apart, so that what is measured is the reading alone. */
static void check_reads(const struct plant *plant) {
    struct study_random random = {plant->study.seed};
    for (uint32_t device = 0; device < plant->devices; device++) {
        expect_last(plant, device);
        for (int i = 0; i < 10; i++)
            expect_window(plant, device, any_time(plant, &random));
    }
}

/** As long again and half as long: the old goes as the new comes, and the streams do not grow. */
static void check_retention(struct plant *plant) {
    struct footprint before = series_memory(plant->series, plant->devices);
    printf("\nA reading of %zu bytes takes %.1f in its stream, and %.1f with all that the store holds.\n",
           sizeof(struct reading), (double)before.streams / (double)plant->readings,
           (double)before.all / (double)plant->readings);
    run(plant, TICKS + TICKS / 2);
    for (uint32_t device = 0; device < plant->devices; device++) {
        expect_last(plant, device);
        expect_window(plant, device, begin_ms);                                     /* all gone */
        expect_window(plant, device, plant->clock_ms - RETENTION_MS - HOUR_MS / 2); /* in part */
        expect_window(plant, device, plant->clock_ms - HOUR_MS);                    /* all there */
    }
    struct footprint later = series_memory(plant->series, plant->devices);
    printf("After nine more hours the store holds %.1f MB, where it held %.1f.\n", (double)later.all / 1e6,
           (double)before.all / 1e6);
    study_expect(later.streams <= before.streams + before.streams / 5, "what is too old takes no memory");
    study_expect(later.all <= before.all + before.all / 5 + 500000,
                 "the memory of what is too old is used again");
}

/** For two minutes nobody sends: every device is known to be silent, and what it sent is still there. */
static void check_silence(struct plant *plant) {
    plant->clock_ms += SILENCE_MS;
    struct reading reading;
    for (uint32_t device = 0; device < plant->devices; device++) {
        study_expect(!series_last(plant->series, device, plant->clock_ms, &reading), "silence is noticed");
        study_expect(
            series_window(plant->series, device, plant->clock_ms - HOUR_MS, plant->clock_ms, &reading, 1) > 0,
            "the readings of a silent device stay");
    }
    printf("After two minutes of silence no device has a last reading; its window is as before.\n");
}
