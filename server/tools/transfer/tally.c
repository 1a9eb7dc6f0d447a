#include "tally.h"

#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "entry.h"
#include "text_encoding.h"

void bzx_tally_count(struct bzx_tally *tally, size_t bytes, bool expires) {
    tally->entries++;
    tally->bytes += bytes;
    tally->expiring += expires;
}

static unsigned kind_of(const struct bzx_tally *tally, const char *name) {
    unsigned kind = 0;
    while (kind < tally->kinds && strncmp(tally->skipped[kind].name, name, BZX_TALLY_NAME_SIZE - 1) != 0)
        kind++;
    return kind;
}

void bzx_tally_skip(struct bzx_tally *tally, const char *name, uint64_t count) {
    unsigned kind = kind_of(tally, name);
    if (kind == tally->kinds && kind < BZX_TALLY_KINDS) {
        tally->kinds++;
        (void)snprintf(tally->skipped[kind].name, BZX_TALLY_NAME_SIZE, "%s",
                       tally->kinds < BZX_TALLY_KINDS ? name : "others");
    }
    if (kind >= BZX_TALLY_KINDS)
        kind = BZX_TALLY_KINDS - 1;
    tally->skipped[kind].count += count;
}

void bzx_tally_skip_key(struct bzx_tally *tally, const char *reason, const struct bzx_entry *entry) {
    bzx_tally_skip(tally, reason, 1);
    if (!tally->is_silent)
        bzx_print_key(stderr, "left out", reason, entry);
}

void bzx_print_key(FILE *out, const char *label, const char *reason, const struct bzx_entry *entry) {
    struct bzx_byte_buffer name = {NULL, 0, 0};
    bool is_named = bzx_json_member_encode(&name, "key", entry->key, entry->key_size) &&
                    bzx_byte_buffer_append(&name, "", 1);
    const char *erase = isatty(fileno(out)) == 1 ? "\r\033[K" : ""; /* A progress line may be showing. */
    (void)fprintf(out, "%s%s: %s: {\"keyspace\":%u,%s}\n", erase, label, reason, entry->keyspace,
                  is_named ? (const char *)name.data : "\"key\":null");
    bzx_byte_buffer_deinit(&name);
}

void bzx_tally_skip_index(struct bzx_tally *tally, const char *index, bool is_alias) {
    char name[BZX_TALLY_NAME_SIZE];
    (void)snprintf(name, sizeof name, "%s %.33s", is_alias ? "alias" : "index", index);
    for (char *at = name; *at != '\0'; at++)
        if (*at < ' ' || *at > '~')
            *at = '?';
    if (kind_of(tally, name) == tally->kinds)
        bzx_tally_skip(tally, name, 1);
}

uint64_t bzx_tally_skipped(const struct bzx_tally *tally) {
    uint64_t sum = 0;
    for (unsigned kind = 0; kind < tally->kinds; kind++)
        sum += tally->skipped[kind].count;
    return sum;
}

static void print_count(FILE *out, uint64_t count, const char *text) {
    if (count > 0)
        (void)fprintf(out, ", %" PRIu64 " %s", count, text);
}

void bzx_tally_print_notice(const struct bzx_tally *tally, FILE *out) {
    if (tally->clamped > 0)
        (void)fprintf(out,
                      "notice: %" PRIu64
                      " %s clamped to the latest possible time, which is in the year 6429 for "
                      "a key and in the year 4199 for a field of a hash\n",
                      tally->clamped, tally->clamped == 1 ? "expiry was" : "expiries were");
}

void bzx_tally_print(const struct bzx_tally *tally, FILE *out, const char *done, double seconds) {
    (void)fprintf(out, "%s %" PRIu64 " key%s, %" PRIu64 " bytes, in %.1f s", done, tally->entries,
                  tally->entries == 1 ? "" : "s", tally->bytes, seconds);
    print_count(out, tally->expiring, "with an expiry");
    print_count(out, tally->libraries,
                tally->libraries == 1 ? "library of functions" : "libraries of functions");
    print_count(out, tally->indexes, tally->indexes == 1 ? "index" : "indexes");
    print_count(out, tally->expired, "expired and left out");
    print_count(out, tally->existing, "there already and left alone");
    print_count(out, tally->gone, "gone before they could be read");
    (void)fprintf(out, "\n");
    for (unsigned kind = 0; kind < tally->kinds; kind++)
        (void)fprintf(out, "left out: %" PRIu64 " x %s\n", tally->skipped[kind].count,
                      tally->skipped[kind].name);
}
