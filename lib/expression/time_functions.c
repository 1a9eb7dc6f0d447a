/*
 * The functions of expressions that work on Unix times. The calendar is computed here, because gmtime_r()
 * takes a lock that all threads share, and reads the time zone files.
 */
#include <locale.h>
#include <math.h>
#include <time.h>

#include "base/elementary.h"
#include "base/number.h"
#include "expression/functions.h"

enum { DAY_S = 86400, FORMAT_MAX = 256, TEXT_MAX = 1024 };

/** The first second of the year 1, and the first of the year 1,000,000. */
static const double earliest = -62135596800.0, latest = 31494784780800.0;

/**
 * Returns the number of days from 1 January 1970 to the first day of a month. `month` is from 0 to 12, and
 * `year` is not negative.
 */
static int64_t days_before(int64_t year, int month) {
    /* The years are counted from March, so that the leap day is the last day of a year. The calendar repeats
     * every 400 years, so adding 400 keeps the year positive. */
    const int64_t years = year + 400 - (month < 2), months = (month + 10) % 12;
    return years * 365 + years / 4 - years / 100 + years / 400 + (153 * months + 2) / 5 - 865565;
}

static struct tm split_time(int64_t time) {
    const int64_t since_earliest = time - (int64_t)earliest;
    const int second = (int)(since_earliest % DAY_S);
    const int64_t day = (time - second) / DAY_S;
    int64_t year = since_earliest / 31556952 + 2; /* The divisor is the average year in seconds. */
    int month = 11;
    while (days_before(year, 0) > day)
        year--;
    while (days_before(year, month) > day)
        month--;
    return (struct tm){.tm_sec = second % 60,
                       .tm_min = second / 60 % 60,
                       .tm_hour = second / 3600,
                       .tm_mday = (int)(day - days_before(year, month)) + 1,
                       .tm_mon = month,
                       .tm_year = (int)year - 1900,
                       .tm_wday = (int)((since_earliest / DAY_S + 1) % 7),
                       .tm_yday = (int)(day - days_before(year, 0)),
                       .tm_zone = "GMT"};
}

/** Returns the C locale. That locale is a constant of the C library, so nothing is allocated. */
static locale_t c_locale(void) {
    return newlocale(LC_ALL_MASK, "C", (locale_t)0);
}

#ifndef __GLIBC__
#define strptime_l(text, format, parts, locale)                                                              \
    strptime(text, format, parts) /* Only glibc has strptime_l(). */
#endif

static blitzdb_datum parse_time(blitzdb_bytes given, const char *format) {
    char text[TEXT_MAX] = "";
    struct tm parts = {.tm_mday = 1, .tm_year = 70};
    if (given.size > 0 && given.size < sizeof text)
        memcpy(text, given.data, given.size);
    if (text[0] == '\0' || strptime_l(text, format, &parts, c_locale()) == NULL || parts.tm_year < -1900 ||
        parts.tm_mon < 0)
        return blitzdb_datum_none();
    const int64_t day = days_before((int64_t)parts.tm_year + 1900, parts.tm_mon) + parts.tm_mday - 1;
    const int second = (parts.tm_hour * 60 + parts.tm_min) * 60 + parts.tm_sec;
    return blitzdb_datum_real((double)(day * DAY_S + second - parts.tm_gmtoff));
}

static blitzdb_datum format_time(int64_t time, const char *format, struct bzd_scratch *scratch) {
    /* strftime() would interpret the time as a local time for %s, so that conversion is replaced
     * beforehand. */
    char replaced[TEXT_MAX], text[TEXT_MAX];
    size_t size = 0;
    for (; *format != '\0' && size + BZD_INTEGER_TEXT_MAX < sizeof replaced; format++) {
        if (format[0] == '%' && format[1] == 's') {
            size += bzd_format_integer(time, replaced + size);
            format++;
            continue;
        }
        if (format[0] == '%' && format[1] == '%')
            replaced[size++] = *format++;
        replaced[size++] = *format;
    }
    replaced[size] = '\0';
    const struct tm parts = split_time(time);
    size = *format == '\0' ? strftime_l(text, sizeof text, replaced, &parts, c_locale()) : 0;
    char *copy = size > 0 ? bzd_scratch_alloc(scratch, size) : NULL;
    return copy != NULL ? blitzdb_datum_bytes(memcpy(copy, text, size), size) : blitzdb_datum_none();
}

static int64_t part_of_time(enum bzd_opcode operation, int64_t time) {
    const struct tm parts = split_time(time);
    const int64_t minute = time - parts.tm_sec, hour = minute - (int64_t)parts.tm_min * 60,
                  day = hour - (int64_t)parts.tm_hour * 3600,
                  month = day - (int64_t)(parts.tm_mday - 1) * DAY_S;
    const int64_t results[] = {minute,        hour,          day,
                               month,         parts.tm_wday, parts.tm_mday,
                               parts.tm_yday, parts.tm_mon,  parts.tm_year + 1900};
    return results[operation - BZD_OP_MINUTE];
}

blitzdb_datum bzd_time_functions_call(enum bzd_opcode operation, const blitzdb_datum *arguments, size_t count,
                                      struct bzd_scratch *scratch) {
    const double time = operation != BZD_OP_PARSETIME ? bzd_floor(arguments->real) : 0;
    const blitzdb_bytes given = count > 1 ? arguments[1].bytes : (blitzdb_bytes){"%FT%TZ", 6};
    if (!(time >= earliest && time < latest) || given.size == 0 || given.size > FORMAT_MAX)
        return blitzdb_datum_none();
    if (operation >= BZD_OP_MINUTE)
        return blitzdb_datum_real((double)part_of_time(operation, (int64_t)time));
    char format[FORMAT_MAX + 1] = "";
    memcpy(format, given.data, given.size);
    return operation == BZD_OP_PARSETIME ? parse_time(arguments->bytes, format)
                                         : format_time((int64_t)time, format, scratch);
}
