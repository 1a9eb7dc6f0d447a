#include "bzt_options.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

bool bzt_number_read(const char *name, const char *text, uint64_t least, uint64_t most, uint64_t *number_out,
                     struct bzt_error *error) {
    errno = 0;
    uint64_t number = strtoull(text, NULL, 10);
    bool is_number = *text != '\0' && strspn(text, "0123456789") == strlen(text) && errno == 0;
    if (!is_number || number < least || number > most)
        return bzt_error_set(error, "%s must be a number from %" PRIu64 " to %" PRIu64 ", not '%.100s'", name,
                             least, most, text);
    *number_out = number;
    return true;
}

bool bzt_decimal_read(const char *text, double least, double most, double *number_out) {
    char *end;
    /* On its own, strtod() would also accept blanks, signs, "inf" and "nan". */
    double number = strtod(text, &end);
    if (strchr("0123456789.", *text) == NULL || end == text || *end != '\0' || number < least ||
        number > most)
        return false;
    *number_out = number;
    return true;
}

bool bzt_seconds_read(const char *name, const char *text, uint64_t least_ms, uint64_t most_ms,
                      double *seconds_out, struct bzt_error *error) {
    double least = (double)least_ms / 1000, most = (double)most_ms / 1000;
    return bzt_decimal_read(text, least, most, seconds_out) ||
           bzt_error_set(error, "%s must be seconds from %g to %.0f, such as 2 or 0.5, not '%.100s'", name,
                         least, most, text);
}

/** Stores the index of the word among the choices. Returns false with an error that lists them all. */
static bool read_word(const struct bzt_option_row *row, const char *text, struct bzt_error *error) {
    char all[200] = "";
    for (unsigned i = 0; row->words[i] != NULL; i++) {
        if (strcmp(row->words[i], text) == 0) {
            *(unsigned *)row->target = i;
            return true;
        }
        size_t size = strlen(all);
        (void)snprintf(all + size, sizeof all - size, "%s%s", i > 0 ? ", " : "", row->words[i]);
    }
    return bzt_error_set(error, "%s must be one of %s, not '%.100s'", row->name, all, text);
}

static bool set(const struct bzt_option_row *row, const char *text, struct bzt_error *error) {
    switch (row->kind) {
    case BZT_OPTION_FLAG:
        return *(bool *)row->target = true;
    case BZT_OPTION_CHOICE:
        *(unsigned *)row->target = (unsigned)row->least;
        return true;
    case BZT_OPTION_ONCE:
        if (*(const char **)row->target != NULL)
            return bzt_error_set(error, "%s is given twice", row->name);
        /* fall through */
    case BZT_OPTION_TEXT:
        *(const char **)row->target = text;
        return true;
    case BZT_OPTION_NUMBER:
        return bzt_number_read(row->name, text, row->least, row->most, row->target, error);
    case BZT_OPTION_SECONDS:
        return bzt_seconds_read(row->name, text, row->least, row->most, row->target, error);
    default:
        return read_word(row, text, error);
    }
}

/** Returns true if a word is this option. `value_out` receives the text after '=', or NULL. */
static bool is_option(const struct bzt_option_row *row, const char *word, const char **value_out) {
    size_t size = strlen(row->name);
    bool is_short = row->short_name != NULL && strcmp(word, row->short_name) == 0;
    bool is_joined = strncmp(word, row->name, size) == 0 && word[size] == '=' && word[1] == '-';
    *value_out = is_joined ? word + size + 1 : NULL;
    return is_short || is_joined || strcmp(word, row->name) == 0;
}

enum bzt_option bzt_options_take(const struct bzt_option_row rows[], size_t count,
                                 struct bzt_arguments *arguments, struct bzt_error *error) {
    const char *word = arguments->argv[arguments->index];
    const char *value;
    size_t i = 0;
    while (i < count && !is_option(&rows[i], word, &value))
        i++;
    if (i == count)
        return BZT_OPTION_OTHER;
    bool has_value = rows[i].kind != BZT_OPTION_FLAG && rows[i].kind != BZT_OPTION_CHOICE;
    bool is_missing = has_value && value == NULL && arguments->index + 1 >= arguments->argc;
    if (is_missing || (!has_value && value != NULL)) {
        bzt_error_set(error, is_missing ? "%s needs a value" : "%s has no value", word);
        return BZT_OPTION_WRONG;
    }
    if (has_value && value == NULL)
        value = arguments->argv[++arguments->index];
    return set(&rows[i], value, error) ? BZT_OPTION_TAKEN : BZT_OPTION_WRONG;
}
