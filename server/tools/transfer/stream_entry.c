#include "stream_entry.h"

#include <inttypes.h>
#include <stdio.h>

#include <blitzdb/blitzdb.h>

struct bzs_slice bzx_stream_id_text(blitzdb_stream_id id, char text_out[BZX_STREAM_ID_SIZE]) {
    int size = snprintf(text_out, BZX_STREAM_ID_SIZE, "%" PRIu64 "-%" PRIu64, id.ms, id.sequence);
    return (struct bzs_slice){text_out, (size_t)size};
}

blitzdb_value *bzx_stream_create(void) {
    static blitzdb *db; /* to open one costs more than most streams do */
    const blitzdb_options options = {.struct_size = sizeof options, .shard_count = 1};
    blitzdb_value *value = NULL;
    /* The pump releases what large values have left. */
    blitzdb_status status = db == NULL ? blitzdb_open(NULL, &options, &db) : blitzdb_pump(db, NULL);
    return status == BLITZDB_OK && blitzdb_value_create(db, &value) == BLITZDB_OK ? value : NULL;
}

blitzdb_status bzx_stream_read(const struct bzx_entry *entry, blitzdb *stream) {
    struct bzs_rdb_cursor from = bzs_rdb_over((struct bzs_slice){entry->value, entry->value_size});
    unsigned encoding = (unsigned)bzs_rdb_take_number(&from, 1);
    bzs_rdb_require(&from, bzs_rdb_type_of(encoding, BZS_RDB_REDIS_8_8) == BLITZDB_TYPE_STREAM);
    (void)bzs_rdb_stream_read(&from, encoding, stream);
    if (bzs_rdb_require(&from, from.at == from.end))
        return BLITZDB_OK;
    return from.result == BZS_RDB_NO_MEMORY ? BLITZDB_NO_MEMORY : BLITZDB_CORRUPT;
}

bool bzx_fail_stream(struct bzx_failure *failure) {
    return bzx_fail(failure, BZX_EXIT_DAMAGED,
                    "the ids, groups or consumers of a stream do not fit together");
}

blitzdb_value *bzx_stream_load(const struct bzx_entry *entry, struct bzx_failure *failure) {
    blitzdb_value *value = bzx_stream_create();
    blitzdb_status status =
        value != NULL ? bzx_stream_read(entry, blitzdb_value_handle(value)) : BLITZDB_NO_MEMORY;
    if (status == BLITZDB_OK)
        return value;
    blitzdb_value_destroy(value);
    (void)(status == BLITZDB_CORRUPT ? bzx_fail_stream(failure) : bzx_fail_memory(failure));
    return NULL;
}

void bzx_packing_of_stream(struct bzx_packing *packing, blitzdb_value *stream, int64_t replayed_ms) {
    const struct bzs_rdb_stream_options options = {.version_max = BZS_RDB_REDIS_8_8,
                                                   .replayed_ms = replayed_ms};
    struct bzs_rdb_payload payload;
    bzx_byte_buffer_deinit(&packing->bytes);
    blitzdb_status status = bzs_rdb_stream_write(&payload, blitzdb_value_handle(stream), options);
    *packing = (struct bzx_packing){.type = BLITZDB_TYPE_STREAM, .has_failed = status != BLITZDB_OK};
    if (payload.data != NULL)
        packing->bytes = (struct bzx_byte_buffer){(uint8_t *)payload.data, payload.size, payload.capacity};
}
