#include "bzt_endpoint.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "bzt_hidden.h"
#include "bzt_url.h"

enum {
    CONNECT_TIMEOUT_MS = 10000,
    TIMEOUT_MAX_MS = 1000000000,
    DATABASE_MAX = 1 << 20,
    PASSWORD_ROOM = 4096
};

bool bzt_endpoint_init(struct bzt_endpoint *endpoint) {
    const char *password = getenv("BLITZDBCLI_AUTH");
    if (password == NULL)
        password = getenv("REDISCLI_AUTH");
    *endpoint = (struct bzt_endpoint){.password_options = "--askpass, BLITZDBCLI_AUTH or -a",
                                      .tls.prefix = "--",
                                      .connect_timeout_ms = CONNECT_TIMEOUT_MS,
                                      .interrupt_fd = -1};
    endpoint->host = strdup("127.0.0.1");
    endpoint->port = strdup("6379");
    endpoint->password = password != NULL ? strdup(password) : NULL;
    if (endpoint->host != NULL && endpoint->port != NULL && (password == NULL || endpoint->password != NULL))
        return true;
    bzt_endpoint_deinit(endpoint);
    return false;
}

void bzt_endpoint_forget_login(struct bzt_endpoint *endpoint) {
    if (endpoint->password != NULL)
        explicit_bzero(endpoint->password, strlen(endpoint->password));
    free(endpoint->user);
    free(endpoint->password);
    endpoint->user = endpoint->password = NULL;
}

void bzt_endpoint_deinit(struct bzt_endpoint *endpoint) {
    bzt_endpoint_forget_login(endpoint);
    bzt_tls_context_destroy(endpoint->tls_context);
    free(endpoint->host);
    free(endpoint->port);
    free(endpoint->socket);
    *endpoint = (struct bzt_endpoint){0};
}

static bool set_text(char **field, const char *text, struct bzt_error *error) {
    char *copy = strdup(text);
    if (copy == NULL)
        return bzt_error_set(error, "out of memory");
    free(*field);
    *field = copy;
    return true;
}

static bool set_password(struct bzt_endpoint *endpoint, char *argument, struct bzt_error *error) {
    if (!set_text(&endpoint->password, argument, error))
        return false;
    endpoint->shows_password = true;
    memset(argument, '*', strlen(argument));
    return true;
}

static bool set_port(struct bzt_endpoint *endpoint, const char *text, struct bzt_error *error) {
    uint64_t number;
    return bzt_number_read("-p", text, 0, 65535, &number, error) && set_text(&endpoint->port, text, error);
}

static bool set_database(struct bzt_endpoint *endpoint, const char *text, struct bzt_error *error) {
    uint64_t number = 0;
    bool fine = bzt_number_read("-n", text, 0, DATABASE_MAX, &number, error);
    endpoint->database = (unsigned)number;
    return fine;
}

static bool set_timeout(const char *name, const char *text, unsigned *timeout_ms, struct bzt_error *error) {
    double seconds = 0;
    bool fine = bzt_seconds_read(name, text, 0, TIMEOUT_MAX_MS, &seconds, error);
    *timeout_ms = (unsigned)(seconds * 1000);
    return fine;
}

static bool is_url_secret(const struct bzt_endpoint *endpoint, const char *url) {
    return endpoint->shows_password && strchr(url, '@') != NULL;
}

/** The options that have a value. */
static bool set_value(struct bzt_endpoint *endpoint, const char *name, char *value, struct bzt_error *error) {
    endpoint->is_named |= name[1] == 'h' || name[1] == 'p' || name[1] == 's' || strcmp(name, "-u") == 0;
    if (strcmp(name, "-h") == 0)
        return set_text(&endpoint->host, value, error);
    if (strcmp(name, "-p") == 0)
        return set_port(endpoint, value, error);
    if (strcmp(name, "-s") == 0)
        return set_text(&endpoint->socket, value, error);
    if (strcmp(name, "-a") == 0)
        return set_password(endpoint, value, error);
    if (strcmp(name, "--user") == 0)
        return set_text(&endpoint->user, value, error);
    if (strcmp(name, "-n") == 0)
        return set_database(endpoint, value, error);
    if (strcmp(name, "--connect-timeout") == 0)
        return set_timeout(name, value, &endpoint->connect_timeout_ms, error);
    if (strcmp(name, "--read-timeout") == 0)
        return set_timeout(name, value, &endpoint->read_timeout_ms, error);
    bool fine = bzt_url_read(value, endpoint, error);
    if (is_url_secret(endpoint, value))
        memset(value, '*', strlen(value));
    return fine;
}

static bool has_value(const char *name) {
    static const char *const names[] = {
        "-h", "-p", "-s", "-u", "-a", "--user", "-n", "--connect-timeout", "--read-timeout"};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
        if (strcmp(name, names[i]) == 0)
            return true;
    return false;
}

/** The short name of an option that has a long one, or a value in the same word: --port, -p6380, --port=6380.
 * @param value_out the value, or NULL: it is the next word */
static const char *split_name(char *word, char **value_out) {
    static const char *const pairs[][2] = {
        {"--host", "-h"}, {"--port", "-p"}, {"--socket", "-s"}, {"--password", "-a"}, {"--pass", "-a"}};
    *value_out = NULL;
    for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++) {
        size_t size = strlen(pairs[i][0]);
        if (strncmp(word, pairs[i][0], size) == 0 && (word[size] == '\0' || word[size] == '=')) {
            *value_out = word[size] == '=' ? word + size + 1 : NULL;
            return pairs[i][1];
        }
        if (word[0] == '-' && word[1] == pairs[i][1][1] && word[2] != '\0') {
            *value_out = word + 2;
            return pairs[i][1];
        }
    }
    return word;
}

enum bzt_option bzt_endpoint_tls_option(struct bzt_endpoint *endpoint, struct bzt_arguments *arguments,
                                        struct bzt_error *error) {
    struct bzt_tls_settings *tls = &endpoint->tls;
    struct bzt_option_row rows[] = {
        {"tls", NULL, BZT_OPTION_FLAG, .target = &tls->is_on},
        {"cacert", NULL, BZT_OPTION_TEXT, .target = &tls->ca_file},
        {"cacertdir", NULL, BZT_OPTION_TEXT, .target = &tls->ca_dir},
        {"cert", NULL, BZT_OPTION_TEXT, .target = &tls->cert_file},
        {"key", NULL, BZT_OPTION_TEXT, .target = &tls->key_file},
        {"sni", NULL, BZT_OPTION_TEXT, .target = &tls->server_name},
        {"insecure", NULL, BZT_OPTION_FLAG, .target = &tls->is_insecure},
    };
    enum { ROW_COUNT = sizeof rows / sizeof rows[0] };
    char names[ROW_COUNT][32];
    for (size_t i = 0; i < ROW_COUNT; i++) {
        snprintf(names[i], sizeof names[i], "%s%s", tls->prefix, rows[i].name);
        rows[i].name = names[i];
    }
    enum bzt_option taken = bzt_options_take(rows, ROW_COUNT, arguments, error);
    if (taken ==
        /* A user who gives --cacert but forgets --tls must not send a password in the clear. */
        BZT_OPTION_TAKEN)
        tls->is_on = endpoint->is_named = true;
    return taken;
}

enum bzt_option bzt_endpoint_option(struct bzt_endpoint *endpoint, struct bzt_arguments *arguments,
                                    struct bzt_error *error) {
    char *value;
    const char *name = split_name(arguments->argv[arguments->index], &value);
    if (value != NULL)
        return set_value(endpoint, name, value, error) ? BZT_OPTION_TAKEN : BZT_OPTION_WRONG;
    if (has_value(name)) {
        if (arguments->index + 1 >= arguments->argc) {
            bzt_error_set(error, "%s needs a value", name);
            return BZT_OPTION_WRONG;
        }
        value = arguments->argv[++arguments->index];
        return set_value(endpoint, name, value, error) ? BZT_OPTION_TAKEN : BZT_OPTION_WRONG;
    }
    if (strcmp(name, "--askpass") == 0)
        endpoint->asks_password = true;
    else if (strcmp(name, "-2") == 0 || strcmp(name, "-3") == 0)
        endpoint->protocol = (unsigned)(name[1] - '0');
    else if (strcmp(name, "--no-auth-warning") == 0)
        endpoint->hides_warning = true;
    else
        return bzt_endpoint_tls_option(endpoint, arguments, error);
    return BZT_OPTION_TAKEN;
}

bool bzt_option_read(const struct bzt_option_row rows[], size_t count, struct bzt_endpoint *endpoint,
                     struct bzt_arguments *arguments, struct bzt_error *error) {
    const char *word = arguments->argv[arguments->index];
    enum bzt_option taken = bzt_options_take(rows, count, arguments, error);
    if (taken == BZT_OPTION_OTHER && endpoint != NULL)
        taken = bzt_endpoint_option(endpoint, arguments, error);
    if (taken == BZT_OPTION_OTHER)
        bzt_error_set(error, "there is no option '%s'", word);
    return taken == BZT_OPTION_TAKEN;
}

const char *bzt_endpoint_help(void) {
    return "  -h HOST, --host            server host (default: 127.0.0.1)\n"
           "  -p PORT, --port            server port (default: 6379)\n"
           "  -s SOCKET, --socket        Unix socket, instead of host and port\n"
           "  -u URI                     redis://[[user]:password@]host[:port][/database] or\n"
           "                             unix:///path?db=N\n"
           "  -a PASSWORD, --password, --pass\n"
           "                             password; setting BLITZDBCLI_AUTH or REDISCLI_AUTH is safer\n"
           "  --user USER                log in as this user\n"
           "  --askpass                  prompt for the password\n"
           "  --no-auth-warning          do not warn about -a\n"
           "  --tls                      use TLS; rediss:// and the next six options imply it\n"
           "  --cacert FILE              CA certificates to trust (default: the system's)\n"
           "  --cacertdir DIR            directory of CA certificates to trust\n"
           "  --cert FILE                client certificate\n"
           "  --key FILE                 client private key (default: the file of --cert)\n"
           "  --sni NAME                 server name to request and verify (default: the host)\n"
           "  --insecure                 do not verify the server's certificate\n"
           "  -2, -3                     RESP version (default: 3 if the server supports it)\n"
           "  --connect-timeout SECONDS  how long to wait for a connection (default: 10)\n"
           "  --read-timeout SECONDS     how long the server may be silent (default: no limit)\n";
}

const char *bzt_endpoint_help_database(void) {
    return "  -n DATABASE                database number (default: 0)\n";
}

const char *bzt_endpoint_warning(const struct bzt_endpoint *endpoint) {
    if (!endpoint->shows_password || endpoint->hides_warning)
        return NULL;
    return "Warning: a password among the arguments can be seen by other users and stays in the shell's "
           "history; the variable BLITZDBCLI_AUTH or --askpass is safer.";
}

static bool ask_password(struct bzt_endpoint *endpoint, struct bzt_error *error) {
    int terminal = open("/dev/tty", O_RDWR | O_CLOEXEC);
    if (terminal < 0)
        return bzt_error_set(error, "--askpass needs a terminal; the variable BLITZDBCLI_AUTH does not");
    char line[PASSWORD_ROOM];
    bool fine = bzt_hidden_read(terminal, "Please input password: ", line, sizeof line);
    close(terminal);
    if (fine)
        fine = set_text(&endpoint->password, line, error);
    else
        bzt_error_set(error, "no password was typed");
    explicit_bzero(line, sizeof line);
    return fine;
}

bool bzt_endpoint_prepare(struct bzt_endpoint *endpoint, struct bzt_error *error) {
    if (endpoint->tls.is_on && endpoint->tls_context == NULL) {
        endpoint->tls_context = bzt_tls_context_create(&endpoint->tls, endpoint->host, error);
        if (endpoint->tls_context == NULL)
            return false;
    }
    if (endpoint->asks_password)
        return ask_password(endpoint, error);
    /*
     * Without a login the commands would run as the default user. A user with `nopass` accepts the empty
     * password.
     */
    return endpoint->user == NULL || endpoint->password != NULL || set_text(&endpoint->password, "", error);
}

bool bzt_endpoint_turn_to(struct bzt_endpoint *endpoint, const char *address, struct bzt_error *error) {
    char host[BZT_ENDPOINT_NAME_SIZE];
    const char *colon = strrchr(address, ':');
    uint64_t port;
    if (colon == NULL || (size_t)(colon - address) >= sizeof host ||
        !bzt_number_read("", colon + 1, 1, UINT16_MAX, &port, NULL))
        return bzt_error_set(error, "'%s' is not an address; write HOST:PORT", address);
    int bracket = address[0] == '[' && colon[-1] == ']';
    (void)snprintf(host, sizeof host, "%.*s", (int)(colon - address) - 2 * bracket, address + bracket);
    free(endpoint->socket);
    endpoint->socket = NULL;
    return (host[0] == '\0' || set_text(&endpoint->host, host, error)) &&
           set_text(&endpoint->port, colon + 1, error);
}

void bzt_endpoint_name(const struct bzt_endpoint *endpoint, char name_out[BZT_ENDPOINT_NAME_SIZE]) {
    if (endpoint->socket != NULL)
        snprintf(name_out, BZT_ENDPOINT_NAME_SIZE, "%s", endpoint->socket);
    else
        snprintf(name_out, BZT_ENDPOINT_NAME_SIZE, strchr(endpoint->host, ':') != NULL ? "[%s]:%s" : "%s:%s",
                 endpoint->host, endpoint->port);
}
