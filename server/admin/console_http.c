#include "admin/console_http.h"

#include <string.h>

#include "admin/console/origin.h"
#include "session/shared/shared.h"

enum { BODY_MAX = 32 * 1024 }; /* The limit for the body of a request and of a response. */

/**
 * Returns the reason why this request may not use the console, or NULL if it may. Proxies are refused because
 * every client would have the proxy's address and might count as local.
 */
static const char *find_refusal(struct MHD_Connection *connection) {
    static const char *const proxy_headers[] = {"Forwarded", "Via", "X-Forwarded-For", "X-Real-IP"};
    if (!bzs_origin_trusts_host(bzs_http_header(connection, MHD_HTTP_HEADER_HOST)))
        return "the console must be opened by IP address or as localhost\n";
    for (size_t i = 0; i < sizeof(proxy_headers) / sizeof(proxy_headers[0]); i++)
        if (bzs_http_header(connection, proxy_headers[i]) != NULL)
            return "the console is not served through a proxy\n";
    return NULL;
}

enum MHD_Result bzs_console_http_get(struct MHD_Connection *connection, const struct bzs_page_file *file) {
    const char *refusal = find_refusal(connection);
    return refusal != NULL ? bzs_http_respond_text(connection, MHD_HTTP_FORBIDDEN, refusal)
                           : bzs_http_respond(connection, MHD_HTTP_OK, file->type, file->data, file->size);
}

/**
 * Refuses a request whose headers are not acceptable. If this function responds, libmicrohttpd makes no
 * further callbacks for the request.
 */
static enum MHD_Result check_headers(struct MHD_Connection *connection) {
    const char *refusal = find_refusal(connection);
    if (refusal != NULL)
        return bzs_http_respond_text(connection, MHD_HTTP_FORBIDDEN, refusal);
    if (!bzs_origin_is_own(bzs_http_header(connection, "Origin"),
                           bzs_http_header(connection, MHD_HTTP_HEADER_HOST)))
        return bzs_http_respond_text(connection, MHD_HTTP_FORBIDDEN,
                                     "only the console's own page may send this request\n");
    if (bzs_http_body_size(connection) > BODY_MAX)
        return bzs_http_respond_text(connection, MHD_HTTP_BAD_REQUEST,
                                     "the body needs a Content-Length of at most 32 KiB\n");
    return MHD_YES;
}

static enum MHD_Result open_session(struct bzs_network *network, struct bzs_relays *relays,
                                    struct MHD_Connection *connection) {
    char token[BZS_RELAY_TOKEN_SIZE];
    const union MHD_ConnectionInfo *browser =
        bzs_mhd.get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD);
    if (browser == NULL)
        return MHD_NO;
    if (atomic_load(&network->server->loading))
        return bzs_http_respond_text(connection, MHD_HTTP_SERVICE_UNAVAILABLE, "loading the database\n");
    struct bzs_stream stream = {.transport = &bzs_transport_plain, .fd = bzs_relays_open(relays, token)};
    if (stream.fd < 0)
        return bzs_http_respond_text(connection, MHD_HTTP_SERVICE_UNAVAILABLE, "too many sessions\n");
    bzs_admission_admit(&network->acceptor.loops[0], &stream, browser->connect_fd);
    return bzs_http_respond_text(connection, MHD_HTTP_OK, token);
}

static enum MHD_Result exchange(struct bzs_relays *relays, const char *token,
                                const struct bzs_http_request *request) {
    char room[BODY_MAX];
    if (request->chunk_size > 0) {
        bzs_relays_send(relays, token, request->chunk, request->chunk_size);
        return MHD_YES;
    }
    ssize_t size = bzs_relays_receive(relays, token, room, sizeof(room));
    if (size < 0)
        return bzs_http_respond_text(request->connection, MHD_HTTP_GONE, "the session has ended\n");
    return bzs_http_respond(request->connection, MHD_HTTP_OK, "application/octet-stream", room, (size_t)size);
}

enum MHD_Result bzs_console_http_post(struct bzs_network *network, struct bzs_relays *relays,
                                      const struct bzs_http_request *request) {
    struct MHD_Connection *connection = request->connection;
    if (request->is_new)
        return check_headers(connection);
    const char *token = bzs_http_header(connection, "Console-Token");
    if (token != NULL && strcmp(request->path, "/session/exchange") == 0)
        return exchange(relays, token, request);
    if (request->chunk_size > 0)
        return MHD_YES;
    if (strcmp(request->path, "/session/open") == 0)
        return open_session(network, relays, connection);
    if (token == NULL || strcmp(request->path, "/session/close") != 0)
        return bzs_http_respond_text(connection, MHD_HTTP_BAD_REQUEST,
                                     "the path is unknown or the token is missing\n");
    bzs_relays_close(relays, token);
    return bzs_http_respond_text(connection, MHD_HTTP_OK, "closed\n");
}
