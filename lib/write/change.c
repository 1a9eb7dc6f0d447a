#include "write/change.h"

#include "base/struct_size.h"
#include "types/string.h"
#include "write/patch.h"

static int64_t expiry_of(const struct bzd_txn_key *txn_key) {
    return txn_key->present ? txn_key->now.expire_at_ms : 0;
}

/** Returns the key's value in the form that the functions of a type take, or NULL if the key is absent. */
static const struct bzd_slice *value_of(const struct bzd_txn_key *txn_key) {
    return txn_key->present ? &txn_key->now.value : NULL;
}

blitzdb_status bzd_set_options_read(const blitzdb_set_options *given, blitzdb_set_options *options_out) {
    memset(options_out, 0, sizeof *options_out);
    if (given == NULL)
        return BLITZDB_OK;
    if (!bzd_struct_size_is_known(given->struct_size, sizeof *options_out))
        return BLITZDB_INVALID;
    if (given->struct_size == sizeof *options_out) /* A copy of a constant size needs no call. */
        *options_out = *given;
    else
        memcpy(options_out, given, given->struct_size);
    const blitzdb_set_options *options = options_out;
    int expiries = (options->ttl_ms != 0) + (options->expire_at_ms != 0) + (options->keep_ttl != 0);
    if (expiries > 1 || options->condition > BLITZDB_IF_NOT_EQUAL ||
        options->durability > BLITZDB_DURABILITY_ALWAYS)
        return BLITZDB_INVALID;
    if ((options->old_value_out != NULL) != (options->old_size_out != NULL))
        return BLITZDB_INVALID;
    if (!bzd_size_is_valid(options->expected, options->expected_size) || options->ttl_ms < 0)
        return BLITZDB_INVALID;
    if (options->ttl_ms > BLITZDB_EXPIRE_MAX_MS || options->expire_at_ms > BLITZDB_EXPIRE_MAX_MS)
        return BLITZDB_OUT_OF_RANGE;
    return BLITZDB_OK;
}

blitzdb_status bzd_set_options_copy_old(const blitzdb_set_options *options, const blitzdb_env *env,
                                        const struct bzd_entry *old) {
    if (options->old_value_out == NULL || old == NULL)
        return BLITZDB_OK;
    if (old->collection != 0)
        return BLITZDB_WRONG_TYPE;
    char *copy = bzd_alloc(env, old->value.size + 1);
    if (copy == NULL)
        return BLITZDB_NO_MEMORY;
    memcpy(copy, old->value.data, old->value.size);
    copy[old->value.size] = '\0';
    *options->old_value_out = copy;
    *options->old_size_out = old->value.size;
    return BLITZDB_OK;
}

void bzd_set_options_free_old(const blitzdb_set_options *options, const blitzdb_env *env) {
    if (options->old_value_out == NULL)
        return;
    bzd_free(env, *options->old_value_out);
    *options->old_value_out = NULL;
    *options->old_size_out = 0;
}

static bool condition_holds(const struct bzd_txn_key *txn_key, const blitzdb_set_options *options) {
    switch (options->condition) {
    case BLITZDB_IF_ABSENT:
        return !txn_key->present;
    case BLITZDB_IF_PRESENT:
        return txn_key->present;
    case BLITZDB_IF_EQUAL:
        return txn_key->present &&
               bzd_slice_equal(txn_key->now.value, bzd_slice_of(options->expected, options->expected_size));
    case BLITZDB_IF_NOT_EQUAL:
        return !txn_key->present ||
               !bzd_slice_equal(txn_key->now.value, bzd_slice_of(options->expected, options->expected_size));
    default:
        return true;
    }
}

blitzdb_status bzd_change_check_set(struct bzd_txn *txn, const struct bzd_txn_key *txn_key,
                                    const blitzdb_set_options *options, int64_t *expire_at_ms_out) {
    if (options->condition >= BLITZDB_IF_EQUAL && bzd_txn_key_is_collection(txn_key))
        return BLITZDB_WRONG_TYPE;
    if (!condition_holds(txn_key, options))
        return BLITZDB_CONDITION_FAILED;
    int64_t expire_at_ms = options->expire_at_ms;
    if (options->ttl_ms != 0)
        expire_at_ms = bzd_txn_now_ms(txn) + options->ttl_ms;
    else if (options->keep_ttl != 0)
        expire_at_ms = expiry_of(txn_key);
    *expire_at_ms_out = expire_at_ms;
    return expire_at_ms > BLITZDB_EXPIRE_MAX_MS ? BLITZDB_OUT_OF_RANGE : BLITZDB_OK;
}

blitzdb_status bzd_change_set(struct bzd_txn *txn, struct bzd_txn_key *txn_key, struct bzd_slice value,
                              const blitzdb_set_options *options) {
    int64_t expire_at_ms;
    blitzdb_status status = bzd_change_check_set(txn, txn_key, options, &expire_at_ms);
    return status == BLITZDB_OK ? bzd_txn_set(txn, txn_key, value, expire_at_ms) : status;
}

blitzdb_status bzd_change_del(struct bzd_txn_key *txn_key) {
    if (!txn_key->present)
        return BLITZDB_NOT_FOUND;
    bzd_txn_del(txn_key);
    return BLITZDB_OK;
}

/** Stages a new value and keeps the expiry. */
static blitzdb_status replace(struct bzd_txn *txn, struct bzd_txn_key *txn_key, const void *data,
                              size_t size) {
    return bzd_txn_set(txn, txn_key, bzd_slice_of(data, size), expiry_of(txn_key));
}

blitzdb_status bzd_change_increment(struct bzd_txn *txn, struct bzd_txn_key *txn_key, int64_t delta,
                                    int64_t *result_out) {
    if (bzd_txn_key_is_collection(txn_key))
        return BLITZDB_WRONG_TYPE;
    struct bzd_string_number value;
    blitzdb_status status = bzd_string_increment(value_of(txn_key), delta, &value, result_out);
    return status == BLITZDB_OK ? replace(txn, txn_key, value.text, value.size) : status;
}

blitzdb_status bzd_change_increment_double(struct bzd_txn *txn, struct bzd_txn_key *txn_key, double delta,
                                           double *result_out) {
    if (bzd_txn_key_is_collection(txn_key))
        return BLITZDB_WRONG_TYPE;
    struct bzd_string_number value;
    blitzdb_status status = bzd_string_increment_double(value_of(txn_key), delta, &value, result_out);
    return status == BLITZDB_OK ? replace(txn, txn_key, value.text, value.size) : status;
}

blitzdb_status bzd_change_append(struct bzd_txn *txn, struct bzd_txn_key *txn_key, struct bzd_slice data,
                                 size_t *value_size_out) {
    if (bzd_txn_key_is_collection(txn_key))
        return BLITZDB_WRONG_TYPE;
    const size_t size = txn_key->present ? txn_key->now.value.size : 0;
    *value_size_out = size + data.size;
    if (data.size > 0)
        return bzd_patch_stage(txn, txn_key, (struct bzd_patch){size, data});
    if (!txn_key->present || txn_key->change == BZD_CHANGE_SET)
        return txn_key->present ? BLITZDB_OK : replace(txn, txn_key, NULL, 0);
    /* Appending nothing counts as a write. The cheapest record that says so repeats the expiry. */
    return bzd_txn_stage_entry(txn_key, &txn_key->now, BZD_CHANGE_EXPIRY);
}

blitzdb_status bzd_change_set_range(struct bzd_txn *txn, struct bzd_txn_key *txn_key,
                                    struct bzd_patch patch) {
    if (patch.bytes.size > 0)
        return bzd_patch_stage(txn, txn_key, patch);
    return bzd_txn_key_is_collection(txn_key) ? BLITZDB_WRONG_TYPE : BLITZDB_OK;
}

bool bzd_expiry_is_allowed(int64_t present_ms, int64_t wanted_ms, unsigned flags) {
    if ((flags & BLITZDB_EXPIRE_IF_NONE) != 0 && present_ms != 0)
        return false;
    if ((flags & BLITZDB_EXPIRE_IF_SET) != 0 && present_ms == 0)
        return false;
    if ((flags & BLITZDB_EXPIRE_IF_GREATER) != 0 && (present_ms == 0 || wanted_ms <= present_ms))
        return false;
    return (flags & BLITZDB_EXPIRE_IF_LESS) == 0 || present_ms == 0 || wanted_ms < present_ms;
}

blitzdb_status bzd_change_expire_at(struct bzd_txn *txn, struct bzd_txn_key *txn_key, int64_t expire_at_ms,
                                    unsigned flags) {
    if ((flags & BLITZDB_EXPIRE_FROM_NOW) != 0 && expire_at_ms <= BLITZDB_EXPIRE_MAX_MS)
        expire_at_ms += bzd_txn_now_ms(txn);
    if (expire_at_ms > BLITZDB_EXPIRE_MAX_MS)
        return BLITZDB_OUT_OF_RANGE;
    if (!txn_key->present)
        return BLITZDB_NOT_FOUND;
    if (!bzd_expiry_is_allowed(txn_key->now.expire_at_ms, expire_at_ms, flags))
        return BLITZDB_CONDITION_FAILED;
    if (expire_at_ms <= 0)
        expire_at_ms = 1; /* long past; 0 would mean never */
    return bzd_txn_expire_at(txn, txn_key, expire_at_ms);
}

blitzdb_status bzd_change_persist(struct bzd_txn *txn, struct bzd_txn_key *txn_key) {
    if (!txn_key->present)
        return BLITZDB_NOT_FOUND;
    if (txn_key->now.expire_at_ms == 0)
        return BLITZDB_CONDITION_FAILED;
    return bzd_txn_expire_at(txn, txn_key, 0);
}
