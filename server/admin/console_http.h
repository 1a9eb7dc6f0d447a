/**
 * @file
 * @brief The requests of the console. Each is answered at once; a page that waits for a reply asks again.
 *
 *     GET  /, /NAME            the files of the page
 *     POST /session/open       connects, as any client does; answers the token
 *     POST /session/exchange   the body goes to the session; answers what has come from it, 410 at its end
 *     POST /session/close      disconnects
 *
 * The token travels in the header Console-Token.
 */
#ifndef BLITZDB_SERVER_CONSOLE_HTTP_H
#define BLITZDB_SERVER_CONSOLE_HTTP_H

#include "admin/console/page_files.h"
#include "admin/console/relays.h"
#include "admin/http_response.h"
#include "net/network.h"

/** How long a session outlives its page. Browsers run the timers of a hidden page once a minute. */
#define BZS_CONSOLE_IDLE_MS 150000

/** Answers with a file of the page. */
enum MHD_Result bzs_console_http_get(struct MHD_Connection *connection, const struct bzs_page_file *file);

/** Takes the next step of a POST. */
enum MHD_Result bzs_console_http_post(struct bzs_network *network, struct bzs_relays *relays,
                                      const struct bzs_http_request *request);

#endif
