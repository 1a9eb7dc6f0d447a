/** The calls of decimal.h. They read and write numbers in the C locale, whatever the program has chosen. */
#include <blitzdb/decimal.h>

#include <errno.h>
#include <locale.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include <blitzdb/hash.h>

#include "collections/call.h"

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

/** Adds the call's delta to a stored text, which is NULL if there is none, and reports the sum. */
static blitzdb_status add(const struct bzd_call *call, const struct bzd_slice *stored,
                          struct decimal_text *sum) {
    const struct decimal_results *results = call->results;
    long double number = 0, delta;
    if ((stored != NULL && !parse(*stored, &number)) || !parse(call->more, &delta))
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
    blitzdb_status status = add(call, txn_key->present ? &txn_key->now.value : NULL, &sum);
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

static blitzdb_status run_on_field(const struct bzd_call *call, blitzdb *inside) {
    const blitzdb_key *key = &call->target;
    const blitzdb_element *field = call->elements;
    struct decimal_text text;
    blitzdb_status status = blitzdb_hash_get(inside, key->data, key->size, field->data, field->size,
                                             text.data, sizeof text.data, &text.size);
    if (status == BLITZDB_OK)
        status = add(call, &(struct bzd_slice){text.data, text.size}, &text);
    else if (status == BLITZDB_NOT_FOUND)
        status = add(call, NULL, &text);
    if (status != BLITZDB_OK)
        return status == BLITZDB_BUFFER_TOO_SMALL ? BLITZDB_NOT_A_NUMBER : status;
    const blitzdb_element sum = {
        .data = field->data, .size = field->size, .value = text.data, .value_size = text.size};
    return blitzdb_collection_add(inside, key->data, key->size, BLITZDB_TYPE_HASH, 1, &sum,
                                  BLITZDB_KEEP_EXPIRY, NULL);
}

blitzdb_status blitzdb_hash_increment_decimal(blitzdb *db, const void *key, size_t key_size,
                                              const void *field, size_t field_size, const void *delta,
                                              size_t delta_size, char *sum_out, size_t *sum_size_out) {
    const struct bzd_call call = {.run = run_on_field,
                                  .target = bzd_call_key(db, key, key_size),
                                  .growth = key_size + field_size + sizeof(long double),
                                  .more = {delta, delta_size},
                                  .element_count = 1,
                                  .elements = &(blitzdb_element){.data = field, .size = field_size},
                                  .results = &(struct decimal_results){sum_out, sum_size_out}};
    blitzdb_status status = bzd_check_bytes(delta, delta_size);
    return status == BLITZDB_OK ? bzd_call_submit(&call, db) : status;
}
