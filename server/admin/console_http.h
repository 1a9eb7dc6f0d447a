/**
 * @file
 * @brief The HTTP requests of the web console. No request waits for a command's reply, so the page polls for
 * replies.
 *
 *     GET  /, /NAME            returns a file of the page
 *     POST /session/open       connects like any other client, and returns a token
 *     POST /session/exchange   sends the body to the session and returns its output, or 410 if it has ended
 *     POST /session/close      disconnects
 *
 * The page sends the token in the header Console-Token.
 */
#ifndef BLITZDB_SERVER_CONSOLE_HTTP_H
#define BLITZDB_SERVER_CONSOLE_HTTP_H

#include "admin/console/page_files.h"
#include "admin/console/relays.h"
#include "admin/http_response.h"
#include "net/network.h"

/** A session is closed after this long without a request. A hidden page may poll only once a minute. */
#define BZS_CONSOLE_IDLE_MS 150000

/** Responds with a file of the page. */
enum MHD_Result bzs_console_http_get(struct MHD_Connection *connection, const struct bzs_page_file *file);

/** Handles one callback of libmicrohttpd for a POST request. */
enum MHD_Result bzs_console_http_post(struct bzs_network *network, struct bzs_relays *relays,
                                      const struct bzs_http_request *request);

#endif
