#include "admin/admin_http.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>

#include "admin/console_http.h"
#include "admin/http_connections.h"
#include "admin/metrics.h"
#include "base/plain_locale.h"
#include "session/dispatch/write_stop.h"
#include "session/shared/offloaded_scripts.h"
#include "session/shared/replication.h"
#include "session/shared/server.h"

enum {
    /*
     * The 8 extra places are for connections that have been shut down and that libmicrohttpd is about to
     * close.
     */
    CONNECTIONS_MAX = BZS_HTTP_CONNECTIONS_MAX + 8,
    SILENCE_S = 10,
    /* Browsers send the cookies of all ports of a host, and libmicrohttpd keeps two copies of them. */
    REQUEST_MEMORY = 512 * 1024,
};

_Static_assert((int)CONNECTIONS_MAX <= BZS_HTTP_DESCRIPTORS, "the server reserves a descriptor for each");
_Static_assert(BZS_RELAYS_MAX <= BZS_CONSOLE_DESCRIPTORS, "the server reserves a descriptor for each");

struct bzs_admin_http {
    struct bzs_network *network;
    struct bzs_relays *relays; /* NULL if the console is off. */
    struct MHD_Daemon *daemon;
    struct bzs_http_connections connections;
};

static enum MHD_Result answer_metrics(struct MHD_Connection *connection, struct bzs_server *server) {
    struct bzs_reply text;
    bzs_reply_init(&text);
    bzs_metrics_write(server, &text);
    enum MHD_Result result =
        text.failed ? bzs_http_respond_text(connection, MHD_HTTP_INTERNAL_SERVER_ERROR, "out of memory\n")
                    : bzs_http_respond(connection, MHD_HTTP_OK, "text/plain; version=0.0.4; charset=utf-8",
                                       text.data, text.size);
    bzs_reply_deinit(&text);
    return result;
}

/** Returns the reason why the server is not ready to serve commands, or NULL if it is ready. */
static const char *not_ready_reason(struct bzs_server *server) {
    struct bzs_save_status saves;
    if (atomic_load(&server->stopping))
        return "stopping\n";
    if (atomic_load(&server->loading))
        return "loading the database\n";
    const struct bzs_blocking_claim claim =
        bzs_offloaded_scripts_find_claim(server, &(struct bzs_intended_access){0});
    if (claim.busy != NULL && bzs_clock_ms(CLOCK_MONOTONIC) >= claim.until_ms)
        return "busy with a script\n";
    if (server->raft_status != NULL && bzs_clock_ms(BZS_LEASE_CLOCK) >= server->raft_status->fresh_until_ms)
        return "not up to date with its Raft group\n";
    if (bzs_replication_stats(server, server->db, &saves) != BLITZDB_OK ||
        saves.stats.log_status != BLITZDB_OK)
        return "the log refuses writes\n";
    if (bzs_write_stop_is_on(server))
        return "writes are refused because snapshots fail\n";
    return NULL;
}

static enum MHD_Result answer_reader(const struct bzs_admin_http *http, struct MHD_Connection *connection,
                                     const char *url, const char *method) {
    struct bzs_server *server = http->network->server;
    if (bzs_http_body_size(connection) > 0)
        return bzs_http_respond_text(connection, MHD_HTTP_BAD_REQUEST, "the request must not have a body\n");
    if (strcmp(method, MHD_HTTP_METHOD_GET) != 0 && strcmp(method, MHD_HTTP_METHOD_HEAD) != 0)
        return bzs_http_respond_text(connection, MHD_HTTP_METHOD_NOT_ALLOWED,
                                     "only GET and HEAD are allowed\n");
    if (strcmp(url, "/metrics") == 0)
        return answer_metrics(connection, server);
    if (strcmp(url, "/healthz") == 0)
        return bzs_http_respond_text(connection, MHD_HTTP_OK, "alive\n");
    bool asks_for_leader = strcmp(url, "/leaderz") == 0;
    if (strcmp(url, "/readyz") == 0 || asks_for_leader) {
        const char *reason =
            asks_for_leader && bzs_server_follows(server) ? "not the leader\n" : not_ready_reason(server);
        return reason != NULL ? bzs_http_respond_text(connection, MHD_HTTP_SERVICE_UNAVAILABLE, reason)
                              : bzs_http_respond_text(connection, MHD_HTTP_OK, "ready\n");
    }
    const struct bzs_page_file *file =
        http->relays != NULL && url[0] == '/' ? bzs_page_file_find(url + 1) : NULL;
    if (file != NULL)
        return bzs_console_http_get(connection, file);
    return bzs_http_respond_text(connection, MHD_HTTP_NOT_FOUND,
                                 "not found; the paths are /metrics, /healthz, /readyz and /leaderz\n");
}

static enum MHD_Result handle(void *user, struct MHD_Connection *connection, const char *url,
                              const char *method, const char *version, const char *upload,
                              size_t *upload_size, void **state) {
    struct bzs_admin_http *http = user;
    (void)version;
    bzs_locale_use_plain();
    if (http->relays == NULL || strcmp(method, MHD_HTTP_METHOD_POST) != 0)
        return answer_reader(http, connection, url, method);
    const struct bzs_http_request request = {connection, url, *state == NULL, upload, *upload_size};
    *state = http;
    *upload_size = 0;
    return bzs_console_http_post(http->network, http->relays, &request);
}

/** An IPv4 or IPv6 socket address. */
union address {
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
};

/** Parses a numeric IPv4 or IPv6 address. Returns false for any other text. */
static bool read_address(const char *text, uint16_t port, union address *address_out) {
    *address_out = (union address){.v4 = {.sin_family = AF_INET, .sin_port = htons(port)}};
    if (inet_pton(AF_INET, text, &address_out->v4.sin_addr) == 1)
        return true;
    *address_out = (union address){.v6 = {.sin6_family = AF_INET6, .sin6_port = htons(port)}};
    return inet_pton(AF_INET6, text, &address_out->v6.sin6_addr) == 1;
}

static struct bzs_admin_http *create(struct bzs_network *network) {
    bool has_console = network->server->config->http_console;
    struct bzs_admin_http *http = calloc(1, sizeof(*http));
    if (http == NULL)
        return NULL;
    http->network = network;
    http->relays = has_console ? bzs_relays_create(&network->server->jobs, BZS_CONSOLE_IDLE_MS) : NULL;
    if (!has_console || http->relays != NULL)
        return http;
    bzs_say(network->server->messages, BZS_WARNING, "cannot start the console: out of memory");
    free(http);
    return NULL;
}

/**
 * Makes the kernel hold a new connection back until its first bytes have arrived. Otherwise a burst of new
 * connections could make a health check the oldest connection, which is closed (http_connections.h), before
 * it has sent its request.
 */
static void defer_accept(struct MHD_Daemon *daemon) {
    const union MHD_DaemonInfo *info = bzs_mhd.get_daemon_info(daemon, MHD_DAEMON_INFO_LISTEN_FD);
    const int seconds = 1;
    if (info != NULL)
        (void)setsockopt(info->listen_fd, IPPROTO_TCP, TCP_DEFER_ACCEPT, &seconds, sizeof(seconds));
}

/** Starts libmicrohttpd and sets `http->daemon`, which stays NULL if the port cannot be opened. */
static void start_daemon(struct bzs_admin_http *http, union address *address, uint16_t port) {
    /*
     * This selects epoll. With poll(), libmicrohttpd would parse every unfinished request again in each
     * round.
     */
    unsigned flags = MHD_USE_AUTO | MHD_USE_INTERNAL_POLLING_THREAD |
                     (address->any.sa_family == AF_INET6 ? (unsigned)MHD_USE_IPv6 : 0);
    http->daemon = bzs_mhd.start_daemon(
        flags, port, NULL, NULL, handle, http, MHD_OPTION_SOCK_ADDR, &address->any,
        MHD_OPTION_CONNECTION_LIMIT, (unsigned)CONNECTIONS_MAX, MHD_OPTION_CONNECTION_TIMEOUT,
        (unsigned)SILENCE_S, MHD_OPTION_CONNECTION_MEMORY_LIMIT, (size_t)REQUEST_MEMORY,
        MHD_OPTION_NOTIFY_CONNECTION, bzs_http_connections_update, &http->connections, MHD_OPTION_END);
    if (http->daemon != NULL)
        defer_accept(http->daemon);
}

bool bzs_admin_http_start(struct bzs_network *network, struct bzs_admin_http **http_out) {
    struct bzs_server *server = network->server;
    union address address;
    uint16_t port = (uint16_t)server->config->http_port;
    const char *bind = server->config->http_bind != NULL ? server->config->http_bind : "";
    *http_out = NULL;
    if (port == 0 && server->config->http_console)
        bzs_say(server->messages, BZS_WARNING, "http-console has no effect without http-port");
    if (port == 0)
        return true;
    if (!read_address(bind, port, &address)) {
        bzs_say(server->messages, BZS_WARNING, "http-bind '%s' is not an IP address", bind);
        return false;
    }
    const char *reason = bzs_http_library_load();
    if (reason != NULL) {
        bzs_say(server->messages, BZS_WARNING, "http-port has no effect without libmicrohttpd: %s", reason);
        return true;
    }
    struct bzs_admin_http *http = create(network);
    if (http == NULL)
        return false;
    start_daemon(http, &address, port);
    if (http->daemon == NULL) {
        bzs_say(server->messages, BZS_WARNING, "cannot listen for HTTP on %s:%u: %s", bind, port,
                strerror(errno));
        bzs_admin_http_stop(http);
        return false;
    }
    bzs_say(server->messages, BZS_NOTICE, "%smetrics and health over HTTP on %s:%u",
            http->relays != NULL ? "console, " : "", bind, port);
    *http_out = http;
    return true;
}

void bzs_admin_http_stop(struct bzs_admin_http *http) {
    if (http == NULL)
        return;
    if (http->daemon != NULL)
        bzs_mhd.stop_daemon(http->daemon);
    bzs_relays_destroy(http->relays);
    free(http);
}
