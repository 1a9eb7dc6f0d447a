#include "expression/operand.h"

#include <math.h>
#include <stdio.h>

#include "base/number.h"
#include "base/real.h"

enum rank { NUMBER, NOT_A_NUMBER, STRING, LIST, NOTHING };

void *bzd_scratch_alloc(struct bzd_scratch *scratch, size_t size) {
    size = size < SIZE_MAX / 4 ? (size + 8) & ~(size_t)7 : SIZE_MAX / 4;
    if (size > scratch->spare_size && (scratch->refill == NULL || !scratch->refill(scratch, size))) {
        scratch->has_failed = true;
        return NULL;
    }
    char *memory = scratch->spare;
    scratch->spare = memory + size;
    scratch->spare_size -= size;
    return memory;
}

bool bzd_operand_to_number(blitzdb_datum *value) {
    double number;
    if (value->kind == BLITZDB_DATUM_BYTES && bzd_parse_score(bzd_operand_bytes(value), &number))
        *value = blitzdb_datum_real(number);
    return bzd_operand_is_number(value);
}

/**
 * Formats a number with 12 significant digits. The decimal point is always ".", even if the locale uses
 * another character, which may have several bytes.
 */
static size_t format_real(double real, char text[BZD_DOUBLE_TEXT_MAX]) {
    const size_t size = (size_t)snprintf(text, BZD_DOUBLE_TEXT_MAX, "%.12g", isnan(real) ? fabs(real) : real);
    const size_t point = strspn(text, "-0123456789"), fraction = point + strcspn(text + point, "0123456789");
    if (fraction == size || text[point] == 'e')
        return size;
    text[point] = '.';
    memmove(text + point + 1, text + fraction, size - fraction);
    return point + 1 + size - fraction;
}

void bzd_operand_add_text(blitzdb_datum *value, struct bzd_scratch *scratch) {
    if (!bzd_operand_is_number(value) || value->bytes.size > 0)
        return;
    char *text = bzd_scratch_alloc(scratch, BZD_DOUBLE_TEXT_MAX);
    if (text == NULL)
        return;
    const double real = value->real;
    size_t size;
    if (value->kind == BLITZDB_DATUM_INTEGER)
        size = bzd_format_integer(value->integer, text);
    else if (value->kind == BLITZDB_DATUM_UNSIGNED)
        size = (size_t)snprintf(text, BZD_DOUBLE_TEXT_MAX, "%llu", (unsigned long long)value->integer);
    else if (fabs(real) < 0x1p63 && real == (double)(int64_t)real)
        size = bzd_format_integer((int64_t)real, text);
    else
        size = format_real(real, text);
    value->bytes = (blitzdb_bytes){text, size};
}

static enum rank rank_of(const blitzdb_datum *value) {
    if (bzd_operand_is_number(value))
        return isnan(value->real) ? NOT_A_NUMBER : NUMBER;
    return value->kind == BLITZDB_DATUM_BYTES ? STRING : value->kind == BLITZDB_DATUM_LIST ? LIST : NOTHING;
}

int bzd_operand_compare(const blitzdb_datum *a, const blitzdb_datum *b) {
    const enum rank rank = rank_of(a);
    int order = (int)rank - (int)rank_of(b);
    if (order != 0 || rank == NOT_A_NUMBER || rank == NOTHING)
        return order;
    if (rank == STRING)
        return bzd_slice_compare(bzd_operand_bytes(a), bzd_operand_bytes(b));
    if (rank == NUMBER &&
        (a->real != b->real || a->kind == BLITZDB_DATUM_REAL || b->kind == BLITZDB_DATUM_REAL))
        return (a->real > b->real) - (a->real < b->real);
    const blitzdb_datum *a_items = a->bytes.data, *b_items = b->bytes.data;
    for (int64_t i = 0; rank == LIST && order == 0 && i < a->integer && i < b->integer; i++)
        order = bzd_operand_compare(&a_items[i], &b_items[i]);
    /* Here `integer` holds the lengths of two lists, or two integers that round to the same double. */
    const int64_t difference = (int64_t)((uint64_t)a->integer - (uint64_t)b->integer);
    return order != 0 ? order : (difference > 0) - (difference < 0);
}
