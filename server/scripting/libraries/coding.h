/**
 * @file
 * @brief Helpers that the serialization libraries cjson, cmsgpack and struct share.
 *
 * Any call into Lua may raise an error and not return. All memory here therefore belongs to Lua, so it counts
 * towards the script's limit and never has to be freed.
 */
#ifndef BLITZDB_SERVER_CODING_H
#define BLITZDB_SERVER_CODING_H

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include "scripting/state.h"

/** The deepest nesting of tables, regardless of a script's settings. Each level uses some of the C stack. */
#define BZS_CODING_DEPTH_MAX 1000

/** Reserves Lua stack for a table at this depth. Returns false if the nesting is too deep. */
static inline bool bzs_coding_has_room(lua_State *lua, int depth) {
    return depth <= BZS_CODING_DEPTH_MAX && lua_checkstack(lua, 8);
}

/**
 * An output buffer. Unlike with luaL_Buffer, the caller may push and pop Lua values while the buffer is in
 * use.
 */
struct bzs_lua_buffer {
    lua_State *lua;
    char *data;
    size_t size;
    size_t capacity;
    int slot; /**< The stack index that holds the bytes once they no longer fit into `first`. */
    char first[1024];
};

/** Initializes a buffer, and pushes a nil to reserve its `slot`. */
void bzs_lua_buffer_init(struct bzs_lua_buffer *out, lua_State *lua);

/** Grows the buffer. Only bzs_lua_buffer_extend() calls it. */
void bzs_lua_buffer_grow(struct bzs_lua_buffer *out, size_t more);

/** Appends `size` uninitialized bytes, and returns a pointer to them for the caller to fill. */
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

/** Appends the lowest `size` bytes of a number. Bytes beyond the eighth are zero. */
void bzs_lua_buffer_bits(struct bzs_lua_buffer *out, uint64_t bits, size_t size, bool is_big_endian);

/** Pushes the bytes as a string, and returns 1 as the number of Lua results. */
int bzs_lua_buffer_push(const struct bzs_lua_buffer *out);

/** Reads an unsigned integer of `size` bytes, and returns its lowest 64 bits. */
uint64_t bzs_bits_of_bytes(const char *data, size_t size, bool is_big_endian);

/** Interprets the lowest `size` bytes of `bits` as a two's complement integer. */
int64_t bzs_bits_signed(uint64_t bits, size_t size);

/** Interprets the lowest `size` bytes of `bits`, 4 or 8, as an IEEE 754 number. */
double bzs_bits_floating(uint64_t bits, size_t size);

/** Returns the 4 or 8 bytes of a number in IEEE 754. */
uint64_t bzs_bits_of_floating(double number, size_t size);

/**
 * Returns true if all keys of the table on top of the stack are positive integers. The outputs are then the
 * highest key and the number of keys.
 */
bool bzs_table_is_array(lua_State *lua, int *last_out, int *count_out);

/**
 * Iterates over a table in the order of its keys: first numbers, then strings, then all others.
 *
 * LuaJIT's own order differs between Lua states. The encoding must be the same every time, because scripts
 * store encoded values in sets and look them up by encoding them again.
 */
struct bzs_table_iterator {
    lua_State *lua;
    const struct bzs_sort_key *sorted;
    int table;
    int count;
    int stacked_count; /**< The number of keys that are kept on the Lua stack. */
    int done;
};

/** Begins iterating over the table on top of the stack. */
void bzs_table_iterator_begin(struct bzs_table_iterator *iterator, lua_State *lua);

/** Pushes the next value and then its key. At the end it returns false, with the table on top again. */
bool bzs_table_iterator_next(struct bzs_table_iterator *iterator);

#endif
