#include "stream_entry.h"

#include <inttypes.h>
#include <stdio.h>

#include <blitzdb/blitzdb.h>

struct bzs_slice bzx_stream_id_text(blitzdb_stream_id id, char text_out[BZX_STREAM_ID_SIZE]) {
    int size = snprintf(text_out, BZX_STREAM_ID_SIZE, "%" PRIu64 "-%" PRIu64, id.ms, id.sequence);
    return (struct bzs_slice){text_out, (size_t)size};
}

/** Returns a database without keys that allocates with malloc(), or NULL if there is no memory. */
static blitzdb *scratch_db(void) {
    /* The database is reused, because opening one costs more than processing most streams. */
    static blitzdb *db;
    const blitzdb_options options = {.struct_size = sizeof options, .shard_count = 1};
    blitzdb_stats_info stats = BLITZDB_STATS_INFO_INIT;
    blitzdb_status status = db == NULL ? blitzdb_open(NULL, &options, &db) : blitzdb_stats(db, &stats);
    /*
     * blitzdb_pump() frees the memory that earlier large values have left behind. It also returns spare pages
     * to the system, which is too slow to do for every small value.
     */
    if (status == BLITZDB_OK && stats.lazy_free_pending > 0)
        status = blitzdb_pump(db, NULL);
    return status == BLITZDB_OK ? db : NULL;
}

blitzdb_value *bzx_stream_create(void) {
    blitzdb_value *value = NULL;
    return blitzdb_value_create(scratch_db(), &value) == BLITZDB_OK ? value : NULL;
}

/** Returns false if the entry does not begin with the encoding of a stream. */
static bool find_stream(const struct bzx_entry *entry, blitzdb_rdb_value *stream_out) {
    const uint8_t *bytes = entry->value;
    if (entry->value_size == 0)
        return false;
    *stream_out = (blitzdb_rdb_value){bytes + 1, entry->value_size - 1, bytes[0], BLITZDB_RDB_REDIS_8_8};
    return blitzdb_rdb_type(stream_out->encoding, stream_out->version) == BLITZDB_TYPE_STREAM;
}

bool bzx_stream_is_well_formed(const struct bzx_entry *entry) {
    blitzdb_rdb_value stream;
    size_t size = 0;
    if (!find_stream(entry, &stream))
        return false;
    blitzdb_status status = blitzdb_rdb_decode(NULL, &stream, NULL, NULL, &size);
    return status == BLITZDB_NO_MEMORY || (status == BLITZDB_OK && size == stream.size);
}

blitzdb_status bzx_stream_read(const struct bzx_entry *entry, blitzdb *db, blitzdb_value **value_out) {
    blitzdb_rdb_value stream;
    return find_stream(entry, &stream) ? blitzdb_rdb_load(db, &stream, value_out) : BLITZDB_CORRUPT;
}

bool bzx_fail_stream(struct bzx_failure *failure) {
    return bzx_fail(failure, BZX_EXIT_DAMAGED, "the ids, groups or consumers of a stream are inconsistent");
}

blitzdb_value *bzx_stream_load(const struct bzx_entry *entry, struct bzx_failure *failure) {
    blitzdb_value *value = NULL;
    blitzdb_status status = bzx_stream_read(entry, scratch_db(), &value);
    if (status == BLITZDB_OK)
        return value;
    (void)(status == BLITZDB_CORRUPT ? bzx_fail_stream(failure) : bzx_fail_memory(failure));
    return NULL;
}

bool bzx_stream_dump(blitzdb *stream, blitzdb_dump_options options, void **payload_out, size_t *size_out) {
    options.struct_size = sizeof options;
    return blitzdb_dump(stream, NULL, 0, &options, payload_out, size_out, NULL) == BLITZDB_OK;
}

void bzx_packing_of_stream(struct bzx_packing *packing, blitzdb_value *stream, int64_t replayed_ms) {
    void *payload = NULL;
    size_t size = 0;
    bzx_byte_buffer_deinit(&packing->bytes);
    bool is_dumped = bzx_stream_dump(blitzdb_value_handle(stream),
                                     (blitzdb_dump_options){.replayed_ms = replayed_ms}, &payload, &size);
    *packing = (struct bzx_packing){.type = BLITZDB_TYPE_STREAM, .has_failed = !is_dumped};
    if (is_dumped)
        packing->bytes = (struct bzx_byte_buffer){payload, size - BLITZDB_RDB_FOOTER_SIZE, size};
}
