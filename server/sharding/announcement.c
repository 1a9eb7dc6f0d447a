#include "sharding/announcement.h"

#include <inttypes.h>
#include <stddef.h>
#include <string.h>

#include "base/decimal.h"
#include "base/keyed_hash.h"

/**
 * These settings must be equal on all members. Otherwise the behaviour that clients see changes with the
 * leader, or elections go wrong.
 */
static const char *const must_agree[] = {
    "maxmemory",
    "maxmemory-policy",
    "databases",
    "notify-keyspace-events",
    "proto-max-bulk-len",
    "enable-scripts",
    "reported-version",
    "acl-pubsub-default",
    "group-election-timeout",
    "group-reads",
    "group-forward",
    "group-replicate-users-and-scripts",
    "sentinel-master-name",
    "sentinel-auth",
    "sentinel-user",
};

enum { MUST_AGREE_COUNT = sizeof(must_agree) / sizeof(must_agree[0]) };
_Static_assert((int)MUST_AGREE_COUNT < BZS_ANNOUNCED_SETTINGS_MAX, "there is room for them and the users");

static const struct {
    const char *name;
    size_t offset;
} ports[] = {
    {"port", offsetof(struct bzs_announced, ports.plain)},
    {"tls-port", offsetof(struct bzs_announced, ports.tls)},
    {"direct-port", offsetof(struct bzs_announced, direct.plain)},
    {"direct-tls-port", offsetof(struct bzs_announced, direct.tls)},
    {"sentinel-port", offsetof(struct bzs_announced, sentinel_port)},
};

enum { PORT_COUNT = sizeof(ports) / sizeof(ports[0]) };

/** Copies a text if INFO can show it unchanged. Any other text is replaced by its hash. */
static void copy_printable(struct bzs_slice text, char *text_out, size_t size) {
    bool is_showable = text.size < size;
    for (size_t i = 0; is_showable && i < text.size; i++)
        is_showable = text.data[i] > ' ' && text.data[i] <= '~' && text.data[i] != ',' && text.data[i] != '=';
    if (is_showable)
        snprintf(text_out, size, "%.*s", (int)text.size, text.data);
    else
        snprintf(text_out, size, "#%016" PRIx64, bzs_hash(&(struct bzs_hash_key){{0}}, text.data, text.size));
}

static void add_setting(struct bzs_announcement *announcement, struct bzs_slice name,
                        struct bzs_slice value) {
    if (announcement->setting_count == BZS_ANNOUNCED_SETTINGS_MAX)
        return;
    struct bzs_announced_setting *setting = &announcement->settings[announcement->setting_count++];
    copy_printable(name, setting->name, sizeof(setting->name));
    copy_printable(value, setting->value, sizeof(setting->value));
}

void bzs_announcement_init(struct bzs_announcement *announcement, struct bzs_config *config,
                           const char *users) {
    char value[BZS_CONFIG_VALUE_SIZE];
    *announcement = (struct bzs_announcement){.setting_count = 0};
    snprintf(announcement->address, sizeof(announcement->address), "%s", config->group.address);
    bzs_endpoint_announced(config, &announcement->endpoint);
    for (size_t i = 0; i < MUST_AGREE_COUNT; i++)
        add_setting(announcement, bzs_slice_of(must_agree[i]),
                    bzs_slice_of(bzs_config_value_of(config, must_agree[i], value, sizeof(value))));
    if (users[0] != '\0')
        add_setting(announcement, bzs_slice_of("users"), bzs_slice_of(users));
}

const char *bzs_announcement_value(const struct bzs_announcement *announcement, const char *name) {
    for (unsigned i = 0; i < announcement->setting_count; i++)
        if (strcmp(announcement->settings[i].name, name) == 0)
            return announcement->settings[i].value;
    return NULL;
}

/* ---- Encoding ---- */

static void put_line(struct bzs_reply *message, const char *name, const char *value) {
    bzs_reply_raw(message, name, strlen(name));
    bzs_reply_raw(message, " ", 1);
    bzs_reply_raw(message, value, strlen(value));
    bzs_reply_raw(message, "\n", 1);
}

void bzs_announcement_encode(const struct bzs_announcement *announcement, bool has_settings,
                             struct bzs_reply *message) {
    const struct bzs_announced *endpoint = &announcement->endpoint;
    put_line(message, "member", announcement->address);
    if (endpoint->ip[0] != '\0')
        put_line(message, "ip", endpoint->ip);
    if (endpoint->hostname[0] != '\0')
        put_line(message, "hostname", endpoint->hostname);
    for (size_t i = 0; i < PORT_COUNT; i++) {
        char digits[BZS_DECIMAL_SIZE];
        int port;
        memcpy(&port, (const char *)endpoint + ports[i].offset, sizeof(port));
        snprintf(digits, sizeof(digits), "%d", port);
        if (port != 0)
            put_line(message, ports[i].name, digits);
    }
    for (unsigned i = 0; has_settings && i < announcement->setting_count; i++) {
        bzs_reply_raw(message, "setting ", strlen("setting "));
        put_line(message, announcement->settings[i].name, announcement->settings[i].value);
    }
}

/* ---- Decoding ---- */

/** Returns the text before the first `separator`, or all of it, and leaves the text after it in `rest`. */
static struct bzs_slice cut(struct bzs_slice *rest, char separator) {
    const char *found = rest->size > 0 ? memchr(rest->data, separator, rest->size) : NULL;
    const struct bzs_slice head = {rest->data, found != NULL ? (size_t)(found - rest->data) : rest->size};
    size_t used = head.size + (found != NULL);
    if (used > 0)
        *rest = (struct bzs_slice){rest->data + used, rest->size - used};
    return head;
}

static bool take_text(struct bzs_slice value, char *text_out, size_t size) {
    if (value.size == 0 || value.size >= size)
        return false;
    snprintf(text_out, size, "%.*s", (int)value.size, value.data);
    return strlen(text_out) == value.size;
}

static bool take_host(struct bzs_slice value, char host_out[BZS_HOST_SIZE]) {
    return take_text(value, host_out, BZS_HOST_SIZE) && bzs_endpoint_is_host(host_out);
}

static bool take_port(struct bzs_slice value, void *port_out) {
    int64_t number;
    if (!bzs_parse_integer(value, &number) || number < 0 || number > UINT16_MAX)
        return false;
    memcpy(port_out, &(int){(int)number}, sizeof(int));
    return true;
}

static bool take_line(struct bzs_slice name, struct bzs_slice value, struct bzs_announcement *announcement) {
    if (bzs_slice_is(name, "ip"))
        return take_host(value, announcement->endpoint.ip);
    if (bzs_slice_is(name, "hostname"))
        return take_host(value, announcement->endpoint.hostname);
    for (size_t i = 0; i < PORT_COUNT; i++)
        if (bzs_slice_is(name, ports[i].name))
            return take_port(value, (char *)&announcement->endpoint + ports[i].offset);
    if (bzs_slice_is(name, "setting")) {
        struct bzs_slice setting = cut(&value, ' ');
        add_setting(announcement, setting, value);
    }
    return true;
}

static bool has_port(struct bzs_client_ports pair) {
    return pair.plain != 0 || pair.tls != 0;
}

bool bzs_announcement_decode(struct bzs_slice *rest, struct bzs_announcement *announcement_out) {
    struct bzs_member_address parts;
    struct bzs_slice line = cut(rest, '\n');
    *announcement_out = (struct bzs_announcement){.setting_count = 0};
    if (!bzs_slice_is(cut(&line, ' '), "member") ||
        !take_text(line, announcement_out->address, sizeof(announcement_out->address)) ||
        !bzs_member_address_parse(announcement_out->address, &parts))
        return false;
    for (struct bzs_slice after = *rest; rest->size > 0; *rest = after) {
        line = cut(&after, '\n');
        struct bzs_slice name = cut(&line, ' ');
        if (bzs_slice_is(name, "member"))
            break;
        if (!take_line(name, line, announcement_out))
            return false;
    }
    return has_port(announcement_out->endpoint.ports) && has_port(announcement_out->endpoint.direct);
}
