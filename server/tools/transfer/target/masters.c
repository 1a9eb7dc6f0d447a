#include "target/masters.h"

#include "bzt_interrupt.h"

bool bzx_masters_open(struct bzx_masters *masters, struct bzt_endpoint *endpoint, const char *master_name,
                      struct bzx_failure *failure) {
    *masters = (struct bzx_masters){.topology = bzx_topology_discover(endpoint, master_name, failure)};
    if (masters->topology == NULL)
        return false;
    if (bzx_topology_kind(masters->topology) != BZX_TOPOLOGY_SINGLE)
        return true;
    bzx_topology_destroy(masters->topology);
    *masters = (struct bzx_masters){.deployment = bzx_deployment_open(endpoint, failure)};
    return masters->deployment != NULL;
}

void bzx_masters_close(struct bzx_masters *masters) {
    if (masters->topology != NULL)
        bzx_topology_destroy(masters->topology);
    bzx_deployment_close(masters->deployment);
    *masters = (struct bzx_masters){NULL, NULL};
}

size_t bzx_masters_count(const struct bzx_masters *masters) {
    return masters->topology != NULL ? bzx_topology_count(masters->topology)
                                     : bzx_deployment_count(masters->deployment);
}

size_t bzx_masters_find(const struct bzx_masters *masters, const void *key, size_t key_size) {
    return masters->topology != NULL ? bzx_topology_shard_of(masters->topology, key, key_size)
                                     : bzx_deployment_group_of(masters->deployment, key, key_size);
}

bool bzx_masters_can_fail_over(const struct bzx_masters *masters) {
    return masters->topology != NULL || bzx_deployment_is_replicated(masters->deployment);
}

struct bzt_client *bzx_masters_connect(struct bzx_masters *masters, size_t number,
                                       struct bzx_failure *failure) {
    struct bzt_error error = {""};
    if (masters->topology == NULL)
        return bzx_deployment_connect(masters->deployment, (unsigned)number, failure);
    struct bzt_client *client = bzx_topology_connect(masters->topology, number, bzt_interrupt_fd(), &error);
    if (client == NULL)
        (void)bzx_fail_request(failure, error.text);
    return client;
}
