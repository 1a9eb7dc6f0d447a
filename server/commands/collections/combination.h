/**
 * @file
 * @brief What the commands for unions, intersections and differences of sets and sorted sets share.
 *
 * If a call can be offloaded, its handler first tries it on the worker with a work limit, and offloads it
 * only if the library reports that limit. Other calls, such as those of a script, need an estimate in
 * advance.
 */
#ifndef BLITZDB_SERVER_COMMAND_COMBINATION_H
#define BLITZDB_SERVER_COMMAND_COMBINATION_H

#include "commands/collections/elements.h"

/** Says whether a command replies with, counts or stores a union, intersection or difference. */
enum bzs_combined {
    BZS_COMBINED_SHOWN,
    BZS_COMBINED_COUNTED,
    /**
     * The command stores the result in the key of argument 1, and sends an event that is named after the
     * command.
     */
    BZS_COMBINED_STORED,
};

/** The parsed arguments of SUNION, ZINTERSTORE, SINTERCARD and similar commands. */
struct bzs_combination {
    size_t first, count;             /**< the range of the arguments that are source keys */
    blitzdb_combine_options options; /**< the caller sets `type`, `kind` and the command's options */
    enum bzs_combined result;
    unsigned shape; /**< the shape of the reply */
};

void bzs_combination_run(struct bzs_call *call, const struct bzs_combination *combination);

/** The `is_long` of a union. */
bool bzs_union_is_long(const struct bzs_call *call);
/** The `is_long` of an intersection, which looks up only the members of its smallest key. */
bool bzs_intersection_is_long(const struct bzs_call *call);
/** The `is_long` of an intersection with `numkeys key... [LIMIT limit]`, which may reach its limit early. */
bool bzs_intersection_count_is_long(const struct bzs_call *call);
/** The `is_long` of a difference, which looks up only the members of its first key. */
bool bzs_difference_is_long(const struct bzs_call *call);

#endif
