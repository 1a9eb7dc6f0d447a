/**
 * @file
 * @brief The endpoint of a member: the host and the ports at which clients reach it.
 *
 * By default it is the host of `group-address` with the member's plain or TLS port. The settings
 * `cluster-announce-*` replace these parts for clients, while members keep using `group-address`.
 */
#ifndef BLITZDB_SERVER_ENDPOINT_H
#define BLITZDB_SERVER_ENDPOINT_H

#include "settings/config.h"

/** The values of `cluster-preferred-endpoint-type`. */
enum bzs_endpoint_type { BZS_ENDPOINT_IP, BZS_ENDPOINT_HOSTNAME, BZS_ENDPOINT_UNKNOWN };

enum { BZS_HOST_SIZE = sizeof(((struct bzs_member_address *)NULL)->host) };

/** A pair of client ports. A port that is not open is 0. */
struct bzs_client_ports {
    int plain, tls;
};

/** What a member announces about its endpoint. */
struct bzs_announced {
    char ip[BZS_HOST_SIZE], hostname[BZS_HOST_SIZE]; /**< Each is empty unless it is set. */
    struct bzs_client_ports ports;                   /**< The ports for clients. */
    struct bzs_client_ports direct;                  /**< The ports at the host of `group-address`. */
    int sentinel_port;
};

/** A member's endpoint for one kind of client. IPv6 addresses have no brackets. */
struct bzs_endpoint {
    char host[BZS_HOST_SIZE]; /**< `hostname` if that is preferred and known, and otherwise `ip`. */
    /**
     * The host for redirections and the slot map. It is `host`, but empty for `unknown-endpoint`, and "?" if
     * the preferred host name is missing.
     */
    char preferred[BZS_HOST_SIZE];
    char ip[BZS_HOST_SIZE];       /**< `cluster-announce-ip`, or else the host of `group-address`. */
    char hostname[BZS_HOST_SIZE]; /**< `cluster-announce-hostname`, which may be empty. */
    /**
     * The TLS port for a TLS client, and otherwise the plain port. If only one port is open, that port is
     * used.
     */
    int port;
    int direct_port;                         /**< Like `port`, but at the host of `group-address`. */
    int plain_port, tls_port, sentinel_port; /**< Each is 0 if the member has no such port. */
};

/** Returns true if a host follows ::BZS_ENDPOINT_HOST_RULE. */
bool bzs_endpoint_is_host(const char *host);

/** The end of the error message about an announced host. */
#define BZS_ENDPOINT_HOST_RULE                                                                               \
    "must be a host name or an IP address that clients can connect to, without a port"

/** Reads what this member announces from its settings. */
void bzs_endpoint_announced(struct bzs_config *config, struct bzs_announced *announced_out);

/**
 * Works out the endpoint of the member that has `address`. If `announced` is NULL, all clients get the host
 * and the port of that address.
 */
void bzs_endpoint_choose(const char *address, const struct bzs_announced *announced,
                         enum bzs_endpoint_type type, bool speaks_tls, struct bzs_endpoint *endpoint_out);

#endif
