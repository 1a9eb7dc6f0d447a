/* Any text is read as a reply to CLUSTER NODES or is refused, and every index in the result names a node. */
#include <stdlib.h>

#include "replica/cluster_nodes.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct bzx_cluster_nodes *nodes =
        bzx_cluster_nodes_parse((struct bzs_slice){(const char *)data, size}, size % 2 == 0);
    for (unsigned slot = 0; nodes != NULL && slot < BZX_SLOT_COUNT; slot++)
        if (nodes->myself >= nodes->servers.count ||
            (nodes->owners[slot] != BZX_NO_NODE && nodes->owners[slot] >= nodes->servers.count))
            abort();
    bzx_cluster_nodes_destroy(nodes);
    return 0;
}
