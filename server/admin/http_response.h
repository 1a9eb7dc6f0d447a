/**
 * @file
 * @brief A request at the HTTP port, and its answer.
 */
#ifndef BLITZDB_SERVER_HTTP_RESPONSE_H
#define BLITZDB_SERVER_HTTP_RESPONSE_H

#include "admin/http_library.h"

/** What the library tells: first for the headers, then for each chunk of the body, then at its end. */
struct bzs_http_request {
    struct MHD_Connection *connection;
    const char *path;
    bool is_new; /**< the first of these times */
    const char *chunk;
    size_t chunk_size;
};

/** The value of a header; NULL: there is none. */
const char *bzs_http_header(struct MHD_Connection *connection, const char *name);

/** The size that is announced for the body; UINT64_MAX if it comes in chunks. */
uint64_t bzs_http_body_size(struct MHD_Connection *connection);

/** Sends bytes, which are copied, and closes the connection. */
enum MHD_Result bzs_http_respond(struct MHD_Connection *connection, unsigned status, const char *type,
                                 const void *data, size_t size);

/** The same for plain text. */
enum MHD_Result bzs_http_respond_text(struct MHD_Connection *connection, unsigned status, const char *line);

#endif
