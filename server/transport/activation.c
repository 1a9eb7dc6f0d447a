#include "transport/activation.h"

#include <fcntl.h>
#include <limits.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "transport/transport.h"

/** The address of a socket. The storage is larger than a path, so a path is always terminated. */
union address {
    struct sockaddr_storage storage;
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
    struct sockaddr_un local;
};

/** Returns the value of an environment variable, or 0 unless it is a positive decimal number. */
static int read_number(const char *name) {
    const char *text = getenv(name);
    char *end = NULL;
    const long number = text != NULL ? strtol(text, &end, 10) : 0;
    return number > 0 && number < INT_MAX && *end == '\0' ? (int)number : 0;
}

int bzs_activation_count(void) {
    return read_number("LISTEN_PID") == getpid() ? read_number("LISTEN_FDS") : 0;
}

/** Returns the address that a socket is bound to. Its family is AF_UNSPEC for any other descriptor. */
static union address address_of(int fd) {
    union address address;
    socklen_t size = sizeof(address);
    memset(&address, 0, sizeof(address));
    (void)getsockname(fd, &address.any, &size);
    return address;
}

static bool is_same_file(const char *one, const char *other) {
    struct stat first, second;
    return stat(one, &first) == 0 && stat(other, &second) == 0 && first.st_dev == second.st_dev &&
           first.st_ino == second.st_ino;
}

bool bzs_activation_is_bound_to(int fd, const struct sockaddr *address) {
    const union address own = address_of(fd);
    const struct sockaddr_in *v4 = (const void *)address;
    const struct sockaddr_in6 *v6 = (const void *)address;
    const struct sockaddr_un *local = (const void *)address;
    if (own.any.sa_family != address->sa_family)
        return false;
    if (address->sa_family == AF_INET)
        return own.v4.sin_port == v4->sin_port && own.v4.sin_addr.s_addr == v4->sin_addr.s_addr;
    if (address->sa_family == AF_INET6)
        return own.v6.sin6_port == v6->sin6_port && own.v6.sin6_scope_id == v6->sin6_scope_id &&
               memcmp(&own.v6.sin6_addr, &v6->sin6_addr, sizeof(v6->sin6_addr)) == 0;
    return is_same_file(own.local.sun_path, local->sun_path);
}

static bool has_option(int fd, int level, int option, int wanted) {
    int value;
    socklen_t size = sizeof(value);
    return getsockopt(fd, level, option, &value, &size) == 0 && value == wanted;
}

/** A client needs write permission to connect, so the other permissions do not matter. */
static bool is_too_permissive(const struct bzs_config *config) {
    const mode_t forbidden = (S_IWGRP | S_IWOTH) & ~(mode_t)config->unixsocket_mode;
    struct stat status;
    return config->unixsocket == NULL || stat(config->unixsocket, &status) != 0 ||
           (status.st_mode & forbidden) != 0;
}

/** Returns why the server must not use a listening socket, or NULL. */
static const char *find_conflict(int fd, bool is_wanted, const struct bzs_config *config) {
    const sa_family_t family = address_of(fd).any.sa_family;
    if (!is_wanted)
        return "matches no setting; each ListenStream= of the socket unit must be 'unixsocket', or an "
               "address of 'bind' with 'port', 'tls-port' or 'sentinel-port'";
    if (family == AF_INET6 && !has_option(fd, IPPROTO_IPV6, IPV6_V6ONLY, 1))
        return "also accepts IPv4 connections; set BindIPv6Only=ipv6-only in the socket unit";
    if (family == AF_UNIX && is_too_permissive(config))
        return "admits more users than 'unixsocketperm'; set SocketMode= in the socket unit to that mode";
    return NULL;
}

bool bzs_activation_prepare(int fd, bool is_wanted, const struct bzs_config *config,
                            const struct bzs_messages *messages) {
    if (!has_option(fd, SOL_SOCKET, SO_TYPE, SOCK_STREAM) || !has_option(fd, SOL_SOCKET, SO_ACCEPTCONN, 1) ||
        fcntl(fd, F_SETFL, O_NONBLOCK) != 0 || fcntl(fd, F_SETFD, FD_CLOEXEC) != 0) {
        bzs_say(messages, BZS_WARNING,
                "the inherited descriptor %d is not a listening stream socket; use only ListenStream= and "
                "Accept=no in the socket unit",
                fd);
        return false;
    }
    const char *conflict = find_conflict(fd, is_wanted, config);
    if (conflict != NULL) {
        char name[sizeof(union address)];
        bzs_stream_describe(fd, false, name, sizeof(name));
        bzs_say(messages, BZS_WARNING, "the inherited socket %s %s", name, conflict);
    }
    return conflict == NULL;
}
