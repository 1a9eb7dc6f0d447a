#include "source_stats.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <blitzdb/checksum.h>
#include <blitzdb/keyspace.h>

#include "bzt_info.h"
#include "bzt_interrupt.h"
#include "put_mode.h"
#include "server_reply.h"

enum {
    KEY_OVERHEAD = 48, /* what a server typically needs for a key, in addition to its bytes */
    ELEMENT_OVERHEAD = 8,
    NUMBER_SIZE_MAX = 20, /* a text of up to this size may be stored as a much shorter integer */
    SEEN_BITS = 1 << 26,
    NEWEST_REDIS = 808, /* the latest releases whose encodings are known, as in bzx_release_of() */
    NEWEST_VALKEY = 999,
};

static uint64_t min_text_size(const void *text, size_t size) {
    const char *first = text;
    bool may_be_number =
        size > 0 && size <= NUMBER_SIZE_MAX && (*first == '-' || (*first >= '0' && *first <= '9'));
    return may_be_number ? 0 : size;
}

/*
 * Returns a lower bound on the memory that an entry needs. Keys and fields with an expiry are not counted,
 * because they may be gone before the import ends.
 */
static uint64_t min_entry_size(const struct bzx_entry *entry) {
    uint64_t size = entry->key_size;
    blitzdb_element element;
    if (entry->expire_at_ms != 0)
        return 0;
    if (entry->type == BLITZDB_TYPE_STRING)
        return size + min_text_size(entry->value, entry->value_size);
    if (entry->type == BLITZDB_TYPE_JSON) /* Blanks, escapes and digits may take no memory. */
        return size;
    if (entry->type == BLITZDB_TYPE_STREAM) /* Servers encode streams in different ways. */
        return size + entry->value_size / 2;
    for (size_t offset = 0; bzx_entry_next(entry, &offset, &element);)
        if (element.expire_at_ms == 0)
            size +=
                min_text_size(element.data, element.size) + min_text_size(element.value, element.value_size);
    return size;
}

static void add(struct bzx_source_stats *stats, const struct bzx_entry *entry, bool may_be_repeated) {
    stats->libraries += entry->type == BZX_TYPE_LIBRARY;
    if (entry->type >= BZX_TYPE_LIBRARY)
        return;
    const struct bzx_measure measure = bzx_entry_measure(entry);
    if (bzx_is_expired(measure.gone_at_ms))
        return;
    uint64_t min_bytes = may_be_repeated ? 0 : min_entry_size(entry);
    stats->keys++;
    stats->expiring_hashes += measure.has_expiring_fields;
    stats->estimated_bytes += measure.bytes + KEY_OVERHEAD + measure.count * ELEMENT_OVERHEAD;
    stats->min_bytes += min_bytes;
    stats->slot_bytes[blitzdb_slot_of(entry->key, entry->key_size)] += min_bytes;
    if (min_bytes > stats->largest_bytes)
        stats->largest_bytes = min_bytes;
    if (entry->keyspace > stats->highest_keyspace)
        stats->highest_keyspace = entry->keyspace;
}

/* Marks a key in a Bloom filter. Returns false if the key has certainly not been seen before. */
static bool mark_seen(uint8_t *seen, const struct bzx_entry *entry) {
    uint32_t bit = blitzdb_crc32c(entry->keyspace, entry->key, entry->key_size) % SEEN_BITS;
    bool was_seen = (seen[bit / 8] >> bit % 8 & 1) != 0;
    seen[bit / 8] |= (uint8_t)(1U << bit % 8);
    return was_seen;
}

bool bzx_source_stats_scan(struct bzx_source_stats *stats, struct bzx_source *source,
                           struct bzx_choice choice, struct bzx_progress *progress,
                           struct bzx_failure *failure) {
    struct bzx_entry entry;
    enum bzx_step step = BZX_STEP_FAILED;
    uint8_t *seen = calloc(SEEN_BITS / 8, 1);
    if (seen == NULL)
        return bzx_fail_memory(failure);
    progress->total = source->total;
    for (uint64_t read = 0; !bzt_interrupted(); read++) {
        if ((step = source->next(source, &entry, failure)) != BZX_STEP_ENTRY)
            break;
        if (bzx_choice_has(choice, &entry))
            add(stats, &entry, !stats->has_unique_keys && mark_seen(seen, &entry));
        if (read % 256 == 0)
            bzx_progress_show(progress, read, stats->min_bytes);
    }
    free(seen);
    progress_line_clear(&progress->line);
    return bzt_interrupted() ? bzx_fail_stopped(failure) : step == BZX_STEP_END;
}

unsigned bzx_release_of(const char *info, const char *field) {
    char text[32], *rest = NULL;
    bzt_info_text(info, field, text, sizeof text);
    unsigned long release = 100 * strtoul(text, &rest, 10);
    return (unsigned)(release + (*rest == '.' ? strtoul(rest + 1, NULL, 10) : 0));
}

static void warn_of_version(const char *info, const char *name) {
    bool is_valkey = bzx_release_of(info, "valkey_version") != 0;
    unsigned release = bzx_release_of(info, is_valkey ? "valkey_version" : "redis_version");
    if (release > (is_valkey ? NEWEST_VALKEY : NEWEST_REDIS) && strstr(info, "\nblitzdb_version:") == NULL)
        (void)fprintf(
            stderr,
            "warning: %s runs %s %u.%u, which is newer than this tool; keys in new encodings will be "
            "left out and named\n",
            name, is_valkey ? "Valkey" : "Redis", release / 100, release % 100);
}

/* Warns of modules whose keys cannot be imported. Valkey's scripting engine is a module that stores no keys,
 * and the keys of the JSON modules are supported. */
static void warn_of_modules(const char *info, const char *name) {
    char module[64];
    bool has_any = false;
    for (struct bzt_info_line line; bzt_info_next(&info, &line);) {
        if (!bzt_info_is(&line, "module") || sscanf(line.value, "name=%63[^,\r\n]", module) != 1 ||
            bzs_slice_is_among(bzs_slice_of(module), "lua ReJSON json"))
            continue;
        if (has_any)
            (void)fprintf(stderr, ", %s", module);
        else
            (void)fprintf(stderr, "notice: %s has modules (%s", name, module);
        has_any = true;
    }
    if (has_any)
        (void)fputs("); any keys of their types will be left out and named\n", stderr);
}

static void add_info(struct bzx_source_stats *stats, const char *info, struct bzx_choice choice) {
    uint64_t all = 0, chosen = 0, keys = 0;
    uint64_t used = bzt_info_number(info, "used_memory"), idle = bzt_info_number(info, "used_memory_startup");
    unsigned keyspace = 0;
    for (struct bzt_info_line line; bzt_info_next(&info, &line);) {
        if (!bzt_info_keyspace(&line, &keyspace, &keys))
            continue;
        all += keys;
        if (keys == 0 || (choice.keyspace >= 0 && keyspace != (unsigned)choice.keyspace))
            continue;
        chosen += keys;
        if (keyspace > stats->possible_keyspace)
            stats->possible_keyspace = keyspace;
    }
    if (choice.pattern == NULL && stats->possible_keyspace > stats->highest_keyspace)
        stats->highest_keyspace = stats->possible_keyspace;
    stats->keys += chosen;
    if (chosen > 0 && used > idle)
        stats->estimated_bytes += (uint64_t)((double)(used - idle) * (double)chosen / (double)all);
}

bool bzx_source_stats_query(struct bzx_source_stats *stats, struct bzt_client *client,
                            struct bzx_choice choice, struct bzx_failure *failure) {
    if (!bzt_client_append_words(client, "INFO", NULL))
        return bzx_fail_memory(failure);
    struct bzt_reply *reply = bzx_server_read(client, "INFO", failure);
    if (reply == NULL)
        return false;
    const char *info = bzt_type_has_text(reply->type) ? reply->text : "";
    if (!stats->is_quiet && !stats->is_estimate) {
        warn_of_version(info, bzt_client_name(client));
        warn_of_modules(info, bzt_client_name(client));
    }
    stats->is_estimate = true;
    add_info(stats, info, choice);
    stats->libraries +=
        choice.keyspace < 0 && choice.pattern == NULL ? bzt_info_number(info, "number_of_libraries") : 0;
    bzt_reply_destroy(reply);
    return true;
}
