/* Writes values as JSON text, with the escapes and the layout that Redis uses. */
#include "json/escape.h"
#include "json/number_text.h"
#include "json/text.h"

static void put_slowly(struct bzd_json_printer *printer, const void *data, size_t size) {
    if (printer->status == BLITZDB_OK)
        printer->status = bzd_buffer_append(printer->text, data, size);
}

static inline void put_char(struct bzd_json_printer *printer, char character) {
    struct bzd_buffer *text = printer->text;
    if (text->size < text->capacity)
        text->data[text->size++] = (uint8_t)character;
    else
        put_slowly(printer, &character, 1);
}

static inline void put(struct bzd_json_printer *printer, const void *data, size_t size) {
    struct bzd_buffer *text = printer->text;
    if (size - 1 < text->capacity - text->size) {
        memcpy(text->data + text->size, data, size);
        text->size += size;
    } else if (size > 0) {
        put_slowly(printer, data, size);
    }
}

static void put_escape(struct bzd_json_printer *printer, uint8_t byte) {
    static const char letters[] = "uuuuuuuubtnufruuuuuuuuuuuuuuuuuu";
    const char escape[] = {'\\',
                           byte < ' ' ? letters[byte] : (char)byte,
                           '0',
                           '0',
                           (char)('0' + (byte >> 4)),
                           "0123456789abcdef"[byte & 15]};
    put_slowly(printer, escape, escape[1] == 'u' ? 6 : 2);
}

static void put_escaped(struct bzd_json_printer *printer, struct bzd_slice string) {
    const uint8_t *literal = string.data, *at = literal, *end = at + string.size;
    while ((at = bzd_json_skip_plain(at, end)) < end) {
        if (*at < 0x80) {
            put(printer, literal, (size_t)(at - literal));
            put_escape(printer, *at);
            literal = ++at;
        }
        while (at < end && *at >= 0x80)
            at++;
    }
    put(printer, literal, (size_t)(end - literal));
}

static void put_line(struct bzd_json_printer *printer) {
    put_slowly(printer, printer->style.newline.data, printer->style.newline.size);
    for (unsigned i = 0; i < printer->level; i++)
        put_slowly(printer, printer->style.indent.data, printer->style.indent.size);
}

static bool has_lines(const struct bzd_json_printer *printer) {
    return (printer->style.newline.size | printer->style.indent.size) != 0;
}

void bzd_json_print_open(struct bzd_json_printer *printer, char bracket) {
    put_char(printer, bracket);
    printer->level++;
    printer->is_first = true;
}

void bzd_json_print_child(struct bzd_json_printer *printer, struct bzd_slice name) {
    if (!printer->is_first)
        put_char(printer, ',');
    printer->is_first = false;
    if (has_lines(printer))
        put_line(printer);
    if (name.data == NULL)
        return;
    put_char(printer, '"');
    put_escaped(printer, name);
    put(printer, "\":", 2);
    put(printer, printer->style.space.data, printer->style.space.size);
}

void bzd_json_print_close(struct bzd_json_printer *printer, char bracket) {
    printer->level--;
    if (!printer->is_first && has_lines(printer))
        put_line(printer);
    printer->is_first = false;
    put_char(printer, bracket);
}

/**
 * Checks the limits before a child or a chunk of a string is printed, and returns true if printing can
 * continue.
 */
static bool may_continue(struct bzd_json_printer *printer, const struct bzd_json_node *parent,
                         uint64_t *rows_left) {
    if (printer->status == BLITZDB_OK && parent->run != 0 && --*rows_left == 0)
        printer->status = BLITZDB_DAMAGED_VALUE;
    if (printer->status == BLITZDB_OK && printer->text->size > INT32_MAX)
        printer->status = BLITZDB_TOO_LARGE;
    return printer->status == BLITZDB_OK;
}

static void put_string(struct bzd_json_printer *printer, const struct bzd_json_node *node,
                       uint64_t *rows_left) {
    struct bzd_slice chunk = bzd_slice_of(node->data, node->size);
    put_char(printer, '"');
    put_escaped(printer, chunk);
    for (size_t offset = 0; node->run != 0 && (chunk = bzd_json_chunk(node, offset)).size > 0 &&
                            may_continue(printer, node, rows_left);
         offset += chunk.size)
        put_escaped(printer, chunk);
    put_char(printer, '"');
}

static void put_value(struct bzd_json_printer *printer, const struct bzd_json_node *node,
                      uint64_t *rows_left) {
    if (node->kind == BLITZDB_JSON_STRING) {
        put_string(printer, node, rows_left);
    } else if (bzd_json_is_number(node)) {
        char number_text[BZD_JSON_NUMBER_TEXT_MAX];
        put_slowly(printer, number_text, bzd_json_number_text_encode(node, number_text));
    } else if (!bzd_json_is_container(node)) {
        const char *word = node->kind == BLITZDB_JSON_NULL ? "null" : node->integer != 0 ? "true" : "false";
        put_slowly(printer, word, strlen(word));
    } else {
        struct bzd_json_children children;
        struct bzd_json_node child;
        struct bzd_slice name;
        bzd_json_print_open(printer, node->kind == BLITZDB_JSON_ARRAY ? '[' : '{');
        bzd_json_children_init(&children, node, 0);
        while (bzd_json_next(&children, &name, &child) && may_continue(printer, node, rows_left)) {
            bzd_json_print_child(printer, name);
            put_value(printer, &child, rows_left);
        }
        bzd_json_print_close(printer, node->kind == BLITZDB_JSON_ARRAY ? ']' : '}');
    }
}

void bzd_json_print_value(struct bzd_json_printer *printer, const struct bzd_json_node *node) {
    uint64_t rows_left = bzd_json_row_limit(node);
    if (printer->status == BLITZDB_OK)
        printer->status = bzd_buffer_reserve(printer->text, (size_t)node->size + node->size / 4 + 16);
    put_value(printer, node, &rows_left);
}

blitzdb_status bzd_json_print(const struct bzd_json_node *node, const struct bzd_json_style *style,
                              unsigned level, struct bzd_buffer *text) {
    struct bzd_json_printer printer = {.text = text, .level = level};
    if (style != NULL)
        printer.style = *style;
    bzd_json_print_value(&printer, node);
    return printer.status;
}
