#include "commands/collections/hash_fields.h"

/** An option and its value. A table of options ends with a NULL text. */
struct word {
    const char *text;
    unsigned meaning;
};

static const struct word expire_conditions[] = {{"nx", BLITZDB_EXPIRE_IF_NONE},
                                                {"xx", BLITZDB_EXPIRE_IF_SET},
                                                {"gt", BLITZDB_EXPIRE_IF_GREATER},
                                                {"lt", BLITZDB_EXPIRE_IF_LESS},
                                                {NULL, 0}};
static const struct word set_conditions[] = {
    {"fnx", BLITZDB_ONLY_NEW}, {"fxx", BLITZDB_ONLY_EXISTING}, {NULL, 0}};
static const struct word times[] = {{"ex", BZS_TIME_OF_FIELD | BZS_TIME_RELATIVE | BZS_TIME_SECONDS},
                                    {"px", BZS_TIME_OF_FIELD | BZS_TIME_RELATIVE},
                                    {"exat", BZS_TIME_OF_FIELD | BZS_TIME_SECONDS},
                                    {"pxat", BZS_TIME_OF_FIELD},
                                    {NULL, 0}};

static unsigned meaning_of(struct bzs_slice argument, const struct word *words) {
    while (words->text != NULL && !bzs_arg_is(argument, words->text))
        words++;
    return words->meaning;
}

static bool refuse_unknown(struct bzs_call *call, struct bzs_slice word) {
    bzs_reply_error(call->reply, "ERR unknown argument: %.*s", (int)word.size, word.data);
    return false;
}

static bool read_time(struct bzs_fields *fields, struct bzs_call *call, size_t index, unsigned time) {
    if (index == call->argc)
        return bzs_refuse(call, "ERR missing expire time");
    if (!bzs_data_time(call, index, time, &fields->time_ms))
        return false;
    fields->time = time;
    if (fields->time_ms == 0 && (time & BZS_TIME_RELATIVE) == 0)
        fields->time_ms = 1;
    return true;
}

/**
 * Parses the count and the fields after the word FIELDS, with `step` arguments for each field. Advances
 * `index` to the last argument of the last field.
 */
static bool read_fields(struct bzs_fields *fields, struct bzs_call *call, size_t *index, size_t step,
                        const char *bad_count) {
    int64_t count = 0;

    if (fields->first != 0)
        return bzs_refuse(call, "ERR FIELDS keyword specified multiple times");
    if (++*index == call->argc) {
        bzs_reply_arity_error(call);
        return false;
    }
    if (!bzs_arg_at_least(call, *index, 1, bad_count, &count))
        return false;
    fields->first = *index + 1;
    fields->count = (size_t)count;
    if (fields->count > (call->argc - fields->first) / step)
        return bzs_refuse(call, count > INT32_MAX ? bad_count : "ERR wrong number of arguments");
    *index += fields->count * step;
    return true;
}

static bool take_fields(struct bzs_fields *fields, struct bzs_call *call, size_t step) {
    if (fields->first == 0)
        return bzs_refuse(call, "ERR missing FIELDS argument");
    if (!bzs_elements_init(&fields->elements, call, fields->first, step))
        return false;
    fields->elements.count = fields->count; /* The arguments after the fields are options. */
    return true;
}

bool bzs_fields_parse(struct bzs_fields *fields, struct bzs_call *call) {
    int64_t count = 0;

    *fields = (struct bzs_fields){.first = 4, .count = call->argc - 4};
    if (!bzs_data_may_be(call, BLITZDB_TYPE_HASH))
        return false;
    if (!bzs_arg_is(call->argv[2], "fields"))
        return bzs_refuse(call, "ERR Mandatory argument FIELDS is missing or not at the right position");
    if (!bzs_arg_at_least(call, 3, 1, "ERR Number of fields must be a positive integer", &count))
        return false;
    if ((size_t)count != fields->count)
        return bzs_refuse(call, "ERR The `numfields` parameter must match the number of arguments");
    return take_fields(fields, call, 1);
}

static bool read_expire_option(struct bzs_fields *fields, struct bzs_call *call, size_t *index) {
    struct bzs_slice word = call->argv[*index];
    unsigned condition = meaning_of(word, expire_conditions);

    fields->condition |= condition;
    if (!bzs_arg_is(word, "fields"))
        return condition != 0 || refuse_unknown(call, word);
    if (fields->first == 0 && *index + 2 >= call->argc)
        return bzs_refuse(call, "ERR FIELDS requires at least numfields and one field argument");
    return read_fields(fields, call, index, 1, "ERR Parameter `numFields` should be greater than 0");
}

static bool read_expire(struct bzs_fields *fields, struct bzs_call *call, unsigned time) {
    *fields = (struct bzs_fields){.has_expiry = true};
    if (!read_time(fields, call, 2, time | BZS_TIME_OF_FIELD))
        return false;
    for (size_t i = 3; i < call->argc; i++)
        if (!read_expire_option(fields, call, &i))
            return false;
    if (fields->first != 0 && __builtin_popcount(fields->condition) > 1)
        return bzs_refuse(call, "ERR Multiple condition flags specified");
    return take_fields(fields, call, 1);
}

/*
 * As in Redis, a key of another type is reported before a bad argument. Valid arguments need no extra lookup
 * for that, because the write itself checks the type.
 */
bool bzs_fields_parse_expire(struct bzs_fields *fields, struct bzs_call *call, unsigned time) {
    struct bzs_reply error;
    struct bzs_call trial = *call;

    trial.reply = &error;
    bzs_reply_init(&error);

    bool is_valid = read_expire(fields, &trial, time);

    bzs_reply_deinit(&error);
    return is_valid || (bzs_data_may_be(call, BLITZDB_TYPE_HASH) && read_expire(fields, call, time));
}

static bool read_option(struct bzs_fields *fields, struct bzs_call *call, size_t *index, bool sets) {
    struct bzs_slice word = call->argv[*index];
    const char *timeless = sets ? "KEEPTTL" : "PERSIST";
    unsigned presence = sets ? meaning_of(word, set_conditions) : 0;
    unsigned time = meaning_of(word, times);

    if (bzs_arg_is(word, "fields"))
        return read_fields(fields, call, index, sets ? 2 : 1, "ERR invalid number of fields");
    if (presence != 0 && fields->presence != 0)
        return bzs_refuse(call, "ERR Only one of FXX or FNX arguments can be specified");
    fields->presence |= presence;
    if (time == 0 && !bzs_arg_is(word, timeless))
        return presence != 0 || refuse_unknown(call, word);
    if (fields->has_expiry) {
        bzs_reply_error(call->reply, "ERR Only one of EX, PX, EXAT, PXAT or %s arguments can be specified",
                        timeless);
        return false;
    }
    fields->has_expiry = true;
    return time == 0 || read_time(fields, call, ++*index, time);
}

bool bzs_fields_parse_options(struct bzs_fields *fields, struct bzs_call *call, bool sets) {
    *fields = (struct bzs_fields){.first = 0};
    if (!sets && !bzs_data_may_be(call, BLITZDB_TYPE_HASH))
        return false;
    for (size_t i = 2; i < call->argc; i++)
        if (!read_option(fields, call, &i, sets))
            return false;
    return take_fields(fields, call, sets ? 2 : 1);
}
