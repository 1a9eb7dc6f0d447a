/** The calls of hash.h. */
#include "collections/db_collection_write.h"
#include "collections/reading.h"
#include "collections/remove_in_place.h"
#include "types/string.h"
#include "types/type_hash.h"
#include "write/change.h"

blitzdb_status blitzdb_hash_set(blitzdb *db, const void *key, size_t key_size, const void *field,
                                size_t field_size, const void *value, size_t value_size) {
    const blitzdb_element element = {field, field_size, value, value_size, 0, 0};
    return blitzdb_collection_add(db, key, key_size, BLITZDB_TYPE_HASH, 1, &element, 0, NULL);
}

static struct bzd_slice value_of(const blitzdb_element *element) {
    return bzd_slice_of(element->value, element->value_size);
}

blitzdb_status blitzdb_hash_get(blitzdb *db, const void *key, size_t key_size, const void *field,
                                size_t field_size, void *buffer, size_t buffer_size, size_t *size_out) {
    struct bzd_reading reading;
    struct bzd_found found;
    if (!bzd_size_is_valid(buffer, buffer_size))
        return BLITZDB_INVALID;
    blitzdb_status status = bzd_reading_find(&reading, db, bzd_slice_of(key, key_size), BLITZDB_TYPE_HASH,
                                             bzd_slice_of(field, field_size), &found);
    if (status != BLITZDB_OK)
        return status;
    status = bzd_copy_value(value_of(&found.it.element), buffer, buffer_size, size_out);
    bzd_reading_end(&reading);
    return status;
}

blitzdb_status blitzdb_hash_del(blitzdb *db, const void *key, size_t key_size, const void *field,
                                size_t field_size) {
    return bzd_remove_one(db, bzd_slice_of(key, key_size), BLITZDB_TYPE_HASH,
                          bzd_slice_of(field, field_size));
}

/* These flags say whether the increment is the request's `number` or the `score` of its element. */
enum { ADDS_NUMBER, ADDS_SCORE };

static blitzdb_status run_increment(struct bzd_editing *editing, const struct bzd_request *request) {
    const blitzdb_element *field = request->elements;
    struct bzd_found found;
    struct bzd_string_number sum;
    const blitzdb_element *old = bzd_editing_find(editing, bzd_element_name(field), &found);
    struct bzd_slice before = old != NULL ? value_of(old) : bzd_slice_of("0", 1);
    blitzdb_status status =
        request->flags == ADDS_NUMBER
            ? bzd_string_increment(&before, request->number, &sum, &editing->sum.integer)
            : bzd_string_increment_double(&before, field->score, &sum, &editing->sum.real);
    if (status != BLITZDB_OK)
        return status;
    const blitzdb_element element = {field->data, field->size, sum.text,
                                     sum.size,    0,           old != NULL ? old->expire_at_ms : 0};
    return bzd_put_element(editing, &element, old, &found, true);
}

static struct bzd_request increment_of(const blitzdb_element *field, void *result_out) {
    return (struct bzd_request){.run = run_increment,
                                .type = BLITZDB_TYPE_HASH,
                                .grows = true,
                                .count = 1,
                                .elements = field,
                                .results.sum = result_out};
}

blitzdb_status blitzdb_hash_increment(blitzdb *db, const void *key, size_t key_size, const void *field,
                                      size_t field_size, int64_t delta, int64_t *result_out) {
    const blitzdb_element element = {.data = field, .size = field_size};
    struct bzd_request request = increment_of(&element, result_out);
    request.number = delta;
    return bzd_request_submit(&request, db, key, key_size);
}

blitzdb_status blitzdb_hash_increment_double(blitzdb *db, const void *key, size_t key_size, const void *field,
                                             size_t field_size, double delta, double *result_out) {
    const blitzdb_element element = {.data = field, .size = field_size, .score = delta};
    struct bzd_request request = increment_of(&element, result_out);
    request.flags = ADDS_SCORE;
    return bzd_request_submit(&request, db, key, key_size);
}

/** Converts a time and the flags of an expiry to a deadline, which is 0 for never. */
static int64_t deadline_of(struct bzd_editing *editing, int64_t at_ms, unsigned flags) {
    if (at_ms == 0 && flags == 0)
        return 0;
    if ((flags & BLITZDB_EXPIRE_FROM_NOW) != 0 && at_ms <= BLITZDB_EXPIRE_MAX_MS)
        at_ms += bzd_editing_now_ms(editing);
    return at_ms > 0 ? at_ms : 1;
}

static int32_t judge(struct bzd_editing *editing, const blitzdb_element *old, int64_t at_ms, unsigned flags) {
    if (old == NULL)
        return BLITZDB_FIELD_ABSENT;
    if (at_ms == 0)
        return old->expire_at_ms != 0 ? BLITZDB_FIELD_CHANGED : BLITZDB_FIELD_NO_EXPIRY;
    if (!bzd_expiry_is_allowed(old->expire_at_ms, at_ms, flags))
        return BLITZDB_FIELD_REFUSED;
    return at_ms > bzd_editing_now_ms(editing) ? BLITZDB_FIELD_CHANGED : BLITZDB_FIELD_REMOVED;
}

/**
 * Returns true if a change of the field's expiry should use an edit that omits the value. Such an edit is
 * used for a large value, if the log format allows it.
 */
static bool leaves_value(const struct bzd_editing *editing, const blitzdb_element *field) {
    const struct bzd_txn *txn = editing->subject.txn;
    return field->value_size >= BZD_HASH_LARGE_VALUE && (txn == NULL || !txn->core->logs_whole_values);
}

static blitzdb_status put_expiry(struct bzd_editing *editing, const blitzdb_element *field,
                                 struct bzd_found *found, bool is_last) {
    const struct bzd_edit edit = bzd_edit_of_expiry(field);
    if (editing->subject.txn != NULL)
        bzd_txn_need_format(editing->subject.txn, BLITZDB_FORMAT_PARTIAL_WRITES);
    editing->outcome.updated++;
    return bzd_apply_put(editing, &edit, found, is_last);
}

/**
 * Changes the expiry of fields, and passes each field to the request's `see`. If `see` is NULL, the request's
 * `user` is the array of results.
 */
static blitzdb_status expire_each(struct bzd_editing *editing, const struct bzd_request *request) {
    const blitzdb_element_fn see = request->results.see;
    int32_t *results = see == NULL ? request->results.user : NULL;
    int64_t at_ms = deadline_of(editing, request->number, request->flags);
    blitzdb_status status = at_ms <= BLITZDB_EXPIRE_MAX_MS ? BLITZDB_OK : BLITZDB_OUT_OF_RANGE;
    for (size_t i = 0; i < request->count && status == BLITZDB_OK; i++) {
        struct bzd_found found;
        const blitzdb_element *old =
            bzd_editing_find(editing, bzd_element_name(&request->elements[i]), &found);
        if (bzd_put_is_pending(editing, &found)) /* `old` would have an outdated expiry. */
            return BLITZDB_BUSY;
        int32_t result = judge(editing, old, at_ms, request->flags);
        if (see != NULL && i == editing->callback_count) { /* An earlier attempt may have passed the field. */
            editing->callback_count++;
            (void)see(request->results.user, old);
        }
        if (results != NULL)
            results[i] = result;
        if (result < BLITZDB_FIELD_CHANGED)
            continue;
        blitzdb_element element = found.it.element;
        element.expire_at_ms = at_ms;
        const bool is_last = i + 1 == request->count;
        status = result == BLITZDB_FIELD_CHANGED && leaves_value(editing, &element)
                     ? put_expiry(editing, &element, &found, is_last)
                     : bzd_put_element(editing, &element, old, &found, is_last);
    }
    return status;
}

/** Changes the expiry of fields in place if possible, and otherwise on a copy. */
static blitzdb_status run_expire_at(struct bzd_editing *editing, const struct bzd_request *request) {
    const bool gets_and_deletes = request->results.see != NULL && request->number == 0 &&
                                  request->flags == BLITZDB_EXPIRE_FROM_NOW && request->count > 1;
    editing->callback_count = 0;
    const blitzdb_status status = gets_and_deletes ? bzd_remove_in_place(editing, request)
                                                   : bzd_put_in_place(editing, request, expire_each);
    return status == BLITZDB_BUSY ? expire_each(editing, request) : status;
}

blitzdb_status blitzdb_hash_expire_at(blitzdb *db, const void *key, size_t key_size, size_t count,
                                      const blitzdb_element fields[], int64_t expire_at_ms, unsigned flags,
                                      int32_t results_out[], blitzdb_outcome *outcome_out) {
    const struct bzd_request request = {.run = run_expire_at,
                                        .type = BLITZDB_TYPE_HASH,
                                        .count = count,
                                        .elements = fields,
                                        .flags = flags,
                                        .number = expire_at_ms,
                                        .results = {.outcome = outcome_out, .user = results_out}};
    return flags < 2 * BLITZDB_EXPIRE_FROM_NOW ? bzd_request_submit(&request, db, key, key_size)
                                               : BLITZDB_INVALID;
}

blitzdb_status blitzdb_hash_get_and_expire(blitzdb *db, const void *key, size_t key_size, size_t count,
                                           const blitzdb_element fields[], int64_t expire_at_ms,
                                           unsigned flags, blitzdb_element_fn see, void *user,
                                           blitzdb_outcome *outcome_out) {
    const struct bzd_request request = {
        .run = run_expire_at,
        .type = BLITZDB_TYPE_HASH,
        .count = count,
        .elements = fields,
        .flags = flags,
        .number = expire_at_ms,
        .results = {.outcome = outcome_out, .see = see, .user = see != NULL ? user : NULL}};
    return flags < 2 * BLITZDB_EXPIRE_FROM_NOW ? bzd_request_submit(&request, db, key, key_size)
                                               : BLITZDB_INVALID;
}

blitzdb_status blitzdb_hash_get_and_del(blitzdb *db, const void *key, size_t key_size, size_t count,
                                        const blitzdb_element fields[], blitzdb_element_fn see, void *user,
                                        blitzdb_outcome *outcome_out) {
    return blitzdb_hash_get_and_expire(db, key, key_size, count, fields, 0, BLITZDB_EXPIRE_FROM_NOW, see,
                                       user, outcome_out);
}

/**
 * blitzdb_hash_set_and_expire() packs two sets of flags into its request. The expiry flags are shifted left
 * by this many bits.
 */
enum { EXPIRE_FLAGS_SHIFT = 8 };

static bool all_are_allowed(struct bzd_editing *editing, const struct bzd_request *request) {
    if ((request->flags & (BLITZDB_ONLY_NEW | BLITZDB_ONLY_EXISTING)) == 0)
        return true;
    for (size_t i = 0; i < request->count; i++) {
        struct bzd_found found;
        const blitzdb_element *old =
            bzd_editing_find(editing, bzd_element_name(&request->elements[i]), &found);
        if (!bzd_conditions_allow(request->flags, old, 0))
            return false;
    }
    return true;
}

static blitzdb_status set_and_expire_each(struct bzd_editing *editing, const struct bzd_request *request) {
    const int64_t at_ms = deadline_of(editing, request->number, request->flags >> EXPIRE_FLAGS_SHIFT);
    blitzdb_status status = all_are_allowed(editing, request) ? BLITZDB_OK : BLITZDB_CONDITION_FAILED;
    for (size_t i = 0; i < request->count && status == BLITZDB_OK; i++) {
        const blitzdb_element *given = &request->elements[i];
        struct bzd_found found;
        const blitzdb_element *old = bzd_editing_find(editing, bzd_element_name(given), &found);
        const bool keeps = old != NULL && (request->flags & BLITZDB_KEEP_EXPIRY) != 0;
        const blitzdb_element field = {given->data,       given->size, given->value,
                                       given->value_size, 0,           keeps ? old->expire_at_ms : at_ms};
        status = bzd_put_element(editing, &field, old, &found, i + 1 == request->count);
    }
    return status;
}

static blitzdb_status run_set_and_expire(struct bzd_editing *editing, const struct bzd_request *request) {
    const blitzdb_status status = bzd_put_in_place(editing, request, set_and_expire_each);
    return status == BLITZDB_BUSY ? set_and_expire_each(editing, request) : status;
}

blitzdb_status blitzdb_hash_set_and_expire(blitzdb *db, const void *key, size_t key_size, size_t count,
                                           const blitzdb_element fields[], unsigned flags,
                                           int64_t expire_at_ms, unsigned expire_flags,
                                           blitzdb_outcome *outcome_out) {
    const bool has_time = expire_at_ms != 0 || expire_flags != 0;
    const unsigned condition = has_time ? flags : flags & ~(unsigned)BLITZDB_KEEP_EXPIRY;
    if (condition > BLITZDB_ONLY_EXISTING || (expire_flags & ~(unsigned)BLITZDB_EXPIRE_FROM_NOW) != 0)
        return BLITZDB_INVALID;
    const struct bzd_request request = {.run = run_set_and_expire,
                                        .type = BLITZDB_TYPE_HASH,
                                        .grows = true,
                                        .has_values = true,
                                        .count = count,
                                        .elements = fields,
                                        .flags = flags | expire_flags << EXPIRE_FLAGS_SHIFT,
                                        .number = expire_at_ms,
                                        .results.outcome = outcome_out};
    return bzd_request_submit(&request, db, key, key_size);
}
