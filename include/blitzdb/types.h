/**
 * @file
 * @brief What all headers share: the handle, the limits, and how an option structure begins.
 */
#ifndef BLITZDB_TYPES_H
#define BLITZDB_TYPES_H

#include <stddef.h>
#include <stdint.h>

#include <blitzdb/export.h>
#include <blitzdb/status.h>

#ifdef __cplusplus
extern "C" {
#endif

/** A database, or one of its keyspaces; opaque. */
typedef struct blitzdb blitzdb;

/** Largest key and largest value, in bytes: 512 MiB. */
#define BLITZDB_SIZE_MAX ((size_t)512 * 1024 * 1024)

/** How many keyspaces a database has unless blitzdb_options::keyspaces says otherwise. They are numbered
 * from 0; see blitzdb_keyspace(). */
#define BLITZDB_KEYSPACES 16

/** The maximum number of keyspaces in a database. @since 0.1.2 */
#define BLITZDB_KEYSPACES_MAX 1024

/** The number of hash slots, as in Redis Cluster; see blitzdb_slot_of(). @since 0.1.2 */
#define BLITZDB_SLOTS 16384

/** The type of a key. These numbers are also stored in files. */
enum blitzdb_type {
    BLITZDB_TYPE_NONE = 0,       /**< the key does not exist */
    BLITZDB_TYPE_STRING = 1,     /**< a byte string */
    BLITZDB_TYPE_HASH = 2,       /**< see hash.h */
    BLITZDB_TYPE_SET = 3,        /**< see set.h */
    BLITZDB_TYPE_SORTED_SET = 4, /**< see sorted_set.h */
    BLITZDB_TYPE_LIST = 5,       /**< see list.h */
    BLITZDB_TYPE_STREAM = 6,     /**< see stream.h */
    BLITZDB_TYPE_JSON = 7,       /**< see json.h; since 0.1.2 */
};

/** A key named in advance, for a transaction or a section. */
typedef struct blitzdb_key {
    const void *data;  /**< key bytes; may be NULL if `size` is 0 */
    size_t size;       /**< their number */
    unsigned keyspace; /**< below blitzdb_keyspace_count() */
} blitzdb_key;

#if defined(__GNUC__) || defined(__clang__)
#define BLITZDB_NODISCARD __attribute__((warn_unused_result)) /**< the result must be looked at */
#else
#define BLITZDB_NODISCARD /**< the result must be looked at */
#endif

/**
 * Sets `struct_size` and leaves the rest at zero: what every `_INIT` macro is made of. C++ has a function do
 * it, as it warns about an initializer that ends early and knows no designated one before C++20.
 */
#ifdef __cplusplus
#define BLITZDB_INIT(type)                                                                                   \
    [] {                                                                                                     \
        type zeroed = type();                                                                                \
        zeroed.struct_size = sizeof(type);                                                                   \
        return zeroed;                                                                                       \
    }()
#else
#define BLITZDB_INIT(type)                                                                                   \
    { .struct_size = sizeof(type) }
#endif

#ifdef __cplusplus
}
#endif

#endif
