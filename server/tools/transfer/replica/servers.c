#include "replica/servers.h"

#include <stdio.h>

#include "base/decimal.h"
#include "base/grow.h"

bool bzx_address_set(struct bzx_address *address, struct bzs_slice host, struct bzs_slice port) {
    int64_t number = 0;
    if (host.size >= sizeof address->host || !bzs_parse_integer(port, &number) || number < 1 ||
        number > UINT16_MAX)
        return false;
    (void)snprintf(address->host, sizeof address->host, "%.*s", (int)host.size, host.data);
    (void)snprintf(address->port, sizeof address->port, "%u", (unsigned)(uint16_t)number);
    return true;
}

bool bzx_servers_add(struct bzx_servers *servers, const struct bzx_address *address) {
    struct bzx_address *grown =
        bzs_grow(servers->addresses, servers->count, &servers->capacity, sizeof *grown);
    if (grown == NULL)
        return false;
    servers->addresses = grown;
    grown[servers->count++] = *address;
    return true;
}

struct bzt_client *bzx_address_connect(const struct bzx_address *address, const struct bzt_endpoint *login,
                                       int interrupt_fd, struct bzt_error *error) {
    struct bzx_address copy = *address;
    struct bzt_endpoint endpoint = *login; /* The copy borrows all strings. */
    endpoint.interrupt_fd = interrupt_fd;
    if (copy.port[0] != '\0') {
        endpoint.socket = NULL;
        endpoint.port = copy.port;
        endpoint.host = copy.host[0] != '\0' ? copy.host : login->host;
    }
    return bzt_client_open(&endpoint, error);
}

struct bzt_reply *bzx_servers_ask(struct bzt_client *client, const char *command, const char *subcommand,
                                  const char *argument, enum bzt_type type, struct bzt_error *error) {
    struct bzt_reply *reply = bzt_client_call(client, error, command, subcommand, argument, NULL);
    if (reply == NULL || reply->type == type)
        return reply;
    (void)bzt_error_set(error, "%s refuses %s %s: %.200s", bzt_client_name(client), command, subcommand,
                        reply->type == BZT_ERROR ? reply->text : "unexpected reply");
    if (bzt_reply_is_error(reply, "NOPERM"))
        bzt_error_add(error, "; allow it with ACL SETUSER name +%s", command);
    bzt_reply_destroy(reply);
    return NULL;
}
