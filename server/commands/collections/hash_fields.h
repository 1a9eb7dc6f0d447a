/**
 * @file
 * @brief The arguments of the commands that name fields of a hash as `FIELDS count field...`.
 *
 * Functions that answer false have written the error reply; otherwise the caller releases the `elements`.
 */
#ifndef BLITZDB_SERVER_HASH_FIELDS_H
#define BLITZDB_SERVER_HASH_FIELDS_H

#include "commands/collections/elements.h"

/** What such a command asks for. */
struct bzs_fields {
    struct bzs_elements elements;
    size_t first, count; /**< the argument of the first field, and how many were announced */
    unsigned condition;  /**< as blitzdb_expire_at() takes it */
    unsigned presence;   /**< FNX or FXX, as ::blitzdb_element_flags */
    bool has_expiry;     /**< a time was given, or PERSIST, or KEEPTTL */
    unsigned time;       /**< ::bzs_data_time_flags of that time; 0: there is none */
    int64_t time_ms;     /**< as bzs_data_time() reads it, but never 0 unless it is relative */
};

/** Nothing but the fields: HTTL and its relatives, HPERSIST, HGETDEL. */
bool bzs_fields_parse(struct bzs_fields *fields, struct bzs_call *call);

/** HEXPIRE and its relatives; `time` is ::bzs_data_time_flags. */
bool bzs_fields_parse_expire(struct bzs_fields *fields, struct bzs_call *call, unsigned time);

/** HGETEX, or HSETEX if it `sets`. */
bool bzs_fields_parse_options(struct bzs_fields *fields, struct bzs_call *call, bool sets);

#endif
