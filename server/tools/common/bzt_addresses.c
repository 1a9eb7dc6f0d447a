#include "bzt_addresses.h"

#include <stdio.h>
#include <string.h>

void bzt_addresses_init(struct bzt_addresses *addresses, const char *address) {
    snprintf(addresses->address, sizeof addresses->address, "%s", address);
    memcpy(addresses->endpoint, addresses->address, sizeof addresses->endpoint);
    memcpy(addresses->direct, addresses->address, sizeof addresses->direct);
}

bool bzt_addresses_read(const char *text, const struct bzt_endpoint *source,
                        struct bzt_addresses *addresses_out) {
    _Static_assert(BZT_ENDPOINT_NAME_SIZE == 300, "the widths below");
    if (sscanf(text, "address=%299[^,\r\n],endpoint=%299[^,\r\n],direct=%299[^,\r\n]", addresses_out->address,
               addresses_out->endpoint, addresses_out->direct) != 3)
        return false;
    if (addresses_out->endpoint[0] == ':') {
        char port[sizeof ":65535"];
        snprintf(port, sizeof port, "%.6s", addresses_out->endpoint);
        snprintf(addresses_out->endpoint, sizeof addresses_out->endpoint,
                 strchr(source->host, ':') != NULL ? "[%s]%s" : "%s%s", source->host, port);
    }
    return true;
}
