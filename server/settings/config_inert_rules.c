/**
 * @file
 * @brief Checks the Redis settings that this server accepts but ignores. A value is refused if ignoring it
 * could lose data, widen access or misdirect clients.
 *
 * Whether a value is harmless depends on other settings. For example, a server outside a Raft group redirects
 * no client, so the address that it should announce does not matter. The rules therefore run after all
 * sources have been read. Every rule accepts the default.
 */
#include <string.h>
#include <sys/socket.h>

#include "settings/config_inert.h"
#include "settings/config_place.h"
#include "settings/endpoint.h"

/** The configuration being checked. For a member of a Raft group, it also holds the address and endpoint. */
struct context {
    const struct bzs_config *config;
    bool is_member;
    struct bzs_member_address own;
    struct bzs_endpoint endpoint;
};

/** Returns NULL if ignoring the value is harmless. Otherwise it returns the reason and the fix. */
typedef const char *rule_function(const struct context *context, const char *value);

static bool is_number(const char *value, int64_t expected) {
    int64_t number;
    return bzs_config_parse_number(value, &number) && number == expected;
}

/* ---- Data ---- */

static const char *check_min_replicas(const struct context *context, const char *value) {
    const struct bzs_config *config = context->config;
    const char *lag = bzs_config_inert_value(config, "min-replicas-max-lag");
    int64_t wanted;
    if (lag == NULL)
        lag = bzs_config_inert_value(config, "min-slaves-max-lag");
    if (lag != NULL && is_number(lag, 0)) /* In Redis, a lag of 0 turns the requirement off. */
        return NULL;
    if (!context->is_member)
        return "this server has no replicas and would acknowledge writes all the same; leave it out, or set "
               "up a "
               "'group', which acknowledges a write once a majority has it";
    /* With `group-join` the size of the group is unknown, but it has at least two members. */
    unsigned members = config->group.members != NULL ? config->group.contact_count : 2;
    if (bzs_config_parse_number(value, &wanted) && wanted <= members / 2)
        return NULL;
    return "a write is acknowledged once a majority has it, which may be fewer replicas; leave it out, or "
           "name "
           "more members in 'group'";
}

static const char *check_truncated_log(const struct context *context, const char *value) {
    (void)value;
    return context->config->appendonly
               ? "an incomplete last record of the log is always cut off at the start; leave "
                 "it out, and run blitzdb-check first to see whether there is one"
               : NULL;
}

static const char *check_import_mode(const struct context *context, const char *value) {
    (void)context;
    (void)value;
    return "keys would still expire and be evicted during the import; leave it out, and use 'blitzdb-cli "
           "import'";
}

/* ---- Access ---- */

static const char *check_socket_mark(const struct context *context, const char *value) {
    (void)context;
    (void)value;
    return "packets are not marked, so firewall rules for the mark would not apply; leave it out, and match "
           "the "
           "port or the user in those rules";
}

static const char *check_bus_listener(const struct context *context, const char *value) {
    return !context->is_member || is_number(value, context->config->group.port)
               ? NULL
               : "this server listens for the other members on another port; use 'group-port' instead";
}

/* ---- Where clients are sent ---- */

static const char use_announce[] =
    "clients are sent to another endpoint; leave it out, and set 'cluster-announce-ip', "
    "'cluster-announce-port' or 'cluster-announce-tls-port'";

static const char *check_ip(const struct context *context, const char *value) {
    struct bzs_member_address address;
    char bracketed[BZS_ADDRESS_TEXT_SIZE];
    if (!context->is_member || context->config->announce.endpoint_type == BZS_ENDPOINT_HOSTNAME)
        return NULL;
    snprintf(bracketed, sizeof(bracketed), bzs_host_family(value) == AF_INET6 ? "[%s]" : "%s", value);
    return bzs_member_address_parse(bracketed, &address) && strcmp(address.host, context->endpoint.ip) == 0
               ? NULL
               : use_announce;
}

/**
 * Checks a value against the plain or TLS port that this member announces to clients. `announced` is 0 if
 * that port is not open.
 */
static const char *check_client_port(const struct context *context, const char *value, int announced) {
    return !context->is_member || is_number(value, announced != 0 ? announced : context->endpoint.port)
               ? NULL
               : use_announce;
}

static const char *check_plain_port(const struct context *context, const char *value) {
    if (is_number(value, context->endpoint.tls_port)) /* Redis 6 uses this setting for its TLS port too. */
        return NULL;
    return check_client_port(context, value, context->endpoint.plain_port);
}

static const char *check_tls_port(const struct context *context, const char *value) {
    return check_client_port(context, value, context->endpoint.tls_port);
}

static const char *check_bus_port(const struct context *context, const char *value) {
    return !context->is_member || is_number(value, context->own.group_port)
               ? NULL
               : "members are sent to 'group-address', which is different; leave it out, and write "
                 "'group-address HOST:PORT@GROUP-PORT' with the host and the ports that they should use";
}

static const char *check_no_failover(const struct context *context, const char *value) {
    (void)value;
    return context->is_member
               ? "any member can be elected leader and would then receive the clients; leave it out, "
                 "and use 'group-replica yes' for a server that must never lead"
               : NULL;
}

static const char *check_priority(const struct context *context, const char *value) {
    return is_number(value, 0) ? check_no_failover(context, value) : NULL;
}

/* ---- All rules ---- */

static const struct {
    const char *name;
    rule_function *check;
} rules[] = {
    {"aof-load-truncated", check_truncated_log},
    {"cluster-announce-bus-port", check_bus_port},
    {"cluster-announce-client-ipv4", check_ip},
    {"cluster-announce-client-ipv6", check_ip},
    {"cluster-announce-client-port", check_plain_port},
    {"cluster-announce-client-tls-port", check_tls_port},
    {"cluster-port", check_bus_listener},
    {"cluster-replica-no-failover", check_no_failover},
    {"cluster-slave-no-failover", check_no_failover},
    {"import-mode", check_import_mode},
    {"min-replicas-to-write", check_min_replicas},
    {"min-slaves-to-write", check_min_replicas},
    {"replica-announce-ip", check_ip},
    {"replica-announce-port", check_plain_port},
    {"replica-priority", check_priority},
    {"slave-announce-ip", check_ip},
    {"slave-announce-port", check_plain_port},
    {"slave-priority", check_priority},
    {"socket-mark-id", check_socket_mark},
};

bool bzs_config_check_inert(struct bzs_config *config, const struct bzs_config *source,
                            const struct bzs_config_place *otherwise) {
    struct context context = {config, .is_member = config->group.address != NULL};
    if (context.is_member) {
        struct bzs_announced announced;
        (void)bzs_member_address_parse(config->group.address, &context.own);
        bzs_endpoint_announced(config, &announced);
        bzs_endpoint_choose(config->group.address, &announced, BZS_ENDPOINT_IP, false, &context.endpoint);
    }
    for (size_t i = 0; i < sizeof(rules) / sizeof(rules[0]); i++) {
        const struct bzs_inert *setting = bzs_inert_find(rules[i].name);
        const struct bzs_inert_use *use = &config->inert[setting - bzs_inert_settings];
        const char *value = source->inert[setting - bzs_inert_settings].value;
        const bool applies = use->value != NULL && value != NULL && strcmp(use->value, value) == 0;
        const char *why = applies ? rules[i].check(&context, use->value) : NULL;
        if (why == NULL)
            continue;
        const struct bzs_config_place place = {.source = use->said_at, .error = otherwise->error};
        bzs_config_refuse(&place, "'%s %.64s' is not supported: %s", setting->name, use->value, why);
        if (!bzs_config_goes_on(&place))
            return false;
    }
    return true;
}
