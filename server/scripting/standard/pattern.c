#include "scripting/standard/pattern.h"

#include <ctype.h>
#include <string.h>

static void step(struct bzs_pattern *pattern, size_t steps) {
    enum { STEPS_MAX = 128 }; /* This is small, because each step may add a frame to the C stack. */
    pattern->steps += steps;
    if (pattern->steps >= STEPS_MAX) {
        bzs_lua_count_work(pattern->lua, pattern->steps);
        pattern->steps = 0;
    }
}

/** Returns true if the class `%letter` matches the byte. */
static inline bool is_of_class(char letter, unsigned char byte) {
    static int (*const tests[256])(int) = {
        ['a'] = isalpha, ['c'] = iscntrl, ['d'] = isdigit, ['l'] = islower, ['p'] = ispunct,
        ['s'] = isspace, ['u'] = isupper, ['w'] = isalnum, ['x'] = isxdigit};
    char small = bzs_lower(letter);
    int (*test)(int) = tests[(unsigned char)small];
    if (test == NULL && small != 'z')
        return (unsigned char)letter == byte;
    return (test != NULL ? test(byte) != 0 : byte == 0) == (small == letter);
}

/** Returns true if the set `[...]` matches the byte. */
static inline bool is_in_set(struct bzs_slice set, unsigned char byte) {
    bool is_negated = set.data[1] == '^', is_listed = false;
    const char *close = set.data + set.size - 1;
    for (const char *at = set.data + 1 + is_negated; at < close && !is_listed;) {
        int size = at[0] == '%' ? 2 : at[1] == '-' && at + 2 < close ? 3 : 1;
        is_listed = size == 2 ? is_of_class(at[1], byte)
                              : (unsigned char)at[0] <= byte && byte <= (unsigned char)at[size - 1];
        at += size;
    }
    return is_listed != is_negated;
}

/** Returns the character class at the start of the pattern. */
static inline struct bzs_slice read_class(struct bzs_pattern *pattern, const char *items) {
    if (items[0] == '%' && items[1] == '\0')
        luaL_error(pattern->lua, "malformed pattern (ends with '%%')");
    if (items[0] != '[')
        return (struct bzs_slice){items, items[0] == '%' ? 2 : 1};
    size_t first = items[1] == '^' ? 2 : 1, at = first;
    while (items[at] != '\0' && (items[at] != ']' || at == first))
        at += items[at] == '%' && items[at + 1] != '\0' ? 2 : 1;
    if (items[at] == '\0')
        luaL_error(pattern->lua, "malformed pattern (missing ']')");
    return (struct bzs_slice){items, at + 1};
}

static inline bool matches_class(struct bzs_pattern *pattern, struct bzs_slice class, const char *at) {
    step(pattern, class.size);
    if (at == pattern->end)
        return false;
    if (class.size == 1)
        return class.data[0] == '.' || class.data[0] == *at;
    return class.size == 2 ? is_of_class(class.data[1], (unsigned char)*at)
                           : is_in_set(class, (unsigned char)*at);
}

/** Returns the first position from `at` up to `end` where the result of matching the class is not `matches`.
 */
static const char *skip_while(struct bzs_slice class, bool matches, const char *at, const char *end) {
    if (class.size > 2)
        while (at < end && is_in_set(class, (unsigned char)*at) == matches)
            at++;
    else if (class.size == 2)
        while (at < end && is_of_class(class.data[1], (unsigned char)*at) == matches)
            at++;
    else if (class.data[0] != '.')
        while (at < end && (class.data[0] == *at) == matches)
            at++;
    else if (matches)
        at = end;
    return at;
}

/** Skips the bytes that a class matches, or those that it does not match. It counts the steps in chunks. */
static const char *skip(struct bzs_pattern *pattern, struct bzs_slice class, bool matches, const char *at) {
    enum { CHUNK_BYTES = 128 };
    const ptrdiff_t chunk = class.size < CHUNK_BYTES ? CHUNK_BYTES : 1;
    for (;;) {
        const char *from = at;
        at = skip_while(class, matches, at, pattern->end - at > chunk ? at + chunk : pattern->end);
        step(pattern, class.size + class.size * (size_t)(at - from) / 4);
        if (at - from < chunk)
            return at;
    }
}

/** Returns true if the character after a class allows the class to match no byte. */
static bool is_optional(char mark) {
    return mark == '*' || mark == '?' || mark == '-';
}

/** Returns the literal byte that must come next for the rest of a pattern to match, or 0 if none is known. */
static char required_byte(const char *items) {
    static const bool is_special[256] = {
        [0] = true, ['$'] = true, ['%'] = true, ['('] = true, [')'] = true, ['.'] = true, ['['] = true};
    items += items[0] == ')';
    if (is_special[(unsigned char)items[0]] || is_optional(items[1]))
        return 0;
    return items[0];
}

/* Each of these functions returns the position in the text after the match, or NULL if there is no match. */

static const char *match(struct bzs_pattern *pattern, const char *items, const char *at);

/** Matches a class followed by `-`, and then the rest of the pattern. */
static const char *match_lazy(struct bzs_pattern *pattern, struct bzs_slice class, const char *at) {
    const char *rest = class.data + class.size + 1, *end = match(pattern, rest, at);
    const char required = required_byte(rest);
    while (end == NULL && matches_class(pattern, class, at++))
        if (required == 0 || *at == required)
            end = match(pattern, rest, at);
    return end;
}

/** Matches a class followed by `*`, `+` or `?`, and then the rest of the pattern. */
static const char *match_greedy(struct bzs_pattern *pattern, struct bzs_slice class, const char *at) {
    const char mark = class.data[class.size];
    const char *rest = class.data + class.size + 1, *shortest = at + (mark == '+');
    if (!matches_class(pattern, class, at))
        return mark == '+' ? NULL : match(pattern, rest, at);
    at = mark == '?' ? at + 1 : skip(pattern, class, true, at + 1);
    const char *end = match(pattern, rest, at);
    for (const char required = required_byte(rest); end == NULL && at > shortest;) {
        at--;
        if (required == 0 || *at == required)
            end = match(pattern, rest, at);
        else
            step(pattern, 1);
    }
    return end;
}

/** Opens a capture and matches the rest of the pattern. */
static const char *match_opened(struct bzs_pattern *pattern, const char *items, const char *at) {
    bool is_position = items[0] == ')';
    if (pattern->capture_count == BZS_CAPTURES_MAX)
        luaL_error(pattern->lua, "too many captures");
    pattern->captures[pattern->capture_count++] =
        (struct bzs_capture){at, is_position ? at : NULL, is_position};
    const char *end = match(pattern, items + is_position, at);
    pattern->capture_count -= end == NULL;
    return end;
}

/** Closes a capture and matches the rest of the pattern. */
static const char *match_closed(struct bzs_pattern *pattern, const char *items, const char *at) {
    for (int i = pattern->capture_count - 1; i >= 0; i--) {
        if (pattern->captures[i].to != NULL)
            continue;
        pattern->captures[i].to = at;
        const char *end = match(pattern, items, at);
        pattern->captures[i].to = end != NULL ? at : NULL;
        return end;
    }
    luaL_error(pattern->lua, "invalid pattern capture");
    return NULL;
}

/** Matches `%bxy`. */
static const char *match_balanced(struct bzs_pattern *pattern, const char **items, const char *at) {
    const char *pair = *items + 2;
    if (pair[0] == '\0' || pair[1] == '\0')
        luaL_error(pattern->lua, "unbalanced pattern");
    *items += 4;
    if (*at++ != pair[0])
        return NULL;
    ptrdiff_t depth = 1;
    for (; at < pattern->end && depth > 0; at++) {
        step(pattern, 1);
        depth += *at == pair[1] ? -1 : *at == pair[0];
    }
    return depth == 0 ? at : NULL;
}

/** Matches `%f[set]`. */
static const char *match_frontier(struct bzs_pattern *pattern, const char **items, const char *at) {
    if ((*items)[2] != '[')
        luaL_error(pattern->lua, "missing '[' after '%%f' in pattern");
    struct bzs_slice set = read_class(pattern, *items + 2);
    unsigned char before = at > pattern->begin ? (unsigned char)at[-1] : 0;
    *items = set.data + set.size;
    step(pattern, set.size);
    return !is_in_set(set, before) && is_in_set(set, (unsigned char)*at) ? at : NULL;
}

/** Matches `%1` to `%9`. */
static const char *match_back_reference(struct bzs_pattern *pattern, const char **items, const char *at) {
    int index = (*items)[1] - '1';
    if (index < 0 || index >= pattern->capture_count || pattern->captures[index].to == NULL) {
        luaL_error(pattern->lua, "invalid capture index");
        return NULL;
    }
    const struct bzs_capture *capture = &pattern->captures[index];
    size_t size = (size_t)(capture->to - capture->from);
    *items += 2;
    step(pattern, 1 + size / 16);
    bool has_room = !capture->is_position && size <= (size_t)(pattern->end - at);
    return has_room && memcmp(at, capture->from, size) == 0 ? at + size : NULL;
}

static const char *match(struct bzs_pattern *pattern, const char *items, const char *at) {
    step(pattern, 1);
    while (at != NULL && items[0] != '\0') {
        if (items[0] == '(' || items[0] == ')')
            return (items[0] == '(' ? match_opened : match_closed)(pattern, items + 1, at);
        if (items[0] == '$' && items[1] == '\0')
            return at == pattern->end ? at : NULL;
        if (items[0] == '%' && items[1] == 'b') {
            at = match_balanced(pattern, &items, at);
        } else if (items[0] == '%' && items[1] == 'f') {
            at = match_frontier(pattern, &items, at);
        } else if (items[0] == '%' && items[1] >= '0' && items[1] <= '9') {
            at = match_back_reference(pattern, &items, at);
        } else {
            struct bzs_slice class = read_class(pattern, items);
            items += class.size;
            if (*items == '*' || *items == '+' || *items == '?')
                return match_greedy(pattern, class, at);
            if (*items == '-')
                return match_lazy(pattern, class, at);
            at = matches_class(pattern, class, at) ? at + 1 : NULL;
        }
    }
    return at;
}

void bzs_pattern_init(struct bzs_pattern *pattern, lua_State *lua, struct bzs_slice text, const char *items,
                      bool may_anchor) {
    pattern->lua = lua;
    pattern->begin = text.data;
    pattern->end = text.data + text.size;
    pattern->is_anchored = may_anchor && items[0] == '^';
    pattern->items = items + pattern->is_anchored;
    pattern->steps = 0;
}

/**
 * Skips the positions at which the first item of the pattern cannot match. It skips nothing unless that item
 * is a class that must match at least once.
 */
static const char *skip_to_candidate(struct bzs_pattern *pattern, const char *at) {
    const char *items = pattern->items + (pattern->items[0] == '(');
    if (items[0] == '\0' || items[0] == '(' || items[0] == ')' || items[0] == '$' ||
        (items[0] == '%' && (items[1] == 'b' || items[1] == 'f' || (items[1] >= '0' && items[1] <= '9'))))
        return at;
    const struct bzs_slice class = read_class(pattern, items);
    return is_optional(items[class.size]) ? at : skip(pattern, class, false, at);
}

bool bzs_pattern_find(struct bzs_pattern *pattern, size_t offset) {
    if (offset > (size_t)(pattern->end - pattern->begin))
        return false;
    for (const char *at = pattern->begin + offset;; at = pattern->from + 1) {
        pattern->capture_count = 0;
        pattern->from = pattern->is_anchored ? at : skip_to_candidate(pattern, at);
        pattern->to = match(pattern, pattern->items, pattern->from);
        if (pattern->to != NULL || pattern->is_anchored || pattern->from == pattern->end)
            return pattern->to != NULL;
    }
}

void bzs_pattern_push(const struct bzs_pattern *pattern, int index) {
    struct bzs_capture capture = {pattern->from, pattern->to, false};
    if (index < pattern->capture_count)
        capture = pattern->captures[index];
    else if (index > 0)
        luaL_error(pattern->lua, "invalid capture index");
    if (capture.to == NULL)
        luaL_error(pattern->lua, "unfinished capture");
    else if (capture.is_position)
        lua_pushinteger(pattern->lua, capture.from - pattern->begin + 1);
    else
        lua_pushlstring(pattern->lua, capture.from, (size_t)(capture.to - capture.from));
}

int bzs_pattern_push_all(const struct bzs_pattern *pattern) {
    int count = pattern->capture_count > 0 ? pattern->capture_count : 1;
    luaL_checkstack(pattern->lua, count, "too many captures");
    for (int i = 0; i < count; i++)
        bzs_pattern_push(pattern, i);
    return count;
}
