/**
 * @file
 * @brief Compression of strings and JSON documents in memory, with a dictionary that the database trains.
 *
 * Maintenance (blitzdb_pump() or the background thread) compresses values of 64 bytes to 64 KiB. A write at
 * the memory limit also compresses values before it evicts keys, and blitzdb_open() compresses them while it
 * loads the data. A value stays plain if it does not shrink by a sixteenth, if it is used often, or if an
 * index covers its key.
 *
 * Calls, files and replicas see the plain bytes. If a value cannot be decompressed, because an allocation or
 * the codec fails, the call that needs it returns ::BLITZDB_NO_MEMORY and the value stays as it was. A call
 * that shows several keys to a callback may have shown some of them by then.
 *
 * @code
 * blitzdb_options options = BLITZDB_OPTIONS_INIT;
 * options.background = BLITZDB_BACKGROUND_THREAD;
 * if (blitzdb_codec_find("lz4", &options.codec, &error) != BLITZDB_OK)
 *     fprintf(stderr, "%s\n", error.text);
 * @endcode
 */
#ifndef BLITZDB_COMPRESSION_H
#define BLITZDB_COMPRESSION_H

#include <stdint.h>

#include <blitzdb/codec.h>
#include <blitzdb/export.h>
#include <blitzdb/status.h>
#include <blitzdb/types.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * @brief Finds a ready-made codec, and loads its shared library.
 *
 * "lz4" needs liblz4.so.1 (Debian: liblz4-1), and "zstd" needs libzstd.so.1 (libzstd1). Both train their
 * dictionaries with libzstd. Without libzstd, LZ4 uses the sample values themselves as its dictionary, which
 * saves less memory. A statically linked program cannot load libraries, and must fill in a ::blitzdb_codec
 * itself.
 *
 * @param[in] name "lz4", "zstd", or "no" for no codec.
 * @param[out] codec_out receives the table, or NULL for "no".
 * @param[out] error receives the reason for a failure; may be NULL.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_UNSUPPORTED the library is not installed; `error` names the package.
 * @retval BLITZDB_INVALID the name is unknown, or an argument is NULL.
 * @par Ownership
 * the table belongs to the library, and is never freed.
 * @par Threads
 * safe from any thread.
 * @par Complexity
 * the first call for a codec loads a shared library.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_codec_find(const char *name,
                                                                const blitzdb_codec **codec_out,
                                                                blitzdb_error *error);

/**
 * @brief Changes the codec of an open database, or turns compression off.
 *
 * Maintenance then converts the stored values. It decompresses them only as far as the memory limit allows.
 * While the data exceeds that limit, the previous codec keeps compressing, except under an allkeys policy.
 *
 * @param[in] db handle.
 * @param[in] codec the codec, or NULL for none.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_INVALID `db` or a function of the codec is NULL, or `struct_size` is wrong.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Threads
 * safe from any thread.
 * @par Complexity
 * constant.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_set_codec(blitzdb *db, const blitzdb_codec *codec);

/**
 * What compression saves. The counts include the values that only a read view still holds, or that a flush
 * has yet to free. Since 0.1.2
 */
typedef struct blitzdb_compression_info {
    size_t struct_size;        /**< sizeof(blitzdb_compression_info) as the caller compiled it */
    uint64_t values;           /**< the number of compressed values */
    uint64_t plain_bytes;      /**< their size without compression */
    uint64_t compressed_bytes; /**< their size now */
    uint64_t dictionary_bytes; /**< the memory of the dictionaries */
    uint32_t dictionaries;     /**< the number of dictionaries in use */
    uint32_t is_busy;          /**< 1 while maintenance has values left to examine */
} blitzdb_compression_info;

/** Initializer for blitzdb_compression_info. */
#define BLITZDB_COMPRESSION_INFO_INIT BLITZDB_INIT(blitzdb_compression_info)

/**
 * @brief Reports how much memory compression saves in the whole database.
 *
 * @param[in] db handle.
 * @param[in,out] info set `struct_size` first, or use ::BLITZDB_COMPRESSION_INFO_INIT.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_INVALID an argument is NULL, or `struct_size` is wrong.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Threads
 * safe from any thread.
 * @par Complexity
 * linear in the number of shards.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_compression_stats(blitzdb *db,
                                                                       blitzdb_compression_info *info);

#ifdef __cplusplus
}
#endif

#endif
