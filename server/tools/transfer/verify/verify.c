/*
 * The keys of the source are read on both sides, and the keys of the target are looked up in the source. A
 * key that differs becomes a suspect. Suspects are read again in rounds, because a key may expire between two
 * reads or a write may still be on its way to the target.
 */
#include "verify/verify.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "bzt_interrupt.h"
#include "verify/library_comparison.h"
#include "verify/side.h"

enum {
    BATCH_KEYS = 1024,
    SUSPECTS_MAX = 1 << 16,
    SUSPECT_BYTES_MAX = 16 << 20, /* the total size of the suspects' names */
    PAUSE_MS = 250,               /* the pause before each round */
    STEADY_ROUNDS = 4, /* a difference is reported once neither side has changed for this many rounds */
    ROUNDS_MAX = 12,
};

struct suspect {
    struct bzx_side_key key; /* the suspect owns the key's name */
    struct bzx_fingerprint source, target;
    unsigned steady_rounds;
    bool has_source_changed, has_target_changed;
};

struct comparison {
    struct bzx_side *source, *target;
    struct bzx_progress *progress;
    struct bzx_tally *tally;
    struct bzx_failure *failure;
    uint64_t source_keys, target_keys, bytes, differences;
    bool ignores_deliveries; /* Redis does not replicate that a consumer reads its pending entries again. */
    size_t suspect_count, suspect_bytes;
    struct suspect suspects[SUSPECTS_MAX];
    struct bzx_side_key keys[BATCH_KEYS];
    struct bzx_fingerprint source_fingerprints[BATCH_KEYS], target_fingerprints[BATCH_KEYS];
};

/* ---- Suspects ---- */

static void release(struct suspect *suspect) {
    free((void *)(uintptr_t)suspect->key.name.data);
}

static int compare_suspects(const void *left, const void *right) {
    const struct bzx_side_key *one = left, *other = right;
    if (one->keyspace != other->keyspace)
        return one->keyspace < other->keyspace ? -1 : 1;
    int order = memcmp(one->name.data, other->name.data,
                       one->name.size < other->name.size ? one->name.size : other->name.size);
    return order != 0 ? order : (one->name.size > other->name.size) - (one->name.size < other->name.size);
}

/* Sorts the suspects by keyspace and name, and drops those that a scan has returned twice. */
static void sort_suspects(struct comparison *self) {
    size_t kept = 0;
    qsort(self->suspects, self->suspect_count, sizeof self->suspects[0], compare_suspects);
    for (size_t i = 0; i < self->suspect_count; i++)
        if (kept > 0 && compare_suspects(&self->suspects[kept - 1], &self->suspects[i]) == 0)
            release(&self->suspects[i]);
        else
            self->suspects[kept++] = self->suspects[i];
    self->suspect_count = kept;
}

static bool read_both(struct comparison *self, struct bzx_side_key keys[], size_t count) {
    if (!self->source->read(self->source, keys, count, self->source_fingerprints, self->failure) ||
        !self->target->read(self->target, keys, count, self->target_fingerprints, self->failure))
        return false;
    for (size_t i = 0; self->ignores_deliveries && i < count; i++)
        self->source_fingerprints[i].hashes[BZX_PART_DELIVERIES] =
            self->target_fingerprints[i].hashes[BZX_PART_DELIVERIES] = 0;
    return true;
}

static void observe(struct suspect *suspect, const struct bzx_fingerprint *source,
                    const struct bzx_fingerprint *target, bool is_first) {
    bool has_source_changed = !is_first && bzx_fingerprints_differ(&suspect->source, source, NULL);
    bool has_target_changed = !is_first && bzx_fingerprints_differ(&suspect->target, target, NULL);
    suspect->steady_rounds = has_source_changed || has_target_changed ? 0 : suspect->steady_rounds + 1;
    suspect->has_source_changed |= has_source_changed;
    suspect->has_target_changed |= has_target_changed;
    suspect->source = *source;
    suspect->target = *target;
}

static bool read_suspects(struct comparison *self, bool is_first) {
    for (size_t first = 0, count; first < self->suspect_count; first += count) {
        struct suspect *suspects = self->suspects + first;
        for (count = 0; count < BATCH_KEYS && first + count < self->suspect_count &&
                        suspects[count].key.keyspace == suspects[0].key.keyspace;
             count++)
            self->keys[count] = suspects[count].key;
        if (!read_both(self, self->keys, count))
            return false;
        for (size_t i = 0; i < count; i++)
            observe(&suspects[i], &self->source_fingerprints[i], &self->target_fingerprints[i], is_first);
    }
    return true;
}

/*
 * Checks a key that differed earlier, and reports the key if it still differs. Returns false if the key has
 * to be compared again before that can be decided.
 */
static bool check_suspect(struct comparison *self, const struct suspect *suspect, bool is_last) {
    const struct bzx_side_key *key = &suspect->key;
    const struct bzx_entry entry = {
        .key = key->name.data, .key_size = key->name.size, .keyspace = key->keyspace};
    bool is_steady = suspect->steady_rounds >= STEADY_ROUNDS;
    char difference[BZX_DIFFERENCE_SIZE];
    if (!bzx_fingerprints_differ(&suspect->source, &suspect->target, difference))
        return true;
    if (!is_steady && !is_last)
        return false;
    progress_line_clear(&self->progress->line);
    if (!is_steady && suspect->has_source_changed && suspect->has_target_changed) {
        bzx_tally_skip_key(self->tally, "key that keeps changing on both sides", &entry);
    } else {
        bzx_print_key(stdout, "differs", difference, &entry);
        self->differences++;
    }
    return true;
}

static bool recheck_suspects(struct comparison *self) {
    sort_suspects(self);
    for (unsigned round = 1; self->suspect_count > 0; round++) {
        size_t kept = 0;
        if (bzt_interrupt_wait(PAUSE_MS))
            return bzx_fail_stopped(self->failure);
        if (!read_suspects(self, round == 1))
            return false;
        for (size_t i = 0; i < self->suspect_count; i++)
            if (check_suspect(self, &self->suspects[i], round == ROUNDS_MAX))
                release(&self->suspects[i]);
            else
                self->suspects[kept++] = self->suspects[i];
        self->suspect_count = kept;
    }
    self->suspect_bytes = 0;
    return true;
}

static bool add_suspect(struct comparison *self, struct bzx_side_key key) {
    char *name = malloc(key.name.size + 1);
    if (name == NULL)
        return bzx_fail_memory(self->failure);
    key.name.data = memcpy(name, key.name.data, key.name.size);
    self->suspects[self->suspect_count++] = (struct suspect){.key = key};
    self->suspect_bytes += key.name.size;
    return true;
}

/* ---- The two scans ---- */

static bool check_source_keys(struct comparison *self, struct bzx_side_key keys[], size_t count) {
    if (!read_both(self, keys, count))
        return false;
    for (size_t i = 0; i < count; i++) {
        self->source_keys += self->source_fingerprints[i].type != BLITZDB_TYPE_NONE;
        self->bytes += keys[i].value_bytes;
        if (bzx_fingerprints_differ(&self->source_fingerprints[i], &self->target_fingerprints[i], NULL) &&
            !add_suspect(self, keys[i]))
            return false;
    }
    return true;
}

static bool check_target_keys(struct comparison *self, struct bzx_side_key keys[], size_t count) {
    if (!self->source->probe(self->source, keys, count, self->source_fingerprints, self->failure))
        return false;
    self->target_keys += count;
    for (size_t i = 0; i < count; i++)
        if (self->source_fingerprints[i].type == BLITZDB_TYPE_NONE && !add_suspect(self, keys[i]))
            return false;
    return true;
}

static bool check_batch(struct comparison *self, const struct bzx_side *side, struct bzx_side_key keys[],
                        size_t count) {
    bool is_full = self->suspect_count + count > SUSPECTS_MAX || self->suspect_bytes >= SUSPECT_BYTES_MAX;
    if (is_full && !recheck_suspects(self))
        return false;
    if (!(side == self->source ? check_source_keys : check_target_keys)(self, keys, count))
        return false;
    bzx_progress_show(self->progress, self->source_keys + self->target_keys, self->bytes);
    return true;
}

static bool check_side(struct comparison *self, struct bzx_side *side) {
    while (!bzt_interrupted()) {
        struct bzx_side_key *keys = NULL;
        size_t count = 0;
        enum bzx_step step = side->scan(side, &keys, &count, self->failure);
        if (step != BZX_STEP_ENTRY)
            return step == BZX_STEP_END;
        for (size_t first = 0; first < count; first += BATCH_KEYS)
            if (!check_batch(self, side, keys + first,
                             count - first < BATCH_KEYS ? count - first : BATCH_KEYS))
                return false;
    }
    return bzx_fail_stopped(self->failure);
}

static bool check_libraries(struct comparison *self) {
    uint64_t differences = 0;
    enum bzx_step step = bzx_compare_libraries(self->source, self->target, NULL, &differences, self->failure);
    if (step == BZX_STEP_ENTRY && differences > 0) {
        if (bzt_interrupt_wait(STEADY_ROUNDS * PAUSE_MS))
            return bzx_fail_stopped(self->failure);
        progress_line_clear(&self->progress->line);
        step = bzx_compare_libraries(self->source, self->target, stdout, &differences, self->failure);
    }
    if (step == BZX_STEP_END)
        bzx_tally_skip(self->tally, "FUNCTION DUMP (refused)", 1);
    self->differences += differences;
    return step != BZX_STEP_FAILED;
}

/* ---- The whole run ---- */

static bool open_sides(struct comparison *self, struct bzx_work *work) {
    struct bzx_options *options = &work->options;
    const struct bzx_choice choice = {options->keyspace, options->pattern};
    struct bzx_masters from, to = {NULL, NULL};
    if (!bzx_work_prepare(work, &options->from, true) ||
        !bzx_masters_open(&from, &options->from, options->from_master, self->failure) ||
        (self->source = bzx_server_side_open(from, choice, self->failure)) == NULL)
        return false;
    if (options->dir != NULL)
        self->target = bzx_directory_side_open(options->dir, choice, self->failure);
    else if (bzx_work_prepare(work, &options->server, true) &&
             (to.deployment = bzx_deployment_open(&options->server, self->failure)) != NULL)
        self->target = bzx_server_side_open(to, choice, self->failure);
    if (self->target == NULL)
        return false;
    return self->source->run_id == NULL || self->target->run_id == NULL ||
           strcmp(self->source->run_id, self->target->run_id) != 0 ||
           bzx_fail(self->failure, BZX_EXIT_USAGE, "source and target are the same server");
}

static bool conclude(const struct comparison *self, bool is_quiet, uint64_t unverified) {
    if (fflush(stdout) != 0)
        return bzx_fail(self->failure, BZX_EXIT_FAILED, "cannot write the differences to standard output");
    if (self->differences > 0)
        return bzx_fail(
            self->failure, BZX_EXIT_DIFFERENT,
            "source and target differ: %" PRIu64 " difference%s among %" PRIu64
            " keys of the source; to copy the source again, empty the target and repeat the import",
            self->differences, self->differences == 1 ? "" : "s", self->source_keys);
    if (unverified > 0)
        (void)fprintf(
            stderr,
            "verified %" PRIu64 " keys and found no difference, but %" PRIu64
            " items could not be compared; stop all writers, and use a login that may run FUNCTION DUMP\n",
            self->source_keys, unverified);
    else if (!is_quiet)
        (void)fprintf(stderr, "verified %" PRIu64 " key%s in %.1f s: source and target are equal\n",
                      self->source_keys, self->source_keys == 1 ? "" : "s",
                      progress_line_seconds(&self->progress->line));
    return true;
}

bool bzx_verify(struct bzx_work *work) {
    const struct bzx_options *options = &work->options;
    struct bzx_progress progress;
    uint64_t skipped = bzx_tally_skipped(&work->tally);
    struct comparison *self = calloc(1, sizeof *self);
    if (self == NULL)
        return bzx_fail_memory(&work->failure);
    self->progress = &progress;
    self->ignores_deliveries = work->options.follows;
    self->tally = &work->tally;
    self->failure = &work->failure;
    bzx_progress_begin(&progress, "verifying", "keys", options->is_quiet);
    bool is_compared = open_sides(self, work);
    if (is_compared && options->pattern == NULL)
        progress.total = self->source->total + (options->dir != NULL ? self->source : self->target)->total;
    is_compared = is_compared && check_side(self, self->source) && check_side(self, self->target) &&
                  recheck_suspects(self) &&
                  (options->keyspace >= 0 || options->pattern != NULL || check_libraries(self));
    progress_line_clear(&progress.line);
    bool is_equal =
        is_compared && conclude(self, options->is_quiet, bzx_tally_skipped(&work->tally) - skipped);
    for (size_t i = 0; i < self->suspect_count; i++)
        release(&self->suspects[i]);
    if (self->source != NULL)
        self->source->close(self->source);
    if (self->target != NULL)
        self->target->close(self->target);
    free(self);
    return is_equal;
}
