/* --bigkeys and --memkeys: walks over all keys and keeps the largest of each type. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "bzt_interrupt.h"
#include "cli_modes.h"
#include "cli_walk.h"
#include "progress_line.h"

/** What is known of the keys of one type. */
struct kind {
    const char *name;    /**< as TYPE answers */
    const char *command; /**< that measures one */
    const char *subcommand;
    const char *unit;
    uint64_t count, sum, largest;
    char *key; /**< the largest one */
    size_t key_size;
};

enum { KINDS = 7 };

/** One walk. */
struct survey {
    struct cli_session *session;
    bool by_memory;
    struct kind kinds[KINDS];
    uint64_t keys, key_bytes, unknown, expected;
    struct progress_line progress;
    bool has_failed;
    struct bzt_error error;
};

static const struct kind kinds[KINDS] = {
    {.name = "string", .command = "STRLEN", .unit = "bytes"},
    {.name = "list", .command = "LLEN", .unit = "items"},
    {.name = "set", .command = "SCARD", .unit = "members"},
    {.name = "hash", .command = "HLEN", .unit = "fields"},
    {.name = "zset", .command = "ZCARD", .unit = "members"},
    {.name = "stream", .command = "XLEN", .unit = "entries"},
    {.name = "ReJSON-RL", .command = "MEMORY", .subcommand = "USAGE", .unit = "bytes"},
};

static struct kind *kind_of(struct survey *survey, const struct bzt_reply *type) {
    for (size_t i = 0; i < KINDS; i++)
        if (bzt_reply_is(type, survey->kinds[i].name))
            return &survey->kinds[i];
    return NULL;
}

static const char *unit_of(const struct survey *survey, const struct kind *kind) {
    return survey->by_memory ? "bytes" : kind->unit;
}

/** Requests the type of each key. Returns false on failure. */
static bool ask_types(struct survey *survey, const struct bzt_reply *keys, struct kind **kinds_out) {
    for (size_t i = 0; i < keys->count; i++)
        if (!cli_walk_ask(survey->session, "TYPE", NULL, &keys->elements[i]))
            return false;
    for (size_t i = 0; i < keys->count; i++) {
        struct bzt_reply *type = cli_walk_read(survey->session, &survey->error);
        if (type == NULL)
            return false;
        kinds_out[i] = kind_of(survey, type);
        bzt_reply_destroy(type);
    }
    return true;
}

/** Remembers the key if it is larger than those before it. */
static void keep_largest(struct kind *kind, const struct bzt_reply *key, uint64_t size) {
    kind->count++;
    kind->sum += size;
    if (kind->key != NULL && size <= kind->largest)
        return;
    char *copy = malloc(key->size + 1);
    if (copy == NULL)
        return;
    memcpy(copy, key->text, key->size + 1);
    free(kind->key);
    kind->key = copy;
    kind->key_size = key->size;
    kind->largest = size;
}

/** Asks for the size of each key of a known type. */
static bool ask_sizes(struct survey *survey, const struct bzt_reply *keys, struct kind *const found[]) {
    for (size_t i = 0; i < keys->count; i++) {
        static const struct kind memory = {.command = "MEMORY", .subcommand = "USAGE"};
        const struct kind *how = survey->by_memory ? &memory : found[i];
        if (found[i] != NULL &&
            !cli_walk_ask(survey->session, how->command, how->subcommand, &keys->elements[i]))
            return false;
    }
    for (size_t i = 0; i < keys->count; i++) {
        if (found[i] == NULL) {
            survey->unknown++; /* gone meanwhile, or of a type of its own */
            continue;
        }
        struct bzt_reply *size = cli_walk_read(survey->session, &survey->error);
        int64_t number;
        if (size == NULL)
            return false;
        if (bzt_reply_number(size, &number) && number >= 0)
            keep_largest(found[i], &keys->elements[i], (uint64_t)number);
        else
            survey->unknown++;
        bzt_reply_destroy(size);
    }
    return true;
}

static bool take_keys(void *user, const struct bzt_reply *keys) {
    struct survey *survey = user;
    char detail[64];
    struct kind **found = calloc(keys->count + 1, sizeof *found);
    bzt_error_set(&survey->error, "out of memory");
    survey->has_failed = found == NULL || !ask_types(survey, keys, found) || !ask_sizes(survey, keys, found);
    free(found);
    survey->keys += keys->count;
    for (size_t i = 0; i < keys->count; i++)
        survey->key_bytes += keys->elements[i].size;
    double share = survey->expected > 0 ? (double)survey->keys / (double)survey->expected : -1;
    snprintf(detail, sizeof detail, "%" PRIu64 " keys", survey->keys);
    progress_line_show(&survey->progress, share, detail);
    return !survey->has_failed;
}

static void print_kind(const struct survey *survey, const struct kind *kind, FILE *out) {
    fprintf(out,
            "  %-9s %10" PRIu64 " keys  %5.1f %%  %14" PRIu64 " %-8s average %.1f, largest %" PRIu64 ": ",
            kind->name, kind->count, 100 * (double)kind->count / (double)survey->keys, kind->sum,
            unit_of(survey, kind), (double)kind->sum / (double)kind->count, kind->largest);
    cli_format_quoted(out, kind->key, kind->key_size);
    fputc('\n', out);
}

static void print(const struct survey *survey, bool is_whole, FILE *out) {
    fprintf(out, "%" PRIu64 " keys%s, whose names have %" PRIu64 " bytes (average %.1f)\n", survey->keys,
            is_whole ? "" : " until Ctrl-C", survey->key_bytes,
            survey->keys > 0 ? (double)survey->key_bytes / (double)survey->keys : 0.0);
    for (size_t i = 0; i < KINDS; i++)
        if (survey->kinds[i].key != NULL)
            print_kind(survey, &survey->kinds[i], out);
    if (survey->unknown > 0)
        fprintf(out,
                "  %" PRIu64
                " keys were deleted before they were measured, may not be read, or have an unknown type\n",
                survey->unknown);
    fflush(out);
}

int cli_keys(struct cli_session *session) {
    struct survey survey = {.session = session, .by_memory = session->settings->mode == CLI_MODE_MEMKEYS};
    memcpy(survey.kinds, kinds, sizeof kinds);
    if (!cli_walk_connect(session, &survey.error))
        return cli_mode_fail(&survey.error);
    survey.expected = cli_walk_count_keys(session);
    progress_line_begin(&survey.progress, "scanning", false);
    enum cli_walked walked = cli_walk(session, take_keys, &survey, &survey.error);
    progress_line_clear(&survey.progress);
    bool was_stopped = walked == CLI_WALK_STOPPED || bzt_interrupted();
    int status = was_stopped ? CLI_EXIT_INTERRUPTED : CLI_EXIT_OK;
    if (!was_stopped && (survey.has_failed || walked == CLI_WALK_FAILED))
        status = cli_mode_fail(&survey.error);
    else
        print(&survey, !was_stopped, session->out);
    for (size_t i = 0; i < KINDS; i++)
        free(survey.kinds[i].key);
    return status;
}
