#include "target/target_check.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "bzt_info.h"
#include "server_keyspaces.h"
#include "server_reply.h"

enum { OLDEST_RELEASE = 602, FIRST_WITH_FUNCTIONS = 700 };

/* A connection to one group's leader, with its reply to INFO. */
struct leader {
    struct bzt_client *client;
    struct bzt_reply *reply;
    const char *info;
};

static void leader_close(struct leader *leader) {
    bzt_reply_destroy(leader->reply);
    bzt_client_close(leader->client);
}

static bool leader_open(struct leader *leader, struct bzx_deployment *deployment, unsigned group,
                        struct bzx_failure *failure) {
    *leader = (struct leader){.client = bzx_deployment_connect(deployment, group, failure)};
    if (leader->client == NULL)
        return false;
    if (bzt_client_append_words(leader->client, "INFO", NULL))
        leader->reply = bzx_server_read(leader->client, "INFO", failure);
    if (leader->reply == NULL) {
        leader_close(leader);
        return bzx_fail_memory(failure); /* An earlier failure is kept. */
    }
    leader->info = bzt_type_has_text(leader->reply->type) ? leader->reply->text : "";
    return true;
}

bool bzx_target_read_baseline(struct bzx_deployment *deployment, struct bzx_target_baseline *baseline_out,
                              struct bzx_failure *failure) {
    *baseline_out = (struct bzx_target_baseline){.keys = 0};
    for (unsigned group = 0; group < bzx_deployment_count(deployment); group++) {
        struct leader leader;
        struct bzx_server_keyspaces keyspaces;
        if (!leader_open(&leader, deployment, group, failure))
            return false;
        bzx_server_keyspaces_parse(&keyspaces, leader.info);
        baseline_out->keys += keyspaces.keys;
        baseline_out->has_unfinished_import |= bzt_info_number(leader.info, "import_unfinished") != 0;
        baseline_out->has_partial_import |= bzt_info_number(leader.info, "import_partial") != 0;
        baseline_out->lacks_import_command |= strstr(leader.info, "\nimport_unfinished:") == NULL;
        baseline_out->flushes[group] = bzt_info_number(leader.info, "blitzdb_flushes");
        bzx_evictions_read(&baseline_out->evictions[group], deployment, group, leader.info, NULL);
        memcpy(baseline_out->run_ids[group], keyspaces.run_id, sizeof baseline_out->run_ids[group]);
        if (group == 0)
            (void)snprintf(baseline_out->name, sizeof baseline_out->name, "%s",
                           bzt_client_name(leader.client));
        leader_close(&leader);
    }
    return true;
}

static bool has_database(const struct leader *leader, unsigned number) {
    char text[BZS_DECIMAL_SIZE];
    (void)snprintf(text, sizeof text, "%u", number);
    struct bzt_reply *reply = number > 0 ? bzt_client_call(leader->client, NULL, "SELECT", text, NULL) : NULL;
    bool is_refused = reply != NULL && bzt_reply_is_error(reply, "ERR");
    bzt_reply_destroy(reply);
    return !is_refused;
}

static bool check_databases(const struct bzx_deployment *deployment, const struct leader *leader,
                            unsigned highest, struct bzx_failure *failure) {
    if (highest > 0 && bzx_deployment_is_sharded(deployment))
        return bzx_fail(
            failure, BZX_EXIT_FAILED,
            "the source has keys in database %u, but a cluster of several groups has only database "
            "0; take only that one with -n 0 (not with --follow), or import into a single group; nothing was "
            "changed",
            highest);
    return has_database(leader, highest) ||
           bzx_fail(
               failure, BZX_EXIT_FAILED,
               "the source has keys in database %u, which %.200s lacks; start it with `databases %u`, or "
               "take one database with -n (not with --follow); nothing was changed",
               highest, bzt_client_name(leader->client), highest + 1);
}

/* One group's memory limit and usage, and the memory that its part of the imported data needs. */
struct capacity {
    uint64_t limit; /* 0 if there is no limit */
    uint64_t used, min_bytes, estimated_bytes;
    char policy[32];
};

static struct capacity measure_capacity(const struct bzx_deployment *deployment, unsigned group,
                                        const struct leader *leader, const struct bzx_source_stats *stats) {
    struct capacity capacity = {.limit = bzt_info_number(leader->info, "maxmemory"),
                                .used = bzt_info_number(leader->info, "used_memory")};
    unsigned slots = 0;
    bzt_info_text(leader->info, "maxmemory_policy", capacity.policy, sizeof capacity.policy);
    for (unsigned slot = 0; slot < BLITZDB_SLOTS; slot++)
        if (bzx_deployment_owner(deployment, slot) == group) {
            capacity.min_bytes += stats->slot_bytes[slot];
            slots++;
        }
    double share = stats->min_bytes > 0 ? (double)capacity.min_bytes / (double)stats->min_bytes
                                        : (double)slots / BLITZDB_SLOTS;
    capacity.estimated_bytes = (uint64_t)((double)stats->estimated_bytes * share);
    return capacity;
}

static double megabytes(uint64_t bytes) {
    return (double)bytes / (1 << 20);
}

/*
 * Fails only if the data certainly does not fit. It allows for the last write to exceed the limit, and for
 * --skip-existing to keep keys that are smaller than those of the source.
 */
static bool check_capacity(const struct capacity *capacity, const struct leader *leader,
                           const struct bzx_source_stats *stats, enum bzx_put_mode mode,
                           struct bzx_failure *failure) {
    const char *name = bzt_client_name(leader->client);
    const char *effect = strcmp(capacity->policy, "noeviction") == 0 ? "refuse" : "evict";
    bool may_keep_keys = mode == BZX_PUT_SKIP_EXISTING && strstr(leader->info, ":keys=") != NULL;
    if (capacity->limit > 0 && !may_keep_keys && capacity->min_bytes > capacity->limit + stats->largest_bytes)
        return bzx_fail(
            failure, BZX_EXIT_FAILED,
            "%.200s has a maxmemory of %.1f MiB and would %s keys, because they need at least %.1f "
            "MiB and probably %.1f; raise maxmemory, or take fewer keys with -n or --pattern "
            "(not with --follow); nothing was changed",
            name, megabytes(capacity->limit), effect, megabytes(capacity->min_bytes),
            megabytes(capacity->estimated_bytes));
    if (capacity->limit > 0 && capacity->estimated_bytes > 0 &&
        capacity->used + capacity->estimated_bytes > capacity->limit)
        (void)fprintf(
            stderr,
            "warning: %s uses %.1f MiB of its maxmemory of %.1f MiB, and the keys need about %.1f MiB, "
            "so it may %s keys; raise maxmemory\n",
            name, megabytes(capacity->used), megabytes(capacity->limit), megabytes(capacity->estimated_bytes),
            effect);
    return true;
}

static void warn_of_version(const struct leader *leader, const struct bzx_source_stats *stats) {
    enum { REDIS_WITH_FIELD_EXPIRY = 704, VALKEY_WITH_FIELD_EXPIRY = 900 };
    const char *name = bzt_client_name(leader->client);
    unsigned release = bzx_release_of(leader->info, "redis_version");
    if (release == 0 || strstr(leader->info, "\nblitzdb_version:") != NULL)
        return;
    if (release < OLDEST_RELEASE)
        (void)fprintf(stderr, "warning: %s is older than Redis 6.2 and may refuse keys; upgrade it\n", name);
    if (stats->libraries > 0 && release < FIRST_WITH_FUNCTIONS)
        (void)fprintf(stderr, "warning: %s has no functions, so libraries will be left out; upgrade it\n",
                      name);
    if (stats->expiring_hashes > 0 && release < REDIS_WITH_FIELD_EXPIRY &&
        bzx_release_of(leader->info, "valkey_version") < VALKEY_WITH_FIELD_EXPIRY)
        (void)fprintf(stderr,
                      "warning: %" PRIu64
                      " hashes with fields that expire will be left out, because %s is older "
                      "than Redis 7.4 and Valkey 9; upgrade it\n",
                      stats->expiring_hashes, name);
}

bool bzx_target_check(struct bzx_deployment *deployment, const struct bzx_source_stats *stats,
                      enum bzx_put_mode mode, struct bzx_failure *failure) {
    for (unsigned group = 0; group < bzx_deployment_count(deployment); group++) {
        struct leader leader;
        if (!leader_open(&leader, deployment, group, failure))
            return false;
        const struct capacity capacity = measure_capacity(deployment, group, &leader, stats);
        bool is_fit = check_databases(deployment, &leader, stats->highest_keyspace, failure) &&
                      check_capacity(&capacity, &leader, stats, mode, failure);
        if (is_fit && !stats->is_quiet)
            warn_of_version(&leader, stats);
        leader_close(&leader);
        if (!is_fit)
            return false;
    }
    return true;
}

bool bzx_target_needs_exact_stats(struct bzx_deployment *deployment, const struct bzx_source_stats *stats) {
    struct bzx_failure ignored = {BZX_EXIT_OK, ""}; /* bzx_target_check() reports the same failure later. */
    struct leader leader;
    bool needs_exact_stats = false;
    for (unsigned group = 0; group < bzx_deployment_count(deployment) && !needs_exact_stats; group++) {
        if (!leader_open(&leader, deployment, group, &ignored))
            return false;
        const struct capacity capacity = measure_capacity(deployment, group, &leader, stats);
        needs_exact_stats = (capacity.limit > 0 && capacity.estimated_bytes > capacity.limit) ||
                            (stats->possible_keyspace > stats->highest_keyspace &&
                             !check_databases(deployment, &leader, stats->possible_keyspace, &ignored));
        leader_close(&leader);
    }
    return needs_exact_stats;
}

/*
 * Returns true if the leader has counted a flush or a swap since the baseline. The partial-import mark
 * records flushes too, and survives a restart or a failover, but an overlapping import resets it. A group
 * that has joined during the run has neither a mark nor a baseline, so all its flushes count.
 */
static bool has_counted_flush(struct bzt_client *client, const struct bzx_target_baseline *baseline,
                              unsigned group) {
    struct bzt_reply *reply = bzt_client_call(client, NULL, "INFO", NULL);
    const char *info = reply != NULL && bzt_type_has_text(reply->type) ? reply->text : "";
    struct bzx_server_keyspaces keyspaces;
    bzx_server_keyspaces_parse(&keyspaces, info);
    const bool has_grown = bzt_info_number(info, "blitzdb_flushes") > baseline->flushes[group];
    bzt_reply_destroy(reply);
    const bool has_joined = baseline->run_ids[group][0] == '\0';
    return has_grown && (has_joined || strcmp(keyspaces.run_id, baseline->run_ids[group]) == 0);
}

bool bzx_target_mark_partial(struct bzx_deployment *deployment, const struct bzx_target_baseline *baseline,
                             bool is_partial) {
    struct bzx_failure ignored = {BZX_EXIT_OK, ""};
    bool is_intact = true;
    /* Keys may have migrated to a new group to which the run was never redirected. */
    if (!is_partial && bzx_deployment_is_replicated(deployment))
        (void)bzx_deployment_refresh(deployment, &ignored);
    for (unsigned group = 0; group < bzx_deployment_count(deployment) && !baseline->lacks_import_command;
         group++) {
        struct bzt_client *client = bzx_deployment_connect(deployment, group, &ignored);
        bool was_flushed = !is_partial && client != NULL && has_counted_flush(client, baseline, group);
        const char *mark = is_partial || was_flushed ? "1" : "0";
        struct bzt_reply *reply =
            client != NULL ? bzt_client_call(client, NULL, "IMPORT", "PARTIAL", mark, NULL) : NULL;
        was_flushed |= reply != NULL && bzt_reply_is_error(reply, "IMPORTGAP");
        is_intact &= !was_flushed;
        if (was_flushed)
            (void)fprintf(stderr,
                          "warning: a database of %s was flushed or swapped during the run, so keys may be "
                          "missing; repeat the run with --replace, or accept the data with IMPORT ABORT\n",
                          bzt_client_name(client));
        else if (!is_partial &&
                 (reply == NULL || (reply->type == BZT_ERROR && !bzt_reply_is_error(reply, "NOPERM"))))
            (void)fprintf(stderr, "warning: the target may wrongly report "
                                  "import_partial; run IMPORT PARTIAL 0 on it\n");
        bzt_reply_destroy(reply);
        bzt_client_close(client);
    }
    return is_intact;
}

void bzx_target_report_evictions(struct bzx_deployment *deployment,
                                 const struct bzx_target_baseline *baseline, const char *advice,
                                 struct bzx_tally *tally) {
    for (unsigned group = 0; group < bzx_deployment_count(deployment); group++) {
        struct bzx_failure failure = {BZX_EXIT_OK, ""};
        struct leader leader;
        if (!leader_open(&leader, deployment, group, &failure)) {
            (void)fprintf(stderr, "warning: cannot tell whether the target has evicted keys: %s\n",
                          failure.text);
            continue;
        }
        struct bzx_evictions now;
        bool is_complete;
        bzx_evictions_read(&now, deployment, group, leader.info, &baseline->evictions[group]);
        const uint64_t evicted = bzx_evictions_since(&baseline->evictions[group], &now, &is_complete);
        if (evicted > 0) {
            (void)fprintf(stderr,
                          "warning: %s evicted %" PRIu64 " keys during the run; raise its maxmemory and %s\n",
                          bzt_client_name(leader.client), evicted, advice);
        } else if (!is_complete && now.is_likely) {
            (void)fprintf(
                stderr,
                "warning: a server of the target has stopped during the run, and may have evicted keys "
                "before that; check the result with --verify\n");
            tally->needs_attention |= baseline->keys == 0;
        }
        if (evicted > 0 && baseline->keys == 0)
            bzx_tally_skip(tally, "key that the target evicted", evicted);
        leader_close(&leader);
    }
}
