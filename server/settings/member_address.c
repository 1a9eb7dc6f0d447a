#include "settings/member_address.h"

#include <arpa/inet.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

int bzs_host_family(const char *host) {
    struct in6_addr bytes;
    return inet_pton(AF_INET, host, &bytes) == 1    ? AF_INET
           : inet_pton(AF_INET6, host, &bytes) == 1 ? AF_INET6
                                                    : AF_UNSPEC;
}

bool bzs_host_is_loopback(const char *host) {
    return strcmp(host, "localhost") == 0 || strcmp(host, "::1") == 0 ||
           (bzs_host_family(host) == AF_INET && strncmp(host, "127.", 4) == 0);
}

static bool normalize_ipv6(char *host) {
    struct in6_addr bytes;
    return inet_pton(AF_INET6, host, &bytes) == 1 && !IN6_IS_ADDR_UNSPECIFIED(&bytes) &&
           inet_ntop(AF_INET6, &bytes, host, INET6_ADDRSTRLEN) != NULL;
}

/**
 * Normalizes a name or an IPv4 address. "7001" and "10.1" are refused, because the resolver would read them
 * as addresses.
 */
static bool normalize_name_or_ipv4(char *host) {
    for (char *c = host; *c != '\0'; c++)
        *c = *c >= 'A' && *c <= 'Z' ? (char)(*c - 'A' + 'a') : *c;
    if (host[strspn(host, "0123456789.")] == '\0')
        return bzs_host_family(host) == AF_INET && strcmp(host, "0.0.0.0") != 0;
    return host[strspn(host, "abcdefghijklmnopqrstuvwxyz0123456789.-_")] == '\0';
}

/**
 * Parses `sign` followed by a port, and returns the rest. Returns the text itself if it does not begin that
 * way.
 */
static const char *read_port(const char *text, char sign, int *port_out) {
    char *end = NULL;
    long port = text[0] == sign && text[1] >= '1' && text[1] <= '9' ? strtol(text + 1, &end, 10) : 0;
    *port_out = port <= UINT16_MAX ? (int)port : 0;
    return *port_out != 0 ? end : text;
}

bool bzs_member_address_parse(const char *text, struct bzs_member_address *address_out) {
    bool is_ipv6 = text[0] == '[';
    const char *host = text + is_ipv6;
    size_t size = strcspn(host, is_ipv6 ? "]" : ":@");
    *address_out = (struct bzs_member_address){.host = ""};
    if (size >= sizeof(address_out->host) || (is_ipv6 && host[size] != ']'))
        return false;
    memcpy(address_out->host, host, size);
    const char *rest = read_port(host + size + is_ipv6, ':', &address_out->port);
    rest = read_port(rest, '@', &address_out->group_port);
    return *rest == '\0' &&
           (is_ipv6 ? normalize_ipv6(address_out->host) : normalize_name_or_ipv4(address_out->host));
}

void bzs_member_address_show(const struct bzs_member_address *address, char text_out[BZS_ADDRESS_TEXT_SIZE]) {
    snprintf(text_out, BZS_ADDRESS_TEXT_SIZE,
             strchr(address->host, ':') != NULL ? "[%s]:%hu@%hu" : "%s:%hu@%hu", address->host,
             (uint16_t)address->port, (uint16_t)address->group_port);
}

const char *bzs_member_address_complete(const char *text, const char *own,
                                        char text_out[BZS_ADDRESS_TEXT_SIZE]) {
    struct bzs_member_address address, model;
    if (!bzs_member_address_parse(text, &address) || !bzs_member_address_parse(own, &model))
        return "an address is HOST, HOST:PORT or HOST:PORT@GROUP-PORT, with IPv6 in brackets";
    if (address.port == 0)
        address.port = model.port;
    if (address.group_port == 0)
        address.group_port = address.port + model.group_port - model.port;
    if (address.group_port < 1 || address.group_port > UINT16_MAX)
        return "its port for members would not be between 1 and 65535: write HOST:PORT@GROUP-PORT";
    bzs_member_address_show(&address, text_out);
    return NULL;
}
