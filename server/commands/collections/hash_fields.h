/**
 * @file
 * @brief Parses the commands that name fields of a hash as `FIELDS count field...`.
 *
 * A function that returns false has written the error reply. Otherwise the caller releases the `elements`.
 */
#ifndef BLITZDB_SERVER_HASH_FIELDS_H
#define BLITZDB_SERVER_HASH_FIELDS_H

#include "commands/collections/elements.h"

/** The parsed arguments of a command with FIELDS. */
struct bzs_fields {
    struct bzs_elements elements;
    size_t first, count; /**< the index of the first field's argument, and the number of fields */
    unsigned condition;  /**< as blitzdb_expire_at() takes it */
    unsigned presence;   /**< FNX or FXX, as ::blitzdb_element_flags */
    bool has_expiry;     /**< a time was given, or PERSIST, or KEEPTTL */
    unsigned time;       /**< the ::bzs_data_time_flags of the time, or 0 if none was given */
    int64_t time_ms;     /**< as bzs_data_time() reads it, but never 0 unless it is relative */
};

/** Parses a command that has only fields: HTTL and its variants, HPERSIST or HGETDEL. */
bool bzs_fields_parse(struct bzs_fields *fields, struct bzs_call *call);

/** Parses HEXPIRE or one of its variants. `time` holds ::bzs_data_time_flags. */
bool bzs_fields_parse_expire(struct bzs_fields *fields, struct bzs_call *call, unsigned time);

/** Parses HSETEX if `sets` is true, and otherwise HGETEX. */
bool bzs_fields_parse_options(struct bzs_fields *fields, struct bzs_call *call, bool sets);

#endif
