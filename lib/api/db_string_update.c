/** The calls of string_update.h. */
#include <blitzdb/string_update.h>

#include "api/entry_read.h"
#include "api/scoped.h"
#include "collections/call.h"
#include "strings/differences.h"
#include "write/change.h"

static blitzdb_status run_del_if(const struct bzd_call *call, blitzdb *inside) {
    const uint32_t *condition = call->arguments.data;
    struct bzd_txn_key *txn_key = bzd_call_txn_key(inside, &call->target);
    blitzdb_status status = bzd_txn_key_string_status(txn_key);
    if (status != BLITZDB_OK)
        return status;
    const bool holds = bzd_slice_equal(txn_key->now.value, call->more) == (*condition == BLITZDB_IF_EQUAL);
    return holds ? bzd_change_del(txn_key) : BLITZDB_CONDITION_FAILED;
}

blitzdb_status blitzdb_del_if(blitzdb *db, const void *key, size_t key_size, uint32_t condition,
                              const void *expected, size_t expected_size) {
    if (condition != BLITZDB_IF_EQUAL && condition != BLITZDB_IF_NOT_EQUAL)
        return BLITZDB_INVALID;
    const struct bzd_call call = {.run = run_del_if,
                                  .target = bzd_call_key(db, key, key_size),
                                  .arguments = {&condition, sizeof condition},
                                  .more = {expected, expected_size}};
    blitzdb_status status = bzd_check_bytes(expected, expected_size);
    return status == BLITZDB_OK ? bzd_call_submit(&call, db) : status;
}

struct string_expiry {
    int64_t expire_at_ms;
    unsigned flags;
};

struct string_viewer {
    blitzdb_view_fn view;
    void *user;
};

/** Passes the string of a key to the callback, or returns NOT_FOUND, WRONG_TYPE or NO_MEMORY. */
static blitzdb_status show(const struct bzd_txn_key *txn_key, const struct string_viewer *viewer) {
    blitzdb_status status = bzd_txn_key_string_status(txn_key);
    if (status == BLITZDB_OK && viewer != NULL && viewer->view != NULL)
        status = bzd_show_entry(txn_key->shard, 0, &txn_key->now, viewer->view, viewer->user);
    return status;
}

static blitzdb_status run_get_and_del(const struct bzd_call *call, blitzdb *inside) {
    struct bzd_txn_key *txn_key = bzd_call_txn_key(inside, &call->target);
    blitzdb_status status = show(txn_key, call->results);
    return status == BLITZDB_OK ? bzd_change_del(txn_key) : status;
}

blitzdb_status blitzdb_get_and_del(blitzdb *db, const void *key, size_t key_size, blitzdb_view_fn view,
                                   void *user) {
    const struct bzd_call call = {.run = run_get_and_del,
                                  .target = bzd_call_key(db, key, key_size),
                                  .accepts_compressed = true,
                                  .results = &(struct string_viewer){view, user}};
    return bzd_call_submit(&call, db);
}

static blitzdb_status run_get_and_expire(const struct bzd_call *call, blitzdb *inside) {
    const struct string_expiry *expiry = call->arguments.data;
    struct bzd_txn_key *txn_key = bzd_call_txn_key(inside, &call->target);
    blitzdb_status status = show(txn_key, call->results);
    if (status != BLITZDB_OK)
        return status;
    if (expiry->expire_at_ms == 0 && expiry->flags == 0)
        return bzd_txn_expire_at(bzd_call_txn(inside), txn_key, 0);
    return bzd_change_expire_at(bzd_call_txn(inside), txn_key, expiry->expire_at_ms, expiry->flags);
}

blitzdb_status blitzdb_get_and_expire(blitzdb *db, const void *key, size_t key_size, int64_t expire_at_ms,
                                      unsigned flags, blitzdb_view_fn view, void *user) {
    if (flags != 0 && flags != BLITZDB_EXPIRE_FROM_NOW)
        return BLITZDB_INVALID;
    const struct string_expiry expiry = {expire_at_ms, flags};
    const struct bzd_call call = {.run = run_get_and_expire,
                                  .target = bzd_call_key(db, key, key_size),
                                  .accepts_compressed = true,
                                  .arguments = {&expiry, sizeof expiry},
                                  .results = &(struct string_viewer){view, user}};
    return bzd_call_submit(&call, db);
}

struct string_predicate {
    blitzdb_predicate_fn accepts;
    void *user;
};

/**
 * Calls the predicate in the call's `results`, and returns true if it accepts the key. The key is absent or
 * holds a string.
 */
static bool is_accepted(const struct bzd_call *call, const struct bzd_txn_key *txn_key) {
    const struct string_predicate *predicate = call->results;
    const blitzdb_view_entry entry =
        txn_key->present ? bzd_view_entry_of(0, &txn_key->now) : (blitzdb_view_entry){0};
    return predicate->accepts(predicate->user, &entry) != 0;
}

static blitzdb_status submit_with_predicate(struct bzd_call call, blitzdb *db,
                                            struct string_predicate predicate) {
    if (predicate.accepts == NULL)
        return BLITZDB_INVALID;
    if (bzd_is_scoped(db) && db->scope->batch != NULL)
        return bzd_refuse(
            db, "a batch cannot call a predicate, because it runs only at its commit; use a transaction");
    call.results = &predicate;
    return bzd_call_submit(&call, db);
}

static blitzdb_status run_set_when(const struct bzd_call *call, blitzdb *inside) {
    struct bzd_txn_key *txn_key = bzd_call_txn_key(inside, &call->target);
    if (bzd_txn_key_is_collection(txn_key))
        return BLITZDB_WRONG_TYPE;
    if (!is_accepted(call, txn_key))
        return BLITZDB_CONDITION_FAILED;
    return bzd_change_set(bzd_call_txn(inside), txn_key, call->more, call->arguments.data);
}

blitzdb_status blitzdb_set_when(blitzdb *db, const void *key, size_t key_size, const void *value,
                                size_t value_size, const blitzdb_set_options *options,
                                blitzdb_predicate_fn predicate, void *user) {
    blitzdb_set_options how;
    blitzdb_status status = bzd_set_options_read(options, &how);
    if (status == BLITZDB_OK)
        status = bzd_check_bytes(value, value_size);
    if (status != BLITZDB_OK)
        return status;
    if (how.condition != BLITZDB_IF_ANY || how.durability != BLITZDB_DURABILITY_DEFAULT ||
        how.old_value_out != NULL)
        return BLITZDB_INVALID;
    const struct bzd_call call = {.run = run_set_when,
                                  .target = bzd_call_key(db, key, key_size),
                                  .growth = BZD_ENTRY_HEADER_MAX + key_size + value_size,
                                  .arguments = {&how, sizeof how},
                                  .more = {value, value_size}};
    return submit_with_predicate(call, db, (struct string_predicate){predicate, user});
}

static blitzdb_status run_del_when(const struct bzd_call *call, blitzdb *inside) {
    struct bzd_txn_key *txn_key = bzd_call_txn_key(inside, &call->target);
    blitzdb_status status = bzd_txn_key_string_status(txn_key);
    if (status != BLITZDB_OK)
        return status;
    return is_accepted(call, txn_key) ? bzd_change_del(txn_key) : BLITZDB_CONDITION_FAILED;
}

blitzdb_status blitzdb_del_when(blitzdb *db, const void *key, size_t key_size, blitzdb_predicate_fn predicate,
                                void *user) {
    const struct bzd_call call = {.run = run_del_when, .target = bzd_call_key(db, key, key_size)};
    return submit_with_predicate(call, db, (struct string_predicate){predicate, user});
}
