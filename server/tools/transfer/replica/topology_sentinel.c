#include <stdlib.h>

#include "bzt_info.h"
#include "replica/topology_internal.h"

static struct bzs_slice text_of(const struct bzt_reply *reply) {
    return reply != NULL && reply->type == BZT_BULK ? (struct bzs_slice){reply->text, reply->size}
                                                    : bzs_slice_of("");
}

static bool choose_master(struct bzx_topology *topology, const char *sentinel,
                          const struct bzt_reply *masters, const char *wanted, struct bzx_failure *failure) {
    struct bzt_error names = {""};
    for (size_t i = 0; i < masters->count; i++) {
        const char *name = text_of(bzt_reply_find(&masters->elements[i], "name")).data;
        if (wanted != NULL ? strcmp(name, wanted) == 0 : masters->count == 1) {
            topology->master_name = strdup(name);
            return topology->master_name != NULL || bzx_fail_memory(failure);
        }
        bzt_error_add(&names, "%s%s", i > 0 ? ", " : "", name);
    }
    if (masters->count == 0)
        return bzx_fail(failure, BZX_EXIT_FAILED, "the Sentinel %.200s monitors no master", sentinel);
    return bzx_fail(failure, BZX_EXIT_USAGE,
                    "the Sentinel %.200s monitors %.400s; choose one with import --from-master NAME",
                    sentinel, names.text);
}

/* Lists the Sentinels. The others are needed only if the first one fails, so a refusal to list them is
 * ignored. */
static bool list_sentinels(struct bzx_topology *topology, struct bzt_client *client) {
    struct bzx_address address = {"", ""};
    struct bzt_reply *others =
        bzx_servers_ask(client, "SENTINEL", "SENTINELS", topology->master_name, BZT_ARRAY, NULL);
    bool is_listed = bzx_servers_add(&topology->servers, &address);
    for (size_t i = 0; is_listed && others != NULL && i < others->count; i++) {
        const struct bzt_reply *other = &others->elements[i];
        if (bzx_address_set(&address, text_of(bzt_reply_find(other, "ip")),
                            text_of(bzt_reply_find(other, "port"))))
            is_listed = bzx_servers_add(&topology->servers, &address);
    }
    bzt_reply_destroy(others);
    return is_listed;
}

bool bzx_sentinel_discover(struct bzx_topology *topology, struct bzt_client *client, const char *master_name,
                           struct bzx_failure *failure) {
    struct bzt_error error = {""};
    struct bzt_reply *masters = bzx_servers_ask(client, "SENTINEL", "MASTERS", NULL, BZT_ARRAY, &error);
    if (masters == NULL)
        return bzx_fail_request(failure, error.text);
    bool is_chosen = choose_master(topology, bzt_client_name(client), masters, master_name, failure);
    bzt_reply_destroy(masters);
    return is_chosen && (list_sentinels(topology, client) || bzx_fail_memory(failure));
}

static bool ask_address(const struct bzx_topology *topology, struct bzt_client *sentinel,
                        struct bzx_address *address_out, struct bzt_error *error) {
    struct bzt_reply *reply = bzx_servers_ask(sentinel, "SENTINEL", "GET-MASTER-ADDR-BY-NAME",
                                              topology->master_name, BZT_ARRAY, error);
    if (reply == NULL)
        return false;
    bool is_address = reply->count == 2 && bzx_address_set(address_out, text_of(&reply->elements[0]),
                                                           text_of(&reply->elements[1]));
    bzt_reply_destroy(reply);
    return is_address ||
           bzt_error_set(error, "%s names no address for the master", bzt_client_name(sentinel));
}

/* Returns true if the server confirms that it is a master. A Sentinel's reply may be out of date. */
static bool is_master(struct bzt_client *client, struct bzt_error *error) {
    char role[16];
    struct bzt_reply *info = bzx_servers_ask(client, "INFO", "replication", NULL, BZT_BULK, error);
    if (info == NULL)
        return false;
    bzt_info_text(info->text, "role", role, sizeof role);
    bzt_reply_destroy(info);
    return strcmp(role, "master") == 0 ||
           bzt_error_set(error, "%s is not a master; wait for the failover to end", bzt_client_name(client));
}

struct bzt_client *bzx_sentinel_connect(const struct bzx_topology *topology,
                                        const struct bzx_address *sentinel, int interrupt_fd,
                                        struct bzt_error *error) {
    struct bzx_address address;
    struct bzt_client *client = bzx_address_connect(sentinel, &topology->sentinel_login, interrupt_fd, error);
    bool is_named = client != NULL && ask_address(topology, client, &address, error);
    bzt_client_close(client);
    client = is_named ? bzx_address_connect(&address, &topology->login, interrupt_fd, error) : NULL;
    if (client == NULL || is_master(client, error))
        return client;
    bzt_client_close(client);
    return NULL;
}
