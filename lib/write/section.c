#include "write/section.h"

#include "log/log_append.h"

/* The bracket of a batch: its type and a number. */
enum { BRACKET_SIZE_MAX = 1 + 10 };

bool bzd_section_has_shards(const struct bzd_section *section, const struct bzd_shard_set *shards) {
    for (size_t i = 0; i < sizeof shards->words / sizeof shards->words[0]; i++)
        if ((shards->words[i] & ~section->shards.words[i]) != 0)
            return false;
    return true;
}

bool bzd_may_use_all(const blitzdb *db, bool writes) {
    const struct bzd_section *section = db->section;
    if (section == NULL || (section->whole && !(writes && section->kind == BLITZDB_SECTION_READS)))
        return true;
    (void)bzd_refuse(db,
                     "this call needs a section that has locked all keys, for writing if the call writes");
    return false;
}

blitzdb_status bzd_section_find_spot(const blitzdb *db, struct bzd_slice key, struct bzd_spot *spot_out) {
    const struct bzd_store *store = &db->core->store;
    bzd_store_find_spot(store, db->keyspace, key, spot_out);
    uint32_t index = (uint32_t)(spot_out->shard - store->shards);
    return bzd_shard_set_has(&db->section->shards, index) ? BLITZDB_OK : bzd_section_refuse_key(db);
}

/** A section reserves more of the WAL's buffer than it needs, so that most writes do not lock the WAL. */
enum { PROMISED_AHEAD_BYTES = 1024 };

blitzdb_status bzd_section_append_begin(struct bzd_section *section, size_t size, uint8_t **to_out) {
    size_t needed = section->records.size + size + BRACKET_SIZE_MAX;
    size_t promise = needed > section->promised ? needed - section->promised + PROMISED_AHEAD_BYTES : 0;
    if (needed > BZD_LOG_RECORD_MAX)
        return BLITZDB_TOO_LARGE;
    blitzdb_status status = bzd_buffer_reserve_beyond(&section->records, section->records_room, size);
    if (status != BLITZDB_OK)
        return status;
    if (!section->is_lost && promise > 0)
        status = bzd_log_promise(&section->core->log, promise);
    /* Behind the first change the section is done to its end, or others would see a half of it. */
    section->is_lost |= status == BLITZDB_LOG_FAILED && section->promised > 0;
    if (status != BLITZDB_OK && !section->is_lost)
        return status;
    section->promised += section->is_lost ? 0 : promise;
    *to_out = section->records.data + section->records.size;
    return BLITZDB_OK;
}

void bzd_section_append_end(struct bzd_section *section, size_t size, uint32_t count) {
    section->records.size += size;
    section->record_count += count;
}
