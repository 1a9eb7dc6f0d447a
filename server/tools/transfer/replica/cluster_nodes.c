#include "replica/cluster_nodes.h"

#include <stdlib.h>

#include "base/decimal.h"

/* Returns the text before the next separator, and advances past that separator. */
static struct bzs_slice split(struct bzs_slice *rest, char separator) {
    const char *end = memchr(rest->data, separator, rest->size);
    struct bzs_slice part = {rest->data, end != NULL ? (size_t)(end - rest->data) : rest->size};
    *rest = bzs_slice_from(*rest, part.size + 1);
    return part;
}

static bool has_flag(struct bzs_slice flags, const char *flag) {
    while (flags.size > 0)
        if (bzs_slice_is(split(&flags, ','), flag))
            return true;
    return false;
}

static bool parse_address(struct bzs_slice field, bool prefers_hostnames, struct bzx_address *address_out) {
    struct bzs_slice numeric = split(&field, ',');
    struct bzs_slice hostname = split(&field, ',');
    numeric = split(&numeric, '@');
    const char *colon = memrchr(numeric.data, ':', numeric.size);
    if (colon == NULL)
        return false;
    struct bzs_slice ip = {numeric.data, (size_t)(colon - numeric.data)};
    bool uses_hostname = prefers_hostnames && hostname.size > 0;
    return bzx_address_set(address_out, uses_hostname ? hostname : ip, bzs_slice_from(numeric, ip.size + 1));
}

static bool parse_slots(struct bzx_cluster_nodes *nodes, struct bzs_slice range, uint16_t node) {
    int64_t first = 0, last = 0;
    if (range.size > 0 && range.data[0] == '[') {
        nodes->is_migrating = true;
        return true;
    }
    struct bzs_slice start = split(&range, '-');
    if (!bzs_parse_integer(start, &first) || !bzs_parse_integer(range.size > 0 ? range : start, &last) ||
        first > last || last >= BZX_SLOT_COUNT)
        return false;
    for (int64_t slot = first; slot <= last; slot++)
        nodes->owners[slot] = node;
    return true;
}

static bool parse_line(struct bzx_cluster_nodes *nodes, struct bzs_slice line, bool prefers_hostnames) {
    enum { ADDRESS = 1, FLAGS = 2, FIELD_COUNT = 8 };
    struct bzs_slice fields[FIELD_COUNT];
    struct bzx_address address = {"", ""};
    for (size_t i = 0; i < FIELD_COUNT; i++)
        fields[i] = split(&line, ' ');
    if (fields[FIELD_COUNT - 1].size == 0 || nodes->servers.count == BZX_NO_NODE)
        return false;
    bool is_myself = has_flag(fields[FLAGS], "myself");
    bool has_address = parse_address(fields[ADDRESS], prefers_hostnames, &address);
    if (!has_address && !is_myself)
        return true; /* A node that has lost its address serves nothing. */
    if (is_myself && address.host[0] == '\0')
        address.port[0] = '\0'; /* A node without peers does not know its own address. */
    uint16_t node = (uint16_t)nodes->servers.count;
    if (!bzx_servers_add(&nodes->servers, &address))
        return false;
    if (is_myself)
        nodes->myself = node;
    while (line.size > 0)
        if (!parse_slots(nodes, split(&line, ' '), node))
            return false;
    return true;
}

struct bzx_cluster_nodes *bzx_cluster_nodes_parse(struct bzs_slice text, bool prefers_hostnames) {
    struct bzx_cluster_nodes *nodes = calloc(1, sizeof *nodes);
    if (nodes == NULL)
        return NULL;
    memset(nodes->owners, 0xFF, sizeof nodes->owners);
    nodes->myself = BZX_NO_NODE;
    bool is_valid = true;
    while (is_valid && text.size > 0)
        is_valid = parse_line(nodes, split(&text, '\n'), prefers_hostnames);
    if (is_valid && nodes->myself != BZX_NO_NODE)
        return nodes;
    bzx_cluster_nodes_destroy(nodes);
    return NULL;
}

void bzx_cluster_nodes_destroy(struct bzx_cluster_nodes *nodes) {
    if (nodes != NULL)
        free(nodes->servers.addresses);
    free(nodes);
}
