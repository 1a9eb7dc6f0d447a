#include "scripting/source_text.h"

static const char *skip_token(const char *at, const char *end) {
    if (bzs_source_is_name_byte(*at))
        return bzs_source_skip_name(at);
    if (bzs_source_bracket_size(at, '[') > 0)
        return bzs_source_skip_long_string(at, end);
    const char first = *at++;
    if (first != '"' && first != '\'')
        return at;
    while (at < end && *at != first)
        at += *at == '\\' && at + 1 < end ? 2 : 1;
    return at + (at < end);
}

struct bzs_slice bzs_source_token_after(struct bzs_slice token, const char *end) {
    const char *at = token.data + token.size;
    for (;;) {
        while (*at == ' ' || (*at >= '\t' && *at <= '\r'))
            at++;
        if (at[0] != '-' || at[1] != '-')
            return (struct bzs_slice){at, at < end ? (size_t)(skip_token(at, end) - at) : 0};
        at = bzs_source_skip_comment(at, end);
    }
}
