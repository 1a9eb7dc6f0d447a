#include "admin/http_response.h"

#include <stdlib.h>
#include <string.h>

/* Every response carries the console's security headers, because all paths share the console's origin. */
static const char *const headers[][2] = {
    {"Content-Security-Policy",
     "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
     "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'"},
    {"X-Frame-Options", "DENY"},
    {"X-Content-Type-Options", "nosniff"},
    {"Cross-Origin-Resource-Policy", "same-origin"},
    {"Cache-Control", "no-store"},
    /* Without this header, browsers would keep open the few connections that /metrics needs too. */
    {"Connection", "close"},
};

const char *bzs_http_header(struct MHD_Connection *connection, const char *name) {
    return bzs_mhd.lookup_connection_value(connection, MHD_HEADER_KIND, name);
}

uint64_t bzs_http_body_size(struct MHD_Connection *connection) {
    const char *length = bzs_http_header(connection, MHD_HTTP_HEADER_CONTENT_LENGTH);
    if (bzs_http_header(connection, MHD_HTTP_HEADER_TRANSFER_ENCODING) != NULL)
        return UINT64_MAX;
    return length != NULL ? strtoull(length, NULL, 10) : 0;
}

static bool add_headers(struct MHD_Response *response, unsigned status, const char *type) {
    for (size_t i = 0; i < sizeof(headers) / sizeof(headers[0]); i++)
        if (bzs_mhd.add_response_header(response, headers[i][0], headers[i][1]) != MHD_YES)
            return false;
    if (status == MHD_HTTP_METHOD_NOT_ALLOWED)
        (void)bzs_mhd.add_response_header(response, MHD_HTTP_HEADER_ALLOW, "GET, HEAD");
    return bzs_mhd.add_response_header(response, MHD_HTTP_HEADER_CONTENT_TYPE, type) == MHD_YES;
}

enum MHD_Result bzs_http_respond(struct MHD_Connection *connection, unsigned status, const char *type,
                                 const void *data, size_t size) {
    struct MHD_Response *response =
        bzs_mhd.create_response_from_buffer(size, (void *)(uintptr_t)data, MHD_RESPMEM_MUST_COPY);
    if (response == NULL)
        return MHD_NO;
    enum MHD_Result result =
        add_headers(response, status, type) ? bzs_mhd.queue_response(connection, status, response) : MHD_NO;
    bzs_mhd.destroy_response(response);
    return result;
}

enum MHD_Result bzs_http_respond_text(struct MHD_Connection *connection, unsigned status, const char *line) {
    return bzs_http_respond(connection, status, "text/plain; charset=utf-8", line, strlen(line));
}
