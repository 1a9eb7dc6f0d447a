#include "session/address.h"

#include <arpa/inet.h>
#include <string.h>

/** Parses the IP address and returns its size: 4, 16, or 0 if there is none. */
static size_t parse(const char *address, unsigned char bytes_out[16]) {
    char host[INET6_ADDRSTRLEN] = "";
    const char *end = strrchr(address, ':');
    bool is_v6 = address[0] == '[';
    size_t size = end != NULL ? (size_t)(end - address) : 0;
    if (is_v6 && size > 2) { /* Skips the brackets. */
        address++;
        size -= 2;
    }
    if (size == 0 || size >= sizeof(host))
        return 0;
    memcpy(host, address, size);
    if (inet_pton(is_v6 ? AF_INET6 : AF_INET, host, bytes_out) != 1)
        return 0;
    return is_v6 ? 16 : 4;
}

/** No TCP peer has port 0. The address "?:0" is not a path; it means that the peer is unknown. */
bool bzs_address_is_path(const char *address) {
    size_t size = strlen(address);
    return size > 3 && strcmp(address + size - 2, ":0") == 0;
}

bool bzs_address_is_local(const char *address) {
    static const unsigned char loopback[16] = {[15] = 1};
    unsigned char bytes[16];
    if (bzs_address_is_path(address))
        return true;
    size_t size = parse(address, bytes);
    return size == 4 ? bytes[0] == 127 : size == 16 && memcmp(bytes, loopback, size) == 0;
}

void bzs_address_key(const char *address, unsigned char key_out[16]) {
    enum { NETWORK_SIZE = 8 };
    unsigned char bytes[16];
    size_t size = bzs_address_is_path(address) ? 0 : parse(address, bytes);
    memset(key_out, 0, 16);
    if (size == 4)
        memcpy(key_out + 16 - size, bytes, size);
    else if (size == 16)
        memcpy(key_out, bytes, NETWORK_SIZE);
}
