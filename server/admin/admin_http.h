/**
 * @file
 * @brief The HTTP port for monitoring. It is off unless `http-port` is set.
 *
 * libmicrohttpd handles the protocol in a thread of its own, and this module produces the responses. The
 * paths below change nothing and show no data. They need no password, so the port listens on 127.0.0.1 unless
 * `http-bind` says otherwise. A connection is closed after ten idle seconds, or to make room for a newer one
 * (http_connections.h). `http-console` adds the requests of console_http.h.
 *
 *     /metrics   the metrics in the text format of Prometheus (metrics.h)
 *     /healthz   200 as long as the process runs
 *     /readyz    200 if commands are served; 503 while loading, stopping or busy with a script, and after a
 *                failure of the log
 *     /leaderz   like /readyz, but 503 on a member of a Raft group that is not the leader
 */
#ifndef BLITZDB_SERVER_ADMIN_HTTP_H
#define BLITZDB_SERVER_ADMIN_HTTP_H

#include <stdbool.h>

struct bzs_network;
struct bzs_admin_http;

/**
 * Starts listening if `http-port` is set, and logs the reason if that is not possible. A missing
 * libmicrohttpd does not count as a failure.
 * @param[out] http_out is set to NULL if no HTTP server was started
 */
bool bzs_admin_http_start(struct bzs_network *network, struct bzs_admin_http **http_out);

/** Stops the HTTP server and its thread. `http` may be NULL. */
void bzs_admin_http_stop(struct bzs_admin_http *http);

#endif
