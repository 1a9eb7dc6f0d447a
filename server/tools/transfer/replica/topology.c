#include <blitzdb/keyspace.h>
#include <blitzdb/rdb.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>

#include "bzt_info.h"
#include "bzt_interrupt.h"
#include "replica/topology_internal.h"

enum {
    DEFAULT_TIMEOUT_MS = 60000, /* the default repl-timeout of Redis */
    QUERY_TIMEOUT_MS = 10000,
};

static const struct bzx_address given = {"", ""};

enum bzx_topology_kind bzx_topology_kind_of(const char *info) {
    char mode[16], version[16];
    bzt_info_text(info, "blitzdb_version", version, sizeof version);
    if (version[0] != '\0')
        return BZX_TOPOLOGY_SINGLE;
    bzt_info_text(info, "redis_mode", mode, sizeof mode);
    if (mode[0] == '\0')
        bzt_info_text(info, "server_mode", mode, sizeof mode);
    return strcmp(mode, "sentinel") == 0  ? BZX_TOPOLOGY_SENTINEL
           : strcmp(mode, "cluster") == 0 ? BZX_TOPOLOGY_CLUSTER
                                          : BZX_TOPOLOGY_SINGLE;
}

bool bzx_topology_is_cut_off(const char *info) {
    char link_status[8];
    bzt_info_text(info, "master_link_status", link_status, sizeof link_status);
    return strcmp(link_status, "down") == 0 && strstr(info, "\nblitzdb_version:") == NULL;
}

static bool ask_kind(struct bzx_topology *topology, struct bzt_client *client, struct bzt_error *error) {
    struct bzt_reply *info = bzx_servers_ask(client, "INFO", "server", NULL, BZT_BULK, error);
    if (info == NULL)
        return false;
    topology->kind = bzx_topology_kind_of(info->text);
    topology->is_blitzdb = strstr(info->text, "\nblitzdb_version:") != NULL;
    bzt_reply_destroy(info);
    return true;
}

/* Connects to the given address and learns what kind of server it is. */
static struct bzt_client *visit(struct bzx_topology *topology, const struct bzt_endpoint *login,
                                struct bzt_error *error) {
    struct bzt_client *client = bzx_address_connect(&given, login, bzt_interrupt_fd(), error);
    if (client == NULL || ask_kind(topology, client, error))
        return client;
    if (strstr(error->text, "NOAUTH") != NULL)
        (void)bzt_error_set(error,
                            "%s refuses INFO; give the password with %s: NOAUTH Authentication required.",
                            bzt_client_name(client), login->password_options);
    bzt_client_close(client);
    return NULL;
}

/* Returns NULL unless the given address is a Sentinel that accepts the login for Sentinels. */
static struct bzt_client *try_sentinel(struct bzx_topology *topology) {
    struct bzt_error ignored = {""};
    struct bzt_client *client = visit(topology, &topology->sentinel_login, &ignored);
    if (client != NULL && topology->kind == BZX_TOPOLOGY_SENTINEL)
        return client;
    bzt_client_close(client);
    return NULL;
}

/*
 * Connects and logs in to the given server. The URL holds the login for the masters. A Sentinel may need the
 * same login, a different one, or none. The Sentinel login from the environment is tried first, if it is set,
 * and then the login of the URL. If that is refused, a last attempt is made without a login.
 */
static struct bzt_client *log_in(struct bzx_topology *topology, struct bzt_error *error) {
    struct bzt_endpoint *own = &topology->sentinel_login;
    *own = topology->login;
    own->user = getenv("BLITZDBCLI_FROM_SENTINEL_USER");
    own->password = getenv("BLITZDBCLI_FROM_SENTINEL_AUTH");
    own->password_options = "BLITZDBCLI_FROM_SENTINEL_AUTH";
    struct bzt_client *client = own->password != NULL ? try_sentinel(topology) : NULL;
    if (client != NULL)
        return client;
    client = visit(topology, &topology->login, error);
    if (client != NULL) {
        *own = topology->login;
        return client;
    }
    if (strstr(error->text, " refuses the login") == NULL)
        return NULL;
    bzt_error_add(error, " (a Sentinel's own password goes into %s)", own->password_options);
    own->user = own->password = NULL;
    return try_sentinel(topology);
}

static bool has_fired(int interrupt_fd) {
    return interrupt_fd >= 0 && bzt_socket_wait(interrupt_fd, POLLIN, -1, 0) == BZT_WAIT_READY;
}

/*
 * Asks each known server for the master until a connection succeeds. If none does, the first error is
 * reported.
 */
static struct bzt_client *find_master(const struct bzx_topology *topology, size_t shard, int interrupt_fd,
                                      bool *is_changed_out, struct bzt_error *error) {
    if (topology->kind == BZX_TOPOLOGY_SINGLE)
        return bzx_address_connect(&given, &topology->login, interrupt_fd, error);
    size_t first = atomic_load(&topology->shards[shard].preferred_server);
    for (size_t i = 0; i < topology->servers.count && !*is_changed_out; i++) {
        size_t index = (first + i) % topology->servers.count;
        const struct bzx_address *server = &topology->servers.addresses[index];
        struct bzt_error later = {""}, *reason = i == 0 ? error : &later;
        struct bzt_client *client =
            topology->kind == BZX_TOPOLOGY_SENTINEL
                ? bzx_sentinel_connect(topology, server, interrupt_fd, reason)
                : bzx_cluster_connect(topology, shard, server, interrupt_fd, is_changed_out, reason);
        if (*is_changed_out)
            atomic_store(&topology->shards[shard].has_changed, true);
        if (client != NULL)
            atomic_store(&topology->shards[shard].preferred_server, index);
        if (client != NULL || has_fired(interrupt_fd))
            return client;
    }
    return NULL;
}

struct bzt_client *bzx_topology_connect(const struct bzx_topology *topology, size_t shard, int interrupt_fd,
                                        struct bzt_error *error) {
    bool is_changed = false;
    return find_master(topology, shard, interrupt_fd, &is_changed, error);
}

/* Confirms that every master can be reached, and records its name and its kind. */
static bool check_masters(struct bzx_topology *topology, struct bzx_failure *failure) {
    for (size_t shard = 0; shard < topology->count; shard++) {
        struct bzt_error error = {""};
        bool is_changed = false;
        struct bzt_client *client = find_master(topology, shard, bzt_interrupt_fd(), &is_changed, &error);
        if (client == NULL)
            return bzt_interrupted() ? bzx_fail_stopped(failure)
                                     : bzx_fail(failure, BZX_EXIT_FAILED, "%s%s", error.text,
                                                is_changed ? "; wait until the resharding has ended" : "");
        (void)snprintf(topology->shards[shard].name, BZT_ENDPOINT_NAME_SIZE, "%s", bzt_client_name(client));
        struct bzt_reply *info = bzx_servers_ask(client, "INFO", "server", NULL, BZT_BULK, &error);
        topology->is_blitzdb = info != NULL && strstr(info->text, "\nblitzdb_version:") != NULL;
        bzt_reply_destroy(info);
        bzt_client_close(client);
    }
    return true;
}

static bool explore(struct bzx_topology *topology, struct bzt_client *client, const char *master_name,
                    struct bzx_failure *failure) {
    if (master_name != NULL && topology->kind != BZX_TOPOLOGY_SENTINEL)
        return bzx_fail(failure, BZX_EXIT_USAGE, "--from-master needs a Sentinel, and %.200s is not one",
                        bzt_client_name(client));
    if (topology->kind == BZX_TOPOLOGY_CLUSTER)
        return bzx_cluster_discover(topology, client, failure);
    topology->shards = calloc(1, sizeof *topology->shards);
    if (topology->shards == NULL)
        return bzx_fail_memory(failure);
    topology->count = 1;
    (void)snprintf(topology->shards[0].name, BZT_ENDPOINT_NAME_SIZE, "%s", bzt_client_name(client));
    return topology->kind == BZX_TOPOLOGY_SINGLE ||
           bzx_sentinel_discover(topology, client, master_name, failure);
}

static bool discover(struct bzx_topology *topology, struct bzt_endpoint *endpoint, const char *master_name,
                     struct bzx_failure *failure) {
    struct bzt_error error = {""};
    if (!bzt_endpoint_prepare(endpoint, &error))
        return bzx_fail_request(failure, error.text);
    topology->timeout_ms = endpoint->read_timeout_ms > 0 ? endpoint->read_timeout_ms : DEFAULT_TIMEOUT_MS;
    topology->login = *endpoint;
    topology->login.protocol = 2;
    topology->login.database = 0;
    topology->login.read_timeout_ms =
        endpoint->read_timeout_ms > QUERY_TIMEOUT_MS ? endpoint->read_timeout_ms : QUERY_TIMEOUT_MS;
    struct bzt_client *client = log_in(topology, &error);
    if (client == NULL)
        return bzx_fail_request(failure, error.text);
    bool is_explored = explore(topology, client, master_name, failure);
    bzt_client_close(client);
    return is_explored && (topology->kind == BZX_TOPOLOGY_SINGLE || check_masters(topology, failure));
}

struct bzx_topology *bzx_topology_discover(struct bzt_endpoint *endpoint, const char *master_name,
                                           struct bzx_failure *failure) {
    struct bzx_topology *topology = calloc(1, sizeof *topology);
    if (topology == NULL) {
        (void)bzx_fail_memory(failure);
        return NULL;
    }
    if (discover(topology, endpoint, master_name, failure))
        return topology;
    bzx_topology_destroy(topology);
    return NULL;
}

void bzx_topology_destroy(struct bzx_topology *topology) {
    if (topology == NULL)
        return;
    free(topology->servers.addresses);
    free(topology->master_name);
    free(topology->shards);
    free(topology);
}

void bzx_topology_leave(struct bzx_topology *topology, struct bzt_endpoint *endpoint) {
    struct bzt_error ignored = {""};
    struct bzt_client *client = NULL;
    char name[BZT_ENDPOINT_NAME_SIZE] = "";
    for (size_t i = 0; topology->servers.count > 0 && client == NULL && i <= topology->servers.count; i++) {
        const struct bzx_address *address = i > 0 ? &topology->servers.addresses[i - 1] : &given;
        client = bzx_address_connect(address, &topology->sentinel_login, bzt_interrupt_fd(), &ignored);
        if (client != NULL && i > 0)
            (void)snprintf(name, sizeof name, "%s", bzt_client_name(client));
    }
    bzt_client_close(client);
    bzx_topology_destroy(topology);
    if (name[0] != '\0')
        (void)bzt_endpoint_turn_to(endpoint, name, &ignored);
}

bool bzx_topology_is_blitzdb(const struct bzx_topology *topology) {
    return topology->is_blitzdb;
}

enum bzx_topology_kind bzx_topology_kind(const struct bzx_topology *topology) {
    return topology->kind;
}

size_t bzx_topology_count(const struct bzx_topology *topology) {
    return topology->count;
}

const char *bzx_topology_name(const struct bzx_topology *topology, size_t shard) {
    return topology->shards[shard].name;
}

size_t bzx_topology_shard_of(const struct bzx_topology *topology, const void *key, size_t size) {
    return topology->count > 1 ? topology->shard_of_slot[blitzdb_slot_of(key, size)] : 0;
}

uint64_t bzx_topology_hash(const struct bzx_topology *topology) {
    return blitzdb_rdb_crc(topology->count, topology->shard_of_slot, sizeof topology->shard_of_slot);
}

unsigned bzx_topology_timeout_ms(const struct bzx_topology *topology) {
    return topology->timeout_ms;
}

bool bzx_topology_can_be_followed(const struct bzx_topology *topology, struct bzx_failure *failure) {
    return !topology->is_blitzdb ||
           bzx_fail(
               failure, BZX_EXIT_FAILED,
               "%.200s is BlitzDB, which does not serve the PSYNC that --follow needs; stop the writers and "
               "import without --follow, or use dump and restore",
               topology->shards[0].name);
}

bool bzx_topology_fail_changed(const char *master, struct bzx_failure *failure) {
    return bzx_fail(
        failure, BZX_EXIT_FAILED,
        "the cluster has migrated slots of %.200s meanwhile, so the copy may lack keys; start over "
        "when the resharding has ended",
        master);
}

bool bzx_topology_has_changed(const struct bzx_topology *topology) {
    for (size_t shard = 0; shard < topology->count; shard++)
        if (atomic_load(&topology->shards[shard].has_changed))
            return true;
    return false;
}

enum bzx_topology_state bzx_topology_check(const struct bzx_topology *topology, struct bzx_failure *failure) {
    struct bzt_error error = {""};
    enum bzx_topology_state state = BZX_TOPOLOGY_SAME;
    for (size_t shard = 0; topology->kind == BZX_TOPOLOGY_CLUSTER && shard < topology->count; shard++) {
        bool is_changed = false;
        struct bzt_error reason = {""};
        struct bzt_client *client = find_master(topology, shard, -1, &is_changed, &reason);
        if (is_changed) {
            (void)bzx_topology_fail_changed(topology->shards[shard].name, failure);
            return BZX_TOPOLOGY_CHANGED;
        }
        if (client == NULL) {
            state = BZX_TOPOLOGY_UNKNOWN;
            error = reason;
        }
        bzt_client_close(client);
    }
    if (state == BZX_TOPOLOGY_UNKNOWN)
        (void)bzx_fail(failure, BZX_EXIT_FAILED, "cannot confirm that no slots have moved: %s", error.text);
    return state;
}
