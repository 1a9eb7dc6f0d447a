#include "settings/endpoint.h"

#include <string.h>
#include <sys/socket.h>

static bool parse_host(const char *host, struct bzs_member_address *address_out) {
    char text[BZS_ADDRESS_TEXT_SIZE];
    snprintf(text, sizeof(text), bzs_host_family(host) == AF_INET6 ? "[%s]" : "%s", host);
    return bzs_member_address_parse(text, address_out) && address_out->port == 0 &&
           address_out->group_port == 0;
}

bool bzs_endpoint_is_host(const char *host) {
    struct bzs_member_address address;
    return host[0] != '[' && parse_host(host, &address);
}

/** Copies a host in its canonical form. The result is empty if the host is not set. */
static void copy_host(const char *host, char host_out[BZS_HOST_SIZE]) {
    struct bzs_member_address address;
    if (host != NULL && parse_host(host, &address))
        memcpy(host_out, address.host, BZS_HOST_SIZE);
}

/**
 * Returns the plain or TLS port at which this member is reached on the host of `group-address`. `this_kind`
 * is the configured port of the wanted kind, and `other_kind` is the other one. The port in `group-address`
 * may be forwarded, so it is used unless it equals `other_kind` or the wanted port is not open.
 */
static int direct_port(int address_port, int this_kind, int other_kind) {
    return this_kind == 0 || address_port == other_kind ? this_kind : address_port;
}

void bzs_endpoint_announced(struct bzs_config *config, struct bzs_announced *announced_out) {
    struct bzs_member_address own;
    int plain = (int)config->announce.port, tls = (int)config->announce.tls_port;
    (void)bzs_member_address_parse(config->group.address, &own);
    const struct bzs_client_ports direct = {direct_port(own.port, (int)config->port, (int)config->tls.port),
                                            direct_port(own.port, (int)config->tls.port, (int)config->port)};
    /* As in Redis, `cluster-announce-port` alone can name the TLS port. */
    if (tls == 0 && (direct.plain == 0 || (plain == own.port && plain == config->tls.port))) {
        tls = plain;
        plain = 0;
    }
    *announced_out =
        (struct bzs_announced){.ports = {plain != 0 ? plain : direct.plain, tls != 0 ? tls : direct.tls},
                               .direct = direct,
                               .sentinel_port = (int)config->sentinel.port};
    pthread_mutex_lock(&config->mutex);
    copy_host(config->announce.ip, announced_out->ip);
    copy_host(config->announce.hostname, announced_out->hostname);
    pthread_mutex_unlock(&config->mutex);
}

static int port_for(struct bzs_client_ports ports, bool speaks_tls) {
    return (speaks_tls && ports.tls != 0) || ports.plain == 0 ? ports.tls : ports.plain;
}

void bzs_endpoint_choose(const char *address, const struct bzs_announced *announced,
                         enum bzs_endpoint_type type, bool speaks_tls, struct bzs_endpoint *endpoint_out) {
    struct bzs_member_address member;
    (void)bzs_member_address_parse(address, &member);
    const struct bzs_announced plain = {.ports.plain = member.port, .direct.plain = member.port};
    const struct bzs_announced *known = announced != NULL ? announced : &plain;
    const char *ip = known->ip[0] != '\0' ? known->ip : member.host;
    const char *name = known->hostname[0] != '\0'                  ? known->hostname
                       : bzs_host_family(member.host) == AF_UNSPEC ? member.host
                                                                   : NULL;
    const char *host = type == BZS_ENDPOINT_HOSTNAME && name != NULL ? name : ip;
    bool lacks_name = type == BZS_ENDPOINT_HOSTNAME && name == NULL && announced != NULL;
    *endpoint_out = (struct bzs_endpoint){.port = port_for(known->ports, speaks_tls),
                                          .direct_port = port_for(known->direct, speaks_tls),
                                          .plain_port = known->ports.plain,
                                          .tls_port = known->ports.tls,
                                          .sentinel_port = known->sentinel_port};
    snprintf(endpoint_out->host, BZS_HOST_SIZE, "%s", host);
    snprintf(endpoint_out->preferred, BZS_HOST_SIZE, "%s",
             type == BZS_ENDPOINT_UNKNOWN ? ""
             : lacks_name                 ? "?"
                                          : host);
    snprintf(endpoint_out->ip, BZS_HOST_SIZE, "%s", ip);
    snprintf(endpoint_out->hostname, BZS_HOST_SIZE, "%s", known->hostname);
}
