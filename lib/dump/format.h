/**
 * @file
 * @brief The RDB format, in which Redis and Valkey serialize values. The readers and the writer share this
 * header.
 *
 * A *length* begins with two bits: 00 and 6 bits; 01 and 14 bits; 0x80 and 32 bits; 0x81 and 64 bits, all big
 * endian. All other numbers are little endian.
 *
 * A *string* is a length and its bytes, or begins with the bits 11 and a kind: 0, 1 and 2 are integers of 8,
 * 16 and 32 bits, whose decimal text is the string; 3 is LZF: the packed length, the length, the packed
 * bytes.
 *
 * A *value* has one of the encodings below. "n times" means a length n, followed by n items. The packed forms
 * (packed.h) are stored inside a string. Redis and Valkey agree up to version 11 and encoding 21, and number
 * later ones independently.
 */
#ifndef BZD_RDB_FORMAT_H
#define BZD_RDB_FORMAT_H

#include <blitzdb/rdb.h>

enum bzd_rdb_encoding {
    BZD_RDB_STRING = 0,
    BZD_RDB_LIST = 1, /**< n times a string */
    BZD_RDB_SET = 2,  /**< n times a string */
    /**
     * n times: a member, one byte with the size of the score, and the score as text. The sizes 253, 254 and
     * 255 mean NaN, +inf and -inf, and no text follows them.
     */
    BZD_RDB_SORTED_TEXT = 3,
    BZD_RDB_HASH = 4,   /**< n times: field, value */
    BZD_RDB_SORTED = 5, /**< n times: member, a double */
    BZD_RDB_MODULE = 7, /**< see json_read.h */
    BZD_RDB_HASH_ZIPMAP = 9,
    BZD_RDB_LIST_ZIPLIST = 10,
    BZD_RDB_SET_INTSET = 11,
    BZD_RDB_SORTED_ZIPLIST = 12,
    BZD_RDB_HASH_ZIPLIST = 13,
    BZD_RDB_QUICKLIST = 14, /**< n times a ziplist */
    BZD_RDB_STREAM = 15,
    BZD_RDB_HASH_LISTPACK = 16,
    BZD_RDB_SORTED_LISTPACK = 17,
    BZD_RDB_QUICKLIST_2 = 18, /**< n times: the length 1 and an element, or 2 and a listpack */
    BZD_RDB_STREAM_2 = 19,
    BZD_RDB_SET_LISTPACK = 20,
    BZD_RDB_STREAM_3 = 21,
    /** Valkey's encoding: n times a field, a value and an expiry of 8 bytes, which is -1 for no expiry. */
    BZD_RDB_HASH_VALKEY = 22,
    /**
     * The earliest expiry in 8 bytes, and then n times an expiry, a field and a value. Each expiry is stored
     * as a length, which is 0 for no expiry, or else 1 plus the difference from the earliest expiry.
     */
    BZD_RDB_HASH_EXPIRING = 24,
    /**
     * The earliest expiry in 8 bytes, and then a listpack of fields, values and expiries (0 for no expiry).
     */
    BZD_RDB_HASH_EXPIRING_LISTPACK = 25,
    BZD_RDB_STREAM_4 = 26,
    BZD_RDB_STREAM_5 = 27,
    BZD_RDB_ARRAY = 28,
};

/** The identifier of the type `ReJSON-RL` in version 0: six bits for each letter, and ten for the version. */
#define BZD_RDB_JSON_TYPE UINT64_C(0x45E25238DF912C00)

/** The opcode that precedes each item of a module's value. It is encoded as an RDB length. */
enum bzd_rdb_module_item { BZD_RDB_MODULE_END = 0, BZD_RDB_MODULE_UNSIGNED = 2, BZD_RDB_MODULE_STRING = 5 };

/** In a file, this byte and 8 bytes of Unix time in milliseconds come before a key that expires. */
enum { BZD_RDB_EXPIRY_MS = 0xFC };

/** Redis refuses a file in which a field of a hash expires later than this. */
#define BZD_RDB_FIELD_EXPIRE_MAX_MS (((int64_t)1 << 48) - 1)

/** First bytes of lengths and strings. */
enum {
    BZD_RDB_LENGTH_14 = 0x40,
    BZD_RDB_LENGTH_32 = 0x80,
    BZD_RDB_LENGTH_64 = 0x81,
    BZD_RDB_INT8 = 0xC0,
    BZD_RDB_INT16 = 0xC1,
    BZD_RDB_INT32 = 0xC2,
    BZD_RDB_LZF = 0xC3,
};

#endif
