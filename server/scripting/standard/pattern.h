/**
 * @file
 * @brief Lua's patterns, matched by backtracking that counts its steps: some take exponential time, and
 * LuaJIT's matcher cannot be stopped. Source: Lua 5.1 Reference Manual, 5.4.1.
 */
#ifndef BLITZDB_SERVER_PATTERN_H
#define BLITZDB_SERVER_PATTERN_H

#include "scripting/state.h"

enum { BZS_CAPTURES_MAX = 32 };

/** A search in one text. */
struct bzs_pattern {
    lua_State *lua;
    const char *begin, *end; /**< of the text, which has a zero byte behind it */
    const char *items;       /**< the pattern; ends at its first zero byte */
    bool is_anchored;
    size_t steps;          /**< that have not been spent yet */
    const char *from, *to; /**< the last match */
    int capture_count;
    struct bzs_capture {
        const char *from, *to; /**< `to` is NULL while it is open */
        bool is_position;
    } captures[BZS_CAPTURES_MAX];
};

/** Begins a search; a leading `^` is an ordinary character unless `may_anchor`. */
void bzs_pattern_init(struct bzs_pattern *pattern, lua_State *lua, struct bzs_slice text, const char *items,
                      bool may_anchor);

/** Finds the first match from an offset on, which may lie behind the text. Raises for a bad pattern. */
bool bzs_pattern_find(struct bzs_pattern *pattern, size_t offset);

/** Pushes a capture of the last match, counted from 0; if there are none, the match is the first. */
void bzs_pattern_push(const struct bzs_pattern *pattern, int index);

/** Pushes all of them, and returns how many. */
int bzs_pattern_push_all(const struct bzs_pattern *pattern);

#endif
