/**
 * @file
 * @brief The bytes of a stored JSON document. They are the same in memory, in the log and in snapshots.
 *
 * A *packed* value starts with a tag. Sizes count the bytes that follow them, and numbers are little endian.
 *
 *     00-7F  a string of 0 to 127 bytes      E0, E1, E2  null, false, true
 *     80-9F  an array of 0 to 31 bytes       E3, E4, E5  a signed integer of 2, 4 or 8 bytes
 *     A0-BF  an object of 0 to 31 bytes      E6          an unsigned integer of 8 bytes, at least 2^63
 *     C0-DF  an integer from 0 to 31         E7, E8      a double, as IEEE 754 of 4 or 8 bytes
 *
 *     F0, F1, F2  a string, an array or an object, after a size of 2 bytes
 *     F4, F5, F6  the same, after a size of 4 bytes
 *     F8, F9, FA  the same, but its content is in the *run* whose number follows in 6 bytes
 *
 * An array holds its elements. An object holds a string and a value for each member. For example, the object
 * `{"a":[1,true]}` is A5 01 61 82 C1 E2.
 *
 * A document is a list of *rows*, sorted by their keys. A row is two varints, the run and a number, followed
 * by a body. A value of more than ::BZD_JSON_INLINE_MAX bytes is moved to a run, so a change rewrites one
 * short row, and no size outside that row changes. A *run* is a series of rows with the same run number. Run
 * numbers are even, and each run starts with an empty row. The rows of run r + 1 are the *name index* of the
 * object in run r.
 *
 *     run      number          body
 *     0        0               the root; in a small document this is the only row
 *     r        0               nothing
 *     r        1               an element of an array; its rank among these rows is its index
 *     r        2 and above     the name and the value of a member, in the order of the members
 *     r + 1    hash of a name  the number of that member, as a varint
 *     r        1 + offset      a chunk of a string
 *
 * Loading does not check rows, so all code that reads them must check every size.
 */
#ifndef BZD_JSON_FORMAT_H
#define BZD_JSON_FORMAT_H

#include <blitzdb/json.h>

#include "base/prefetch.h"
#include "pages/place.h"

enum bzd_json_tag {
    BZD_JSON_TAG_ARRAY = 0x80,
    BZD_JSON_TAG_OBJECT = 0xA0,
    BZD_JSON_TAG_SMALL = 0xC0,
    BZD_JSON_TAG_NULL = 0xE0,
    BZD_JSON_TAG_FALSE,
    BZD_JSON_TAG_TRUE,
    BZD_JSON_TAG_INT16,
    BZD_JSON_TAG_INT32,
    BZD_JSON_TAG_INT64,
    BZD_JSON_TAG_UINT64,
    BZD_JSON_TAG_FLOAT,
    BZD_JSON_TAG_DOUBLE,
    BZD_JSON_TAG_SIZE16 = 0xF0,
    BZD_JSON_TAG_SIZE32 = 0xF4,
    BZD_JSON_TAG_RUN = 0xF8,
};

enum {
    BZD_JSON_HEAD_MAX = 5,   /**< a tag with the longest size */
    BZD_JSON_SCALAR_MAX = 9, /**< the longest value that is neither a string nor a container */
    BZD_JSON_INLINE_MAX = 3 * 1024,
    BZD_JSON_CHUNK_MAX = 8 * 1024,
    BZD_JSON_ELEMENT = 1,      /**< the number in the key of every row of an array */
    BZD_JSON_FIRST_MEMBER = 2, /**< the lowest number in the key of a member's row */
};

/** The location of a value. It stays valid when other runs, or later rows of the value's own run, change. */
struct bzd_json_address {
    uint64_t run, number; /**< the key of its row */
    uint32_t skip;        /**< the number of earlier rows with that key */
    uint32_t offset;      /**< the position of the value in the body of the row */
};

/** A decoded value; see node.h. */
struct bzd_json_node {
    uint8_t kind;      /**< a ::blitzdb_json_kind up to OBJECT */
    uint8_t depth;     /**< the number of containers around it */
    uint8_t row_depth; /**< the depth of the outermost value of its row */
    uint8_t head_size; /**< the size of the tag and length that precede `data` */
    uint32_t size;     /**< the number of bytes at `data` */
    const uint8_t *data;
    union {
        int64_t integer; /**< the value of an INTEGER, the bits of an UNSIGNED, or 0 or 1 for a BOOLEAN */
        double real;     /**< the value of a DOUBLE */
        uint64_t run;    /**< the run of a STRING, ARRAY or OBJECT, or 0 if its content is at `data` */
    };
    const struct bzd_tree *tree; /**< NULL for a value outside a document */
    struct bzd_json_address address;
};

/** A decoded row. */
struct bzd_json_row {
    uint64_t run, number;
    struct bzd_slice body;
};

/** Decodes a row. A damaged row is returned with the largest possible key and an empty body. */
void bzd_json_row_decode(struct bzd_slice item, struct bzd_json_row *row_out);
/** Returns the number of rows before a key. */
uint64_t bzd_json_rank(const struct bzd_tree *tree, uint64_t run, uint64_t number);
/** Reads the row at a rank, and returns true if it exists and belongs to `run`. */
bool bzd_json_row_at(const struct bzd_tree *tree, uint64_t rank, uint64_t run, struct bzd_json_row *row_out);

/** Returns the packed bytes of a value. */
static inline struct bzd_slice bzd_json_bytes(const struct bzd_json_node *node) {
    return bzd_slice_of(node->data - node->head_size, (size_t)node->head_size + node->size);
}

static inline bool bzd_json_has_run(const struct bzd_json_node *node) {
    return node->kind >= BLITZDB_JSON_STRING && node->run != 0;
}

/**
 * Returns a number that exceeds the number of rows in a document. If a traversal reads this many rows, the
 * document is damaged and refers to some run twice.
 */
static inline uint64_t bzd_json_row_limit(const struct bzd_json_node *node) {
    return node->tree != NULL ? bzd_tree_count(node->tree->home.heap, node->tree->root) + 1 : 1;
}

/**
 * Prefetches the start of a text or a row. A value can be located only after the previous value has been
 * read, so a reader would otherwise wait for one cache line at a time.
 */
static inline __attribute__((always_inline)) void bzd_json_prefetch(struct bzd_slice bytes) {
    const size_t size = bytes.size < 1024 ? bytes.size : 1024;
    for (size_t at = 64; at < size; at += 64)
        bzd_prefetch((const uint8_t *)bytes.data + at);
}

/** Returns the hash of a name in the name index. */
uint32_t bzd_json_hash(struct bzd_slice name);

/* The next four functions do not check bounds, and return the address after the bytes that they wrote. */

/** Writes the tag and the size of a string, an array or an object. */
uint8_t *bzd_json_put_head(uint8_t *to, unsigned kind, size_t size);
/** Writes a null, a boolean or a number. It uses only the kind and the value of the node. */
uint8_t *bzd_json_put_scalar(uint8_t *to, const struct bzd_json_node *node);
/**
 * Writes the tag and size of a value at `at`, in the space reserved before its content. If they take less
 * than that space, the content is moved to close the gap.
 */
uint8_t *bzd_json_close(uint8_t *at, unsigned kind, struct bzd_slice content);

/** Writes a signed integer. It needs room for ::BZD_JSON_SCALAR_MAX bytes. */
static inline uint8_t *bzd_json_put_integer(uint8_t *to, int64_t integer) {
    const uint64_t bits = (uint64_t)integer;
    const unsigned width = (unsigned)(bits + 0x8000 > UINT16_MAX) + (bits + 0x80000000 > UINT32_MAX);
    *to++ = (uint8_t)(bits < 32 ? BZD_JSON_TAG_SMALL + bits : BZD_JSON_TAG_INT16 + width);
#pragma GCC unroll 8
    for (unsigned i = 0; i < 8; i++)
        to[i] = (uint8_t)(bits >> 8 * i);
    return bits < 32 ? to : to + (2u << width);
}

/**
 * Sorts numbers stably, by their values or with `is_before` if that is not NULL. The array must have room for
 * 2 * `count` numbers.
 */
void bzd_json_sort(uint64_t items[], size_t count,
                   bool (*is_before)(const void *user, uint64_t a, uint64_t b), const void *user);

#endif
