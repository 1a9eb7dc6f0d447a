/** Readings on a server of the Redis protocol, in the same streams: XADD, XRANGE. See series.h. */
#include <stdlib.h>
#include <string.h>

#include "redis_server.h"
#include "series.h"

struct series {
    struct redis_server *server;
    redisContext *connection;
    double empty_bytes;
};

/** All readings that came together travel in one message. */
void series_add(struct series *series, const struct delivery *deliveries, size_t count) {
    redisContext *connection = series->connection;
    for (size_t i = 0; i < count; i++) {
        const struct reading *reading = &deliveries[i].reading;
        unsigned device = deliveries[i].device;
        long long time_ms = reading->time_ms;
        redisAppendCommand(connection, "XADD r:%u MINID %lld %lld-0 v %b", device, time_ms - RETENTION_MS,
                           time_ms, &reading->value, sizeof reading->value);
        redisAppendCommand(connection, "PEXPIRE r:%u %d", device, RETENTION_MS);
    }
    redis_skip_replies(connection, 2 * count);
}

/** Copies the entries of a reply, each an id and a list of names and values, and releases it. */
static size_t take_readings(redisReply *reply, struct reading *readings_out, size_t most) {
    size_t count = reply->elements;
    study_expect(count <= most, "no more readings come than were asked for");
    for (size_t i = 0; i < count; i++) {
        const redisReply *id = reply->element[i]->element[0];
        const redisReply *value = reply->element[i]->element[1]->element[1];
        study_expect(value->len == sizeof(double), "an entry is a reading");
        readings_out[i].time_ms = strtoll(id->str, NULL, 10);
        memcpy(&readings_out[i].value, value->str, sizeof(double));
    }
    freeReplyObject(reply);
    return count;
}

bool series_last(struct series *series, uint32_t device, int64_t now_ms, struct reading *reading_out) {
    redisReply *reply = redis_ask(series->connection, "XREVRANGE r:%u + %lld COUNT 1", device,
                                  (long long)now_ms - SILENCE_MS + 1);
    return take_readings(reply, reading_out, 1) == 1;
}

size_t series_window(struct series *series, uint32_t device, int64_t from_ms, int64_t end_ms,
                     struct reading *readings_out, size_t most) {
    redisReply *reply = redis_ask(series->connection, "XRANGE r:%u %lld %lld COUNT %lld", device,
                                  (long long)from_ms, (long long)end_ms - 1, (long long)most);
    return take_readings(reply, readings_out, most);
}

struct series *series_open(const struct study *study) {
    struct series *series = study_allocate(1, sizeof *series);
    series->server = redis_server_open(study);
    series->connection = redis_server_connect(series->server);
    series->empty_bytes = redis_info(series->connection, "used_memory:");
    return series;
}

void series_close(struct series *series) {
    redisFree(series->connection);
    redis_server_close(series->server);
    free(series);
}

struct footprint series_memory(struct series *series, uint32_t devices) {
    struct footprint bytes = {0};
    for (unsigned device = 0; device < devices; device++) {
        redisReply *reply = redis_ask(series->connection, "MEMORY USAGE r:%u SAMPLES 0", device);
        bytes.streams += (uint64_t)reply->integer;
        freeReplyObject(reply);
    }
    bytes.all = (uint64_t)(redis_info(series->connection, "used_memory:") - series->empty_bytes);
    return bytes;
}

double series_server_cpu_s(struct series *series) {
    return redis_server_cpu_s(series->connection);
}
