/**
 * @file
 * @brief Readings of many devices in the order of time: added as they come, read as the last one or as a
 * window, kept for some hours.
 *
 * series_blitzdb.c keeps them in the program, series_redis.c on a server.
 */
#ifndef BLITZDB_EXAMPLES_SERIES_H
#define BLITZDB_EXAMPLES_SERIES_H

#include "study.h"

enum {
    MINUTE_MS = 60 * 1000,
    HOUR_MS = 60 * MINUTE_MS,
    RETENTION_MS = 6 * HOUR_MS, /* a reading pushes out those that are more than this older */
    SILENCE_MS = 2 * MINUTE_MS, /* a device that has sent nothing for this long is taken for off */
};

/** What a device measured. */
struct reading {
    int64_t time_ms; /**< Unix time */
    double value;
};

struct delivery {
    uint32_t device;
    struct reading reading;
};

struct series;

struct series *series_open(const struct study *study);
void series_close(struct series *series);

/** Keeps readings that were delivered together; those of a device in the order of time. */
void series_add(struct series *series, const struct delivery *deliveries, size_t count);

/** The last reading of a device; false: there is none, it is silent at `now_ms`. */
bool series_last(struct series *series, uint32_t device, int64_t now_ms, struct reading *reading_out);

/**
 * Copies the first `most` readings of a device from `from_ms` to before `end_ms`, in the order of time, and
 * answers how many it has copied.
 */
size_t series_window(struct series *series, uint32_t device, int64_t from_ms, int64_t end_ms,
                     struct reading *readings_out, size_t most);

/** Bytes of memory. */
struct footprint {
    uint64_t streams; /**< of the streams themselves */
    uint64_t all;     /**< with what the store holds around them */
};

struct footprint series_memory(struct series *series, uint32_t devices);
double series_server_cpu_s(struct series *series);

#endif
