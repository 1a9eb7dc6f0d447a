/** Records that only a dictionary can shrink, and helpers that the tests of compression share. */
#ifndef COMPRESSION_FIXTURE_H
#define COMPRESSION_FIXTURE_H

#include "db_fixture.h"

enum { KEYS = 3000, TEXT_MAX = 1024 };

static inline const blitzdb_codec *codec_named(const char *name) {
    const blitzdb_codec *codec = NULL;
    cr_assert_eq(blitzdb_codec_find(name, &codec, NULL), BLITZDB_OK);
    return codec;
}

static inline const char *key_of(unsigned number) {
    static char key[32];
    snprintf(key, sizeof key, "key:%u", number);
    return key;
}

/** Returns a JSON text that repeats nothing within itself, so only a dictionary can shrink it. */
static inline const char *record_of(unsigned number) {
    static char text[TEXT_MAX];
    snprintf(text, sizeof text,
             "{\"id\":%u,\"browser\":\"Mozilla/5.0 (X11; Linux x86_64; rv:128.0) Gecko/20100101 Firefox\","
             "\"permissions\":[\"read\",\"write\",\"export\"],\"language\":\"en-GB\",\"basket\":%u,"
             "\"landing_page\":\"https://example.org/catalog/kitchen?utm_source=newsletter\"}",
             number, number * 7919);
    return text;
}

static inline void set_records(unsigned first, unsigned end) {
    for (unsigned i = first; i < end; i++)
        cr_assert_eq(set_text(db, key_of(i), record_of(i)), BLITZDB_OK, "key %u", i);
}

static inline void expect_records(unsigned count) {
    for (unsigned i = 0; i < count; i++)
        cr_assert_str_eq(get_text(db, key_of(i)), record_of(i));
}

static inline blitzdb_compression_info info(void) {
    blitzdb_compression_info found = BLITZDB_COMPRESSION_INFO_INIT;
    cr_assert_eq(blitzdb_compression_stats(db, &found), BLITZDB_OK);
    return found;
}

/** Runs maintenance until compression rests, and once more, which frees unused dictionaries. */
static inline blitzdb_compression_info settle(void) {
    uint32_t next_ms;
    do
        cr_assert_eq(blitzdb_pump(db, &next_ms), BLITZDB_OK);
    while (info().is_busy);
    cr_assert_eq(blitzdb_pump(db, &next_ms), BLITZDB_OK);
    return info();
}

static inline blitzdb_stats_info stats(void) {
    blitzdb_stats_info found = BLITZDB_STATS_INFO_INIT;
    cr_assert_eq(blitzdb_stats(db, &found), BLITZDB_OK);
    return found;
}

#endif
