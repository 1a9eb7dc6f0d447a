/*
 * These rules apply to configuration files, ACL files and the text that the tools read:
 *
 * - LF, CRLF and CR line endings are accepted, and a UTF-8 byte order mark is skipped.
 * - UTF-16, UTF-32 and zero bytes are refused.
 * - Unicode spaces, invisible characters and control characters are allowed only inside straight quotes. An
 *   unquoted value must not start with a typographic quote or dash.
 * - A comment is refused if it continues after a Unicode line separator, form feed or byte order mark,
 *   because it might hide a setting.
 *
 * Commands on the standard input of blitzdb-cli carry data, so they may also contain control characters,
 * dashes and guillemets. Unicode spaces are allowed there if they are between non-ASCII characters. A
 * refused line ends the run with status 1. With --pipe and --eval, only two rules apply: a byte order mark
 * is skipped, and UTF-16 is refused.
 */
#include "base/line_check.h"

#include <stdio.h>

#include "base/utf8.h"

/** The kinds of characters that can be misread. */
enum kind { ORDINARY, CONTROL, LINE_BREAK, SPACE, INVISIBLE, JOINER, QUOTE, GUILLEMET, DASH };

static const char *const descriptions[] = {
    [CONTROL] = "is a control character",
    [LINE_BREAK] = "looks like a line break but is not one",
    [SPACE] = "looks like a space but is not one",
    [INVISIBLE] = "is invisible",
    [JOINER] = "is invisible",
    [QUOTE] = "looks like a quote but is not one",
    [GUILLEMET] = "looks like a quote but is not one",
    [DASH] = "looks like a dash but is not one",
};

/* The code points from 0x82 to 0x97 are the quotes and dashes of Windows-1252. */
static const struct {
    unsigned first, last;
    enum kind kind;
} ranges[] = {
    {0x00, 0x08, CONTROL},       {0x0B, 0x0C, LINE_BREAK},     {0x0E, 0x1F, CONTROL},
    {0x7F, 0x7F, CONTROL},       {0x82, 0x82, QUOTE},          {0x84, 0x84, QUOTE},
    {0x85, 0x85, LINE_BREAK},    {0x91, 0x94, QUOTE},          {0x96, 0x97, DASH},
    {0xA0, 0xA0, SPACE},         {0xAB, 0xAB, GUILLEMET},      {0xAD, 0xAD, INVISIBLE},
    {0xB4, 0xB4, QUOTE},         {0xBB, 0xBB, GUILLEMET},      {0x034F, 0x034F, INVISIBLE},
    {0x061C, 0x061C, INVISIBLE}, {0x115F, 0x1160, SPACE},      {0x1680, 0x1680, SPACE},
    {0x180E, 0x180E, JOINER},    {0x2000, 0x200A, SPACE},      {0x200B, 0x200B, INVISIBLE},
    {0x200C, 0x200D, JOINER},    {0x200E, 0x200F, INVISIBLE},  {0x2010, 0x2015, DASH},
    {0x2018, 0x201F, QUOTE},     {0x2028, 0x2029, LINE_BREAK}, {0x202A, 0x202E, INVISIBLE},
    {0x202F, 0x202F, SPACE},     {0x2032, 0x2033, QUOTE},      {0x2039, 0x203A, GUILLEMET},
    {0x205F, 0x205F, SPACE},     {0x2060, 0x206F, INVISIBLE},  {0x2212, 0x2212, DASH},
    {0x2800, 0x2800, SPACE},     {0x3000, 0x3000, SPACE},      {0x3164, 0x3164, SPACE},
    {0xFEFF, 0xFEFF, INVISIBLE}, {0xFF02, 0xFF02, QUOTE},      {0xFF07, 0xFF07, QUOTE},
    {0xFFA0, 0xFFA0, SPACE},
};

enum { BYTE_ORDER_MARK = 0xFEFF, WINDOWS_ELLIPSIS = 0x85 };

/** One character of a line. */
struct character {
    size_t offset, size;
    unsigned code;
    enum kind kind;
    bool is_utf8;
};

static enum kind kind_of(unsigned code) {
    if (code >= ' ' && code < 0x7F)
        return ORDINARY;
    for (size_t i = 0; i < sizeof(ranges) / sizeof(ranges[0]) && ranges[i].first <= code; i++)
        if (code <= ranges[i].last)
            return ranges[i].kind;
    return ORDINARY;
}

static struct character character_at(struct bzs_slice line, size_t offset) {
    const unsigned char *bytes = (const unsigned char *)line.data + offset;
    size_t size = bzs_utf8_size(bytes, line.size - offset);
    unsigned code = size > 1 ? bytes[0] & (0x7FU >> size) : bytes[0];
    for (size_t i = 1; i < size; i++)
        code = code << 6 | (bytes[i] & 0x3FU);
    enum kind kind = size == 0 && code == WINDOWS_ELLIPSIS ? ORDINARY : kind_of(code);
    return (struct character){offset, size > 0 ? size : 1, code, kind, size > 0};
}

static bool is_space(char c) {
    return c == ' ' || (c >= '\t' && c <= '\r');
}

static size_t count_spaces(struct bzs_slice text) {
    size_t count = 0;
    while (count < text.size && is_space(text.data[count]))
        count++;
    return count;
}

bool bzs_line_is_blank(struct bzs_slice line, enum bzs_line_syntax syntax) {
    size_t first = count_spaces(line);
    bool has_comments = syntax == BZS_SYNTAX_CONFIG || syntax == BZS_SYNTAX_ACL;
    return first == line.size || (has_comments && line.data[first] == '#');
}

static bool refuse_encoding(const char *finding, char reason_out[BZS_LINE_REASON_SIZE]) {
    snprintf(reason_out, BZS_LINE_REASON_SIZE, "%s; save the file as UTF-8", finding);
    return false;
}

static bool refuse_zero(char reason_out[BZS_LINE_REASON_SIZE]) {
    return refuse_encoding("the line contains a zero byte, so the text is damaged or in UTF-16", reason_out);
}

bool bzs_line_check_encoding(struct bzs_slice start, char reason_out[BZS_LINE_REASON_SIZE]) {
    static const struct bzs_slice marks[] = {{"\xFF\xFE", 2}, {"\xFE\xFF", 2}, {"\0\0\xFE\xFF", 4}};
    for (size_t i = 0; i < sizeof(marks) / sizeof(marks[0]); i++)
        if (start.size >= marks[i].size && memcmp(start.data, marks[i].data, marks[i].size) == 0)
            return refuse_encoding("the text is in UTF-16 or UTF-32", reason_out);
    return true;
}

static bool refuse(struct bzs_slice line, struct character character, const char *fix,
                   char reason_out[BZS_LINE_REASON_SIZE]) {
    size_t column = 1;
    for (size_t at = 0; at < character.offset; at += character_at(line, at).size)
        column++;
    snprintf(reason_out, BZS_LINE_REASON_SIZE, "the character U+%04X in column %zu %s; %s", character.code,
             column, descriptions[character.kind], fix);
    return false;
}

/**
 * Refuses a comment that continues after a character that looks like a line break, because a setting there
 * would be ignored. A byte order mark counts as such a character, because it shows where two files were
 * joined.
 */
static bool check_comment(struct bzs_slice line, char reason_out[BZS_LINE_REASON_SIZE]) {
    struct character character;
    for (size_t at = count_spaces(line); at < line.size; at += character.size) {
        character = character_at(line, at);
        if (character.kind != LINE_BREAK && character.code != BYTE_ORDER_MARK)
            continue;
        return bzs_line_is_blank(bzs_slice_from(line, at + character.size), BZS_SYNTAX_PLAIN) ||
               refuse(line, character, "remove it, or start a new line there", reason_out);
    }
    return true;
}

/** Returns true if both neighbours are non-ASCII, as in an emoji sequence or in Persian or Japanese text. */
static bool is_inside_non_ascii(struct bzs_slice line, struct character character) {
    size_t next = character.offset + character.size;
    return character.offset > 0 && (unsigned char)line.data[character.offset - 1] >= 0x80 &&
           next < line.size && (unsigned char)line.data[next] >= 0x80;
}

/**
 * Returns true if this character is refused outside of quotes. Inside of a word, quotes and dashes are
 * ordinary punctuation.
 */
static bool is_refused(struct bzs_slice line, struct character character, enum bzs_line_syntax syntax,
                       bool starts_value) {
    bool is_data = syntax == BZS_SYNTAX_COMMANDS;
    if (is_data && !character.is_utf8)
        return false;
    switch (character.kind) {
    case CONTROL:
        return !is_data;
    case LINE_BREAK:
        /* words.h treats the ASCII characters VT and FF as spaces, so only an ACL file refuses them. */
        return character.code >= 0x80 || syntax == BZS_SYNTAX_ACL;
    case SPACE:
    case INVISIBLE:
        return !is_data || !is_inside_non_ascii(line, character);
    case JOINER:
        return !is_inside_non_ascii(line, character);
    case QUOTE:
        return starts_value;
    case GUILLEMET:
    case DASH:
        return starts_value && !is_data;
    default:
        return false;
    }
}

/**
 * Returns the size of the quoted text that `text` starts with, or 0 if it is not closed according to the
 * rules of words.h.
 */
static size_t quoted_size(struct bzs_slice text) {
    char quote = text.data[0];
    size_t at = 1;
    while (at < text.size && text.data[at] != quote) {
        bool is_escape = text.data[at] == '\\' && at + 1 < text.size;
        at += is_escape && (quote == '"' || text.data[at + 1] == '\'') ? 2 : 1;
    }
    return at < text.size && (at + 1 == text.size || is_space(text.data[at + 1])) ? at + 1 : 0;
}

/** Returns the size of the quoted rule at an offset of an ACL line, or 0 if none starts there. */
static size_t quoted_rule_size(struct bzs_slice line, size_t at) {
    struct bzs_slice rest = bzs_slice_from(line, at), word = {0};
    if (line.data[at] == '"' && (at == 0 || is_space(line.data[at - 1]) || line.data[at - 1] == '('))
        bzs_slice_next_word(&rest, &word);
    return word.size;
}

static bool check_words(struct bzs_slice line, enum bzs_line_syntax syntax,
                        char reason_out[BZS_LINE_REASON_SIZE]) {
    bool starts_value = true, may_quote = true;
    for (size_t at = 0; at < line.size;) {
        struct character character = character_at(line, at);
        char byte = line.data[at];
        size_t quoted = 0;
        if (byte == '\0')
            return refuse_zero(reason_out);
        if (is_refused(line, character, syntax, starts_value))
            return refuse(line, character, "retype it, or put the whole word into \"straight quotes\"",
                          reason_out);
        if (syntax == BZS_SYNTAX_ACL) {
            quoted = quoted_rule_size(line, at);
        } else if (may_quote && (byte == '"' || byte == '\'')) {
            quoted = quoted_size(bzs_slice_from(line, at));
            may_quote = quoted > 0; /* After an unclosed quote, the rest of the line counts as unquoted. */
        }
        /* The value of an ACL rule starts after its sign. */
        bool is_sign = syntax != BZS_SYNTAX_COMMANDS && strchr("(><~&", byte) != NULL;
        starts_value = is_space(byte) || (starts_value && is_sign);
        at += quoted > 0 ? quoted : character.size;
    }
    return true;
}

bool bzs_line_check(struct bzs_slice line, enum bzs_line_syntax syntax,
                    char reason_out[BZS_LINE_REASON_SIZE]) {
    if (syntax != BZS_SYNTAX_COMMANDS && memchr(line.data, '\0', line.size) != NULL)
        return refuse_zero(reason_out);
    if (syntax == BZS_SYNTAX_PLAIN)
        return true;
    return bzs_line_is_blank(line, syntax) ? check_comment(line, reason_out)
                                           : check_words(line, syntax, reason_out);
}
