#include "cli_table.h"

#include <inttypes.h>
#include <wchar.h>

enum { COLUMNS_MAX = 32, CELL_WIDTH_MAX = 48, KEY_WIDTH_MAX = 200, GAP = 2 };

struct column {
    const struct bzt_reply *name; /**< NULL for the column of the key */
    int width;
};

struct table {
    struct column columns[COLUMNS_MAX];
    size_t count;
};

/** Writes as many characters as fit, and removes them from the text. */
static int put_characters(FILE *out, struct bzs_slice *text, int width_max) {
    int width = 0;
    while (text->size > 0) {
        wchar_t character;
        mbstate_t state = {0};
        size_t size = mbrtowc(&character, text->data, text->size, &state);
        int own = size <= text->size ? wcwidth(character) : 0, taken = own > 0 ? own : (int)strlen("\\xff");
        if (width + taken > width_max)
            break;
        if (out != NULL && own > 0)
            fwrite(text->data, 1, size, out);
        else if (out != NULL)
            fprintf(out, "\\x%02x", (unsigned char)*text->data);
        width += taken;
        *text = bzs_slice_from(*text, own > 0 ? size : 1);
    }
    return width;
}

int cli_table_cell(FILE *out, struct bzs_slice text, int width_max) {
    struct bzs_slice beyond = text;
    put_characters(NULL, &beyond, width_max);
    struct bzs_slice mark = bzs_slice_of(beyond.size > 0 ? "..." : "");
    int width = put_characters(out, &text, width_max - (int)mark.size);
    return width + put_characters(out, &mark, width_max);
}

struct bzs_slice cli_table_text(const struct bzt_reply *reply) {
    bool has_text = reply != NULL && bzt_type_has_text(reply->type);
    return has_text ? (struct bzs_slice){reply->text, reply->size} : bzs_slice_of("");
}

static bool is_same(const struct bzt_reply *name, const struct bzt_reply *other) {
    return (name == NULL) == (other == NULL) && bzs_slice_equals(cli_table_text(name), cli_table_text(other));
}

/** Returns the text of a cell, or the heading of the column if there is no row. */
static struct bzs_slice text_at(const struct bzt_reply *row, const struct bzt_reply *name) {
    if (name == NULL)
        return row == NULL ? bzs_slice_of("key") : cli_table_text(bzt_reply_find(row, "id"));
    if (row == NULL)
        return cli_table_text(name);
    const struct bzt_reply *fields = bzt_reply_find(row, "extra_attributes");
    for (size_t i = 0; fields != NULL && i < fields->count; i += 2) {
        const struct bzt_reply *value = &fields->elements[i + 1];
        if (is_same(name, &fields->elements[i]))
            return value->type == BZT_NULL ? bzs_slice_of("(nil)") : cli_table_text(value);
    }
    return bzs_slice_of("");
}

static int put_cell(FILE *out, const struct bzt_reply *row, const struct bzt_reply *name) {
    return cli_table_cell(out, text_at(row, name), name != NULL ? CELL_WIDTH_MAX : KEY_WIDTH_MAX);
}

static bool make_room(struct table *table, const struct bzt_reply *row, const struct bzt_reply *name) {
    size_t at = 0;
    while (at < table->count && !is_same(table->columns[at].name, name))
        at++;
    if (at == COLUMNS_MAX)
        return false;
    if (at == table->count)
        table->columns[table->count++] = (struct column){name, put_cell(NULL, NULL, name)};
    int width = put_cell(NULL, row, name);
    if (width > table->columns[at].width)
        table->columns[at].width = width;
    return true;
}

/** Widens the columns to fit a row. Returns false if the row holds something that a table cannot show. */
static bool measure_row(struct table *table, const struct bzt_reply *row) {
    const struct bzt_reply *key = bzt_reply_find(row, "id"),
                           *fields = bzt_reply_find(row, "extra_attributes");
    int known = (key != NULL) + (fields != NULL) + (bzt_reply_find(row, "values") != NULL);
    bool fits = row->type == BZT_MAP && row->count == 2 * (size_t)known &&
                (fields == NULL || fields->type == BZT_MAP) && (key == NULL || make_room(table, row, NULL));
    for (size_t i = 0; fits && fields != NULL && i < fields->count; i += 2) {
        enum bzt_type type = fields->elements[i + 1].type;
        fits = (type == BZT_NULL || bzt_type_has_text(type)) && make_room(table, row, &fields->elements[i]);
    }
    return fits;
}

static void put_row(FILE *out, const struct table *table, const struct bzt_reply *row) {
    int blanks = 0;
    for (const struct column *column = table->columns; column < table->columns + table->count; column++) {
        if (text_at(row, column->name).size > 0) {
            fprintf(out, "%*s", blanks, "");
            blanks = -put_cell(out, row, column->name);
        }
        blanks += column->width + GAP;
    }
    if (table->count > 0)
        fputc('\n', out);
}

bool cli_table_answer(FILE *out, const struct bzt_reply *reply) {
    int64_t cursor = 0;
    if (reply->type == BZT_ARRAY && reply->count == 2 && bzt_reply_number(&reply->elements[1], &cursor))
        reply = &reply->elements[0];
    const struct bzt_reply *rows = bzt_reply_find(reply, "results"),
                           *total = bzt_reply_find(reply, "total_results");
    const struct bzt_reply *warnings = bzt_reply_find(reply, "warning");
    if (rows == NULL || rows->type != BZT_ARRAY || total == NULL || total->type != BZT_INTEGER ||
        (warnings != NULL && warnings->count > 0))
        return false;
    struct table table = {.count = 0};
    for (size_t i = 0; i < rows->count; i++)
        if (!measure_row(&table, &rows->elements[i]))
            return false;
    put_row(out, &table, NULL);
    for (size_t i = 0; i < rows->count; i++)
        put_row(out, &table, &rows->elements[i]);
    fprintf(out, "(%zu of %" PRId64, rows->count, total->integer);
    if (cursor != 0)
        fprintf(out, ", more at cursor %" PRId64, cursor);
    fputs(")\n", out);
    return true;
}
