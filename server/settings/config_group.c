/** Validates the combination of the settings `group*`, and completes their addresses. */
#include <dirent.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "settings/config_place.h"
#include "settings/endpoint.h"
#include "settings/member_address.h"

enum { PORT_DISTANCE = 10000, SECRET_SIZE_MIN = 16 };

/**
 * The configuration to check, and the source location that errors name if a setting was not given explicitly.
 */
struct check {
    struct bzs_config *config;
    const struct bzs_config_place *otherwise;
};

/** Refuses a setting. `value` is the part of the setting that is at fault, or NULL. */
static bool refuse(const struct check *check, const char *setting, const char *value, const char *why) {
    const struct bzs_config_place place = bzs_config_place_of(check->config, setting, check->otherwise);
    return value != NULL ? bzs_config_refuse(&place, "'%s' %.200s: %s", setting, value, why)
                         : bzs_config_refuse(&place, "'%s' %s", setting, why);
}

/* ---- Valid combinations ---- */

static bool has_matching_file(const char *path, const char *pattern) {
    DIR *folder = path != NULL ? opendir(path) : NULL;
    if (folder == NULL)
        return false;
    bool found = false;
    for (const struct dirent *entry; !found && (entry = readdir(folder)) != NULL;)
        found = fnmatch(pattern, entry->d_name, 0) == 0;
    closedir(folder);
    return found;
}

static bool holds_database(const char *path) {
    return has_matching_file(path, "MANIFEST") || has_matching_file(path, "log-0*") ||
           has_matching_file(path, "snapshot-0*");
}

/** Returns true if a crash has interrupted a conversion after its commit (raft/storage/single_files.h). */
static bool is_converted(const char *path) {
    return has_matching_file(path, "MANIFEST.converted");
}

static bool validate_single_server(const struct check *check) {
    const struct bzs_config *config = check->config;
    const struct bzs_group_settings *group = &config->group;
    const char *group_setting = group->members != NULL       ? "group"
                                : group->join != NULL        ? "group-join"
                                : group->secret != NULL      ? "group-secret"
                                : group->port != 0           ? "group-port"
                                : group->speaks_tls          ? "group-tls"
                                : group->is_replica          ? "group-replica"
                                : group->recovers            ? "group-recover"
                                : config->sentinel.port != 0 ? "sentinel-port"
                                                             : NULL;
    if (group_setting != NULL)
        return refuse(check, group_setting, NULL,
                      "needs the address at which others reach this server: set 'group-address'");
    return config->host_db != NULL || !has_matching_file(config->dir, "group") ||
           (holds_database(config->dir) && !is_converted(config->dir)) ||
           refuse(check, "dir", config->dir,
                  "it belongs to a member of a group: set 'group-address' as it was, or choose another "
                  "directory");
}

static bool validate_member(const struct check *check) {
    const struct bzs_config *config = check->config;
    const struct bzs_group_settings *group = &config->group;
    const char *recovery_source = bzs_config_place_of(config, "group-recover", check->otherwise).source;
    bool checks_clients =
        config->has_password || config->aclfile != NULL || config->user_count > 0 ||
        (!group->speaks_tls && config->port == 0 && config->tls.auth_clients == BZS_AUTH_CLIENTS_YES);
    const struct {
        bool is_broken;
        const char *setting, *why;
    } rules[] = {
        {!BZS_HAS_GROUP, "group-address",
         "cannot be set: this program was built without libraft (libraft-dev)"},
        {group->speaks_tls && !BZS_HAS_TLS, "group-tls",
         "cannot be set: this program was built without GnuTLS (libgnutls28-dev)"},
        {config->bind_source != NULL && bzs_host_family(config->bind_source) == AF_UNSPEC, "bind-source-addr",
         "must be an address such as 10.0.0.1 or ::1"},
        {config->announce.ip != NULL && !bzs_endpoint_is_host(config->announce.ip), "cluster-announce-ip",
         BZS_ENDPOINT_HOST_RULE},
        {config->announce.hostname != NULL && !bzs_endpoint_is_host(config->announce.hostname),
         "cluster-announce-hostname", BZS_ENDPOINT_HOST_RULE},
        {config->dir == NULL, "group-address", "needs a directory: set 'dir'"},
        {config->port == 0 && config->tls.port == 0, "port",
         "of a member cannot be 0, because the other members must know it"},
        {config->appendonly_was_set && !config->appendonly, "appendonly",
         "cannot be off: a member logs every write; leave it out"},
        {group->members != NULL && group->join != NULL, "group-join",
         "joins a group and 'group' founds one: leave one of them out"},
        {group->recovers && strcmp(recovery_source, check->otherwise->source) != 0, "group-recover",
         "applies to one start only: give it on the command line"},
        {group->recovers && !has_matching_file(config->dir, "group"), "group-recover",
         "needs the 'dir' of a member"},
        {group->secret != NULL && strlen(group->secret) < SECRET_SIZE_MIN, "group-secret",
         "could be guessed: use 16 random characters or more"},
        {group->speaks_tls && (config->tls.cert_file == NULL || config->tls.key_file == NULL ||
                               (config->tls.ca_file == NULL && config->tls.ca_folder == NULL)),
         "group-tls", "needs 'tls-cert-file', 'tls-key-file' and 'tls-ca-cert-file'"},
        {checks_clients && group->secret == NULL, "group-address",
         "would let any client in as a member, while clients have to log in: set the same 'group-secret' on "
         "all "
         "members"},
        {group->is_replica && group->members != NULL, "group-replica",
         "cannot found a group: replace 'group' with 'group-join'"},
    };
    for (size_t i = 0; i < sizeof(rules) / sizeof(rules[0]); i++)
        if (rules[i].is_broken)
            return refuse(check, rules[i].setting, NULL, rules[i].why);
    return true;
}

/**
 * Returns true if a name can be used as the Sentinel master name. It must have no spaces or commas, because
 * those separate the fields of `+switch-master` and of INFO.
 */
static bool is_master_name(const char *name) {
    size_t size = name != NULL ? strlen(name) : 0;
    for (size_t i = 0; i < size; i++)
        if ((unsigned char)name[i] <= ' ' || name[i] == ',')
            return false;
    return size > 0 && size <= BZS_SENTINEL_NAME_MAX;
}

static bool validate_sentinel(const struct check *check) {
    const struct bzs_config *config = check->config;
    int64_t port = config->sentinel.port;
    if (!is_master_name(config->sentinel.master_name))
        return refuse(check, "sentinel-master-name", NULL,
                      "must have 1 to 128 characters, without spaces or commas");
    if (port != 0 && (port == config->port || port == config->tls.port || port == config->group.port))
        return refuse(
            check, "sentinel-port", NULL,
            "must differ from 'port', 'tls-port' and 'group-port': choose another, or leave it out");
    return true;
}

/** Checks that a single server's database in `dir`, if there is one, may become the data of a new group. */
static bool validate_conversion(const struct check *check) {
    const struct bzs_config *config = check->config;
    char folder[BZS_CONFIG_VALUE_SIZE + 8];
    snprintf(folder, sizeof(folder), "%s/group", config->dir);
    if (!holds_database(config->dir) || is_converted(config->dir))
        return true;
    if (!has_matching_file(config->dir, "MANIFEST"))
        return refuse(check, "dir", NULL,
                      "holds a single server's files without their MANIFEST: restore a backup, or give the "
                      "member an empty directory");
    if (has_matching_file(folder, "image") || has_matching_file(folder, "*.journal"))
        return refuse(
            check, "dir", NULL,
            "holds both the database of a single server and a member's data in 'group': move one of "
            "them away");
    return (config->group.members != NULL && !config->group.recovers) ||
           refuse(check, "dir", NULL,
                  "holds the database of a single server, which can only found a new group: set 'group'. To "
                  "join a group, give the member an empty directory, and import the data with blitzdb-cli");
}

/* ---- Addresses ---- */

/**
 * Returns true if one address in `bind` may include the host. It returns false only if the mismatch is
 * certain without resolving a name.
 */
static bool covers(const char *word, const char *host) {
    int family = bzs_host_family(host);
    if (strcmp(word, "*") == 0 || strcmp(word, "0.0.0.0") == 0)
        return family != AF_INET6;
    if (strcmp(word, "::*") == 0 || strcmp(word, "::") == 0)
        return family != AF_INET;
    if (family == AF_INET ? bzs_host_family(word) != AF_UNSPEC
                          : family == AF_INET6 && bzs_host_family(word) == AF_INET)
        return strcmp(word, host) == 0;
    return !bzs_host_is_loopback(word) || bzs_host_is_loopback(host);
}

static bool is_bound(const struct bzs_config *config, const char *host) {
    char words[BZS_CONFIG_VALUE_SIZE], *rest = NULL;
    snprintf(words, sizeof(words), "%s", config->bind != NULL ? config->bind : "");
    for (char *word = strtok_r(words, " ", &rest); word != NULL; word = strtok_r(NULL, " ", &rest))
        if (covers(word + (word[0] == '-'), host))
            return true;
    return false;
}

/**
 * Returns this server's port for Raft traffic. It comes from the list of members, else from `group-port`,
 * else from the default.
 */
static int find_group_port(const struct bzs_group_settings *group, const struct bzs_member_address *own) {
    char words[BZS_CONFIG_VALUE_SIZE], *rest = NULL;
    struct bzs_member_address listed;
    snprintf(words, sizeof(words), "%s", group->members != NULL ? group->members : "");
    for (char *word = strtok_r(words, ", ", &rest); word != NULL; word = strtok_r(NULL, ", ", &rest))
        if (bzs_member_address_parse(word, &listed) && strcmp(listed.host, own->host) == 0 &&
            (listed.port == own->port || listed.port == 0) && listed.group_port != 0)
            return listed.group_port;
    return group->port != 0 ? (int)group->port : own->port + PORT_DISTANCE;
}

const char *bzs_group_complete_address(const struct bzs_group_settings *group, const char *text,
                                       char text_out[BZS_ADDRESS_TEXT_SIZE]) {
    struct bzs_member_address address;
    if (!bzs_group_is_guarded(group) && bzs_member_address_parse(text, &address) &&
        !bzs_host_is_loopback(address.host))
        return "beyond loopback anybody could pose as a member: set the same 'group-secret' on all members";
    return bzs_member_address_complete(text, group->address, text_out);
}

/**
 * Completes this server's address. An address that names both ports is not compared with `port` and `bind`,
 * because it may be forwarded to this server.
 */
static const char *complete_own(struct bzs_config *config, char text_out[BZS_ADDRESS_TEXT_SIZE]) {
    struct bzs_group_settings *group = &config->group;
    struct bzs_member_address own;
    if (!bzs_member_address_parse(group->address, &own))
        return bzs_group_complete_address(group, group->address, text_out);
    if (own.port == 0)
        own.port = (int)(config->port != 0 ? config->port : config->tls.port);
    if (own.group_port == 0 && own.port != config->port && own.port != config->tls.port)
        return "this server has another port: set 'port', or write HOST:PORT@GROUP-PORT if both are "
               "forwarded";
    if (own.group_port == 0 && !is_bound(config, own.host))
        return "this server does not listen there: add the host to 'bind'";
    if (own.group_port == 0)
        own.group_port = find_group_port(group, &own);
    if (own.group_port > UINT16_MAX)
        return "the port for members, 10000 higher, would be above 65535: set 'group-port'";
    if (group->port == 0)
        group->port = own.group_port;
    if (group->port == config->port || group->port == config->tls.port)
        return "members need a port of their own: choose another 'group-port'";
    bzs_member_address_show(&own, text_out);
    return bzs_group_complete_address(group, text_out, text_out);
}

/** Returns the contact whose host and client port equal those of `address`, or NULL. */
static const char *find_contact(const struct bzs_group_settings *group, const char *address) {
    for (unsigned i = 0; i < group->contact_count; i++)
        if (strncmp(group->contacts[i], address, strcspn(address, "@") + 1) == 0)
            return group->contacts[i];
    return NULL;
}

static const char *add_contact(struct bzs_group_settings *group, const char *word) {
    char address[BZS_ADDRESS_TEXT_SIZE];
    const char *why = bzs_group_complete_address(group, word, address);
    if (why != NULL)
        return why;
    if (find_contact(group, address) != NULL)
        return "it is listed twice";
    if (group->contact_count == BZS_CONTACTS_MAX)
        return "a group has 9 members at most";
    group->contacts[group->contact_count] = strdup(address);
    if (group->contacts[group->contact_count] == NULL)
        return "out of memory";
    group->contact_count++;
    return NULL;
}

static bool add_contacts(const struct check *check, const char *setting, const char *list) {
    char words[BZS_CONFIG_VALUE_SIZE], *rest = NULL;
    snprintf(words, sizeof(words), "%s", list != NULL ? list : "");
    for (char *word = strtok_r(words, ", ", &rest); word != NULL; word = strtok_r(NULL, ", ", &rest)) {
        const char *why = add_contact(&check->config->group, word);
        if (why != NULL)
            return refuse(check, setting, word, why);
    }
    return true;
}

static bool complete_addresses(const struct check *check) {
    struct bzs_group_settings *group = &check->config->group;
    char own[BZS_ADDRESS_TEXT_SIZE];
    const char *why = complete_own(check->config, own);
    if (why != NULL)
        return refuse(check, "group-address", group->address, why);
    if (!bzs_config_set_text(check->otherwise, &group->address, own) ||
        !add_contacts(check, "group", group->members) || !add_contacts(check, "group-join", group->join))
        return false;
    const char *listed = find_contact(group, own);
    if (group->members != NULL && (listed == NULL || strcmp(listed, own) != 0))
        return refuse(check, "group-address", own,
                      "it is not in 'group': add it there, or use 'group-join' for a group that exists");
    return group->join == NULL || listed == NULL ||
           refuse(check, "group-join", own, "that is this server: name a member of the group");
}

bool bzs_config_complete_group(struct bzs_config *config, const struct bzs_config_place *place) {
    const struct check check = {config, place};
    return config->group.address == NULL ? validate_single_server(&check)
                                         : validate_member(&check) && validate_conversion(&check) &&
                                               complete_addresses(&check) && validate_sentinel(&check);
}
