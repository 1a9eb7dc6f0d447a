/**
 * @file
 * @brief The serialized form of function libraries: the payload of FUNCTION DUMP, and a library's first line.
 *
 *     for each library: the byte 245, then its code as a string | the footer of a DUMP payload
 *
 * A database stores all its libraries as one such payload, in an attachment.
 */
#ifndef BLITZDB_SERVER_RDB_LIBRARIES_H
#define BLITZDB_SERVER_RDB_LIBRARIES_H

#include "protocol/rdb/payload.h"

#define BZS_LIBRARIES_ATTACHMENT "blitzdb.functions"

enum { BZS_RDB_LIBRARY = 245 };

/** The size and checksum of a payload's first bytes, up to the end of a library. A zeroed prefix is empty. */
struct bzs_rdb_prefix {
    size_t offset;
    uint64_t crc; /**< The checksum of the bytes before `offset`. */
};

/** An iterator over the libraries of a payload. A zeroed iterator is empty. */
struct bzs_rdb_libraries {
    /** The cursor records any failure. ::BZS_RDB_UNKNOWN means that a record is not a library. */
    struct bzs_rdb_cursor cursor;
    struct bzs_rdb_scratch scratch;
    blitzdb *db;
    void *attachment;
};

/** Starts iterating over a payload, which is borrowed. */
void bzs_rdb_libraries_open(struct bzs_rdb_libraries *libraries, struct bzs_slice payload);
/** Starts iterating over the libraries that are stored in a database. */
void bzs_rdb_libraries_open_stored(struct bzs_rdb_libraries *libraries, blitzdb *db);
/**
 * Works like bzs_rdb_libraries_open_stored(), but skips the libraries that the caller has already read. On
 * entry, `end` describes those libraries. If the stored payload still begins with them, they are skipped and
 * the result is true. On return, `end` describes all stored libraries.
 */
bool bzs_rdb_libraries_open_after(struct bzs_rdb_libraries *libraries, blitzdb *db,
                                  struct bzs_rdb_prefix *end);
/**
 * Returns the next library's code, which is valid until the next call. Returns false at the end or on
 * failure.
 */
bool bzs_rdb_libraries_next(struct bzs_rdb_libraries *libraries, struct bzs_slice *code_out);
/** Frees the iterator, and returns its failure as ::BLITZDB_NO_MEMORY or ::BLITZDB_CORRUPT. */
blitzdb_status bzs_rdb_libraries_close(struct bzs_rdb_libraries *libraries);

/*
 * These functions write a payload. The last one returns false if memory ran out.
 * Otherwise the caller frees `data`.
 */
void bzs_rdb_libraries_begin(struct bzs_rdb_payload *payload);
void bzs_rdb_libraries_add(struct bzs_rdb_payload *payload, struct bzs_slice code);
bool bzs_rdb_libraries_end(struct bzs_rdb_payload *payload);

/**
 * Writes the bytes that replace a payload's footer when a library is appended, and advances `end` past that
 * library. Returns false if memory ran out. Otherwise the caller frees `data`.
 */
bool bzs_rdb_libraries_write_tail(struct bzs_rdb_payload *tail_out, struct bzs_rdb_prefix *end,
                                  struct bzs_slice code);

/** The parsed first line of a library, such as `#!lua name=mine`. */
struct bzs_library_head {
    struct bzs_slice engine, name;
    const char *error; /**< Redis's error text, to which `bad_word` is appended, or NULL. */
    struct bzs_slice bad_word;
};

/** Returns the size of the first line including its newline, or of all the code if it has no newline. */
size_t bzs_library_head_size(struct bzs_slice code);
/** Parses the first line, which it copies to `scratch`. That buffer needs bzs_library_head_size() bytes. */
struct bzs_library_head bzs_library_head_read(struct bzs_slice code, char *scratch);
/** Returns NULL if this is a valid name for a library or function, and otherwise the error. */
const char *bzs_library_name_error(struct bzs_slice name);

#endif
