/** The text of a file, cut into lines and words. What may be something else than it looks like is refused. */
#include <string.h>

#include "base/utf8.h"
#include "base/words.h"
#include "settings/config_place.h"

bool bzs_config_check_encoding(const struct bzs_config_place *place, const char *text, size_t size) {
    bool has_mark = size >= 2 && (memcmp(text, "\xFF\xFE", 2) == 0 || memcmp(text, "\xFE\xFF", 2) == 0);
    if (!has_mark && memchr(text, '\0', size) == NULL)
        return true;
    return bzs_config_refuse(place, "this is no text in UTF-8, perhaps it is in UTF-16: save it as UTF-8");
}

char *bzs_config_line_end(char *line) {
    char *end = line + strcspn(line, "\r\n");
    return end[0] == '\r' && end[1] == '\n' ? end + 1 : end;
}

/* What word processors and web pages put in the place of what was typed. */
static const struct look_alike {
    unsigned first, last; /**< numbers of characters */
    bool is_anywhere;     /**< else only as the first character of a word: "don't" may have any apostrophe */
    const char *of;
} look_alikes[] = {
    {0xA0, 0xA0, true, "a blank"},      {0xAD, 0xAD, true, "a blank"},
    {0x2000, 0x200B, true, "a blank"},  {0x2028, 0x2029, true, "a blank"},
    {0x202F, 0x202F, true, "a blank"},  {0x2060, 0x2060, true, "a blank"},
    {0x3000, 0x3000, true, "a blank"},  {0xFEFF, 0xFEFF, true, "a blank"},
    {0x82, 0x82, false, "a quote"},     {0x84, 0x84, false, "a quote"},
    {0x91, 0x94, false, "a quote"},     {0xAB, 0xAB, false, "a quote"},
    {0xB4, 0xB4, false, "a quote"},     {0xBB, 0xBB, false, "a quote"},
    {0x2018, 0x201F, false, "a quote"}, {0x2032, 0x2033, false, "a quote"},
    {0x2039, 0x203A, false, "a quote"}, {0xFF02, 0xFF02, false, "a quote"},
    {0xFF07, 0xFF07, false, "a quote"}, {0x96, 0x97, false, "a dash"},
    {0x2010, 0x2015, false, "a dash"},  {0x2212, 0x2212, false, "a dash"},
};

/** The number of a character of `size` bytes. A byte that is no UTF-8 (0) is meant as in Windows-1252. */
static unsigned decode(const char *text, size_t size) {
    unsigned code = (unsigned char)text[0];
    if (size > 1)
        code &= 0x7FU >> size;
    for (size_t i = 1; i < size; i++)
        code = code << 6 | ((unsigned char)text[i] & 0x3FU);
    return code;
}

/** Refuses a character outside of quotes that was hardly meant. */
static bool check_character(const struct bzs_config_place *place, const char *text, size_t size,
                            bool is_first) {
    unsigned code = decode(text, size);
    for (size_t i = 0; code >= 0x80 && i < sizeof(look_alikes) / sizeof(look_alikes[0]); i++) {
        const struct look_alike *range = &look_alikes[i];
        if (code >= range->first && code <= range->last && (range->is_anywhere || is_first))
            return bzs_config_refuse(place,
                                     "a character (U+%04X) that looks like %s and is none; if it is meant, "
                                     "put the value into \"straight quotes\"",
                                     code, range->of);
    }
    return true;
}

/** Checks a line before it is cut into words, as these no longer tell what was quoted. */
static bool check_characters(const struct bzs_config_place *place, const char *text, const char *end) {
    char quote = '\0';
    bool is_first = true;
    for (const char *c = text; c < end; c++) {
        size_t size = bzs_utf8_size(c, (size_t)(end - c));
        if (quote != '\0' && *c == '\\' && c + 1 < end && (quote == '"' || c[1] == '\'')) {
            c++;
            continue;
        }
        if (quote == '\0' && !check_character(place, c, size, is_first))
            return false;
        if (*c == quote)
            quote = '\0';
        else if (quote == '\0' && (*c == '"' || *c == '\''))
            quote = *c;
        is_first = *c == ' ' || *c == '\t';
        c += size > 1 ? size - 1 : 0;
    }
    return true;
}

/** True if a text ends with a backslash that stands alone, which elsewhere continues the line. */
static bool is_continued(const char *text, const char *end) {
    while (end > text && strchr(" \t\r", end[-1]) != NULL)
        end--;
    return end - text >= 2 && end[-1] == '\\' && (end[-2] == ' ' || end[-2] == '\t');
}

bool bzs_config_split(const struct bzs_config_place *place, char *text, char *end,
                      struct bzs_config_line *line_out) {
    struct bzs_slice word;
    enum bzs_words_result result;
    text += bzs_utf8_mark(text, (size_t)(end - text));
    char *cursor = text + strspn(text, " \t\r");
    line_out->count = 0;
    if (*cursor == '#')
        return true;
    if (!check_characters(place, cursor, end))
        return false;
    if (is_continued(cursor, end))
        return bzs_config_refuse(place, "a line does not go on behind a backslash");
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
        if (line_out->count == 1 && bzs_slice_is(word, "user")) { /* its rules may be any number */
            *end = '\0';
            line_out->words[line_out->count++] = cursor;
            return true;
        }
    }
    return result != BZS_WORDS_UNBALANCED || bzs_config_refuse(place, "unbalanced quotes");
}
