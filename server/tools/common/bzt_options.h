/**
 * @file
 * @brief Parses the options of a program from a table, which gives the names and the target of each.
 *
 *     const struct bzt_option_row rows[] = {
 *         {"--keys", "-r", BZT_OPTION_NUMBER, &keys, .least = 1, .most = UINT32_MAX},
 *         {"--quiet", "-q", BZT_OPTION_FLAG, .target = &is_quiet},
 *     };
 *
 * The value is the next word, or follows the long name, as in --keys=5. If an option is repeated, the last
 * value wins. The connection options are in bzt_endpoint.h.
 */
#ifndef BLITZDB_TOOLS_OPTIONS_H
#define BLITZDB_TOOLS_OPTIONS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "bzt_error.h"

/** The kind of an option's value, and the type of its target. */
enum bzt_option_kind {
    BZT_OPTION_FLAG,    /**< no value; sets a bool to true */
    BZT_OPTION_CHOICE,  /**< no value; sets an enumeration to `least` */
    BZT_OPTION_TEXT,    /**< a const char * that points to the argument */
    BZT_OPTION_ONCE,    /**< like TEXT, but the target starts as NULL and a repetition is refused */
    BZT_OPTION_NUMBER,  /**< a uint64_t from `least` to `most` */
    BZT_OPTION_SECONDS, /**< a double in seconds; `least` and `most` are in milliseconds */
    BZT_OPTION_WORD,    /**< an enumeration: the index of the word in `words` */
};

struct bzt_option_row {
    const char *name, *short_name; /**< `short_name` may be NULL */
    enum bzt_option_kind kind;
    void *target;
    uint64_t least, most;
    const char *const *words; /**< ends with NULL */
};

/** The arguments of a program, and the index of the argument that is being parsed. */
struct bzt_arguments {
    int argc;
    char **argv;
    int index;
};

/** The result of parsing one argument. */
enum bzt_option {
    BZT_OPTION_OTHER, /**< The option is not in the table. */
    BZT_OPTION_TAKEN, /**< The option was parsed, and the index is that of its last word. */
    BZT_OPTION_WRONG, /**< The option is in the table, but is used wrongly; see the error. */
};

/** Parses the argument at the current index, together with its value, if the option is in the table. */
enum bzt_option bzt_options_take(const struct bzt_option_row rows[], size_t count,
                                 struct bzt_arguments *arguments, struct bzt_error *error);

/** Parses a decimal integer. Returns false with an error that names the option. */
bool bzt_number_read(const char *name, const char *text, uint64_t least, uint64_t most, uint64_t *number_out,
                     struct bzt_error *error);

/** Parses a decimal number, such as 2 or 0.5. Returns false if it is invalid or out of range. */
bool bzt_decimal_read(const char *text, double least, double most, double *number_out);

/** Parses a number of seconds. Returns false with an error that names the option. */
bool bzt_seconds_read(const char *name, const char *text, uint64_t least_ms, uint64_t most_ms,
                      double *seconds_out, struct bzt_error *error);

#endif
