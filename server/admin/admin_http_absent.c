/** The HTTP port of a program that was built without the library for it. */
#include "admin/admin_http.h"
#include "net/network.h"
#include "session/shared/shared.h"

bool bzs_admin_http_start(struct bzs_network *network, struct bzs_admin_http **http_out) {
    struct bzs_server *server = network->server;
    *http_out = NULL;
    if (server->config->http_port != 0)
        bzs_say(server->messages, BZS_WARNING,
                "http-port has no effect: this program was built without libmicrohttpd (libmicrohttpd-dev)");
    return true;
}

void bzs_admin_http_stop(struct bzs_admin_http *http) {
    (void)http;
}
