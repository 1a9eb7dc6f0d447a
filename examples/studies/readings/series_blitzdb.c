/** Readings in BlitzDB: a stream for each device, in which the time of a reading is its id. See series.h. */
#include <inttypes.h>
#include <string.h>

#include "check.h"
#include "series.h"

struct series {
    blitzdb *db;
};

struct key {
    char name[16];
    size_t size;
};

static struct key key_of(uint32_t device) {
    struct key key;
    key.size = (size_t)snprintf(key.name, sizeof key.name, "r:%" PRIu32, device);
    return key;
}

/** Appends and trims in one call. The expiry removes the stream of a device that never sends again. */
static void add_one(blitzdb *db, struct key key, struct reading reading) {
    blitzdb_element field = {.data = "v", .size = 1, .value = &reading.value, .value_size = sizeof(double)};
    blitzdb_stream_options how = BLITZDB_STREAM_OPTIONS_INIT;
    how.flags = BLITZDB_STREAM_GIVEN_ID | BLITZDB_STREAM_MIN_ID;
    how.id.ms = (uint64_t)reading.time_ms;
    how.min_id.ms = how.id.ms - RETENTION_MS;
    check(blitzdb_stream_add(db, key.name, key.size, 1, &field, &how, NULL), "keeping a reading");
    check(blitzdb_expire(db, key.name, key.size, RETENTION_MS), "limiting its time");
}

void series_add(struct series *series, const struct delivery *deliveries, size_t count) {
    for (size_t i = 0; i < count; i++)
        add_one(series->db, key_of(deliveries[i].device), deliveries[i].reading);
}

static int copy_reading(void *user, blitzdb_stream_entry *entry) {
    struct reading **next = user;
    blitzdb_element field;
    study_expect(blitzdb_stream_next_field(entry, &field) && field.value_size == sizeof(double),
                 "an entry is a reading");
    (*next)->time_ms = (int64_t)entry->id.ms;
    memcpy(&(*next)->value, field.value, sizeof(double));
    (*next)++;
    return 0;
}

static size_t read_span(blitzdb *db, struct key key, const blitzdb_stream_span *span,
                        struct reading *readings_out) {
    struct reading *next = readings_out;
    check(blitzdb_stream_range(db, key.name, key.size, span, copy_reading, &next, NULL), "reading a stream");
    return (size_t)(next - readings_out);
}

bool series_last(struct series *series, uint32_t device, int64_t now_ms, struct reading *reading_out) {
    blitzdb_stream_span newest = BLITZDB_STREAM_SPAN_INIT;
    newest.flags = BLITZDB_STREAM_REVERSE;
    newest.min.ms = (uint64_t)(now_ms - SILENCE_MS + 1);
    newest.limit = 1;
    return read_span(series->db, key_of(device), &newest, reading_out) == 1;
}

size_t series_window(struct series *series, uint32_t device, int64_t from_ms, int64_t end_ms,
                     struct reading *readings_out, size_t most) {
    blitzdb_stream_span window = BLITZDB_STREAM_SPAN_INIT;
    window.flags = BLITZDB_STREAM_UP_TO;
    window.min.ms = (uint64_t)from_ms;
    window.max.ms = (uint64_t)(end_ms - 1);
    window.limit = most; /* where 0 would mean all */
    return most > 0 ? read_span(series->db, key_of(device), &window, readings_out) : 0;
}

struct series *series_open(const struct study *study) {
    (void)study;
    struct series *series = study_allocate(1, sizeof *series);
    check(blitzdb_open(NULL, NULL, &series->db), "opening a database in memory");
    return series;
}

void series_close(struct series *series) {
    check(blitzdb_close(series->db), "closing the database");
    free(series);
}

struct footprint series_memory(struct series *series, uint32_t devices) {
    (void)devices;
    blitzdb_stats_info stats = BLITZDB_STATS_INFO_INIT;
    for (uint32_t next_ms = 0; next_ms == 0;) /* what a server does between requests */
        check(blitzdb_pump(series->db, &next_ms), "tidying up");
    check(blitzdb_stats(series->db, &stats), "reading the statistics");
    return (struct footprint){stats.entry_bytes, stats.memory_bytes};
}

double series_server_cpu_s(struct series *series) {
    (void)series;
    return 0;
}
