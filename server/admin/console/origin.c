#include "admin/console/origin.h"

#include <arpa/inet.h>
#include <string.h>

static bool is_port_or_nothing(const char *text) {
    return text[0] == '\0' || (text[0] == ':' && text[1 + strspn(text + 1, "0123456789")] == '\0');
}

bool bzs_origin_trusts_host(const char *host) {
    char name[INET6_ADDRSTRLEN] = "";
    struct in6_addr address;
    if (host == NULL)
        return false;
    bool is_v6 = host[0] == '[';
    const char *begin = is_v6 ? host + 1 : host;
    size_t size = strcspn(begin, is_v6 ? "]" : ":");
    const char *end = begin + size;
    if (size >= sizeof(name))
        return false;
    memcpy(name, begin, size);
    if (is_v6)
        return *end == ']' && is_port_or_nothing(end + 1) && inet_pton(AF_INET6, name, &address) == 1;
    return is_port_or_nothing(end) &&
           (strcmp(name, "localhost") == 0 || inet_pton(AF_INET, name, &address) == 1);
}

bool bzs_origin_is_own(const char *origin, const char *host) {
    static const char scheme[] = "http://";
    size_t size = sizeof(scheme) - 1;
    return origin != NULL && strncmp(origin, scheme, size) == 0 && strcmp(origin + size, host) == 0;
}
