#include "bzt_nodes.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bzt_info.h"

bool bzt_address_is(const char *address, const char *other) {
    for (;; address++, other++) {
        address += strspn(address, "[]");
        other += strspn(other, "[]");
        if (tolower((unsigned char)*address) != tolower((unsigned char)*other))
            return false;
        if (*address == '\0')
            return true;
    }
}

bool bzt_nodes_next(const char **rest, struct bzt_node *node_out) {
    _Static_assert(sizeof node_out->address == 300 && sizeof node_out->leader_id == 48, "the widths below");
    char flags[48];
    int size = 0;
    if (sscanf(*rest, "%47s %299[^@ ]%*[^ ] %47s %47s %*s %*s %*s %*s%n", node_out->id, node_out->address,
               flags, node_out->leader_id, &size) != 4 ||
        size == 0)
        return false;
    node_out->is_leader = strstr(flags, "master") != NULL;
    node_out->is_myself = strstr(flags, "myself") != NULL;
    node_out->has_failed = strstr(flags, "fail") != NULL;
    if (node_out->is_leader)
        memcpy(node_out->leader_id, node_out->id, sizeof node_out->id);
    node_out->slots = *rest + size;
    *rest = node_out->slots + strcspn(node_out->slots, "\n");
    return true;
}

bool bzt_nodes_find(const char *nodes, const char *name, struct bzt_node *node_out) {
    while (bzt_nodes_next(&nodes, node_out))
        if (strcmp(node_out->id, name) == 0 || bzt_address_is(node_out->address, name))
            return true;
    return false;
}

bool bzt_nodes_next_range(const char **ranges, uint64_t *first_out, uint64_t *last_out) {
    char *end;
    if ((*ranges)[0] != ' ' || !isdigit((unsigned char)(*ranges)[1]))
        return false;
    *first_out = strtoull(*ranges, &end, 10);
    *last_out = *end == '-' ? strtoull(end + 1, &end, 10) : *first_out;
    *ranges = end;
    return true;
}

static bool has_slot(const char *ranges, uint64_t slot, uint64_t *last_out) {
    for (uint64_t first; bzt_nodes_next_range(&ranges, &first, last_out);)
        if (slot >= first && slot <= *last_out)
            return true;
    return false;
}

bool bzt_nodes_owner(const char *nodes, uint64_t slot, struct bzt_node *node_out, uint64_t *last_out) {
    while (bzt_nodes_next(&nodes, node_out))
        if (has_slot(node_out->slots, slot, last_out))
            return true;
    return false;
}

bool bzt_nodes_find_addresses(const char *reply, const struct bzt_endpoint *source, const char *name,
                              struct bzt_node_addresses *node_out) {
    unsigned endpoints = 0;
    struct bzt_node_addresses node;
    for (struct bzt_info_line line; bzt_info_next(&reply, &line);) {
        snprintf(node.id, sizeof node.id, "%.*s", (int)line.name_size, line.name);
        if (!bzt_addresses_read(line.value, source, &node.addresses))
            continue;
        if (strcmp(node.id, name) == 0 || bzt_address_is(node.addresses.address, name)) {
            *node_out = node;
            return true;
        }
        if (bzt_address_is(node.addresses.endpoint, name) || bzt_address_is(node.addresses.direct, name)) {
            *node_out = node;
            endpoints++;
        }
    }
    return endpoints == 1;
}
