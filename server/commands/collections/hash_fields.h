/**
 * @file
 * @brief Parses the commands that name fields of a hash as `FIELDS count field...`.
 *
 * A function that returns false has written the error reply. After a success, the caller frees `elements`
 * with bzs_elements_deinit().
 */
#ifndef BLITZDB_SERVER_HASH_FIELDS_H
#define BLITZDB_SERVER_HASH_FIELDS_H

#include "commands/collections/elements.h"

/** The parsed arguments of a command with FIELDS. */
struct bzs_fields {
    struct bzs_elements elements;
    size_t first, count; /**< the index of the first field's argument, and the number of fields */
    unsigned condition;  /**< NX, XX, GT or LT, as a flag of blitzdb_expire_at() */
    unsigned presence;   /**< FNX or FXX, as ::blitzdb_element_flags */
    bool has_expiry;     /**< true if the command has a time, PERSIST or KEEPTTL */
    unsigned time;       /**< the ::bzs_data_time_flags of the time, or 0 if none was given */
    /** The time from bzs_data_time(). An absolute time of 0 is stored as 1, because 0 means no expiry. */
    int64_t time_ms;
};

/** Parses a command that has only fields: HTTL and its variants, HPERSIST or HGETDEL. */
bool bzs_fields_parse(struct bzs_fields *fields, struct bzs_call *call);

/** Parses HEXPIRE or one of its variants. `time` holds ::bzs_data_time_flags. */
bool bzs_fields_parse_expire(struct bzs_fields *fields, struct bzs_call *call, unsigned time);

/** Parses HSETEX if `sets` is true, and otherwise HGETEX. */
bool bzs_fields_parse_options(struct bzs_fields *fields, struct bzs_call *call, bool sets);

#endif
