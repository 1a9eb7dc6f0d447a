/**
 * @file
 * @brief Reads the headers of an HTTP request and sends the response.
 */
#ifndef BLITZDB_SERVER_HTTP_RESPONSE_H
#define BLITZDB_SERVER_HTTP_RESPONSE_H

#include "admin/http_library.h"

/**
 * The arguments of one callback from libmicrohttpd. There is one callback for the headers, one for each chunk
 * of the body, and one at the end.
 */
struct bzs_http_request {
    struct MHD_Connection *connection;
    const char *path;
    bool is_new; /**< True in the first callback for a request. */
    const char *chunk;
    size_t chunk_size;
};

/** Returns the value of a request header, or NULL if it is absent. */
const char *bzs_http_header(struct MHD_Connection *connection, const char *name);

/** Returns the declared size of the body, or UINT64_MAX if the request has a transfer encoding. */
uint64_t bzs_http_body_size(struct MHD_Connection *connection);

/** Sends a response with a copy of `data` as its body, and closes the connection. */
enum MHD_Result bzs_http_respond(struct MHD_Connection *connection, unsigned status, const char *type,
                                 const void *data, size_t size);

/** Works like bzs_http_respond() for a plain-text body. */
enum MHD_Result bzs_http_respond_text(struct MHD_Connection *connection, unsigned status, const char *line);

#endif
