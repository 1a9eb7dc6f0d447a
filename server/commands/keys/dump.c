/**
 * @file
 * @brief DUMP and RESTORE: values as Redis packs them; see rdb/payload.h.
 *
 * A collection is packed from a frozen view and unpacked into a value without a key: no lock is held
 * meanwhile.
 */
#include <stdlib.h>

#include "commands/data.h"
#include "commands/long.h"
#include "rdb/stream_write.h"
#include "session/changes.h"

/** A key that is being packed. */
struct packing {
    struct bzs_rdb_outline outline; /**< without a count: the key is absent */
    struct bzs_rdb_payload payload;
};

/** Notes the type, and packs a string. */
static void look_at(void *user, const blitzdb_view_entry *entry) {
    struct packing *packing = user;
    packing->outline.type = entry->type;
    if (entry->type != BLITZDB_TYPE_STRING)
        return;
    packing->outline.count = 1;
    bzs_rdb_payload_begin(&packing->payload, &packing->outline);
    (void)bzs_rdb_payload_add(&packing->payload,
                              &(blitzdb_element){.data = entry->value, .size = entry->value_size});
}

static blitzdb_status show_all(blitzdb_value *value, blitzdb_element_fn see, void *user) {
    return blitzdb_collection_range(blitzdb_value_handle(value), NULL, 0, BLITZDB_TYPE_NONE, NULL, see, user,
                                    NULL);
}

static blitzdb_status pack_elements(blitzdb_value *value, struct packing *packing) {
    blitzdb_status status = show_all(value, bzs_rdb_outline_add, &packing->outline);
    if (status != BLITZDB_OK)
        return status;
    bzs_rdb_payload_begin(&packing->payload, &packing->outline);
    return show_all(value, bzs_rdb_payload_add, &packing->payload);
}

static blitzdb_status pack_stream(struct bzs_call *call, blitzdb_value *value, struct packing *packing) {
    const struct bzs_rdb_stream_options options = {.version_max =
                                                       (unsigned)call->server->config->dump_stream_version,
                                                   .is_for_valkey = packing->outline.is_for_valkey};
    blitzdb_status status = bzs_rdb_stream_write(&packing->payload, blitzdb_value_handle(value), options);
    packing->outline.count = status != BLITZDB_NOT_FOUND; /* it may have gone since the look at it */
    return status == BLITZDB_NOT_FOUND ? BLITZDB_OK : status;
}

/** ::BLITZDB_WRONG_TYPE: the key was replaced between the look at it and its freezing. */
static blitzdb_status pack(struct bzs_call *call, struct packing *packing) {
    blitzdb_value *value = NULL;
    blitzdb_status status = bzs_data_view(call, 1, look_at, packing);
    uint32_t type = packing->outline.type;
    if (status != BLITZDB_OK || type == BLITZDB_TYPE_NONE || type == BLITZDB_TYPE_STRING)
        return status;
    status = blitzdb_value_freeze(call->db, call->argv[1].data, call->argv[1].size, type, &value);
    if (status == BLITZDB_OK)
        status =
            type == BLITZDB_TYPE_STREAM ? pack_stream(call, value, packing) : pack_elements(value, packing);
    blitzdb_value_destroy(value);
    return status;
}

/** A large payload passes to the reply, and is not copied. */
static void reply_payload(struct bzs_call *call, struct bzs_rdb_payload *payload) {
    enum { COPIED_MAX = 1 << 16 };
    bzs_call_hit(call);
    if (!bzs_rdb_payload_end(payload)) {
        bzs_reply_status(call, BLITZDB_NO_MEMORY);
    } else if (payload->size <= COPIED_MAX) {
        bzs_reply_bulk(call->reply, payload->data, payload->size);
    } else {
        bzs_reply_bulk_kept(call->reply, payload->data, payload->size, free, payload->data);
        payload->data = NULL;
    }
}

static void run_dump(struct bzs_call *call) {
    struct packing packing = {.outline.is_for_valkey = call->server->config->dumps_for_valkey != 0};
    blitzdb_status status;
    do
        status = pack(call, &packing);
    while (status == BLITZDB_WRONG_TYPE);
    if (status == BLITZDB_OK && packing.outline.count == 0) {
        bzs_call_missed(call, call->argv[1]);
        bzs_reply_null(call->reply);
    } else if (bzs_data_succeeded(call, status)) {
        reply_payload(call, &packing.payload);
    }
    free(packing.payload.data);
}

/** What stands behind the payload of RESTORE. */
struct options {
    bool replaces;
    bool is_absolute; /**< the time is a moment */
    bool has_idle_time, has_frequency;
};

/** Reads a number that is checked and not kept: there is no such thing here. */
static bool parse_unused(struct bzs_call *call, size_t index, int64_t number_max, const char *error) {
    int64_t number = 0;

    if (!bzs_arg_integer(call, index, &number))
        return false;
    if (number < 0 || number > number_max)
        bzs_reply_error(call->reply, "ERR %s", error);
    return number >= 0 && number <= number_max;
}

/** Reads `[REPLACE] [ABSTTL] [IDLETIME s | FREQ n]`; false: the error reply has been written. */
static bool parse_options(struct bzs_call *call, struct options *options) {
    for (size_t i = 4; i < call->argc; i++) {
        bool has_more = i + 1 < call->argc;
        if (bzs_arg_is(call->argv[i], "replace")) {
            options->replaces = true;
        } else if (bzs_arg_is(call->argv[i], "absttl")) {
            options->is_absolute = true;
        } else if (bzs_arg_is(call->argv[i], "idletime") && has_more && !options->has_frequency) {
            options->has_idle_time = true;
            if (!parse_unused(call, ++i, INT64_MAX, "Invalid IDLETIME value, must be >= 0"))
                return false;
        } else if (bzs_arg_is(call->argv[i], "freq") && has_more && !options->has_idle_time) {
            options->has_frequency = true;
            if (!parse_unused(call, ++i, 255, "Invalid FREQ value, must be >= 0 and <= 255"))
                return false;
        } else {
            bzs_reply_syntax_error(call);
            return false;
        }
    }
    return true;
}

/** Reads the time, 0 being never; false: the error reply has been written. */
static bool parse_expiry(struct bzs_call *call, const struct options *options, blitzdb_set_options *how) {
    int64_t time = 0;

    if (!bzs_arg_integer(call, 2, &time))
        return false;
    if (time < 0) {
        bzs_reply_error(call->reply, "ERR Invalid TTL value, must be >= 0");
        return false;
    }
    return time == 0 || bzs_data_set_expiry(call, 2, options->is_absolute ? 0 : BZS_TIME_RELATIVE, how);
}

/** Answers a payload that cannot be taken; true if it can. */
static bool is_good(struct bzs_call *call, enum bzs_rdb_result result) {
    if (result == BZS_RDB_BAD_CHECKSUM)
        bzs_reply_error(call->reply, "ERR DUMP payload version or checksum are wrong");
    else if (result == BZS_RDB_NO_MEMORY)
        bzs_reply_status(call, BLITZDB_NO_MEMORY);
    else if (result != BZS_RDB_OK)
        bzs_reply_error(call->reply, "ERR Bad data format");
    return result == BZS_RDB_OK;
}

static void reply_busy(struct bzs_call *call) {
    bzs_reply_error(call->reply, "BUSYKEY Target key name already exists.");
}

/** What a value does whose time has passed: nothing, but that it takes the place of the old one. */
static void replace_by_nothing(struct bzs_call *call, bool replaces) {
    const struct bzs_slice *key = &call->argv[1];
    blitzdb_status status = replaces ? blitzdb_del(call->db, key->data, key->size) : BLITZDB_NOT_FOUND;

    if (status == BLITZDB_OK)
        bzs_call_changed(call, BZS_EVENTS_GENERIC, "del", *key);
    if (status == BLITZDB_NOT_FOUND || bzs_data_succeeded(call, status))
        bzs_reply_simple(call->reply, "OK");
}

/** What a payload holds. */
struct unpacked {
    blitzdb_element string;
    blitzdb_value *collection; /**< NULL: it is a string */
    uint64_t length;           /**< of the collection, without fields that have expired */
};

static bool unpack_stream(struct bzs_call *call, struct bzs_rdb_unpack *unpack, struct unpacked *value) {
    struct bzs_rdb_cursor *from = unpack->from;
    blitzdb_status status = blitzdb_value_create(call->db, &value->collection);
    if (status == BLITZDB_OK)
        status = bzs_rdb_stream_read(from, unpack->encoding, blitzdb_value_handle(value->collection));
    bzs_rdb_require(from, from->at == from->end);
    value->length = 1; /* it is kept without entries, too */
    return bzs_data_succeeded(call, status) && is_good(call, from->result);
}

/** False: the error reply has been written. */
static bool unpack_all(struct bzs_call *call, struct bzs_rdb_unpack *unpack, struct unpacked *value) {
    struct bzs_rdb_cursor *from = unpack->from;
    blitzdb_element *element = &value->string;
    if (unpack->type == BLITZDB_TYPE_STREAM)
        return unpack_stream(call, unpack, value);
    if (!bzs_rdb_require(from, bzs_rdb_unpack_next(unpack, element)) || unpack->type == BLITZDB_TYPE_STRING)
        return is_good(call, from->result);
    blitzdb_status status = blitzdb_value_create(call->db, &value->collection);
    for (bool has_more = true; status == BLITZDB_OK && has_more;
         has_more = bzs_rdb_unpack_next(unpack, element))
        status = bzs_rdb_collect(value->collection, unpack->type, element);
    bzs_rdb_require(from, status == BLITZDB_OK ? from->at == from->end : status != BLITZDB_CORRUPT);
    if (status == BLITZDB_OK)
        status = blitzdb_collection_length(blitzdb_value_handle(value->collection), NULL, 0, unpack->type,
                                           &value->length);
    if (status != BLITZDB_OUT_OF_RANGE)
        return is_good(call, from->result) && bzs_data_succeeded(call, status);
    bzs_reply_error(call->reply, "ERR invalid expire time in 'restore' command");
    return false;
}

static blitzdb_status write_value(struct bzs_call *call, const struct unpacked *value,
                                  const blitzdb_set_options *how) {
    const struct bzs_slice *key = &call->argv[1];
    if (value->collection == NULL)
        return blitzdb_set_with(call->db, key->data, key->size, value->string.data, value->string.size, how);
    return blitzdb_value_store(call->db, key->data, key->size, value->collection, how->expire_at_ms,
                               how->condition == BLITZDB_IF_ANY ? BLITZDB_COPY_REPLACE : 0);
}

/** Stores the value; a key that came in between is still in the way. */
static void store(struct bzs_call *call, const struct unpacked *value, blitzdb_set_options how) {
    const struct bzs_slice *key = &call->argv[1];
    bool needs_deadline = value->collection != NULL && how.ttl_ms != 0;

    if (needs_deadline && !bzs_data_deadline(call, 2, BZS_TIME_RELATIVE, &how.expire_at_ms))
        return;
    blitzdb_status status = write_value(call, value, &how);

    if (status == BLITZDB_CONDITION_FAILED) {
        reply_busy(call);
    } else if (bzs_data_succeeded(call, status)) {
        bzs_call_changed(call, BZS_EVENTS_GENERIC, "restore", *key);
        bzs_reply_simple(call->reply, "OK");
    }
}

static void restore(struct bzs_call *call, const blitzdb_set_options *how) {
    struct bzs_rdb_cursor payload = bzs_rdb_over(call->argv[3]);
    struct bzs_rdb_unpack unpack;
    struct unpacked value = {.collection = NULL};

    bzs_rdb_payload_open(&unpack, &payload);
    if (unpack_all(call, &unpack, &value)) {
        bool has_expired = how->expire_at_ms != 0 && how->expire_at_ms <= bzs_call_now_ms(call);
        if (has_expired || (value.collection != NULL && value.length == 0))
            replace_by_nothing(call, how->condition == BLITZDB_IF_ANY);
        else
            store(call, &value, *how);
    }
    blitzdb_value_destroy(value.collection);
    bzs_rdb_unpack_end(&unpack);
}

static void run_restore(struct bzs_call *call) {
    struct options options = {false, false, false, false};
    const struct bzs_slice *key = &call->argv[1];
    blitzdb_set_options how = {.struct_size = sizeof(how)};

    if (!parse_options(call, &options))
        return;
    how.condition = options.replaces ? BLITZDB_IF_ANY : BLITZDB_IF_ABSENT;
    if (!options.replaces && blitzdb_exists(call->db, key->data, key->size) == BLITZDB_OK) {
        reply_busy(call); /* before anything is said about time and payload, as in Redis */
        return;
    }
    if (parse_expiry(call, &options, &how))
        restore(call, &how);
}

const struct bzs_command bzs_commands_dump[] = {
    {.name = "dump",
     .handler = run_dump,
     .is_long = bzs_long_keys,
     .arity = 2,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .group = BZS_GROUP_GENERIC,
     .since = "2.6.0",
     .summary = "Packs a value so that RESTORE, here or of Redis, can unpack it.",
     .complexity = "O(N) for N bytes of the value",
     .arguments = "key:key",
     .tips = "nondeterministic_output"},
    {.name = "restore",
     .handler = run_restore,
     .is_long = bzs_long_arguments,
     .arity = -4,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .categories = BZS_AT_KEYSPACE | BZS_AT_DANGEROUS,
     .keys = {{BZS_OW | BZS_UPDATE, .first = 1}},
     .group = BZS_GROUP_GENERIC,
     .since = "2.6.0",
     .summary = "Unpacks a value that DUMP, here or of Redis, has packed.",
     .complexity = "O(N) for N bytes of the value",
     .arguments = "key:key ttl:integer serialized-value ?replace=REPLACE@3.0.0 ?absttl=ABSTTL@5.0.0 "
                  "?seconds:integer=IDLETIME@5.0.0 ?frequency:integer=FREQ@5.0.0",
     .history = "3.0.0 REPLACE|5.0.0 ABSTTL|5.0.0 IDLETIME and FREQ"},
    {.name = NULL},
};
