#include "api/db_options.h"

#include <string.h>

#include "base/error.h"
#include "base/struct_size.h"
#include "os/lock.h"
#include "recovery/loader.h"
#include "store/store.h"

enum {
    DEFAULT_SYNC_INTERVAL_MS = 1000,
    DEFAULT_RECOVERY_THREADS = 8, /* at most */
};

#define DEFAULT_SEGMENT_BYTES ((uint64_t)64 << 20)
#define DEFAULT_BUFFER_BYTES ((uint64_t)4 << 20)
#define MOST_BUFFER_BYTES ((uint64_t)1 << 30)
#define DEFAULT_SNAPSHOT_LOG_BYTES ((uint64_t)1 << 30)
#define LEAST_SEGMENT_BYTES ((uint64_t)4096)

/** Copies what the caller knows of the structure; the rest is zero, which means default. */
static blitzdb_status copy_options(const blitzdb_options *given, blitzdb_options *options) {
    memset(options, 0, sizeof *options);
    if (!bzd_struct_copy(options, given, sizeof *options))
        return bzd_error_struct_size(bzd_options_error(given), "options", given->struct_size,
                                     sizeof *options);
    return BLITZDB_OK;
}

static blitzdb_status invalid(const blitzdb_options *options, const char *what) {
    return bzd_error_set(options->error, BLITZDB_INVALID, 0, "option %s", what);
}

static uint64_t or_default(uint64_t given, uint64_t otherwise) {
    return given != 0 ? given : otherwise;
}

/** A library that was not asked for a thread starts none. */
static uint32_t default_threads(const blitzdb_options *options) {
    if (options->background != BLITZDB_BACKGROUND_THREAD)
        return 1;
    uint32_t processors = bzd_processor_count();
    return processors < DEFAULT_RECOVERY_THREADS ? processors : DEFAULT_RECOVERY_THREADS;
}

bool bzd_codec_is_valid(const blitzdb_codec *codec) {
    return codec == NULL || (codec->struct_size == sizeof *codec && codec->train != NULL &&
                             codec->compress != NULL && codec->decompress != NULL && codec->destroy != NULL);
}

/** Refuses what is out of range and puts the defaults in. */
static blitzdb_status complete_options(blitzdb_options *options) {
    uint32_t flags = BLITZDB_OPEN_MUST_EXIST | BLITZDB_OPEN_MUST_CREATE | BLITZDB_OPEN_NO_LOG |
                     BLITZDB_OPEN_DETACHED | BLITZDB_OPEN_WITH_THREAD | BLITZDB_OPEN_REPLICA |
                     BLITZDB_OPEN_COUNT_SLOTS;
    uint32_t shards = (uint32_t)or_default(options->shard_count, BZD_SHARDS_DEFAULT);
    uint32_t existing = BLITZDB_OPEN_MUST_EXIST | BLITZDB_OPEN_DETACHED;
    bool contradicts = (options->flags & existing) != 0 && (options->flags & BLITZDB_OPEN_MUST_CREATE) != 0;
    if ((options->flags & BLITZDB_OPEN_REPLICA) != 0)
        flags &= ~(uint32_t)(BLITZDB_OPEN_NO_LOG | BLITZDB_OPEN_DETACHED);
    if ((options->flags & (BLITZDB_OPEN_NO_LOG | BLITZDB_OPEN_REPLICA)) == 0)
        flags |= BLITZDB_OPEN_CONSENSUS;
    if ((options->flags & ~flags) != 0 || contradicts)
        return invalid(options, "flags has unknown or contradictory bits");
    if (options->reserved != 0 || options->reserved2 != 0 || options->reserved3 != 0 ||
        options->reserved4 != 0)
        return invalid(options, "reserved is not zero");
    if (options->durability > BLITZDB_DURABILITY_ALWAYS)
        return invalid(options, "durability is none of blitzdb_durability");
    if (options->durability == BLITZDB_DURABILITY_ALWAYS && (options->flags & BLITZDB_OPEN_NO_LOG) != 0)
        return invalid(options, "durability always needs a log");
    if (options->eviction > BLITZDB_EVICTION_VOLATILE_LFU)
        return invalid(options, "eviction is none of blitzdb_eviction");
    if (options->background > BLITZDB_BACKGROUND_THREAD)
        return invalid(options, "background is none of blitzdb_background");
    if (shards > BZD_SHARDS_MAX || (shards & (shards - 1)) != 0)
        return invalid(options, "shard_count is not a power of two up to 1024");
    if (options->log_buffer_bytes > MOST_BUFFER_BYTES)
        return invalid(options, "log_buffer_bytes is above 1 GiB");
    if (options->log_segment_bytes != 0 && options->log_segment_bytes < LEAST_SEGMENT_BYTES)
        return invalid(options, "log_segment_bytes is below 4096");
    if (options->recovery_threads > BZD_LOADER_THREADS_MAX)
        return invalid(options, "recovery_threads is above 64");
    if (options->keyspaces > BLITZDB_KEYSPACES_MAX)
        return invalid(options, "keyspaces is above 1024");
    options->shard_count = shards;
    options->keyspaces = (uint32_t)or_default(options->keyspaces, BLITZDB_KEYSPACES);
    options->recovery_threads = (uint32_t)or_default(options->recovery_threads, default_threads(options));
    options->durability = (uint32_t)or_default(options->durability, BLITZDB_DURABILITY_INTERVAL);
    options->sync_interval_ms = (uint32_t)or_default(options->sync_interval_ms, DEFAULT_SYNC_INTERVAL_MS);
    options->snapshot_min_changes = or_default(options->snapshot_min_changes, 1);
    options->snapshot_log_bytes = or_default(options->snapshot_log_bytes, DEFAULT_SNAPSHOT_LOG_BYTES);
    options->log_segment_bytes = or_default(options->log_segment_bytes, DEFAULT_SEGMENT_BYTES);
    options->log_buffer_bytes = or_default(options->log_buffer_bytes, DEFAULT_BUFFER_BYTES);
    options->log_level = (uint32_t)or_default(options->log_level, BLITZDB_LOG_INFO);
    return BLITZDB_OK;
}

blitzdb_error *bzd_options_error(const blitzdb_options *given) {
    const size_t end = offsetof(blitzdb_options, error) + sizeof given->error;
    return given != NULL && bzd_struct_has(given->struct_size, end) ? given->error : NULL;
}

blitzdb_status bzd_options_read(const blitzdb_options *given, blitzdb_options *options) {
    blitzdb_status status = copy_options(given, options);
    if (status != BLITZDB_OK)
        return status;
    if (!bzd_codec_is_valid(options->codec))
        return invalid(options, "codec lacks a function, or has a wrong struct_size");
    return complete_options(options);
}
