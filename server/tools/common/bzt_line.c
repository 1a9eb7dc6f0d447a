#include "bzt_line.h"

/** The kinds of line, by first character. Any other character is invalid. */
static const struct {
    enum bzt_line_form form;
    enum bzt_type type;
} kinds[128] = {
    ['+'] = {BZT_LINE_WHOLE, BZT_SIMPLE},     ['-'] = {BZT_LINE_WHOLE, BZT_ERROR},
    [':'] = {BZT_LINE_WHOLE, BZT_INTEGER},    ['_'] = {BZT_LINE_WHOLE, BZT_NULL},
    ['#'] = {BZT_LINE_WHOLE, BZT_BOOLEAN},    [','] = {BZT_LINE_WHOLE, BZT_DOUBLE},
    ['('] = {BZT_LINE_WHOLE, BZT_BIG_NUMBER}, ['$'] = {BZT_LINE_BYTES, BZT_BULK},
    ['='] = {BZT_LINE_BYTES, BZT_VERBATIM},   ['!'] = {BZT_LINE_BYTES, BZT_ERROR},
    ['*'] = {BZT_LINE_ELEMENTS, BZT_ARRAY},   ['%'] = {BZT_LINE_ELEMENTS, BZT_MAP},
    ['~'] = {BZT_LINE_ELEMENTS, BZT_SET},     ['>'] = {BZT_LINE_ELEMENTS, BZT_PUSH},
    ['|'] = {BZT_LINE_ELEMENTS, BZT_MAP},
};

struct bzt_line bzt_line_read(const char *line, size_t size) {
    enum { DIGITS_MAX = 18 };
    const struct bzt_line wrong = {.form = BZT_LINE_WRONG};
    unsigned char kind = size > 0 ? (unsigned char)line[0] : 0;
    if (kind >= sizeof kinds / sizeof kinds[0])
        return wrong;
    struct bzt_line found = {kinds[kind].form, kinds[kind].type, 0};
    if (found.form <= BZT_LINE_WHOLE)
        return found;
    if ((kind == '$' || kind == '*') && size == 3 && line[1] == '-' && line[2] == '1')
        return (struct bzt_line){BZT_LINE_WHOLE, BZT_NULL, 0};
    if (size < 2 || size > 1 + DIGITS_MAX)
        return wrong;
    for (size_t i = 1; i < size; i++) {
        if (line[i] < '0' || line[i] > '9')
            return wrong;
        found.count = found.count * 10 + (uint64_t)(line[i] - '0');
    }
    if (kind == '=' && found.count < 4) /* A verbatim string begins with a format such as "txt:". */
        return wrong;
    if (kind == '%' || kind == '|')
        found.count *= 2;
    return found;
}
