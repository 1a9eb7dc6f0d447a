/**
 * @file
 * @brief APPEND, STRLEN, GETRANGE and SETRANGE: commands on a part of a value.
 */
#include "commands/data.h"
#include "session/changes.h"
#include "session/shared/shared.h"

/** View callback that keeps the size of the value, 0 if there is none. */
static void keep_size(void *user, const blitzdb_view_entry *entry) {
    size_t *size = user;

    *size = entry->value == NULL ? 0 : entry->value_size;
}

/** Whether the setting proto-max-bulk-len forbids the value that would result; its default is as much as a
 * value can have, which needs no look. */
static bool grows_too_large(struct bzs_call *call, size_t more) {
    uint64_t size_max = (uint64_t)call->server->config->bulk_size_max;
    size_t size = 0;

    return size_max < BLITZDB_SIZE_MAX && bzs_data_view(call, 1, keep_size, &size) == BLITZDB_OK &&
           size > 0 && size + more > size_max;
}

static void run_append(struct bzs_call *call) {
    const struct bzs_slice *key = &call->argv[1];
    const struct bzs_slice *data = &call->argv[2];
    size_t size = 0;
    blitzdb_status status = BLITZDB_TOO_LARGE;

    if (!grows_too_large(call, data->size))
        status = blitzdb_append(call->db, key->data, key->size, data->data, data->size, &size);
    if (bzs_data_succeeded(call, status)) {
        bzs_call_changed(call, BZS_EVENTS_STRING, "append", *key);
        bzs_reply_integer(call->reply, (int64_t)size);
    }
}

/** Asks only for the size, because a view would decompress the value. */
static void run_strlen(struct bzs_call *call) {
    const struct bzs_slice key = call->argv[1];
    size_t size = 0;
    const blitzdb_status status = blitzdb_get(call->db, key.data, key.size, NULL, 0, &size);
    const bool is_string = status == BLITZDB_OK || status == BLITZDB_BUFFER_TOO_SMALL;
    const bool is_absent = status == BLITZDB_NOT_FOUND;

    if (is_string || is_absent || status == BLITZDB_WRONG_TYPE)
        bzs_data_looked_up(call, key, !is_absent);
    if (is_string || is_absent || bzs_data_succeeded(call, status))
        bzs_reply_integer(call->reply, (int64_t)size);
}

/** What GETRANGE asks for; negative positions count from the end. */
struct range {
    struct bzs_call *call;
    int64_t first, last;
};

/** View callback of GETRANGE: positions beyond the value are cut, an empty range is an empty string. */
static void reply_range(void *user, const blitzdb_view_entry *entry) {
    const struct range *range = user;
    int64_t size = (int64_t)entry->value_size;
    int64_t first = range->first;
    int64_t last = range->last;
    bool empty = size == 0 || (first < 0 && last < 0 && first > last);

    first = first < 0 ? first + size : first;
    last = last < 0 ? last + size : last;
    first = first < 0 ? 0 : first;
    last = last < 0 ? 0 : last;
    last = last >= size ? size - 1 : last;
    if (empty || first > last) {
        bzs_reply_bulk(range->call->reply, "", 0);
        return;
    }
    bzs_reply_bulk(range->call->reply, (const char *)entry->value + first, (size_t)(last - first + 1));
}

static void run_getrange(struct bzs_call *call) {
    struct range range = {call, 0, 0};

    if (bzs_arg_integer(call, 2, &range.first) && bzs_arg_integer(call, 3, &range.last))
        bzs_data_view_string(call, reply_range, &range);
}

/** Overwrites a part of the value with a patch that is not empty. */
static void patch_value(struct bzs_call *call, size_t offset, struct bzs_slice patch) {
    const struct bzs_slice key = call->argv[1];
    size_t size = 0;

    if (bzs_data_succeeded(
            call, blitzdb_set_range(call->db, key.data, key.size, offset, patch.data, patch.size, &size))) {
        bzs_call_changed(call, BZS_EVENTS_STRING, "setrange", key);
        bzs_reply_integer(call->reply, (int64_t)size);
    }
}

static void run_setrange(struct bzs_call *call) {
    struct bzs_slice patch = call->argv[3];
    uint64_t size_max = (uint64_t)call->server->config->bulk_size_max;
    int64_t offset = 0;
    size_t size = 0;

    if (!bzs_arg_integer(call, 2, &offset))
        return;
    if (offset < 0) {
        bzs_reply_error(call->reply, "ERR offset is out of range");
    } else if (patch.size == 0) { /* changes nothing and creates nothing, whatever the offset */
        if (bzs_data_may_be(call, BLITZDB_TYPE_STRING) &&
            bzs_data_succeeded(call, bzs_data_view(call, 1, keep_size, &size)))
            bzs_reply_integer(call->reply, (int64_t)size);
    } else if (patch.size > size_max || (uint64_t)offset > size_max - patch.size) {
        if (bzs_data_may_be(call, BLITZDB_TYPE_STRING))
            bzs_reply_status(call, BLITZDB_TOO_LARGE);
    } else {
        patch_value(call, (size_t)offset, patch);
    }
}

const struct bzs_command bzs_commands_range[] = {
    {.name = "append",
     .handler = run_append,
     .arity = 3,
     .flags = BZS_WRITE | BZS_DENYOOM | BZS_FAST,
     .keys = {{BZS_RW | BZS_INSERT, .first = 1}},
     .family = BZS_FAMILY_STRING,
     .since = "2.0.0",
     .summary = "Appends bytes to a value; an absent key counts as empty.",
     .complexity = "O(N) for N bytes appended",
     .arguments = "key:key value"},
    {.name = "strlen",
     .handler = run_strlen,
     .arity = 2,
     .flags = BZS_READONLY | BZS_FAST,
     .keys = {{BZS_RO, .first = 1}},
     .family = BZS_FAMILY_STRING,
     .since = "2.2.0",
     .summary = "Returns the size of a value in bytes.",
     .arguments = "key:key"},
    {.name = "getrange",
     .handler = run_getrange,
     .arity = 4,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_STRING,
     .since = "2.4.0",
     .summary = "Gets a part of a value by first and last position.",
     .complexity = "O(N) for N bytes returned",
     .arguments = "key:key start:integer end:integer"},
    {.name = "substr",
     .handler = run_getrange,
     .arity = 4,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_STRING,
     .since = "1.0.0",
     .summary = "The old name of GETRANGE.",
     .complexity = "O(N) for N bytes returned",
     .arguments = "key:key start:integer end:integer",
     .replaced = "2.0.0 GETRANGE"},
    {.name = "setrange",
     .handler = run_setrange,
     .arity = 4,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .keys = {{BZS_RW | BZS_UPDATE, .first = 1}},
     .family = BZS_FAMILY_STRING,
     .since = "2.2.0",
     .summary = "Overwrites a part of a value, filling a gap with zero bytes.",
     .complexity = "O(N) for N bytes written",
     .arguments = "key:key offset:integer value"},
    {.name = NULL},
};
