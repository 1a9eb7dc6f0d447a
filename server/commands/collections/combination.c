#include "commands/collections/combination.h"

#include <stdlib.h>

#include "catalog/key_search.h"
#include "commands/long.h"
#include "session/dispatch/offload.h"
#include "settings/config_events.h"

/**
 * Returns true if the sources must be counted as hits and misses before the library runs. Their `keymiss`
 * events then precede the target's `new` event, as in Redis.
 */
static bool counts_sources_first(const struct bzs_call *call) {
    return (call->command->flags & BZS_WRITE) != 0 &&
           (call->server->config->notify_events & BZS_EVENTS_KEY_MISS) != 0;
}

/**
 * Returns true if the handler first tries the call on the worker. A Raft group needs to know in advance
 * whether a write is long, because it replicates such a write in pieces.
 */
static bool is_tried_inline(const struct bzs_call *call) {
    return bzs_call_may_suspend(call) && !counts_sources_first(call) &&
           ((call->command->flags & BZS_WRITE) == 0 || call->server->group == NULL);
}

/* ---- Running ---- */

/** No source has this type. The library leaves it in place for the sources that it has not examined. */
static const uint32_t not_examined = UINT32_MAX;

/** Counts each source key that the library has examined as a keyspace hit or miss. */
static void count_sources(const struct bzs_call *call, const struct bzs_combination *combination,
                          const uint32_t types[]) {
    for (size_t i = 0; i < combination->count && types[i] != not_examined; i++)
        bzs_data_looked_up(call, call->argv[combination->first + i], types[i] != BLITZDB_TYPE_NONE);
}

/** Looks up and counts the source keys, up to the first one that has the wrong type. */
static void look_up_sources(struct bzs_call *call, const struct bzs_combination *combination) {
    for (size_t i = 0; i < combination->count; i++) {
        const struct bzs_slice key = call->argv[combination->first + i];
        const uint32_t type = bzs_data_type(call, key);
        bzs_data_looked_up(call, key, type != BLITZDB_TYPE_NONE);
        if (type != BLITZDB_TYPE_NONE && type != BLITZDB_TYPE_SET && type != combination->options.type)
            return;
    }
}

/** Computes the result and replies, unless it offloads the call. `types` has room for each source. */
static void combine(struct bzs_call *call, const struct bzs_combination *combination,
                    const blitzdb_key sources[], uint32_t types[]) {
    const blitzdb_element_fn see = combination->result == BZS_COMBINED_SHOWN ? bzs_listing_add : NULL;
    const blitzdb_key target = bzs_data_key(call, 1);
    const bool counts_first = counts_sources_first(call);
    blitzdb_combine_options options = combination->options;
    blitzdb_outcome outcome = {0};
    struct bzs_listing listing;

    options.struct_size = sizeof(options);
    options.target = combination->result == BZS_COMBINED_STORED ? &target : NULL;
    /* The setting may have changed meanwhile, and an offloaded call would count its sources again. */
    options.work_max = !counts_first && is_tried_inline(call) ? BZS_LONG_ELEMENTS : 0;
    options.types_out = counts_first ? NULL : types;
    if (counts_first)
        look_up_sources(call, combination);
    for (size_t i = 0; i < combination->count; i++)
        types[i] = not_examined;
    bzs_listing_begin(&listing, call, combination->shape, &outcome.length);

    blitzdb_status status =
        blitzdb_combine(call->db, combination->count, sources, &options, see, &listing, &outcome);

    if (status == BLITZDB_TOO_LARGE && options.work_max != 0) {
        if (bzs_offload(call))
            return;
        options.work_max = 0;
        status = blitzdb_combine(call->db, combination->count, sources, &options, see, &listing, &outcome);
    }
    if (see != NULL || status != BLITZDB_OK)
        bzs_listing_end(&listing, status);
    else if (options.target == NULL)
        bzs_reply_integer(call->reply, (int64_t)outcome.length);
    count_sources(call, combination, types);
    if (options.target != NULL && status == BLITZDB_OK)
        bzs_elements_stored(call, options.type, call->command->name, call->argv[1], &outcome);
}

void bzs_combination_run(struct bzs_call *call, const struct bzs_combination *combination) {
    struct bzs_data_keys sources;
    uint32_t few_types[BZS_DATA_KEYS_INLINE];

    if (!bzs_data_keys_init(&sources, call, combination->first, combination->count))
        return;

    uint32_t *types =
        combination->count <= BZS_DATA_KEYS_INLINE ? few_types : calloc(combination->count, sizeof(*types));

    if (types != NULL)
        combine(call, combination, sources.list, types);
    else
        bzs_reply_status(call, BLITZDB_NO_MEMORY);
    if (types != few_types)
        free(types);
    bzs_data_keys_deinit(&sources);
}

/* ---- Estimates ---- */

bool bzs_union_is_long(const struct bzs_call *call) {
    return !is_tried_inline(call) && bzs_long_keys(call);
}

/**
 * Returns true if looking up the members of one source key in all source keys is enough work to offload. That
 * key is the smallest source if `uses_smallest` is true, and otherwise the first.
 */
static bool has_many_lookups(const struct bzs_call *call, bool uses_smallest) {
    struct bzs_key_range ranges[BZS_KEY_SPECS_MAX];
    size_t count = bzs_keys_find(call->command, call->argv, call->argc, ranges);
    if (count == 0 || (ranges[count - 1].flags & BZS_OW) != 0)
        return false;
    const struct bzs_key_range *sources = &ranges[count - 1];
    const size_t source_count = sources->last - sources->first + 1;
    for (size_t key = sources->first; key <= (uses_smallest ? sources->last : sources->first); key++)
        if (bzs_long_key_weight(call, call->argv[key]) * source_count < BZS_LONG_ELEMENTS)
            return false;
    /* If the smallest source has passed the test above, the sum of all sources passes this one. */
    return uses_smallest || bzs_long_keys(call);
}

bool bzs_intersection_is_long(const struct bzs_call *call) {
    return !is_tried_inline(call) && has_many_lookups(call, true);
}

bool bzs_difference_is_long(const struct bzs_call *call) {
    return !is_tried_inline(call) && has_many_lookups(call, false);
}

/** Counts the intersection of a few sources within the work limit, and returns true if that succeeds. */
static bool reaches_limit_early(const struct bzs_call *call, size_t count, uint64_t limit) {
    const blitzdb_combine_options options = {.struct_size = sizeof(options),
                                             .kind = BLITZDB_INTERSECTION,
                                             .type = BLITZDB_TYPE_SORTED_SET,
                                             .limit = limit,
                                             .work_max = BZS_LONG_ELEMENTS};
    blitzdb_key sources[BZS_DATA_KEYS_INLINE];

    if (count > BZS_DATA_KEYS_INLINE)
        return false;
    for (size_t i = 0; i < count; i++)
        sources[i] = bzs_data_key(call, 2 + i);
    return blitzdb_combine(call->db, count, sources, &options, NULL, NULL, NULL) == BLITZDB_OK;
}

bool bzs_intersection_count_is_long(const struct bzs_call *call) {
    int64_t count = 0, limit = 0;

    if (is_tried_inline(call))
        return false;

    const bool has_limit = bzs_parse_integer(call->argv[1], &count) && count > 0 &&
                           count == (int64_t)call->argc - 4 &&
                           bzs_parse_integer(call->argv[call->argc - 1], &limit) && limit > 0;

    return has_many_lookups(call, true) &&
           !(has_limit && reaches_limit_early(call, (size_t)count, (uint64_t)limit));
}
