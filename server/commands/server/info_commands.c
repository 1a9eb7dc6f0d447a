#include "commands/server/info_commands.h"

#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/decimal.h"
#include "catalog/catalog.h"
#include "session/dispatch/accounting.h"
#include "session/shared/shared.h"
#include "session/shared/worker.h"
#include "telemetry/telemetry.h"

void bzs_info_put(struct bzs_reply *text, const char *format, ...) {
    char line[1024];
    va_list arguments;
    if (strchr(format, '%') == NULL) {
        bzs_reply_raw(text, format, strlen(format));
        return;
    }
    va_start(arguments, format);
    vsnprintf(line, sizeof(line), format, arguments);
    va_end(arguments);
    bzs_reply_raw(text, line, strlen(line));
}

/* INFO has some 200 fields, so the following functions avoid printf(), which would take most of its time. */

void bzs_info_put_field(struct bzs_reply *text, const char *name, struct bzs_slice value) {
    bzs_reply_raw(text, name, strlen(name));
    bzs_reply_raw(text, ":", 1);
    bzs_reply_raw(text, value.data, value.size);
    bzs_reply_raw(text, "\r\n", 2);
}

void bzs_info_put_number(struct bzs_reply *text, const char *name, uint64_t number) {
    char digits[BZS_DECIMAL_SIZE];
    if (number > INT64_MAX)
        bzs_info_put(text, "%s:%llu\r\n", name, (unsigned long long)number);
    else
        bzs_info_put_field(text, name,
                           (struct bzs_slice){digits, bzs_format_integer((int64_t)number, digits)});
}

void bzs_info_put_fraction(struct bzs_reply *text, const char *name, double number, char unit) {
    char value[BZS_DECIMAL_SIZE + sizeof(".00K")];
    int64_t hundredths = number < 1e16 ? llrint(number * 100) : INT64_MAX;
    size_t size = bzs_format_integer(hundredths / 100, value);
    value[size++] = '.';
    value[size++] = (char)('0' + hundredths / 10 % 10);
    value[size++] = (char)('0' + hundredths % 10);
    value[size] = unit;
    bzs_info_put_field(text, name, (struct bzs_slice){value, size + (unit != '\0')});
}

static void put_commandstat(const struct bzs_server *server, const struct bzs_command *command,
                            struct bzs_reply *text) {
    struct bzs_command_sum sum = bzs_account_sum(server, command);
    if (sum.calls == 0 && sum.rejected == 0 && sum.failed == 0)
        return;
    uint64_t microseconds = sum.nanoseconds / 1000;
    bzs_info_put(
        text, "cmdstat_%s:calls=%llu,usec=%llu,usec_per_call=%.2f,rejected_calls=%llu,failed_calls=%llu\r\n",
        command->name, (unsigned long long)sum.calls, (unsigned long long)microseconds,
        sum.calls > 0 ? (double)sum.nanoseconds / 1000.0 / (double)sum.calls : 0.0,
        (unsigned long long)sum.rejected, (unsigned long long)sum.failed);
}

void bzs_info_put_commandstats(const struct bzs_server *server, struct bzs_reply *text) {
    struct bzs_catalog_walk walk = {0};
    for (const struct bzs_command *command; (command = bzs_catalog_next(&walk)) != NULL;)
        put_commandstat(server, command, text);
}

void bzs_info_put_errorstats(const struct bzs_server *server, struct bzs_reply *text) {
    const struct bzs_telemetry *telemetry = server->telemetry;
    for (unsigned i = 0; i < atomic_load(&telemetry->error_codes); i++) {
        uint64_t count = atomic_load(&telemetry->errors[i].count);
        if (count > 0)
            bzs_info_put(text, "errorstat_%s:count=%llu\r\n", telemetry->errors[i].code,
                         (unsigned long long)count);
    }
}

/** The percentiles of INFO latencystats. Their labels are formatted once for all commands. */
struct percentiles {
    size_t count;
    double percentages[BZS_PERCENTILES_MAX];
    char labels[BZS_PERCENTILES_MAX][sizeof(",p1.23456789e-100=")];
};

static void put_latencystat(const struct bzs_server *server, const struct bzs_command *command,
                            const struct percentiles *percentiles, struct bzs_reply *text) {
    struct bzs_histogram_sum sum;
    if (!bzs_account_histogram(server, command, &sum))
        return;
    bzs_info_put(text, "latency_percentiles_usec_%s:", command->name);
    for (size_t i = 0; i < percentiles->count; i++) {
        const unsigned long long nanoseconds = bzs_histogram_percentile(&sum, percentiles->percentages[i]);
        bzs_info_put(text, "%s%llu.%03llu", percentiles->labels[i], nanoseconds / 1000, nanoseconds % 1000);
    }
    bzs_info_put(text, "\r\n");
}

void bzs_info_put_latencystats(const struct bzs_server *server, struct bzs_reply *text) {
    struct percentiles percentiles;
    percentiles.count = bzs_config_percentiles(server->config, percentiles.percentages);
    for (size_t i = 0; i < percentiles.count; i++)
        snprintf(percentiles.labels[i], sizeof(percentiles.labels[i]), "%sp%.9g=", i > 0 ? "," : "",
                 percentiles.percentages[i]);
    struct bzs_catalog_walk walk = {0};
    for (const struct bzs_command *command; (command = bzs_catalog_next(&walk)) != NULL;)
        put_latencystat(server, command, &percentiles, text);
}

/** The counters that are not empty: the longest duration of each in nanoseconds, and how many it counted. */
static void put_histogram(const struct bzs_server *server, const struct bzs_command *command,
                          struct bzs_reply *text) {
    struct bzs_histogram_sum sum;
    if (!bzs_account_histogram(server, command, &sum))
        return;
    const char *separator = "";
    bzs_info_put(text, "blitzdb_histogram_ns_%s:", command->name);
    for (size_t i = 0; i < BZS_HISTOGRAM_SIZE; i++) {
        if (sum.counts[i] == 0)
            continue;
        bzs_info_put(text, "%s%llu=%llu", separator, (unsigned long long)bzs_histogram_upper(i),
                     (unsigned long long)sum.counts[i]);
        separator = ",";
    }
    bzs_info_put(text, "\r\n");
}

void bzs_info_put_histograms(const struct bzs_server *server, struct bzs_reply *text) {
    struct bzs_catalog_walk walk = {0};
    for (const struct bzs_command *command; (command = bzs_catalog_next(&walk)) != NULL;)
        put_histogram(server, command, text);
}
