/**
 * Applies the steps on JSON documents to a database and to the model.
 *
 * A document is an object of strings. It may also have the number "n", the string "s", which consists of
 * blanks, and the array "a" of strings. The rows are its values in the order of its text, starting with the
 * object itself. The elements of the array are the rows without a name that follow the row "a".
 */
#include <inttypes.h>
#include <string.h>

#include <blitzdb/json.h>

#include "expect.h"
#include "operation.h"

enum { KEPT_PER_COUNT = 30 }; /* STEP_CUT keeps so many elements for each of its `count`. */

/** Returns the member of an element. Either its name or its value is as long as the element. */
static blitzdb_element member_of(const struct step *step, const blitzdb_element *elements, unsigned index) {
    const blitzdb_element *element = &elements[index];
    if ((step->first + index) % 2 == 0)
        return (blitzdb_element){element->data, element->size, step->text, strlen(step->text), 0, 0};
    return (blitzdb_element){
        element->data, element->size < 4 ? element->size : 4, element->data, element->size, 0, 0};
}

/* ---- The database ---- */

static void print_members(FILE *out, const struct step *step, const blitzdb_element *elements,
                          unsigned first) {
    for (unsigned i = first; i < step->count; i++) {
        const blitzdb_element member = member_of(step, elements, i);
        (void)fprintf(out, "%s\"%.*s\":\"%.*s\"", i > 0 ? "," : "", (int)member.size,
                      (const char *)member.data, (int)member.value_size, (const char *)member.value);
    }
}

/** The array of a new document gets the first half of the elements, and the others become members. */
static unsigned array_length(const struct step *step) {
    return (step->count + 1) / 2;
}

static void print_operand(FILE *out, const struct step *step, const blitzdb_element *elements) {
    if (step->kind == STEP_RAISE) {
        (void)fprintf(out, "%" PRId64, step->number);
    } else if (step->kind == STEP_CONCAT) {
        (void)fprintf(out, "\"%*s\"", (int)elements->size, "");
    } else if (step->kind == STEP_PUSH || step->kind == STEP_REPLACE) {
        (void)fprintf(out, "\"%.*s\"", (int)elements->size, (const char *)elements->data);
    } else if (step->kind == STEP_ADD) {
        (void)fputc('{', out);
        print_members(out, step, elements, 0);
        (void)fputc('}', out);
    } else {
        (void)fprintf(out, "{\"n\":%" PRId64 ",\"s\":\"\",\"a\":[", step->number);
        for (unsigned i = 0; i < array_length(step); i++)
            (void)fprintf(out, "%s\"%.*s\"", i > 0 ? "," : "", (int)elements[i].size,
                          (const char *)elements[i].data);
        (void)fputc(']', out);
        print_members(out, step, elements, array_length(step));
        (void)fputc('}', out);
    }
}

static void print_path(FILE *out, const struct step *step, const blitzdb_element *elements) {
    static const char *const paths[STEP_KINDS] = {
        [STEP_RAISE] = "$.n", [STEP_CONCAT] = "$.s", [STEP_PUSH] = "$.a", [STEP_CUT] = "$.a"};
    const blitzdb_element member = member_of(step, elements, 0);
    if (step->kind == STEP_REMOVE)
        (void)fprintf(out, "$['%.*s']", (int)member.size, (const char *)member.data);
    else if (step->kind == STEP_REPLACE)
        (void)fprintf(out, "$.a[%u]", step->count - 1);
    else
        (void)fputs(paths[step->kind] != NULL ? paths[step->kind] : "$", out);
}

blitzdb_status step_run_json(blitzdb *db, const struct step *step, const blitzdb_element *elements) {
    static const uint32_t operations[STEP_KINDS] = {
        [STEP_ADD] = BLITZDB_JSON_MERGE,       [STEP_REMOVE] = BLITZDB_JSON_DELETE,
        [STEP_RAISE] = BLITZDB_JSON_INCREMENT, [STEP_PUSH] = BLITZDB_JSON_INSERT,
        [STEP_REPLACE] = BLITZDB_JSON_SET,     [STEP_CUT] = BLITZDB_JSON_TRIM,
        [STEP_SET_ROOT] = BLITZDB_JSON_SET,    [STEP_CONCAT] = BLITZDB_JSON_CONCAT,
        [STEP_STORE] = BLITZDB_JSON_SET};
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    expect(out != NULL, "memory for a JSON text");
    print_path(out, step, elements);
    const size_t path_size = (size_t)ftell(out);
    print_operand(out, step, elements);
    expect(fclose(out) == 0, "memory for a JSON text");
    const blitzdb_element operand = {.data = text + path_size, .size = size - path_size};
    const blitzdb_json_request request = {sizeof request,
                                          operations[step->kind],
                                          .path = text,
                                          .path_size = path_size,
                                          .count = step->kind != STEP_REMOVE && step->kind != STEP_CUT,
                                          .values = &operand,
                                          .start = step->kind == STEP_CUT ? step->first : 0,
                                          .stop = step->first + KEPT_PER_COUNT * step->count - 1};
    const size_t key_size = step->kind == STEP_STORE ? 0 : strlen(step->key);
    blitzdb_status status = blitzdb_json_update(db, step->key, key_size, &request, NULL, NULL, NULL);
    free(text);
    return status;
}

/* ---- The model ---- */

static void append_row(struct model_entry *rows, blitzdb_element element) {
    model_rows_insert(rows, rows->row_count, model_row_of(&element));
}

static int read_row(void *rows, const blitzdb_json_value *value) {
    append_row(rows, (blitzdb_element){value->name, value->name != NULL ? value->name_size : 0, value->data,
                                       value->kind == BLITZDB_JSON_STRING ? value->size : 0,
                                       value->kind == BLITZDB_JSON_INTEGER ? (double)value->integer : 0, 0});
    return 0;
}

blitzdb_status model_json_read(struct model_entry *rows, blitzdb *db) {
    const blitzdb_json_request request = {sizeof request, .operation = BLITZDB_JSON_WALK};
    return blitzdb_json_read(db, rows->key, rows->key_size, &request, read_row, rows, NULL);
}

/** Returns the index of a member, or 0 if there is none. */
static size_t find(const struct model_entry *rows, const void *name, size_t size) {
    const struct model_text text = model_text_of(name, size);
    for (size_t i = 1; i < rows->row_count; i++)
        if (memcmp(&rows->rows[i].name, &text, sizeof text) == 0)
            return i;
    return 0;
}

static void put_members(struct model_entry *rows, const struct step *step, const blitzdb_element *elements,
                        unsigned first) {
    for (unsigned i = first; i < step->count; i++) {
        const blitzdb_element member = member_of(step, elements, i);
        const size_t at = find(rows, member.data, member.size);
        if (at > 0)
            rows->rows[at] = model_row_of(&member);
        else
            append_row(rows, member);
    }
}

static struct model_row element_row(const blitzdb_element *element) {
    return model_row_of(&(blitzdb_element){.value = element->data, .value_size = element->size});
}

static void fill(struct model_entry *rows, const struct step *step, const blitzdb_element *elements) {
    rows->row_count = 1;
    append_row(rows, (blitzdb_element){.data = "n", .size = 1, .score = (double)step->number});
    append_row(rows, (blitzdb_element){.data = "s", .size = 1});
    append_row(rows, (blitzdb_element){.data = "a", .size = 1});
    for (unsigned i = 0; i < array_length(step); i++)
        model_rows_insert(rows, rows->row_count, element_row(&elements[i]));
    put_members(rows, step, elements, array_length(step));
}

static blitzdb_status change_array(struct model_entry *rows, const struct step *step,
                                   const blitzdb_element *first) {
    const size_t array = find(rows, "a", 1);
    size_t length = 0;
    while (array > 0 && array + 1 + length < rows->row_count && rows->rows[array + 1 + length].name.size == 0)
        length++;
    if (step->kind == STEP_REPLACE && step->count > length)
        return BLITZDB_CONDITION_FAILED;
    if (step->kind == STEP_REPLACE)
        rows->rows[array + step->count] = element_row(first);
    if (step->kind == STEP_PUSH && array > 0)
        model_rows_insert(rows, array + 1, element_row(first));
    for (size_t i = length; step->kind == STEP_CUT && i-- > 0;)
        if (i < step->first || i >= step->first + KEPT_PER_COUNT * step->count)
            model_rows_remove(rows, array + 1 + i);
    return BLITZDB_OK;
}

static void lengthen(struct model_text *string, size_t more) {
    const size_t size = string->size + more;
    char *blanks = malloc(size);
    expect(blanks != NULL, "memory for the model");
    *string = model_text_of(memset(blanks, ' ', size), size);
    free(blanks);
}

blitzdb_status step_apply_json(struct model_entry *rows, const struct step *step,
                               const blitzdb_element *elements) {
    const bool sets_root = step->kind == STEP_SET_ROOT || step->kind == STEP_STORE;
    if (rows->row_count == 0 && !sets_root && step->kind != STEP_ADD)
        return BLITZDB_NOT_FOUND;
    if (rows->row_count == 0)
        append_row(rows, (blitzdb_element){.size = 0});
    if (step->kind == STEP_PUSH || step->kind == STEP_REPLACE || step->kind == STEP_CUT)
        return change_array(rows, step, elements);
    const blitzdb_element member = member_of(step, elements, 0);
    const size_t at = step->kind == STEP_REMOVE ? find(rows, member.data, member.size)
                                                : find(rows, step->kind == STEP_RAISE ? "n" : "s", 1);
    if (sets_root)
        fill(rows, step, elements);
    else if (step->kind == STEP_ADD)
        put_members(rows, step, elements, 0);
    else if (at > 0 && step->kind == STEP_REMOVE)
        model_rows_remove(rows, at);
    else if (at > 0 && step->kind == STEP_RAISE)
        rows->rows[at].score += (double)step->number;
    else if (at > 0)
        lengthen(&rows->rows[at].value, elements->size);
    return BLITZDB_OK;
}
