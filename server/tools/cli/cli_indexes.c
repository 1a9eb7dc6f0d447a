/* --indexes prints one line for each index of the database. */
#include "base/floating.h"
#include "cli_modes.h"
#include "cli_size.h"
#include "cli_table.h"
#include "cli_walk.h"

enum { NAME_WIDTH_MAX = 200 };

/** Returns a number from FT.INFO, or 0 if the reply does not have it. */
static double figure_of(const struct bzt_reply *info, const char *name) {
    const struct bzt_reply *value = bzt_reply_find(info, name);
    double number;
    if (value != NULL && value->type == BZT_INTEGER)
        return (double)value->integer;
    return bzs_parse_double(cli_table_text(value), &number) && number > 0 && number < 1e12 ? number : 0;
}

static size_t count_of(const struct bzt_reply *list) {
    return list != NULL && bzt_type_has_elements(list->type) ? list->count : 0;
}

static int put_name(FILE *out, const struct bzt_reply *name) {
    return cli_table_cell(out, cli_table_text(name), NAME_WIDTH_MAX);
}

static void put_declaration(FILE *out, const struct bzt_reply *info) {
    const struct bzt_reply *fields = bzt_reply_find(info, "attributes");
    const struct bzt_reply *definition = bzt_reply_find(info, "index_definition");
    const struct bzt_reply *prefixes = definition != NULL ? bzt_reply_find(definition, "prefixes") : NULL;
    for (size_t i = 0; i < count_of(prefixes); i++) {
        put_name(out, &prefixes->elements[i]);
        fputs("* ", out);
    }
    fputc('(', out);
    for (size_t i = 0; i < count_of(fields); i++) {
        fputs(i > 0 ? ", " : "", out);
        put_name(out, bzt_reply_find(&fields->elements[i], "attribute"));
        fputc(' ', out);
        put_name(out, bzt_reply_find(&fields->elements[i], "type"));
    }
    fputc(')', out);
}

static void put_line(FILE *out, const struct bzt_reply *name, int width, const struct bzt_reply *info) {
    char memory[CLI_SIZE_ROOM];
    cli_size_text((uint64_t)(figure_of(info, "total_index_memory_sz_mb") * 1024 * 1024), memory);
    fprintf(out, "%*s  ", width - put_name(out, name), "");
    if (info->type == BZT_ERROR) {
        put_name(out, info);
    } else {
        fprintf(out, "%10.0f  %10s  %3.0f %%  ", figure_of(info, "num_docs"), memory,
                100 * figure_of(info, "percent_indexed"));
        put_declaration(out, info);
    }
    fputc('\n', out);
}

static bool show_all(struct cli_session *session, const struct bzt_reply *names, struct bzt_error *error) {
    if (names->type == BZT_ERROR)
        return bzt_error_set(error, "%s answers FT._LIST with %s", bzt_client_name(session->client),
                             names->text);
    int width = (int)strlen("index");
    for (size_t i = 0; i < count_of(names); i++) {
        const struct bzt_reply *name = &names->elements[i];
        if (!bzt_type_has_text(name->type) || !cli_walk_ask(session, "FT.INFO", NULL, name))
            return bzt_error_set(error, "cannot ask for an index");
        width = put_name(NULL, name) > width ? put_name(NULL, name) : width;
    }
    if (session->form != CLI_FORM_JSON)
        fprintf(session->out, "%-*s  %10s  %10s  built  on\n", width, "index", "keys", "memory");
    for (size_t i = 0; i < count_of(names); i++) {
        struct bzt_reply *info = bzt_client_read(session->client, error);
        if (info == NULL)
            return false;
        if (session->form == CLI_FORM_JSON)
            cli_format(session->out, info, CLI_FORM_JSON);
        else
            put_line(session->out, &names->elements[i], width, info);
        bzt_reply_destroy(info);
    }
    return true;
}

int cli_indexes(struct cli_session *session) {
    struct bzt_error error;
    if (!cli_walk_connect(session, &error))
        return cli_mode_fail(&error);
    struct bzt_reply *names = bzt_client_call(session->client, &error, "FT._LIST", NULL);
    bool is_shown = names != NULL && show_all(session, names, &error);
    bzt_reply_destroy(names);
    return is_shown ? CLI_EXIT_OK : cli_mode_fail(&error);
}
