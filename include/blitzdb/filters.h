/**
 * @file
 * @brief Helper functions that build the values and filters of query.h, in C and C++.
 *
 * blitzdb.h does not include this header, because binding generators cannot parse inline functions.
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic.
 */
#ifndef BLITZDB_FILTERS_H
#define BLITZDB_FILTERS_H

#include <string.h>

#include <blitzdb/query.h>
#include <blitzdb/question.h> /* Programs for 0.1.1 get the former names through this header. */

/**
 * @brief Returns the absent value, which represents the open end of a range.
 * @return the datum.
 * @par Complexity
 * constant.
 * @since 0.1.1
 */
static inline blitzdb_datum blitzdb_datum_none(void) {
    blitzdb_datum datum = {BLITZDB_DATUM_NONE, 0, 0, {NULL, 0}};
    return datum;
}

/**
 * @brief Returns a datum for a signed integer.
 * @param[in] number the value.
 * @return the datum.
 * @par Complexity
 * constant.
 * @since 0.1.1
 */
static inline blitzdb_datum blitzdb_datum_integer(int64_t number) {
    blitzdb_datum datum = {BLITZDB_DATUM_INTEGER, number, (double)number, {NULL, 0}};
    return datum;
}

/**
 * @brief Returns a datum for an unsigned integer.
 * @param[in] number the value.
 * @return the datum.
 * @par Complexity
 * constant.
 * @since 0.1.1
 */
static inline blitzdb_datum blitzdb_datum_unsigned(uint64_t number) {
    blitzdb_datum datum = {BLITZDB_DATUM_INTEGER, (int64_t)number, (double)number, {NULL, 0}};
    if (datum.integer < 0)
        datum.kind = BLITZDB_DATUM_UNSIGNED;
    return datum;
}

/**
 * @brief Returns a datum for a double.
 * @param[in] number the value. Queries refuse NaN.
 * @return the datum.
 * @par Complexity
 * constant.
 * @since 0.1.1
 */
static inline blitzdb_datum blitzdb_datum_real(double number) {
    blitzdb_datum datum = {BLITZDB_DATUM_REAL, 0, number, {NULL, 0}};
    return datum;
}

/**
 * @brief Returns a datum for a byte string.
 * @param[in] data,size borrowed as long as the datum is used.
 * @return the datum.
 * @par Complexity
 * constant.
 * @since 0.1.1
 */
static inline blitzdb_datum blitzdb_datum_bytes(const void *data, size_t size) {
    blitzdb_datum datum = {BLITZDB_DATUM_BYTES, 0, 0, {data, size}};
    return datum;
}

/**
 * @brief Returns a datum for a C string.
 * @param[in] text borrowed as long as the datum is used.
 * @return the datum.
 * @par Complexity
 * linear in the text.
 * @since 0.1.1
 */
static inline blitzdb_datum blitzdb_datum_text(const char *text) {
    return blitzdb_datum_bytes(text, strlen(text));
}

/**
 * @brief Returns a filter that matches if a field is in a range.
 * @param[in] field the name of a field of the index; borrowed.
 * @param[in] low,high the bounds, which are both inclusive.
 * @return the filter.
 * @par Complexity
 * constant.
 * @since 0.1.1
 */
static inline blitzdb_filter blitzdb_filter_range(const char *field, blitzdb_datum low, blitzdb_datum high) {
    blitzdb_filter filter = {BLITZDB_TEST_RANGE, 0, field, low, high, NULL, 0};
    return filter;
}

/**
 * @brief Returns a filter that matches if a field equals a value.
 * @param[in] field the name of a field of the index; borrowed.
 * @param[in] value a number, a word or a phrase.
 * @return the filter.
 * @par Complexity
 * constant.
 * @since 0.1.1
 */
static inline blitzdb_filter blitzdb_filter_equal(const char *field, blitzdb_datum value) {
    blitzdb_filter filter = {BLITZDB_TEST_EQUAL, 0, field, value, blitzdb_datum_none(), NULL, 0};
    return filter;
}

/**
 * @brief Returns a filter that combines other filters.
 * @param[in] test ::BLITZDB_TEST_AND, ::BLITZDB_TEST_OR or ::BLITZDB_TEST_NOT.
 * @param[in] parts,count borrowed as long as the filter is used.
 * @return the filter.
 * @par Complexity
 * constant.
 * @since 0.1.1
 */
static inline blitzdb_filter blitzdb_filter_of(uint32_t test, const blitzdb_filter *parts, size_t count) {
    blitzdb_filter filter = {test, 0, NULL, blitzdb_datum_none(), blitzdb_datum_none(), parts, count};
    return filter;
}

#endif
