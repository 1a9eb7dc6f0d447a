#ifndef BLITZDB_FILTERS_H
#define BLITZDB_FILTERS_H 
#include <string.h>
#include <blitzdb/question.h>
static inline blitzdb_datum blitzdb_datum_none(void) {
    blitzdb_datum datum = {BLITZDB_DATUM_NONE, 0, 0, {NULL, 0}};
    return datum;
}
static inline blitzdb_datum blitzdb_datum_integer(int64_t number) {
    blitzdb_datum datum = {BLITZDB_DATUM_INTEGER, number, (double)number, {NULL, 0}};
    return datum;
}
static inline blitzdb_datum blitzdb_datum_unsigned(uint64_t number) {
    blitzdb_datum datum = {BLITZDB_DATUM_INTEGER, (int64_t)number, (double)number, {NULL, 0}};
    if (datum.integer < 0)
        datum.kind = BLITZDB_DATUM_UNSIGNED;
    return datum;
}
static inline blitzdb_datum blitzdb_datum_real(double number) {
    blitzdb_datum datum = {BLITZDB_DATUM_REAL, 0, number, {NULL, 0}};
    return datum;
}
static inline blitzdb_datum blitzdb_datum_bytes(const void *data, size_t size) {
    blitzdb_datum datum = {BLITZDB_DATUM_BYTES, 0, 0, {data, size}};
    return datum;
}
static inline blitzdb_datum blitzdb_datum_text(const char *text) {
    return blitzdb_datum_bytes(text, strlen(text));
}
static inline blitzdb_filter blitzdb_filter_range(const char *field, blitzdb_datum low, blitzdb_datum high) {
    blitzdb_filter filter = {BLITZDB_TEST_RANGE, 0, field, low, high, NULL, 0};
    return filter;
}
static inline blitzdb_filter blitzdb_filter_equal(const char *field, blitzdb_datum value) {
    blitzdb_filter filter = {BLITZDB_TEST_EQUAL, 0, field, value, blitzdb_datum_none(), NULL, 0};
    return filter;
}
static inline blitzdb_filter blitzdb_filter_of(uint32_t test, const blitzdb_filter *parts, size_t count) {
    blitzdb_filter filter = {test, 0, NULL, blitzdb_datum_none(), blitzdb_datum_none(), parts, count};
    return filter;
}
#endif
