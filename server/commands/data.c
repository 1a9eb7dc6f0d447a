#include "commands/data.h"

#include <stdatomic.h>
#include <stdlib.h>

#include "base/clock.h"
#include "session/changes.h"
#include "session/shared/worker.h"

static const int64_t field_expire_max_ms = ((int64_t)1 << 46) - 1;

bool bzs_data_succeeded(struct bzs_call *call, blitzdb_status status) {
    if (status != BLITZDB_OK)
        bzs_reply_status(call, status);
    return status == BLITZDB_OK;
}

unsigned bzs_data_keyspace(const struct bzs_call *call) {
    return atomic_load_explicit(&call->session->keyspace, memory_order_relaxed);
}

uint32_t bzs_data_type(const struct bzs_call *call, struct bzs_slice key) {
    uint32_t type = BLITZDB_TYPE_NONE;

    return blitzdb_type_of(call->db, key.data, key.size, &type) == BLITZDB_OK ? type : BLITZDB_TYPE_NONE;
}

blitzdb_key bzs_data_key(const struct bzs_call *call, size_t index) {
    return (blitzdb_key){call->argv[index].data, call->argv[index].size, bzs_data_keyspace(call)};
}

bool bzs_data_keys_init(struct bzs_data_keys *keys, struct bzs_call *call, size_t first, size_t count) {
    keys->list = count <= BZS_DATA_KEYS_INLINE ? keys->few : calloc(count, sizeof(*keys->list));
    if (keys->list == NULL)
        return bzs_data_succeeded(call, BLITZDB_NO_MEMORY);
    for (size_t i = 0; i < count; i++)
        keys->list[i] = bzs_data_key(call, first + i);
    return true;
}

void bzs_data_keys_deinit(struct bzs_data_keys *keys) {
    if (keys->list != keys->few)
        free(keys->list);
}

blitzdb_status bzs_data_view(struct bzs_call *call, size_t count, blitzdb_view_fn view, void *user) {
    const void *keys_inline[BZS_DATA_KEYS_INLINE];
    size_t sizes_inline[BZS_DATA_KEYS_INLINE];
    const void **keys = keys_inline;
    size_t *sizes = sizes_inline;
    void *memory = NULL;

    if (count > BZS_DATA_KEYS_INLINE) {
        memory = calloc(count, sizeof(*keys) + sizeof(*sizes));
        if (memory == NULL)
            return BLITZDB_NO_MEMORY;
        keys = memory;
        sizes = (size_t *)(void *)(keys + count);
    }
    for (size_t i = 0; i < count; i++) {
        keys[i] = call->argv[i + 1].data;
        sizes[i] = call->argv[i + 1].size;
    }

    blitzdb_status status = blitzdb_view(call->db, count, keys, sizes, view, user);

    free(memory);
    return status;
}

void bzs_data_looked_up(const struct bzs_call *call, struct bzs_slice key, bool is_there) {
    if (is_there)
        bzs_call_hit(call);
    else
        bzs_call_missed(call, key);
}

struct string_view {
    struct bzs_call *call;
    blitzdb_view_fn view;
    void *user;
};

static void show_string(void *user, const blitzdb_view_entry *entry) {
    const struct string_view *string = user;

    bzs_data_looked_up(string->call, string->call->argv[1], entry->type != BLITZDB_TYPE_NONE);
    if (bzs_data_is_no_string(entry))
        bzs_reply_status(string->call, BLITZDB_WRONG_TYPE);
    else
        string->view(string->user, entry);
}

void bzs_data_view_string(struct bzs_call *call, blitzdb_view_fn view, void *user) {
    (void)bzs_data_succeeded(call,
                             bzs_data_view(call, 1, show_string, &(struct string_view){call, view, user}));
}

bool bzs_data_may_be(struct bzs_call *call, uint32_t type) {
    uint32_t held = bzs_data_type(call, call->argv[1]);

    return held == type || held == BLITZDB_TYPE_NONE || bzs_data_succeeded(call, BLITZDB_WRONG_TYPE);
}

bool bzs_data_begin(struct bzs_call *call, size_t count, blitzdb_txn **txn_out) {
    return bzs_data_begin_at(call, 1, count, txn_out);
}

bool bzs_data_begin_at(struct bzs_call *call, size_t first, size_t count, blitzdb_txn **txn_out) {
    struct bzs_data_keys keys;

    if (!bzs_data_keys_init(&keys, call, first, count))
        return false;

    blitzdb_status status = blitzdb_txn_begin(call->db, keys.list, count, txn_out);

    bzs_data_keys_deinit(&keys);
    return bzs_data_succeeded(call, status);
}

bool bzs_data_begin_collection(struct bzs_call *call, blitzdb_txn **txn_out, blitzdb **handle_out) {
    if (!bzs_data_begin(call, 1, txn_out))
        return false;

    blitzdb_status status = blitzdb_txn_handle(*txn_out, bzs_data_keyspace(call), handle_out);

    if (status != BLITZDB_OK)
        blitzdb_txn_abort(*txn_out);
    return bzs_data_succeeded(call, status);
}

blitzdb_status bzs_data_end(blitzdb_txn *txn, blitzdb_status staged) {
    if (staged == BLITZDB_OK)
        return blitzdb_txn_commit(txn, BLITZDB_DURABILITY_DEFAULT);
    blitzdb_txn_abort(txn);
    return staged;
}

/** Turns a time as it was given into milliseconds; false if the expiry cannot be kept. */
static bool to_milliseconds(const struct bzs_call *call, unsigned how, int64_t *time) {
    bool is_relative = (how & BZS_TIME_RELATIVE) != 0;
    int64_t replay = is_relative ? call->session->worker->replay_ms : 0;
    int64_t now = is_relative ? bzs_call_now_ms(call) + replay : 0;

    if ((how & BZS_TIME_POSITIVE) != 0 && *time <= 0)
        return false;
    if ((how & BZS_TIME_SECONDS) != 0) {
        if (*time > INT64_MAX / 1000 || *time < INT64_MIN / 1000)
            return false;
        *time *= 1000;
    }
    int64_t latest = ((how & BZS_TIME_OF_FIELD) != 0 ? field_expire_max_ms : BLITZDB_EXPIRE_MAX_MS) - now;
    if (*time > latest) {
        if (call->session->worker->replay_ms == 0)
            return false;
        /* Refusing the time would lose a key that Redis has accepted. */
        call->session->worker->replay_clamps++;
        *time = latest;
    }
    *time += replay;
    return true;
}

bool bzs_data_time(struct bzs_call *call, size_t index, unsigned how, int64_t *time_ms_out) {
    if (!bzs_arg_integer(call, index, time_ms_out))
        return false;
    if ((how & BZS_TIME_OF_FIELD) != 0 && *time_ms_out < 0)
        return bzs_refuse(call, "ERR invalid expire time, must be >= 0");
    if (!to_milliseconds(call, how, time_ms_out)) {
        bzs_reply_error(call->reply, "ERR invalid expire time in '%s' command", call->command->name);
        return false;
    }
    return true;
}

int64_t bzs_data_now_ms(const struct bzs_call *call) {
    const struct bzs_worker *worker = call->session->worker;

    return worker->has_fixed_time && worker->replay_ms == 0 ? worker->now_ms : bzs_clock_ms(CLOCK_REALTIME);
}

bool bzs_data_set_expiry(struct bzs_call *call, size_t index, unsigned how, blitzdb_set_options *options) {
    bool is_relative = (how & BZS_TIME_RELATIVE) != 0;

    return bzs_data_time(call, index, how, is_relative ? &options->ttl_ms : &options->expire_at_ms);
}
