/**
 * The calls of bitmap.h on bit fields.
 *
 * An update copies only the bytes that its fields cover. Fields that touch or overlap share one window of
 * bytes. The operations run on these copies, and then the bytes that differ are written.
 */
#include <stdlib.h>

#include "api/db_string_view.h"
#include "collections/call.h"
#include "strings/bits.h"
#include "strings/differences.h"

static struct bzd_bits_type type_of(const blitzdb_bitfield *field) {
    return (struct bzd_bits_type){field->width, field->is_signed != 0};
}

static blitzdb_status check_fields(size_t count, const blitzdb_bitfield *fields, uint32_t operation_max) {
    if (count > 0 && fields == NULL)
        return BLITZDB_INVALID;
    for (size_t i = 0; i < count; i++) {
        const blitzdb_bitfield *field = &fields[i];
        if (field->operation > operation_max || field->overflow > BLITZDB_BITFIELD_FAIL ||
            field->width == 0 || field->width > (field->is_signed != 0 ? 64 : 63))
            return BLITZDB_INVALID;
        if (field->offset >> 3 >= BLITZDB_SIZE_MAX) /* the end of a field is checked when it is written */
            return BLITZDB_TOO_LARGE;
    }
    return BLITZDB_OK;
}

struct field_query {
    size_t count;
    const blitzdb_bitfield *fields;
    blitzdb_bitfield_result *results;
};

static blitzdb_status read_fields(void *user, struct bzd_slice string) {
    const struct field_query *query = user;
    for (size_t i = 0; i < query->count; i++) {
        const blitzdb_bitfield *field = &query->fields[i];
        query->results[i] = (blitzdb_bitfield_result){
            .value = bzd_bits_read(string.data, string.size, field->offset, type_of(field))};
    }
    return BLITZDB_OK;
}

blitzdb_status blitzdb_bitmap_get_fields(blitzdb *db, const void *key, size_t key_size, size_t count,
                                         const blitzdb_bitfield fields[],
                                         blitzdb_bitfield_result results_out[]) {
    struct field_query query = {count, fields, results_out};
    blitzdb_status status = count > 0 && results_out == NULL
                                ? BLITZDB_INVALID
                                : check_fields(count, fields, BLITZDB_BITFIELD_GET);
    if (status == BLITZDB_OK)
        status = bzd_string_view(db, key, key_size, read_fields, &query);
    if (status == BLITZDB_NOT_FOUND)
        (void)read_fields(&query, bzd_slice_of(NULL, 0));
    return status;
}

/* -- Updating ---------------------------------------------------------------------------------------- */

enum { FIELD_BYTES_MAX = 9 };

/** The bytes of the string that a field covers. */
struct field_span {
    size_t begin, end;
    size_t index; /**< the index of the field */
};

struct field_update {
    const blitzdb_bitfield *fields;
    size_t count;
    struct bzd_slice string;
    size_t new_size; /**< the size of the string after the update */
    /* These arrays share one allocation. */
    struct field_span *spans;  /**< in ascending order */
    struct bzd_patch *windows; /**< in ascending order; their bytes are in `copies` */
    size_t *copy_at;           /**< for each field, where its first byte is in `copies` */
    uint8_t *copies;
    size_t window_count;
};

struct field_update_results {
    blitzdb_bitfield_result *results;
    int *changed;
};

static int compare_spans(const void *one, const void *other) {
    const struct field_span *a = one, *b = other;
    return (a->begin > b->begin) - (a->begin < b->begin);
}

static void sort_spans(struct field_update *update) {
    update->new_size = update->string.size;
    for (size_t i = 0; i < update->count; i++) {
        const blitzdb_bitfield *field = &update->fields[i];
        const size_t end = (size_t)((field->offset + field->width + 7) / 8);
        update->spans[i] = (struct field_span){(size_t)(field->offset / 8), end, i};
        if (field->operation != BLITZDB_BITFIELD_GET && end > update->new_size)
            update->new_size = end;
    }
    qsort(update->spans, update->count, sizeof *update->spans, compare_spans);
}

static void copy_windows(struct field_update *update) {
    const uint8_t *string = update->string.data;
    size_t copied = 0, end = 0;
    for (size_t i = 0; i < update->count; i++) {
        const struct field_span *span = &update->spans[i];
        if (i == 0 || span->begin > end) {
            end = span->begin;
            update->windows[update->window_count++] = (struct bzd_patch){end, {update->copies + copied, 0}};
        }
        update->copy_at[span->index] = copied - (end - span->begin);
        for (; end < span->end; end++)
            update->copies[copied++] = end < update->string.size ? string[end] : 0;
        struct bzd_patch *window = &update->windows[update->window_count - 1];
        window->bytes.size = end - window->offset;
    }
}

/** Runs one operation on `copy`, which points to the copy of the field's first byte. */
static blitzdb_bitfield_result run_operation(const blitzdb_bitfield *field, uint8_t *copy,
                                             bool *has_changed) {
    const struct bzd_bits_type type = type_of(field);
    const int64_t before = bzd_bits_read(copy, FIELD_BYTES_MAX, field->offset & 7, type);
    const bool adds = field->operation == BLITZDB_BITFIELD_INCREMENT;
    int64_t after;
    if (field->operation == BLITZDB_BITFIELD_GET)
        return (blitzdb_bitfield_result){.value = before};
    if (!bzd_bits_add(type, adds ? before : field->value, adds ? field->value : 0, field->overflow, &after))
        return (blitzdb_bitfield_result){.overflowed = 1};
    bzd_bits_write(copy, field->offset & 7, type, after);
    *has_changed |= after != before;
    return (blitzdb_bitfield_result){.value = adds ? after : before};
}

static blitzdb_status stage_windows(const struct field_update *update, const blitzdb *inside,
                                    struct bzd_txn_key *txn_key) {
    struct bzd_buffer patches = {.env = &inside->core->env};
    blitzdb_status status = BLITZDB_OK;
    for (size_t i = 0; i < update->window_count && status == BLITZDB_OK; i++) {
        struct bzd_patch window = update->windows[i];
        if (window.offset >= update->new_size) /* a field that is only read does not extend the string */
            break;
        if (bzd_patch_end(window) > update->new_size)
            window.bytes.size = update->new_size - window.offset;
        status = bzd_differences_find(&patches, update->string, window, BZD_DIFFERENCES_GAP);
    }
    if (status == BLITZDB_OK &&
        patches.size == 0) /* WATCH must see a write even if the changes cancel out. */
        status =
            bzd_patch_stage(bzd_call_txn(inside), txn_key, (struct bzd_patch){0, {update->string.data, 1}});
    else if (status == BLITZDB_OK)
        status = bzd_differences_stage(&patches, inside, txn_key);
    bzd_buffer_deinit(&patches);
    return status;
}

static blitzdb_status run_update(const struct bzd_call *call, blitzdb *inside) {
    const struct field_update_results *out = call->results;
    struct bzd_txn_key *txn_key = bzd_call_txn_key(inside, &call->target);
    if (bzd_txn_key_is_collection(txn_key))
        return BLITZDB_WRONG_TYPE;
    const size_t count = call->arguments.size / sizeof(blitzdb_bitfield);
    struct field_update update = {
        .fields = call->arguments.data, .count = count, .string = bzd_txn_key_string(txn_key)};
    const size_t size_each =
        sizeof *update.spans + sizeof *update.windows + sizeof *update.copy_at + FIELD_BYTES_MAX;
    update.spans = bzd_alloc(&inside->core->env, count * size_each);
    if (update.spans == NULL)
        return BLITZDB_NO_MEMORY;
    update.windows = (void *)(update.spans + count);
    update.copy_at = (void *)(update.windows + count);
    update.copies = (void *)(update.copy_at + count);
    sort_spans(&update);
    copy_windows(&update);

    bool has_changed = update.new_size > update.string.size;
    for (size_t i = 0; i < count; i++) {
        const blitzdb_bitfield_result result =
            run_operation(&update.fields[i], update.copies + update.copy_at[i], &has_changed);
        if (out != NULL && out->results != NULL)
            out->results[i] = result;
    }
    if (out != NULL && out->changed != NULL)
        *out->changed = has_changed;
    blitzdb_status status = has_changed ? stage_windows(&update, inside, txn_key) : BLITZDB_OK;
    bzd_free(&inside->core->env, update.spans);
    return status;
}

blitzdb_status blitzdb_bitmap_update_fields(blitzdb *db, const void *key, size_t key_size, size_t count,
                                            const blitzdb_bitfield fields[],
                                            blitzdb_bitfield_result results_out[], int *changed_out) {
    if (count > BLITZDB_SIZE_MAX / sizeof *fields)
        return BLITZDB_TOO_LARGE;
    const struct bzd_call call = {.run = run_update,
                                  .target = bzd_call_key(db, key, key_size),
                                  .arguments = {fields, count * sizeof *fields},
                                  .results = &(struct field_update_results){results_out, changed_out}};
    blitzdb_status status = check_fields(count, fields, BLITZDB_BITFIELD_INCREMENT);
    return status == BLITZDB_OK ? bzd_call_submit(&call, db) : status;
}
