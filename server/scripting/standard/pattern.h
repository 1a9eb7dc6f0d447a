/**
 * @file
 * @brief Matches Lua patterns by backtracking, and counts the steps. Some patterns take exponential time, and
 * LuaJIT's own matcher cannot be stopped. Source: Lua 5.1 Reference Manual, 5.4.1.
 */
#ifndef BLITZDB_SERVER_PATTERN_H
#define BLITZDB_SERVER_PATTERN_H

#include "scripting/state.h"

enum { BZS_CAPTURES_MAX = 32 };

/** A search in one text. */
struct bzs_pattern {
    lua_State *lua;
    const char *begin, *end; /**< The text, which is followed by a zero byte. */
    const char *items;       /**< The pattern, which ends at its first zero byte. */
    bool is_anchored;
    size_t steps;          /**< The steps not yet reported to bzs_lua_count_work(). */
    const char *from, *to; /**< The last match. */
    int capture_count;
    struct bzs_capture {
        const char *from, *to; /**< `to` is NULL while the capture is open. */
        bool is_position;
    } captures[BZS_CAPTURES_MAX];
};

/** Begins a search. A leading `^` is an ordinary character unless `may_anchor` is true. */
void bzs_pattern_init(struct bzs_pattern *pattern, lua_State *lua, struct bzs_slice text, const char *items,
                      bool may_anchor);

/**
 * Finds the first match at or after `offset`, which may be beyond the end of the text. Returns false if there
 * is none. It raises a Lua error for a malformed pattern.
 */
bool bzs_pattern_find(struct bzs_pattern *pattern, size_t offset);

/** Pushes a capture of the last match, counted from 0. Without captures, index 0 is the whole match. */
void bzs_pattern_push(const struct bzs_pattern *pattern, int index);

/** Pushes all captures and returns their number. */
int bzs_pattern_push_all(const struct bzs_pattern *pattern);

#endif
