#include "bzt_place.h"

#include <stdio.h>
#include <string.h>

void bzt_place_init(struct bzt_place *place, const char *address) {
    snprintf(place->address, sizeof place->address, "%s", address);
    memcpy(place->endpoint, place->address, sizeof place->endpoint);
    memcpy(place->direct, place->address, sizeof place->direct);
}

bool bzt_place_read(const char *text, const struct bzt_endpoint *source, struct bzt_place *place_out) {
    _Static_assert(BZT_ENDPOINT_NAME_SIZE == 300, "the widths below");
    if (sscanf(text, "address=%299[^,\r\n],endpoint=%299[^,\r\n],direct=%299[^,\r\n]", place_out->address,
               place_out->endpoint, place_out->direct) != 3)
        return false;
    if (place_out->endpoint[0] == ':') {
        char port[sizeof ":65535"];
        snprintf(port, sizeof port, "%.6s", place_out->endpoint);
        snprintf(place_out->endpoint, sizeof place_out->endpoint,
                 strchr(source->host, ':') != NULL ? "[%s]%s" : "%s%s", source->host, port);
    }
    return true;
}
