#include "bzt_url.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/decimal.h"

enum { DATABASE_MAX = 1 << 20 };

/** A copy of [from, to) with %XX decoded; NULL: a wrong %, an encoded zero byte or no memory. */
static char *decode(const char *from, const char *to) {
    char *text = malloc((size_t)(to - from) + 1);
    char *write = text;
    while (text != NULL && from < to) {
        if (*from != '%') {
            *write++ = *from++;
            continue;
        }
        int high = to - from >= 3 ? bzs_hex_value(from[1]) : -1;
        int low = high >= 0 ? bzs_hex_value(from[2]) : -1;
        if (low < 0 || high + low == 0) {
            free(text);
            return NULL;
        }
        *write++ = (char)(high * 16 + low);
        from += 3;
    }
    if (text != NULL)
        *write = '\0';
    return text;
}

/** Replaces a field by the decoded part. */
static bool set_field(char **field, const char *from, const char *to) {
    char *text = decode(from, to);
    if (text == NULL)
        return false;
    free(*field);
    *field = text;
    return true;
}

/** [user]:password or password, up to the last @. */
static bool read_login(const char *from, const char *to, struct bzt_endpoint *endpoint) {
    const char *colon = memchr(from, ':', (size_t)(to - from));
    if (colon != NULL && colon > from && !set_field(&endpoint->user, from, colon))
        return false;
    endpoint->shows_password = true;
    return set_field(&endpoint->password, colon != NULL ? colon + 1 : from, to);
}

static bool read_database(const char *text, struct bzt_endpoint *endpoint) {
    char *end;
    if (*text == '\0')
        return true;
    unsigned long number = strtoul(text, &end, 10);
    if (*text < '0' || *text > '9' || *end != '\0' || number > DATABASE_MAX)
        return false;
    endpoint->database = (unsigned)number;
    endpoint->is_database_in_uri = true;
    return true;
}

/** host[:port]; an IPv6 address stands in brackets. */
static bool read_place(const char *from, const char *to, struct bzt_endpoint *endpoint) {
    const char *end = from;
    if (from < to && *from == '[') {
        end = memchr(from, ']', (size_t)(to - from));
        if (end == NULL || !set_field(&endpoint->host, from + 1, end))
            return false;
        end++;
    } else {
        const char *colon = memchr(from, ':', (size_t)(to - from));
        end = colon != NULL ? colon : to;
        if (end > from && !set_field(&endpoint->host, from, end))
            return false;
    }
    if (end == to)
        return true;
    return *end == ':' && end + 1 < to && set_field(&endpoint->port, end + 1, to);
}

/** What is between scheme and path: the login, if any, is taken off. */
static bool skip_login(const char **from, const char *to, struct bzt_endpoint *endpoint) {
    const char *at = memrchr(*from, '@', (size_t)(to - *from));
    if (at == NULL)
        return true;
    const char *login = *from;
    *from = at + 1;
    return read_login(login, at, endpoint);
}

static bool read_tcp(const char *rest, struct bzt_endpoint *endpoint) {
    const char *slash = strchr(rest, '/');
    const char *end = slash != NULL ? slash : rest + strlen(rest);
    return skip_login(&rest, end, endpoint) && read_place(rest, end, endpoint) &&
           read_database(slash != NULL ? slash + 1 : "", endpoint);
}

static bool read_unix(const char *rest, struct bzt_endpoint *endpoint) {
    const char *slash = strchr(rest, '/');
    const char *query = strstr(rest, "?db=");
    const char *end = query != NULL ? query : rest + strlen(rest);
    if (slash == NULL || slash > end || !skip_login(&rest, slash, endpoint) || rest != slash)
        return false;
    return set_field(&endpoint->socket, slash, end) &&
           read_database(query != NULL ? query + 4 : "", endpoint);
}

bool bzt_url_read(const char *url, struct bzt_endpoint *endpoint, struct bzt_error *error) {
    static const char tcp[] = "redis://", local[] = "unix://", secure[] = "rediss://";
    bool fine = false;
    bool is_secure = strncasecmp(url, secure, sizeof secure - 1) == 0;
    endpoint->tls.is_on |= is_secure;
    if (is_secure || strncasecmp(url, tcp, sizeof tcp - 1) == 0)
        fine = read_tcp(url + strlen(is_secure ? secure : tcp), endpoint);
    else if (strncasecmp(url, local, sizeof local - 1) == 0)
        fine = read_unix(url + sizeof local - 1, endpoint);
    if (!fine)
        bzt_error_set(error, "this is not a valid URI; write redis://user:password@host:port/database "
                             "(rediss:// for TLS) or unix:///path?db=database");
    return fine;
}
