#include "benchmark_settings.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include <blitzdb/version.h>

enum { SECONDS_MAX_MS = 1000000000 };

static const char help_text[] =
    "usage: blitzdb-benchmark [option...]\n"
    "\n"
    "Measures the throughput and latency of a server that speaks the Redis or memcached protocol.\n"
    "\n"
    "Load:\n"
    "  -c, --connections N      total number of active connections (default 50)\n"
    "  -t, --threads N          number of client threads (default 1)\n"
    "  -P, --pipeline N         commands sent before waiting for replies (default 1)\n"
    "  -n, --requests N         number of commands (default 100000 without --duration);\n"
    "                           0 stops after --fill\n"
    "      --duration SECONDS   how long to measure, such as 10 or 0.5\n"
    "      --warm-up SECONDS    how long to run before measuring\n"
    "      --rate N             send N commands per second, and measure each latency from\n"
    "                           the time at which the command was due\n"
    "      --idle N             open N additional idle connections\n"
    "Commands:\n"
    "  -r, --keys N             number of distinct keys (default 100000)\n"
    "      --distribution NAME  uniform (default), zipf (theta 0.99), zipf:THETA or sequential\n"
    "      --key-prefix TEXT    prefix of the keys (default key:, or num: with --incr)\n"
    "      --key-size BYTES     size of a key, including its prefix (default 16)\n"
    "  -d, --data-size SIZE     size of a value, such as 100, 10kb or MIN-MAX (default 64)\n"
    "      --ratio SETS:GETS    ratio of SETs to GETs (default 1:9)\n"
    "      --mget N             read N keys with each GET\n"
    "      --incr               send only INCR\n"
    "      --command TEXT       send this command, replacing __key__ and __data__\n"
    "      --fill               SET every key once before the run\n"
    "      --fill-pipeline N    pipeline for --fill (default 64, less for values above 16 KiB)\n"
    "      --verify             check that each value read is the one this program writes\n"
    "      --seed N             seed for the random choices (default 1)\n"
    "Output:\n"
    "      --server-pid PID     report this process's memory and CPU time per command\n"
    "      --format NAME        text (default), csv or json; also written --csv and --json\n"
    "      --label TEXT         name of the run in CSV and JSON output\n"
    "  -q, --quiet              do not show progress\n"
    "      --help, --version\n"
    "Connection (the default port for memcached is 11211):\n"
    "      --protocol NAME      resp2 (default), resp3 or memcached; -3 means resp3\n"
    "      --db NUMBER          database to select\n";

static const char status_text[] = "\n"
                                  "Exit status: 0 success, 1 no connection or no reply, 2 usage error,\n"
                                  "3 the server returned errors or wrong values.\n";

/** Parses a number that has only decimal digits. */
static bool parse_number(const char *text, uint64_t *number_out) {
    return bzt_number_read("", text, 0, UINT64_MAX, number_out, NULL);
}

/** A number of bytes, with a unit as in redis.conf: k is a thousand, kb is 1024, and so on. */
static bool parse_size(const char *text, uint64_t *size_out) {
    static const struct {
        const char *name;
        uint64_t factor;
    } units[] = {{"", 1}, {"b", 1}, {"k", 1000}, {"kb", 1024}, {"m", 1000000}, {"mb", 1024 * 1024}};
    char digits[24];
    size_t size = strspn(text, "0123456789");
    if (size >= sizeof digits)
        return false;
    memcpy(digits, text, size);
    digits[size] = '\0';
    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++)
        if (strcasecmp(text + size, units[i].name) == 0)
            return parse_number(digits, size_out) &&
                   !__builtin_mul_overflow(*size_out, units[i].factor, size_out);
    return false;
}

/** Two numbers with a sign between them. */
static bool split_numbers(const char *text, char sign, bool (*parse)(const char *text, uint64_t *number_out),
                          uint64_t *first_out, uint64_t *second_out) {
    char first[24];
    const char *middle = strchr(text, sign);
    if (middle == NULL || (size_t)(middle - text) >= sizeof first)
        return false;
    memcpy(first, text, (size_t)(middle - text));
    first[middle - text] = '\0';
    return parse(first, first_out) && parse(middle + 1, second_out);
}

static bool set_data_size(struct settings *settings, const char *text, struct bzt_error *error) {
    const uint64_t most = 512 * 1024 * 1024;
    bool one = parse_size(text, &settings->value_min);
    if (one)
        settings->value_max = settings->value_min;
    else if (!split_numbers(text, '-', parse_size, &settings->value_min, &settings->value_max))
        return bzt_error_set(error, "--data-size must be a size or MIN-MAX, e.g. 64, 10kb or 10-1000");
    if (settings->value_min > settings->value_max || settings->value_max > most)
        return bzt_error_set(error, "--data-size must be at most 536870912, the smaller size first");
    return true;
}

static bool set_ratio(struct settings *settings, const char *text, struct bzt_error *error) {
    const uint64_t most = 1000000;
    if (!split_numbers(text, ':', parse_number, &settings->set_share, &settings->get_share) ||
        settings->set_share > most || settings->get_share > most ||
        settings->set_share + settings->get_share == 0)
        return bzt_error_set(error, "--ratio must be SETS:GETS, e.g. 1:9");
    return true;
}

static bool set_distribution(struct settings *settings, const char *text, struct bzt_error *error) {
    if (strcmp(text, "uniform") == 0)
        settings->order = KEYS_UNIFORM;
    else if (strcmp(text, "sequential") == 0)
        settings->order = KEYS_SEQUENTIAL;
    else if (strcmp(text, "zipf") == 0)
        settings->order = KEYS_ZIPF;
    else if (strncmp(text, "zipf:", 5) == 0 && bzt_decimal_read(text + 5, 0.01, 10, &settings->theta))
        settings->order = KEYS_ZIPF;
    else
        return bzt_error_set(
            error, "--distribution must be uniform, sequential, zipf or zipf:THETA with 0.01 to 10");
    return true;
}

/** The raw values of the options that need further parsing. */
struct raw {
    const char *data_size, *ratio, *distribution;
    double duration_s, warm_up_s;
    uint64_t database;
};

/** Takes one option; false with an error. */
static bool take_option(struct settings *settings, struct raw *raw, struct bzt_arguments *arguments,
                        struct bzt_error *error) {
    static const char *const protocols[] = {"resp2", "resp3", "memcached", NULL};
    static const char *const formats[] = {"text", "csv", "json", NULL};
    const struct bzt_option_row rows[] = {
        {"--protocol", NULL, BZT_OPTION_WORD, &settings->protocol, .words = protocols},
        {"-2", NULL, BZT_OPTION_CHOICE, &settings->protocol, .least = PROTOCOL_RESP2},
        {"-3", NULL, BZT_OPTION_CHOICE, &settings->protocol, .least = PROTOCOL_RESP3},
        {"--db", NULL, BZT_OPTION_NUMBER, &raw->database, .most = 1000000},
        {"--connections", "-c", BZT_OPTION_NUMBER, &settings->connections, 1, .most = 100000},
        {"--threads", "-t", BZT_OPTION_NUMBER, &settings->threads, 1, .most = 256},
        {"--pipeline", "-P", BZT_OPTION_NUMBER, &settings->pipeline, 1, .most = 100000},
        {"--requests", "-n", BZT_OPTION_NUMBER, &settings->operations, .most = UINT64_MAX - 1},
        {"--duration", NULL, BZT_OPTION_SECONDS, &raw->duration_s, 1, .most = SECONDS_MAX_MS},
        {"--warm-up", NULL, BZT_OPTION_SECONDS, &raw->warm_up_s, 1, .most = SECONDS_MAX_MS},
        {"--rate", NULL, BZT_OPTION_NUMBER, &settings->rate, 1, .most = 1000000000},
        {"--idle", NULL, BZT_OPTION_NUMBER, &settings->idle, .most = 1000000},
        {"--keys", "-r", BZT_OPTION_NUMBER, &settings->keys, 1, .most = UINT32_MAX},
        {"--distribution", NULL, BZT_OPTION_TEXT, .target = &raw->distribution},
        {"--key-prefix", NULL, BZT_OPTION_TEXT, .target = &settings->key_prefix},
        {"--key-size", NULL, BZT_OPTION_NUMBER, &settings->key_size, 1, .most = KEY_SIZE_MAX},
        {"--data-size", "-d", BZT_OPTION_TEXT, .target = &raw->data_size},
        {"--ratio", NULL, BZT_OPTION_TEXT, .target = &raw->ratio},
        {"--mget", NULL, BZT_OPTION_NUMBER, &settings->mget, 1, .most = 10000},
        {"--incr", NULL, BZT_OPTION_FLAG, .target = &settings->incr},
        {"--command", NULL, BZT_OPTION_TEXT, .target = &settings->command},
        {"--fill", NULL, BZT_OPTION_FLAG, .target = &settings->fill},
        {"--fill-pipeline", NULL, BZT_OPTION_NUMBER, &settings->fill_pipeline, 1, .most = 100000},
        {"--verify", NULL, BZT_OPTION_FLAG, .target = &settings->verify},
        {"--seed", NULL, BZT_OPTION_NUMBER, &settings->seed, .most = UINT64_MAX},
        {"--server-pid", NULL, BZT_OPTION_NUMBER, &settings->server_pid, 1, .most = INT32_MAX},
        {"--format", NULL, BZT_OPTION_WORD, &settings->format, .words = formats},
        {"--csv", NULL, BZT_OPTION_CHOICE, &settings->format, .least = FORMAT_CSV},
        {"--json", NULL, BZT_OPTION_CHOICE, &settings->format, .least = FORMAT_JSON},
        {"--label", NULL, BZT_OPTION_TEXT, .target = &settings->label},
        {"--quiet", "-q", BZT_OPTION_FLAG, .target = &settings->quiet},
    };
    return bzt_option_read(rows, sizeof rows / sizeof rows[0], &settings->endpoint, arguments, error);
}

static bool read_raw(struct settings *settings, const struct raw *raw, struct bzt_error *error) {
    settings->duration_ns = (uint64_t)llround(raw->duration_s * 1e9);
    settings->warm_up_ns = (uint64_t)llround(raw->warm_up_s * 1e9);
    if (raw->database != UINT64_MAX)
        settings->endpoint.database = (unsigned)raw->database;
    return (raw->data_size == NULL || set_data_size(settings, raw->data_size, error)) &&
           (raw->ratio == NULL || set_ratio(settings, raw->ratio, error)) &&
           (raw->distribution == NULL || set_distribution(settings, raw->distribution, error));
}

/**
 * Completes the server's address. A password that comes only from the environment is ignored for memcached.
 */
static bool complete_endpoint(struct settings *settings, struct bzt_error *error) {
    struct bzt_endpoint *endpoint = &settings->endpoint;
    bool is_memcached = settings->protocol == PROTOCOL_MEMCACHED;
    if (is_memcached && (endpoint->shows_password || endpoint->database != 0))
        return bzt_error_set(error, "--password and --db are for the Redis protocol only");
    if (endpoint->user != NULL && endpoint->password == NULL && !endpoint->asks_password)
        return bzt_error_set(error, "--user needs --password, or the variable REDISCLI_AUTH");
    if (endpoint->port == NULL)
        endpoint->port = strdup(is_memcached ? "11211" : "6379");
    endpoint->protocol = settings->protocol == PROTOCOL_RESP3 ? 3 : 2;
    return endpoint->port != NULL || bzt_error_set(error, "out of memory");
}

/** Decimal digits a key needs. */
static uint64_t digits_of(uint64_t number) {
    uint64_t digits = 1;
    while ((number /= 10) > 0)
        digits++;
    return digits;
}

/** Of large values less, so that the batches of all connections need little memory. */
static uint64_t choose_fill_pipeline(uint64_t value_size) {
    const uint64_t batch_size = 1024 * 1024;
    uint64_t count = batch_size / (value_size + 1);
    return count > 64 ? 64 : count > 0 ? count : 1;
}

/** What depends on several options. */
static bool check(struct settings *settings, struct bzt_error *error) {
    bool memcached = settings->protocol == PROTOCOL_MEMCACHED;
    if (settings->key_prefix == NULL)
        settings->key_prefix = settings->incr ? "num:" : "key:";
    uint64_t needed = strlen(settings->key_prefix) + digits_of(settings->keys - 1);
    if (needed > settings->key_size)
        return bzt_error_set(error,
                             "%" PRIu64 " keys with the prefix '%s' need --key-size %" PRIu64 " or more",
                             settings->keys, settings->key_prefix, needed);
    if (strpbrk(settings->key_prefix, " \r\n") != NULL && memcached)
        return bzt_error_set(error, "memcached's keys have no spaces");
    if (settings->connections < settings->threads)
        return bzt_error_set(error, "every thread needs a connection: -c must be at least %" PRIu64,
                             settings->threads);
    if (memcached && settings->command != NULL)
        return bzt_error_set(error, "--command is for the Redis protocol only");
    if ((settings->incr || settings->command != NULL) && (settings->mget > 1 || settings->verify))
        return bzt_error_set(error, "--mget and --verify are for SET and GET only");
    if (settings->incr && (settings->fill || settings->command != NULL))
        return bzt_error_set(error, "--incr makes its own keys, without --fill or --command");
    if (settings->operations == UINT64_MAX)
        settings->operations = settings->duration_ns > 0 ? UINT64_MAX : 100000;
    if (settings->mget == 0)
        settings->mget = 1;
    if (settings->fill_pipeline == 0)
        settings->fill_pipeline = choose_fill_pipeline(settings->value_max);
    return true;
}

static bool set_defaults(struct settings *settings) {
    enum { ANSWER_MS = 10000 };
    *settings = (struct settings){
        .threads = 1,
        .connections = 50,
        .pipeline = 1,
        .operations = UINT64_MAX,
        .keys = 100000,
        .theta = 0.99,
        .key_size = 16,
        .value_min = 64,
        .value_max = 64,
        .set_share = 1,
        .get_share = 9,
        .seed = 1,
        .label = "",
    };
    if (!bzt_endpoint_init(&settings->endpoint))
        return false;
    free(settings->endpoint.port);
    settings->endpoint.port = NULL; /* The default port depends on the protocol. */
    settings->endpoint.read_timeout_ms = ANSWER_MS;
    return true;
}

enum settings_result settings_parse(struct settings *settings, int argc, char **argv,
                                    struct bzt_error *error) {
    struct raw raw = {.database = UINT64_MAX};
    struct bzt_arguments arguments = {argc, argv, 1};
    if (!set_defaults(settings)) {
        bzt_error_set(error, "out of memory");
        return SETTINGS_WRONG;
    }
    for (; arguments.index < argc; arguments.index++) {
        const char *word = argv[arguments.index];
        if (strcmp(word, "--help") == 0) {
            printf("%s%s%s", help_text, bzt_endpoint_help(), status_text);
            return SETTINGS_SHOWN;
        }
        if (strcmp(word, "--version") == 0) {
            printf("blitzdb-benchmark %s\n", BLITZDB_VERSION_TEXT);
            return SETTINGS_SHOWN;
        }
        if (!take_option(settings, &raw, &arguments, error))
            return SETTINGS_WRONG;
    }
    bool is_fine = read_raw(settings, &raw, error) && complete_endpoint(settings, error) &&
                   check(settings, error) && bzt_endpoint_prepare(&settings->endpoint, error);
    return is_fine ? SETTINGS_FINE : SETTINGS_WRONG;
}

void settings_deinit(struct settings *settings) {
    bzt_endpoint_deinit(&settings->endpoint);
}
