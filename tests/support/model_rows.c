/** The collections of the model: arrays of rows. */
#include <inttypes.h>
#include <string.h>

#include "expect.h"
#include "model.h"

struct model_text model_text_of(const void *bytes, size_t size) {
    struct model_text text = {.size = (uint32_t)size};
    uint64_t sum = 0, word;
    if (size > 0)
        memcpy(text.head, bytes, size < sizeof text.head ? size : sizeof text.head - 1);
    for (size_t i = sizeof text.head - 1; i < size; i += sizeof word) {
        memcpy(&word, (const char *)bytes + (size - i < sizeof word ? size - sizeof word : i), sizeof word);
        sum = (sum + word) * UINT64_C(0x9E3779B97F4A7C15);
    }
    text.sum = (uint32_t)(sum >> 32);
    return text;
}

struct model_row model_row_of(const blitzdb_element *element) {
    return (struct model_row){model_text_of(element->data, element->size),
                              model_text_of(element->value, element->value_size), element->score,
                              element->expire_at_ms};
}

void model_rows_insert(struct model_entry *entry, size_t index, struct model_row row) {
    entry->rows = realloc(entry->rows, (entry->row_count + 1) * sizeof row);
    expect(entry->rows != NULL, "memory for the model");
    memmove(entry->rows + index + 1, entry->rows + index, (entry->row_count++ - index) * sizeof row);
    entry->rows[index] = row;
}

void model_rows_remove(struct model_entry *entry, size_t index) {
    memmove(entry->rows + index, entry->rows + index + 1, (--entry->row_count - index) * sizeof *entry->rows);
}

static int compare_rows(const void *first, const void *second) {
    const struct model_row *left = first, *right = second;
    int order = (left->score > right->score) - (left->score < right->score);
    return order != 0 ? order : memcmp(&left->name, &right->name, sizeof left->name);
}

void model_rows_sort(struct model_entry *entry) {
    if (entry->collection != BLITZDB_TYPE_LIST && entry->collection != BLITZDB_TYPE_JSON &&
        entry->row_count > 1)
        qsort(entry->rows, entry->row_count, sizeof *entry->rows, compare_rows);
}

size_t model_rows_next(const struct model_entry *entry, size_t index, int64_t now_ms) {
    while (index < entry->row_count && model_is_past(entry->rows[index].expire_at_ms, now_ms))
        index++;
    return index;
}

/** Rows have no padding, and scores must be identical bit by bit. */
static bool same_rows(const void *left, const void *right, size_t count) {
    return count == 0 || memcmp(left, right, count * sizeof(struct model_row)) == 0;
}

bool model_rows_equal(const struct model_entry *left, const struct model_entry *right, int64_t now_ms) {
    if (left->collection != right->collection)
        return false;
    if (left->row_count == right->row_count && same_rows(left->rows, right->rows, left->row_count))
        return true;
    for (size_t i = 0, k = 0;; i++, k++) {
        i = model_rows_next(left, i, now_ms);
        k = model_rows_next(right, k, now_ms);
        if (i == left->row_count || k == right->row_count)
            return i == left->row_count && k == right->row_count;
        if (!same_rows(&left->rows[i], &right->rows[k], 1))
            return false;
    }
}

/** Collects rows, whose number is known before the first one arrives. */
struct arrival {
    struct model_entry *entry;
    uint64_t count;
};

static int add_row(void *user, const blitzdb_element *element) {
    struct arrival *arrival = user;
    struct model_entry *entry = arrival->entry;
    expect(entry->row_count < arrival->count, "a range shows no more than it has announced");
    if (entry->rows == NULL)
        entry->rows = malloc(arrival->count * sizeof *entry->rows);
    expect(entry->rows != NULL, "memory for the model");
    entry->rows[entry->row_count++] = model_row_of(element);
    return 0;
}

blitzdb_status model_rows_read(struct model_entry *entry, blitzdb *db) {
    struct arrival arrival = {entry, 0};
    uint32_t type;
    blitzdb_status status = blitzdb_type_of(db, entry->key, entry->key_size, &type);
    if (status != BLITZDB_OK || type == BLITZDB_TYPE_STRING)
        return status;
    entry->collection = type;
    if (type == BLITZDB_TYPE_STREAM)
        return model_stream_read(entry, db);
    if (type == BLITZDB_TYPE_JSON)
        return model_json_read(entry, db);
    status = blitzdb_collection_range(db, entry->key, entry->key_size, type, NULL, add_row, &arrival,
                                      &arrival.count);
    if (type != BLITZDB_TYPE_SORTED_SET)
        model_rows_sort(entry);
    return status == BLITZDB_OK && entry->row_count != arrival.count ? BLITZDB_CORRUPT : status;
}

static void print_text(const struct model_text *text, FILE *out) {
    (void)fprintf(out, " \"%s\"", text->head);
    if (text->size >= sizeof text->head)
        (void)fprintf(out, "/%" PRIu32 "/%08" PRIx32, text->size, text->sum);
}

void model_rows_print(const struct model_entry *entry, FILE *out) {
    for (size_t i = 0; i < entry->row_count; i++) {
        const struct model_row *row = &entry->rows[i];
        (void)fprintf(out, "    %s", blitzdb_type_name(entry->collection));
        print_text(&row->name, out);
        print_text(&row->value, out);
        (void)fprintf(out, " %.17g %" PRId64 "\n", row->score, row->expire_at_ms);
    }
}
