/**
 * @file
 * @brief The table of functions through which a database compresses values; see compression.h.
 */
#ifndef BLITZDB_CODEC_H
#define BLITZDB_CODEC_H

#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * A compression algorithm that uses a dictionary. The database copies the table. Several threads may call
 * its functions at once, also for the same dictionary and with locks held, so they must not use the database.
 * Since 0.1.2
 */
typedef struct blitzdb_codec {
    size_t struct_size; /**< sizeof(blitzdb_codec) as the caller compiled it */
    void *user;         /**< the argument of `train`, which must stay valid until the database is closed */
    /**
     * Makes a dictionary from `count` sample values, which may be 0. The samples follow each other in
     * `samples`, and are valid only during the call. It returns NULL if it fails, and otherwise sets
     * `*memory_out` to the bytes that the dictionary takes.
     */
    void *(*train)(void *user, const void *samples, const size_t sizes[], size_t count, size_t *memory_out);
    /** Compresses a value. It returns the size of the result, or 0 if it fails or needs more than `room`. */
    size_t (*compress)(void *dictionary, const void *value, size_t size, void *compressed_out, size_t room);
    /** Restores a value of `size` bytes. It returns `size`, or 0 if it fails. */
    size_t (*decompress)(void *dictionary, const void *compressed, size_t compressed_size, void *value_out,
                         size_t size);
    /** Frees a dictionary that no value uses any more. */
    void (*destroy)(void *dictionary);
    /**
     * Works like `compress`, but takes more time for a smaller result. It may be NULL. The database calls it
     * for compressed values of 256 bytes or more, when maintenance has time or nothing else can make room.
     * It also calls it for some samples, to compare two dictionaries.
     */
    size_t (*recompress)(void *dictionary, const void *value, size_t size, void *compressed_out, size_t room);
} blitzdb_codec;

#ifdef __cplusplus
}
#endif

#endif
