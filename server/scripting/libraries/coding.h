/**
 * @file
 * @brief What the libraries that turn values into bytes and back have in common.
 *
 * Any call into Lua may raise an error and not return. So all memory here is Lua's: it counts for the limit
 * of the script, and nothing has to be given back.
 */
#ifndef BLITZDB_SERVER_CODING_H
#define BLITZDB_SERVER_CODING_H

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include "scripting/state.h"

/** Tables within tables, whatever a script asks for: each takes a piece of the thread's stack. */
#define BZS_CODING_DEPTH_MAX 1000

/** Makes room on Lua's stack for the work on a table at this depth; false if there is none. */
static inline bool bzs_coding_has_room(lua_State *lua, int depth) {
    return depth <= BZS_CODING_DEPTH_MAX && lua_checkstack(lua, 8);
}

/** Bytes being written. Unlike luaL_Buffer it leaves the top of Lua's stack to its user. */
struct bzs_lua_buffer {
    lua_State *lua;
    char *data;
    size_t size;
    size_t capacity;
    int slot; /**< where on the stack the bytes are kept once they have outgrown `first` */
    char first[1024];
};

/** Pushes a nil, whose place is `slot`. */
void bzs_lua_buffer_init(struct bzs_lua_buffer *out, lua_State *lua);

/** For bzs_lua_buffer_extend(). */
void bzs_lua_buffer_grow(struct bzs_lua_buffer *out, size_t more);

/** Adds so many bytes, for the caller to fill. */
static inline char *bzs_lua_buffer_extend(struct bzs_lua_buffer *out, size_t size) {
    if (size > out->capacity - out->size)
        bzs_lua_buffer_grow(out, size);
    out->size += size;
    return out->data + out->size - size;
}

static inline void bzs_lua_buffer_add(struct bzs_lua_buffer *out, const void *data, size_t size) {
    memcpy(bzs_lua_buffer_extend(out, size), data, size);
}

static inline void bzs_lua_buffer_byte(struct bzs_lua_buffer *out, int byte) {
    *bzs_lua_buffer_extend(out, 1) = (char)byte;
}

/** Adds the lowest `size` bytes of a number; those beyond the eighth are zero. */
void bzs_lua_buffer_bits(struct bzs_lua_buffer *out, uint64_t bits, size_t size, bool is_big_endian);

/** Pushes the bytes as a string; returns 1, as a function with this result does. */
int bzs_lua_buffer_push(const struct bzs_lua_buffer *out);

/** The lowest 64 bits of a number of `size` bytes. */
uint64_t bzs_bits_of_bytes(const char *data, size_t size, bool is_big_endian);

/** What `size` bytes mean in two's complement. */
int64_t bzs_bits_signed(uint64_t bits, size_t size);

/** What 4 or 8 bytes mean in IEEE 754. */
double bzs_bits_floating(uint64_t bits, size_t size);

/** A number as 4 or 8 bytes of IEEE 754. */
uint64_t bzs_bits_of_floating(double number, size_t size);

/** True if all keys of the table on top are positive integers; then the highest, and how many there are. */
bool bzs_table_is_array(lua_State *lua, int *last_out, int *count_out);

/**
 * The members of a table in the order of their keys: numbers, then strings, then the rest.
 *
 * LuaJIT's own order differs from state to state. But scripts keep what they have encoded in sets, and rely
 * on finding it there by encoding it again.
 */
struct bzs_table_iterator {
    lua_State *lua;
    const struct bzs_sort_key *sorted;
    int table;
    int count;
    int done;
};

/** Begins with the table on top. */
void bzs_table_iterator_begin(struct bzs_table_iterator *iterator, lua_State *lua);

/** Pushes the next value, and its key above it. At the end it is false, and the table is on top again. */
bool bzs_table_iterator_next(struct bzs_table_iterator *iterator);

#endif
