/**
 * @file
 * @brief Libraries of functions as bytes: the payload of FUNCTION DUMP, and the first line of a library.
 *
 *     for each library: the byte 245, its code as a string | the footer of any payload
 *
 * A database keeps its libraries as one such payload, in an attachment.
 */
#ifndef BLITZDB_SERVER_RDB_LIBRARIES_H
#define BLITZDB_SERVER_RDB_LIBRARIES_H

#include "protocol/rdb/payload.h"

#define BZS_LIBRARIES_ATTACHMENT "blitzdb.functions"

enum { BZS_RDB_LIBRARY = 245 };

/** A walk over the libraries of a payload. Zeroed, it has none. */
struct bzs_rdb_libraries {
    struct bzs_rdb_cursor cursor; /**< has the failure; ::BZS_RDB_UNKNOWN: something is no library */
    struct bzs_rdb_scratch scratch;
    blitzdb *db;
    void *attachment;
};

/** The payload is borrowed. */
void bzs_rdb_libraries_open(struct bzs_rdb_libraries *libraries, struct bzs_slice payload);
/** The same for those of a database. */
void bzs_rdb_libraries_open_stored(struct bzs_rdb_libraries *libraries, blitzdb *db);
/** The code of the next one, valid until the next call. False at the end, and after a failure. */
bool bzs_rdb_libraries_next(struct bzs_rdb_libraries *libraries, struct bzs_slice *code_out);
/** Tells the failure as NO_MEMORY or CORRUPT. */
blitzdb_status bzs_rdb_libraries_close(struct bzs_rdb_libraries *libraries);

/* Writes a payload, or a whole RDB file. False: no memory; else `data` is to be released with free(). */
void bzs_rdb_libraries_begin(struct bzs_rdb_payload *payload, bool is_file);
void bzs_rdb_libraries_add(struct bzs_rdb_payload *payload, struct bzs_slice code);
bool bzs_rdb_libraries_end(struct bzs_rdb_payload *payload, bool is_file);

/** What `#!lua name=mine` says. */
struct bzs_library_head {
    struct bzs_slice engine, name;
    const char *error; /**< in the words of Redis, which `odd` follows; NULL: none */
    struct bzs_slice bad_word;
};

/** Bytes of the first line with its end; all, if it has none. */
size_t bzs_library_head_size(struct bzs_slice code);
/** Reads the first line, which it copies to `room`, of that size. */
struct bzs_library_head bzs_library_head_read(struct bzs_slice code, char *scratch);
/** What is wrong with the name of a library or of a function; NULL: nothing. */
const char *bzs_library_name_error(struct bzs_slice name);

#endif
