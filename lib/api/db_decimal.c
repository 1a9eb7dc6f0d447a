/** The calls of decimal.h. They read and write numbers in the C locale, whatever the program has chosen. */
#include <blitzdb/decimal.h>

#include <errno.h>
#include <locale.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "collections/db_collection_write.h"

enum { DECIMAL_PLACES = 17 };

struct decimal_text {
    size_t size;
    char data[BLITZDB_DECIMAL_SIZE_MAX];
};

struct decimal_results {
    char *sum;
    size_t *sum_size;
};

/** Reads the whole text. It refuses leading white space, NaN, and a number that overflows or underflows. */
static bool parse(struct bzd_slice text, long double *number_out) {
    char copy[BLITZDB_DECIMAL_SIZE_MAX], *end;
    if (text.size == 0 || text.size >= sizeof copy)
        return false;
    memcpy(copy, text.data, text.size);
    copy[text.size] = '\0';
    /* The C locale is a constant of the C library, so naming it takes no memory and cannot fail. */
    const locale_t locale = newlocale(LC_ALL_MASK, "C", (locale_t)0);
    errno = 0;
    *number_out = strtold_l(copy, &end, locale);
    return copy[0] > ' ' && end == copy + text.size && !isnan(*number_out) &&
           (errno != ERANGE || (isfinite(*number_out) && *number_out != 0));
}

/** Writes a finite number without trailing zeros, and without a minus before zero. */
static void format(long double number, struct decimal_text *text) {
    char *data = text->data;
    const size_t printed = (size_t)snprintf(data, sizeof text->data, "%.*Lf", DECIMAL_PLACES, number);
    const size_t point = strspn(data, "-0123456789");
    data[point] = '.'; /* the locale's decimal point may differ, and may have several bytes */
    memmove(data + point + 1, data + printed - DECIMAL_PLACES, DECIMAL_PLACES);
    size_t size = point + 1 + DECIMAL_PLACES;
    while (data[size - 1] == '0')
        size--;
    text->size = size == point + 1 ? point : size;
    if (text->size == 2 && memcmp(data, "-0", 2) == 0) {
        data[0] = '0';
        text->size = 1;
    }
}

/** Adds a delta to a stored text, which is NULL if there is none, and reports the sum. */
static blitzdb_status add(const struct bzd_slice *stored, struct bzd_slice delta_text,
                          struct decimal_text *sum, const struct decimal_results *results) {
    long double number = 0, delta;
    if ((stored != NULL && !parse(*stored, &number)) || !parse(delta_text, &delta))
        return BLITZDB_NOT_A_NUMBER;
    if (!isfinite(number + delta))
        return BLITZDB_OUT_OF_RANGE;
    format(number + delta, sum);
    if (results != NULL && results->sum != NULL)
        memcpy(results->sum, sum->data, sum->size);
    if (results != NULL && results->sum_size != NULL)
        *results->sum_size = sum->size;
    return BLITZDB_OK;
}

static blitzdb_status run_on_string(const struct bzd_call *call, blitzdb *inside) {
    struct bzd_txn_key *txn_key = bzd_call_txn_key(inside, &call->target);
    if (bzd_txn_key_is_collection(txn_key))
        return BLITZDB_WRONG_TYPE;
    struct decimal_text sum;
    blitzdb_status status =
        add(txn_key->present ? &txn_key->now.value : NULL, call->more, &sum, call->results);
    if (status != BLITZDB_OK)
        return status;
    return bzd_txn_set(bzd_call_txn(inside), txn_key, bzd_slice_of(sum.data, sum.size),
                       txn_key->present ? txn_key->now.expire_at_ms : 0);
}

blitzdb_status blitzdb_increment_decimal(blitzdb *db, const void *key, size_t key_size, const void *delta,
                                         size_t delta_size, char *sum_out, size_t *sum_size_out) {
    const struct bzd_call call = {.run = run_on_string,
                                  .target = bzd_call_key(db, key, key_size),
                                  .growth = key_size + sizeof(long double),
                                  .more = {delta, delta_size},
                                  .results = &(struct decimal_results){sum_out, sum_size_out}};
    blitzdb_status status = bzd_check_bytes(delta, delta_size);
    return status == BLITZDB_OK ? bzd_call_submit(&call, db) : status;
}

/** Increments a hash field. The request's only element holds the field's name, and the delta as its value. */
static blitzdb_status run_on_field(struct bzd_editing *editing, const struct bzd_request *request) {
    const blitzdb_element *field = request->elements;
    struct bzd_found found;
    struct decimal_text sum;
    const blitzdb_element *old = bzd_editing_find(editing, bzd_element_name(field), &found);
    const blitzdb_status status =
        add(old != NULL ? &(struct bzd_slice){old->value, old->value_size} : NULL,
            bzd_slice_of(field->value, field->value_size), &sum, request->results.user);
    if (status != BLITZDB_OK)
        return status;
    const blitzdb_element element = {.data = field->data,
                                     .size = field->size,
                                     .value = sum.data,
                                     .value_size = sum.size,
                                     .expire_at_ms = old != NULL ? old->expire_at_ms : 0};
    return bzd_put_element(editing, &element, old, &found, true);
}

blitzdb_status blitzdb_hash_increment_decimal(blitzdb *db, const void *key, size_t key_size,
                                              const void *field, size_t field_size, const void *delta,
                                              size_t delta_size, char *sum_out, size_t *sum_size_out) {
    const blitzdb_element element = {
        .data = field, .size = field_size, .value = delta, .value_size = delta_size};
    const struct bzd_request request = {.run = run_on_field,
                                        .type = BLITZDB_TYPE_HASH,
                                        .grows = true,
                                        .has_values = true,
                                        .count = 1,
                                        .elements = &element,
                                        .results.user = &(struct decimal_results){sum_out, sum_size_out}};
    return bzd_request_submit(&request, db, key, key_size);
}
