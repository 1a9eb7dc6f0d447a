#include "history_time.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <time.h>

/* A Unix time from this value on is in milliseconds. As seconds it would be after the year 5000. */
#define FIRST_UNIX_MS INT64_C(100000000000)

/** Skips a word if it comes next. */
static bool take(const char **at, const char *word) {
    bool is_next = strncasecmp(*at, word, strlen(word)) == 0;
    *at += is_next ? strlen(word) : 0;
    return is_next;
}

/** Reads a number with `least` to `most` digits. */
static bool take_number(const char **at, int least, int most, int64_t *number_out) {
    int count = 0;
    for (*number_out = 0; count < most && isdigit((unsigned char)**at); count++)
        *number_out = *number_out * 10 + (*(*at)++ - '0');
    return count >= least;
}

/** Reads the fraction of a second, if there is one, and returns it in milliseconds. */
static int64_t take_fraction_ms(const char **at) {
    int64_t milliseconds = 0;
    if ((**at != '.' && **at != ',') || !isdigit((unsigned char)(*at)[1]))
        return 0;
    ++*at;
    for (int64_t unit = 100; isdigit((unsigned char)**at); unit /= 10)
        milliseconds += unit * (*(*at)++ - '0');
    return milliseconds;
}

/** Reads a unit of time, and returns its milliseconds, or 0 if there is none. */
static int64_t take_unit_ms(const char **at) {
    static const struct {
        const char *name;
        int64_t milliseconds;
    } units[] = {{"ms", 1},          {"seconds", 1000},  {"second", 1000},  {"sec", 1000},
                 {"s", 1000},        {"minutes", 60000}, {"minute", 60000}, {"min", 60000},
                 {"m", 60000},       {"hours", 3600000}, {"hour", 3600000}, {"h", 3600000},
                 {"days", 86400000}, {"day", 86400000},  {"d", 86400000}};
    for (size_t i = 0; i < sizeof units / sizeof *units; i++)
        if (take(at, units[i].name))
            return units[i].milliseconds;
    return 0;
}

static bool take_duration(const char **at, int64_t *duration_ms_out) {
    *duration_ms_out = 0;
    do {
        int64_t count;
        if (!take_number(at, 1, 9, &count))
            return false;
        (void)take(at, " ");
        int64_t unit_ms = take_unit_ms(at);
        if (unit_ms == 0 || *duration_ms_out > INT64_MAX / 4)
            return false;
        *duration_ms_out += count * unit_ms;
        (void)take(at, " ");
    } while (isdigit((unsigned char)**at));
    return true;
}

bool history_duration_read(const char *text, int64_t *duration_ms_out) {
    return take_duration(&text, duration_ms_out) && *text == '\0';
}

static bool read_relative(const char *text, int64_t now_ms, int64_t *time_ms_out) {
    int64_t duration_ms = 0;
    bool is_valid = take(&text, "now") || (take_duration(&text, &duration_ms) && take(&text, "ago"));
    *time_ms_out = now_ms - duration_ms;
    return is_valid && *text == '\0';
}

static bool read_unix(const char *text, int64_t *time_ms_out) {
    (void)take(&text, "@");
    if (!take_number(&text, 1, 14, time_ms_out))
        return false;
    if (*time_ms_out < FIRST_UNIX_MS)
        *time_ms_out = *time_ms_out * 1000 + take_fraction_ms(&text);
    return *text == '\0';
}

/** Reads a zone such as "Z" or "+01:00", and returns its distance from UTC in seconds. */
static bool read_zone(const char *text, int64_t *offset_s_out) {
    int64_t hours = 0, minutes = 0;
    (void)take(&text, " ");
    const bool is_west = *text == '-';
    if (!take(&text, "Z") && !take(&text, "UTC")) {
        if (!(take(&text, "+") || take(&text, "-")) || !take_number(&text, 2, 2, &hours))
            return false;
        if ((take(&text, ":") || *text != '\0') && !take_number(&text, 2, 2, &minutes))
            return false;
    }
    *offset_s_out = (is_west ? -60 : 60) * (hours * 60 + minutes);
    return *text == '\0' && hours < 24 && minutes < 60;
}

static bool take_date(const char **at, struct tm *date) {
    const char *rest = *at;
    int64_t year, month, day;
    if (!take_number(&rest, 4, 4, &year) || !take(&rest, "-") || !take_number(&rest, 2, 2, &month) ||
        !take(&rest, "-") || !take_number(&rest, 2, 2, &day))
        return false;
    *date = (struct tm){.tm_year = (int)year - 1900, .tm_mon = (int)month - 1, .tm_mday = (int)day};
    *at = rest;
    return true;
}

static bool take_clock(const char **at, struct tm *clock, int64_t *milliseconds_out) {
    int64_t hour, minute, second = 0;
    if (!take_number(at, 1, 2, &hour) || !take(at, ":") || !take_number(at, 2, 2, &minute))
        return false;
    if (take(at, ":")) {
        if (!take_number(at, 2, 2, &second))
            return false;
        *milliseconds_out = take_fraction_ms(at);
    }
    clock->tm_hour = (int)hour;
    clock->tm_min = (int)minute;
    clock->tm_sec = (int)second;
    return true;
}

static bool read_calendar(const char *text, int64_t now_ms, int64_t *time_ms_out) {
    struct tm given = {0};
    int64_t milliseconds = 0, offset_s = 0;
    const bool has_date = take_date(&text, &given);
    if ((!has_date || take(&text, "T") || take(&text, " ")) && !take_clock(&text, &given, &milliseconds))
        return false;
    const bool has_zone = *text != '\0';
    if (has_zone && !read_zone(text, &offset_s))
        return false;
    struct tm today;
    const time_t now_s = (time_t)(now_ms / 1000 + offset_s);
    if (!has_date && (has_zone ? gmtime_r(&now_s, &today) : localtime_r(&now_s, &today)) != NULL) {
        given.tm_year = today.tm_year;
        given.tm_mon = today.tm_mon;
        given.tm_mday = today.tm_mday;
    }
    struct tm normal = given;
    normal.tm_isdst = -1;
    *time_ms_out = ((int64_t)(has_zone ? timegm(&normal) : mktime(&normal)) - offset_s) * 1000 + milliseconds;
    /* The conversion changes the fields of a time that does not exist, such as February 30. */
    return normal.tm_mon == given.tm_mon && normal.tm_mday == given.tm_mday &&
           normal.tm_hour == given.tm_hour && normal.tm_min == given.tm_min;
}

bool history_time_read(const char *text, int64_t now_ms, int64_t *time_ms_out) {
    return (read_relative(text, now_ms, time_ms_out) || read_unix(text, time_ms_out) ||
            read_calendar(text, now_ms, time_ms_out)) &&
           *time_ms_out > 0;
}

struct history_time_text history_time_print(int64_t time_ms) {
    struct history_time_text printed = {"an unknown time"};
    const time_t seconds = (time_t)(time_ms / 1000);
    struct tm parts;
    if (time_ms > 0 && gmtime_r(&seconds, &parts) != NULL) {
        size_t size = strftime(printed.text, sizeof printed.text, "%Y-%m-%dT%H:%M:%S", &parts);
        snprintf(printed.text + size, sizeof printed.text - size, ".%03dZ", (int)(time_ms % 1000));
    }
    return printed;
}
