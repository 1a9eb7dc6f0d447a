/* --estimate-compression: copies a sample of the values into a private database, and compresses them. */
#include <inttypes.h>
#include <stdlib.h>

#include <blitzdb/blitzdb.h>

#include "bzt_interrupt.h"
#include "cli_modes.h"
#include "cli_size.h"
#include "cli_walk.h"
#include "progress_line.h"

enum { SAMPLE_KEYS = 50000, SAMPLE_BYTES = 24 << 20 };

/** A type that can be compressed, and the commands that measure and read a value of it. */
struct sampled_type {
    const char *name;
    const char *measure, *measure_subcommand, *read;
    int64_t size_max; /**< A larger value cannot be compressed, and is not read. */
};

static const struct sampled_type types[] = {
    {"string", "STRLEN", NULL, "GET", INT64_C(64) << 10},
    /* Redis needs several times the size of a document's text. */
    {"ReJSON-RL", "MEMORY", "USAGE", "JSON.GET", INT64_C(512) << 10},
};

struct estimate {
    struct cli_session *session;
    blitzdb *db;
    uint64_t keys;          /**< the keys that were seen */
    uint64_t refused;       /**< the keys that the user may not read */
    uint64_t values, bytes; /**< the values that were copied */
    bool is_complete;       /**< No key was left out of the sample. */
    bool has_failed;
    struct progress_line progress;
    struct bzt_error error;
};

/** Returns the next reply, or NULL with an error. It counts the keys that the user may not read. */
static struct bzt_reply *read_reply(struct estimate *estimate) {
    struct bzt_reply *reply = cli_walk_read(estimate->session, &estimate->error);
    estimate->refused += reply != NULL && bzt_reply_is_error(reply, "NOPERM");
    return reply;
}

static bool ask_types(struct estimate *estimate, const struct bzt_reply *keys,
                      const struct sampled_type *types_out[]) {
    for (size_t i = 0; i < keys->count; i++)
        if (!cli_walk_ask(estimate->session, "TYPE", NULL, &keys->elements[i]))
            return false;
    for (size_t i = 0; i < keys->count; i++) {
        struct bzt_reply *type = read_reply(estimate);
        if (type == NULL)
            return false;
        for (size_t k = 0; k < sizeof types / sizeof *types; k++)
            types_out[i] = bzt_reply_is(type, types[k].name) ? &types[k] : types_out[i];
        bzt_reply_destroy(type);
    }
    return true;
}

/** Asks for the size of each value, and sets `found` to NULL for the keys whose value is too large. */
static bool ask_sizes(struct estimate *estimate, const struct bzt_reply *keys,
                      const struct sampled_type *found[]) {
    for (size_t i = 0; i < keys->count; i++)
        if (found[i] != NULL && !cli_walk_ask(estimate->session, found[i]->measure,
                                              found[i]->measure_subcommand, &keys->elements[i]))
            return false;
    for (size_t i = 0; i < keys->count; i++) {
        int64_t number;
        if (found[i] == NULL)
            continue;
        struct bzt_reply *size = read_reply(estimate);
        if (size == NULL)
            return false;
        if (!bzt_reply_number(size, &number) || number > found[i]->size_max)
            found[i] = NULL;
        bzt_reply_destroy(size);
    }
    return true;
}

static void keep_value(struct estimate *estimate, const struct bzt_reply *key,
                       const struct sampled_type *type, const struct bzt_reply *value) {
    if (value->type == BZT_ERROR || value->text == NULL)
        return;
    const blitzdb_status status =
        type == types
            ? blitzdb_set(estimate->db, key->text, key->size, value->text, value->size)
            : blitzdb_json_set(estimate->db, key->text, key->size, "$", value->text, value->size, NULL);
    estimate->values += status == BLITZDB_OK;
    estimate->bytes += status == BLITZDB_OK ? value->size : 0;
}

static bool copy_values(struct estimate *estimate, const struct bzt_reply *keys,
                        const struct sampled_type *const found[]) {
    for (size_t i = 0; i < keys->count; i++)
        if (found[i] != NULL && !cli_walk_ask(estimate->session, found[i]->read, NULL, &keys->elements[i]))
            return false;
    for (size_t i = 0; i < keys->count; i++) {
        if (found[i] == NULL)
            continue;
        struct bzt_reply *value = read_reply(estimate);
        if (value == NULL)
            return false;
        keep_value(estimate, &keys->elements[i], found[i], value);
        bzt_reply_destroy(value);
    }
    return true;
}

static bool take_keys(void *user, const struct bzt_reply *keys) {
    struct estimate *estimate = user;
    char detail[64];
    const struct sampled_type **found = (const struct sampled_type **)calloc(keys->count + 1, sizeof(void *));
    bzt_error_set(&estimate->error, "out of memory");
    estimate->has_failed = found == NULL || !ask_types(estimate, keys, found) ||
                           !ask_sizes(estimate, keys, found) || !copy_values(estimate, keys, found);
    free((void *)found);
    estimate->keys += keys->count;
    estimate->is_complete = estimate->keys < SAMPLE_KEYS && estimate->bytes < SAMPLE_BYTES;
    snprintf(detail, sizeof detail, "%" PRIu64 " keys", estimate->keys);
    progress_line_show(&estimate->progress, -1, detail);
    return !estimate->has_failed && estimate->is_complete;
}

/** Compresses the sample with a codec, or decompresses it if `codec` is NULL. */
static blitzdb_status compress_sample(blitzdb *db, const blitzdb_codec *codec,
                                      blitzdb_compression_info *info) {
    blitzdb_status status = blitzdb_set_codec(db, codec);
    for (info->is_busy = 1; status == BLITZDB_OK && info->is_busy != 0;) {
        uint32_t next_ms;
        status = blitzdb_pump(db, &next_ms);
        if (status == BLITZDB_OK)
            status = blitzdb_compression_stats(db, info);
    }
    return status;
}

/** Prints what a codec saves in a database that has `scale` times the keys of the sample. */
static void print_codec(const struct estimate *estimate, const char *name, double scale, FILE *out) {
    blitzdb_compression_info info = BLITZDB_COMPRESSION_INFO_INIT;
    const blitzdb_codec *codec;
    blitzdb_error error;
    char saved[CLI_SIZE_ROOM];
    if (blitzdb_codec_find(name, &codec, &error) != BLITZDB_OK) {
        fprintf(out, "  %-5s %s\n", name, error.text);
    } else if (compress_sample(estimate->db, NULL, &info) != BLITZDB_OK ||
               compress_sample(estimate->db, codec, &info) != BLITZDB_OK) {
        fprintf(out, "  %-5s there is not enough memory for the estimate\n", name);
    } else if (scale * (double)(info.plain_bytes - info.compressed_bytes) <= (double)info.dictionary_bytes) {
        fprintf(out, "  %-5s saves nothing\n", name);
    } else {
        cli_size_text((uint64_t)(scale * (double)(info.plain_bytes - info.compressed_bytes)) -
                          info.dictionary_bytes,
                      saved);
        fprintf(out, "  %-5s saves about %s: %" PRIu64 " sampled values shrink to %.0f %% of their size\n",
                name, saved, info.values, 100 * (double)info.compressed_bytes / (double)info.plain_bytes);
    }
}

static void print(const struct estimate *estimate, FILE *out) {
    char bytes[CLI_SIZE_ROOM];
    const uint64_t all = estimate->is_complete ? 0 : cli_walk_count_keys(estimate->session);
    cli_size_text(estimate->bytes, bytes);
    fprintf(out,
            "Of %" PRIu64 " sampled keys, %" PRIu64 " hold strings or documents of up to 64 KiB, with %s.\n",
            estimate->keys, estimate->values, bytes);
    if (estimate->refused > 0)
        fprintf(out, "This user may not read %" PRIu64 " of the keys, so the estimate leaves them out.\n",
                estimate->refused);
    fprintf(out, "For %" PRIu64 " keys, value-compression\n", all > estimate->keys ? all : estimate->keys);
    const double scale = all > estimate->keys ? (double)all / (double)estimate->keys : 1;
    print_codec(estimate, "lz4", scale, out);
    print_codec(estimate, "zstd", scale, out);
    fflush(out);
}

int cli_estimate(struct cli_session *session) {
    struct estimate estimate = {.session = session, .is_complete = true};
    if (!cli_walk_connect(session, &estimate.error))
        return cli_mode_fail(&estimate.error);
    bzt_error_set(&estimate.error, "out of memory");
    if (blitzdb_open(NULL, NULL, &estimate.db) != BLITZDB_OK)
        return cli_mode_fail(&estimate.error);
    progress_line_begin(&estimate.progress, "sampling", false);
    const enum cli_walked walked = cli_walk(session, take_keys, &estimate, &estimate.error);
    progress_line_clear(&estimate.progress);
    if (walked != CLI_WALK_FAILED && !estimate.has_failed && estimate.refused > 0 && estimate.values == 0) {
        bzt_error_set(&estimate.error, "this user may not read the values; it needs TYPE, STRLEN and GET, "
                                       "and for documents MEMORY USAGE and JSON.GET");
        estimate.has_failed = true;
    }
    int status = walked == CLI_WALK_STOPPED || bzt_interrupted() ? CLI_EXIT_INTERRUPTED : CLI_EXIT_OK;
    if (status == CLI_EXIT_OK && (estimate.has_failed || walked == CLI_WALK_FAILED))
        status = cli_mode_fail(&estimate.error);
    else if (status == CLI_EXIT_OK)
        print(&estimate, session->out);
    return blitzdb_close(estimate.db) == BLITZDB_OK ? status : CLI_EXIT_FAILED;
}
