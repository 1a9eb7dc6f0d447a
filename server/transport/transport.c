#include "transport/transport.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>

static bool get_address(int fd, bool peer, struct sockaddr_storage *address_out) {
    socklen_t size = sizeof(*address_out);
    struct sockaddr *address = (struct sockaddr *)address_out;
    return (peer ? getpeername(fd, address, &size) : getsockname(fd, address, &size)) == 0;
}

void bzs_stream_describe(int fd, bool peer, char *text_out, size_t size) {
    struct sockaddr_storage address = {0};
    char host[INET6_ADDRSTRLEN] = "";
    const void *any = &address;
    snprintf(text_out, size, "?:0");
    if (!get_address(fd, peer, &address))
        return;
    if (address.ss_family == AF_INET) {
        const struct sockaddr_in *ipv4 = any;
        inet_ntop(AF_INET, &ipv4->sin_addr, host, sizeof(host));
        snprintf(text_out, size, "%s:%d", host, ntohs(ipv4->sin_port));
    } else if (address.ss_family == AF_INET6) {
        const struct sockaddr_in6 *ipv6 = any;
        inet_ntop(AF_INET6, &ipv6->sin6_addr, host, sizeof(host));
        snprintf(text_out, size, "[%s]:%d", host, ntohs(ipv6->sin6_port));
    } else if (address.ss_family == AF_UNIX && get_address(fd, false, &address)) {
        /* The client of a Unix socket has no name, so both sides are shown as the server's path. */
        snprintf(text_out, size, "%s:0", ((const struct sockaddr_un *)any)->sun_path);
    }
}
