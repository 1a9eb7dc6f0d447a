/** Splits a line of the configuration into words. */
#include <string.h>

#include "base/line_check.h"
#include "base/words.h"
#include "settings/config_place.h"

/**
 * Returns true if a text ends with a blank and a backslash, which continues the line in other file formats.
 */
static bool is_continued(const char *text, const char *end) {
    while (end > text && strchr(" \t\r", end[-1]) != NULL)
        end--;
    return end - text >= 2 && end[-1] == '\\' && (end[-2] == ' ' || end[-2] == '\t');
}

bool bzs_config_split(const struct bzs_config_place *place, char *text, char *end,
                      struct bzs_config_line *line_out) {
    struct bzs_slice word;
    enum bzs_words_result result;
    char *cursor = text + strspn(text, " \t\v\f\r");
    line_out->count = 0;
    if (*cursor == '#')
        return true;
    if (is_continued(cursor, end))
        return bzs_config_refuse(place, "a backslash does not continue a line");
    while ((result = bzs_words_next(&cursor, end, &word)) == BZS_WORDS_WORD) {
        if (line_out->count == BZS_CONFIG_WORDS_MAX)
            return bzs_config_refuse(place, "too many words in one line");
        if (memchr(word.data, '\0', word.size) != NULL)
            return bzs_config_refuse(place, "a zero byte cannot be part of a setting");
        char *start = text + (word.data - text);
        if (cursor < end)
            cursor++;
        start[word.size] = '\0';
        line_out->words[line_out->count++] = start;
        /* The rest of a `user` line stays one word, because it may have any number of rules. */
        if (line_out->count == 1 && bzs_slice_is(word, "user")) {
            *end = '\0';
            line_out->words[line_out->count++] = cursor;
            return true;
        }
    }
    return result != BZS_WORDS_UNBALANCED || bzs_config_refuse(place, "unbalanced quotes");
}

bool bzs_config_split_text(const struct bzs_config_place *place, char *text,
                           struct bzs_config_line *line_out) {
    char reason[BZS_LINE_REASON_SIZE];
    if (!bzs_line_check(bzs_slice_of(text), BZS_SYNTAX_CONFIG, reason))
        return bzs_config_refuse(place, "%s", reason);
    return bzs_config_split(place, text, text + strlen(text), line_out);
}
