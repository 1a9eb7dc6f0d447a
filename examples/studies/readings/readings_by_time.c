/**
 * @file
 * @brief Sensor readings as structs. A key range finds those of one device, and an index finds those of all
 * devices.
 */
#include <inttypes.h>
#include <string.h>

#include <blitzdb/filters.h>

#include "check.h"
#include "study.h"

enum { DEVICES = 20, STEPS = 120, STEP_MS = 10 * 1000, KEY_SIZE = 20 };
/* the parameters of the queries */
enum { DEVICE = 7, FROM_MS = 30 * STEP_MS, TO_MS = 59 * STEP_MS };
static constexpr int HOT = 30;

struct reading {
    int64_t time_ms;
    uint32_t device;
    float degrees;
};

/** Builds a key. Its numbers have a fixed width, so the order of the bytes is the numeric order. */
static char *key_of(uint32_t device, int64_t time_ms, char key_out[static 40]) {
    snprintf(key_out, 40, "%06" PRIu32 ":%013" PRId64, device, time_ms);
    return key_out;
}

static void declare(blitzdb *db) {
    const blitzdb_field fields[] = {{BLITZDB_MEMBER(struct reading, time_ms), .kind = BLITZDB_FIELD_NUMBER,
                                     .format = BLITZDB_NUMBER_SIGNED},
                                    {BLITZDB_MEMBER(struct reading, degrees), .kind = BLITZDB_FIELD_NUMBER,
                                     .format = BLITZDB_NUMBER_FLOATING, .flags = BLITZDB_FIELD_UNSORTED}};
    const blitzdb_index index = {sizeof index, "readings", BLITZDB_TYPE_STRING, .fields = fields,
                                 .field_count = 2};
    check(blitzdb_index_create(db, &index, NULL), "declaring the index");
    check(blitzdb_order_set(db, BLITZDB_ORDER_ON), "switching the order on");
}

static void expect_next(void *user, const blitzdb_scan_entry *entry) {
    int64_t *next_ms = user;
    struct reading it;
    memcpy(&it, entry->value, sizeof it); /* The value is not aligned. */
    study_expect(it.device == DEVICE && it.time_ms == *next_ms, "a window is in the order of time");
    *next_ms += STEP_MS;
}

static size_t read_window(blitzdb *db) {
    char low[40], high[40];
    blitzdb_key_range window = BLITZDB_KEY_RANGE_INIT;
    window.low = key_of(DEVICE, FROM_MS, low);
    window.high = key_of(DEVICE, TO_MS, high);
    window.low_size = window.high_size = KEY_SIZE;
    window.flags = BLITZDB_KEYS_WITH_VALUES;
    size_t count;
    check(blitzdb_order_scan(db, &window, expect_next, &(int64_t){FROM_MS}, &count), "reading a window");
    return count;
}

static uint64_t count_hot(blitzdb *db) {
    const blitzdb_filter parts[] = {
        blitzdb_filter_range("time_ms", blitzdb_datum_integer(FROM_MS), blitzdb_datum_integer(TO_MS)),
        blitzdb_filter_range("degrees", blitzdb_datum_real(HOT), blitzdb_datum_none())};
    const blitzdb_filter both = blitzdb_filter_of(BLITZDB_TEST_AND, parts, 2);
    uint64_t count;
    const blitzdb_query query = {sizeof query, "readings", &both, .total_out = &count};
    check(blitzdb_query_execute(db, &query, NULL, NULL), "counting hot readings");
    return count;
}

int main(void) {
    blitzdb *db;
    check(blitzdb_open(NULL, NULL, &db), "opening");
    declare(db);

    struct study_random random = {1};
    uint64_t hot = 0;
    for (uint32_t i = 0; i < DEVICES * STEPS; i++) {
        const int64_t step = i / DEVICES * 7 % STEPS; /* every step once, most out of order */
        const struct reading it = {step * STEP_MS, i % DEVICES, (float)study_random_below(&random, 80) / 2};
        char key[40];
        check(blitzdb_set(db, key_of(it.device, it.time_ms, key), KEY_SIZE, &it, sizeof it), "keeping one");
        hot += it.time_ms >= FROM_MS && it.time_ms <= TO_MS && it.degrees >= HOT;
    }

    study_expect(read_window(db) == 30, "a window lacks no reading");
    study_expect(count_hot(db) == hot, "the index counts what the program did");
    printf("in five minutes: 30 readings of device %d, %" PRIu64 " hot ones of all devices\n", DEVICE, hot);
    check(blitzdb_close(db), "closing");
    return 0;
}
