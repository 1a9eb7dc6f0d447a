#include "aggregate/reducer.h"

#include <math.h>

#include "aggregate/saved_row.h"
#include "base/elementary.h"
#include "base/sphere.h"
#include "query/datum.h"

uint64_t bzd_reducer_hash(const struct bzd_execution *execution, uint64_t hash, const blitzdb_datum *value) {
    const uint64_t code =
        bzd_operand_is_number(value) && !isnan(value->real) ? bzd_code_of_real(value->real) : 0;
    const struct bzd_slice bytes =
        value->kind == BLITZDB_DATUM_BYTES ? bzd_operand_bytes(value) : bzd_slice_of(&code, sizeof code);
    return bzd_lookup_table_mix(hash ^
                                bzd_hash(execution->view.heap->hash_key, BLITZDB_KEYSPACES_MAX, bytes)) |
           BZD_CODE_SIGN;
}

/**
 * Returns the address of item `index` in the reducer's array, and grows the array if that item is just past
 * its end. Returns NULL if the query has failed.
 */
static void *item_at(struct bzd_reducer *reducer, struct bzd_execution *execution, size_t index,
                     size_t size) {
    if (index * size == reducer->buffer.size) {
        void *grown = bzd_execution_grow(execution, reducer->buffer.data, index, 2 * index + 2, size);
        if (grown == NULL)
            return NULL;
        reducer->buffer = (blitzdb_bytes){grown, (2 * index + 2) * size};
    }
    return (char *)reducer->buffer.data + index * size;
}

/**
 * Records and returns a copy of the value if the reducer has not seen it before. Otherwise it returns NULL.
 */
static const blitzdb_datum *add_distinct(const struct bzd_reducer *reducer, struct bzd_reducers *all,
                                         const blitzdb_datum *value) {
    if (!bzd_lookup_table_reserve(&all->distinct, all->execution, 1))
        return NULL;
    /* All reducers share the table. The mix is a bijection, so the same value has a different hash in each
     * reducer, and an entry need not record its reducer. */
    const uint64_t hash =
        bzd_lookup_table_mix(bzd_reducer_hash(all->execution, 0, value) ^ (uintptr_t)reducer);
    for (uint64_t at = hash;;) {
        struct bzd_lookup_slot *slot = bzd_lookup_table_next(&all->distinct, hash, &at);
        if (slot->hash == 0) {
            const blitzdb_datum *copy = bzd_saved_row_store(&(blitzdb_bytes){0}, all->execution, value, 1);
            *slot = (struct bzd_lookup_slot){hash, (void *)copy};
            all->distinct.count++;
            return copy;
        }
        if (bzd_operand_compare(slot->item, value) == 0)
            return NULL;
    }
}

static void collect(struct bzd_reducer *reducer, struct bzd_reducers *all, const blitzdb_step_term *term,
                    const blitzdb_datum *value) {
    uint64_t index = reducer->count;
    if (term->reducer == BLITZDB_REDUCE_RANDOM_SAMPLE) {
        /*
         * This is reservoir sampling: the n-th value replaces one of the k samples with the probability k /
         * n.
         */
        if (reducer->count++ >= (uint64_t)term->argument)
            index = bzd_lookup_table_mix(++all->random) % reducer->count;
        value = index < (uint64_t)term->argument
                    ? bzd_saved_row_store(&(blitzdb_bytes){0}, all->execution, value, 1)
                    : NULL;
    } else {
        value = add_distinct(reducer, all, value);
        reducer->count += value != NULL;
    }
    blitzdb_datum *item = value != NULL && term->reducer != BLITZDB_REDUCE_COUNT_DISTINCT
                              ? item_at(reducer, all->execution, (size_t)index, sizeof *item)
                              : NULL;
    if (item != NULL)
        *item = *value;
}

static void add_real(struct bzd_reducer *reducer, struct bzd_execution *execution, uint32_t kind,
                     double number) {
    const uint64_t before = reducer->count++;
    if (kind == BLITZDB_REDUCE_SUM || kind == BLITZDB_REDUCE_AVG) {
        reducer->number += number;
    } else if (kind == BLITZDB_REDUCE_STDDEV) {
        /* This is Welford's method, which avoids the loss of precision from subtracting large sums. */
        const double deviation = number - reducer->number;
        reducer->number += deviation / (double)reducer->count;
        reducer->squares += deviation * (number - reducer->number);
    } else if (kind == BLITZDB_REDUCE_QUANTILE) {
        uint64_t *code = item_at(reducer, execution, (size_t)before, sizeof *code);
        if (code != NULL)
            *code = bzd_code_of_real(number);
    } else if (before == 0 || (number < reducer->number) == (kind == BLITZDB_REDUCE_MIN)) {
        reducer->number = number;
    }
}

/** Updates FIRST_VALUE. A row whose `by` value is null sorts last, in ascending and in descending order. */
static void add_first(struct bzd_reducer *reducer, struct bzd_execution *execution,
                      const blitzdb_step_term *term, const blitzdb_datum *value, const blitzdb_datum *by) {
    const blitzdb_datum *best = reducer->buffer.data;
    const blitzdb_datum pair[] = {*value, term->by != NULL ? *by : blitzdb_datum_none()};
    if (best != NULL && pair[1].kind == BLITZDB_DATUM_NONE)
        return;
    if (best == NULL || best[1].kind == BLITZDB_DATUM_NONE ||
        (term->order < 0 ? bzd_operand_compare(&best[1], by) : bzd_operand_compare(by, &best[1])) < 0)
        bzd_saved_row_store(&reducer->buffer, execution, pair, 2);
}

void bzd_reducer_add(struct bzd_reducer *reducer, struct bzd_reducers *all, const blitzdb_step_term *term,
                     const blitzdb_datum *value, const blitzdb_datum *by) {
    blitzdb_datum number = *value;
    if (!bzd_execution_step(all->execution, 1))
        return;
    if (term->reducer == BLITZDB_REDUCE_COUNT) {
        reducer->count++;
    } else if (term->reducer == BLITZDB_REDUCE_FIRST_VALUE) {
        add_first(reducer, all->execution, term, value, by);
    } else if (value->kind == BLITZDB_DATUM_LIST) {
        for (int64_t i = 0; i < value->integer; i++)
            bzd_reducer_add(reducer, all, term, (const blitzdb_datum *)value->bytes.data + i, by);
    } else if (term->reducer >= BLITZDB_REDUCE_COUNT_DISTINCT) {
        if (value->kind != BLITZDB_DATUM_NONE)
            collect(reducer, all, term, value);
    } else if (bzd_operand_to_number(&number) && !isnan(number.real)) {
        add_real(reducer, all->execution, term->reducer, number.real);
    }
}

/**
 * Finds the quantile without sorting. It determines the order-preserving 64-bit code of the result one bit
 * per pass over the values, which takes linear time for any input.
 */
static double quantile_of(const struct bzd_reducer *reducer, struct bzd_execution *execution,
                          double quantile) {
    const uint64_t *codes = reducer->buffer.data;
    const uint64_t rank = (uint64_t)-bzd_floor(-quantile * (double)reducer->count);
    uint64_t found = 0;
    for (uint64_t bit = BZD_CODE_SIGN; bit != 0 && bzd_execution_step(execution, reducer->count / 16);
         bit >>= 1) {
        uint64_t below = 0;
        for (uint64_t i = 0; i < reducer->count; i++)
            below += codes[i] < (found | bit);
        if (below == 0 || below < rank)
            found |= bit;
    }
    return bzd_real_of_code(found);
}

blitzdb_datum bzd_reducer_result(const struct bzd_reducer *reducer, struct bzd_execution *execution,
                                 const blitzdb_step_term *term) {
    const uint32_t kind = term->reducer;
    const uint64_t count = reducer->count;
    double number = reducer->number;
    if (kind == BLITZDB_REDUCE_NONE || kind == BLITZDB_REDUCE_FIRST_VALUE)
        return reducer->buffer.data != NULL ? *(const blitzdb_datum *)reducer->buffer.data
                                            : blitzdb_datum_none();
    if (kind == BLITZDB_REDUCE_COUNT || kind == BLITZDB_REDUCE_COUNT_DISTINCT)
        return blitzdb_datum_integer((int64_t)count);
    if (kind >= BLITZDB_REDUCE_TOLIST)
        return bzd_operand_list(reducer->buffer.data,
                                kind == BLITZDB_REDUCE_TOLIST || (double)count < term->argument
                                    ? (size_t)count
                                    : (size_t)term->argument);
    if (kind == BLITZDB_REDUCE_STDDEV)
        number = count < 2                 ? 0
                 : isnan(reducer->squares) ? (double)NAN
                                           : bzd_sqrt(reducer->squares / (double)(count - 1));
    else if (kind != BLITZDB_REDUCE_SUM && count == 0)
        number = (double)NAN;
    else if (kind == BLITZDB_REDUCE_AVG)
        number /= (double)count;
    else if (kind == BLITZDB_REDUCE_QUANTILE)
        number = quantile_of(reducer, execution, term->argument);
    blitzdb_datum result;
    bzd_datum_of_real(number, &result);
    return result;
}
