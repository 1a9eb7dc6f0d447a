#include "types/string.h"

#include <math.h>

#include <blitzdb/blitzdb.h>

#include "types/type.h"

const struct bzd_type bzd_type_string = {.name = "string", .number = BLITZDB_TYPE_STRING};

blitzdb_status bzd_string_increment(const struct bzd_slice *value, int64_t delta,
                                    struct bzd_string_number *value_out, int64_t *sum_out) {
    int64_t number = 0;
    if (value != NULL && !bzd_parse_integer(*value, &number))
        return BLITZDB_NOT_A_NUMBER;
    if (__builtin_add_overflow(number, delta, sum_out))
        return BLITZDB_OUT_OF_RANGE;
    value_out->size = bzd_format_integer(*sum_out, value_out->text);
    return BLITZDB_OK;
}

blitzdb_status bzd_string_increment_double(const struct bzd_slice *value, double delta,
                                           struct bzd_string_number *value_out, double *sum_out) {
    double number = 0;
    if (!isfinite(delta) || (value != NULL && !bzd_parse_double(*value, &number)))
        return BLITZDB_NOT_A_NUMBER;
    *sum_out = number + delta;
    if (!isfinite(*sum_out))
        return BLITZDB_OUT_OF_RANGE;
    value_out->size = bzd_format_double(*sum_out, value_out->text);
    return BLITZDB_OK;
}
