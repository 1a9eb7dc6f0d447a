/**
 * @file
 * @brief FT.CREATE and FT.ALTER, which parse their arguments into the declaration of an index.
 */
#include "base/floating.h"
#include "commands/search/query_context.h"
#include "session/dispatch/scope.h"
#include "session/rights.h"

enum { DIMENSIONS_MAX = 32768, STOP_WORDS_SIZE_MAX = 8192 };

/** A declaration that is being parsed. */
struct declaration {
    struct bzs_query_context *context;
    blitzdb_index index;
    blitzdb_field fields[BLITZDB_INDEX_FIELDS_MAX];
    blitzdb_search_note *note; /**< with room for stop words */
};

/**
 * Parses a scoring factor. Scoring is not supported, so only 1 is accepted, which client libraries send by
 * default.
 */
static bool read_factor(struct bzs_query_context *context, const char *unsupported_words) {
    struct bzs_slice text;
    double factor;
    if (!bzs_query_read_text(context, &text))
        return false;
    if (!bzs_parse_double(text, &factor))
        return bzs_query_refuse(context, "Expected a number");
    return factor == 1 || bzs_query_unsupported(context, bzs_slice_of(unsupported_words));
}

/**
 * Consumes the name of one of the numbers from 1 to `last`, and returns the number. Returns 0 if no name
 * matches.
 */
static uint32_t accept_named(struct bzs_query_context *context, const char *(*name_of)(uint32_t),
                             uint32_t last) {
    while (last > 0 && !bzs_query_accept(context, name_of(last)))
        last--;
    return last;
}

/* ---- A field ---- */

static bool read_vector_option(struct bzs_query_context *context, blitzdb_field *field) {
    uint64_t dimensions;
    if (bzs_query_accept(context, "type"))
        return bzs_query_accept(context, "float32") ||
               bzs_query_unknown(context, "float64 float16 bfloat16 int8 uint8");
    if (bzs_query_accept(context, "distance_metric")) {
        field->format = accept_named(context, bzs_schema_metric_name, BLITZDB_METRIC_COSINE);
        return field->format != 0 || bzs_query_refuse(context, "Expected L2, IP or COSINE");
    }
    if (bzs_query_accept(context, "initial_cap block_size m ef_construction ef_runtime epsilon"))
        return bzs_query_read_several(context, 1) != NULL;
    if (!bzs_query_accept(context, "dim"))
        return bzs_query_unknown(context, "compression");
    if (!bzs_query_read_number(context, DIMENSIONS_MAX, &dimensions))
        return false;
    field->size = (uint32_t)(dimensions * sizeof(float));
    return true;
}

static bool read_vector(struct bzs_query_context *context, blitzdb_field *field, uint8_t *marks) {
    uint64_t count;
    if (bzs_query_accept(context, "hnsw"))
        *marks |= BZS_SCHEMA_HNSW;
    else if (!bzs_query_accept(context, "flat"))
        return bzs_query_unknown(context, "svs-vamana");
    if (!bzs_query_read_number(context, BZS_QUERY_LIST_MAX, &count))
        return false;
    for (uint64_t i = 0; i < count / 2; i++)
        if (!read_vector_option(context, field))
            return false;
    return (count % 2 == 0 && field->size > 0 && field->format != 0) ||
           bzs_refuse(context->call, "Missing mandatory parameter: a vector needs DIM and DISTANCE_METRIC, "
                                     "counted with their values");
}

static bool read_separator(struct bzs_query_context *context, blitzdb_field *field) {
    struct bzs_slice text;
    if (!bzs_query_read_text(context, &text))
        return false;
    if (text.size != 1)
        return bzs_query_refuse(context, "Expected a single character");
    field->separator = (unsigned char)text.data[0];
    return true;
}

/**
 * Returns true if the next argument begins a field. A field may have the name of an option, as in `weight
 * NUMERIC`.
 */
static bool is_at_field(const struct bzs_query_context *context) {
    const struct bzs_call *call = context->call;
    return context->at + 1 < call->argc &&
           bzs_slice_is_among(call->argv[context->at + 1], "as tag numeric text geo vector");
}

static bool read_field_options(struct bzs_query_context *context, blitzdb_field *field, uint8_t *marks) {
    bool is_tag = field->kind == BLITZDB_FIELD_WORD;
    for (bool is_fine = true; is_fine;) {
        uint32_t mark = accept_named(context, bzs_schema_mark_name, BZS_SCHEMA_NAMED_MARKS);
        if (mark != 0)
            *marks |= (uint8_t)(1U << (mark - 1));
        else if (bzs_query_accept(context, "noindex"))
            field->flags |= BLITZDB_FIELD_UNSORTED;
        else if (is_tag && bzs_query_accept(context, "casesensitive"))
            field->flags &= ~(uint32_t)BLITZDB_FIELD_IGNORE_CASE;
        else if (is_tag && !is_at_field(context) && bzs_query_accept(context, "separator"))
            is_fine = read_separator(context, field);
        else if (!is_at_field(context) && bzs_query_accept(context, "weight"))
            is_fine = read_factor(context, "Scoring by a WEIGHT other than 1");
        else if (bzs_query_accept(context, is_at_field(context) ? "withsuffixtrie indexempty"
                                                                : "withsuffixtrie indexempty phonetic"))
            is_fine = bzs_query_unsupported(context, context->call->argv[context->option_at]);
        else
            return true;
    }
    return false;
}

static bool read_name(struct bzs_query_context *context, const char **name_out) {
    struct bzs_slice name;
    *name_out = bzs_query_read_text(context, &name) ? bzs_query_name(context, name) : NULL;
    return *name_out != NULL;
}

static bool read_names_and_kind(struct declaration *declaration, blitzdb_field *field) {
    struct bzs_query_context *context = declaration->context;
    if (!read_name(context, &field->source))
        return false;
    field->name = field->source;
    if (bzs_query_accept(context, "as") && !read_name(context, &field->name))
        return false;
    if (bzs_query_accept(context, "geoshape"))
        return bzs_query_unsupported(context, bzs_slice_of("GEOSHAPE"));
    field->kind = accept_named(context, bzs_schema_kind_name, BLITZDB_FIELD_VECTOR);
    if (field->kind == 0)
        bzs_reply_error(context->call->reply, "Invalid field type for field `%.128s`", field->name);
    else if (bzs_schema_field(&declaration->index, bzs_slice_of(field->name)) != NULL)
        bzs_reply_error(context->call->reply, "Duplicate field in schema - %.128s", field->name);
    else
        return true;
    return false;
}

static bool read_field(struct declaration *declaration) {
    struct bzs_query_context *context = declaration->context;
    if (declaration->index.field_count == BLITZDB_INDEX_FIELDS_MAX) {
        bzs_reply_error(context->call->reply, "Schema is limited to %d fields", BLITZDB_INDEX_FIELDS_MAX);
        return false;
    }
    blitzdb_field *field = &declaration->fields[declaration->index.field_count];
    if (!read_names_and_kind(declaration, field))
        return false;
    uint8_t *marks = &declaration->note->marks[declaration->index.field_count++];
    if (field->kind == BLITZDB_FIELD_WORD) {
        field->separator = ',';
        field->flags = BLITZDB_FIELD_IGNORE_CASE;
    }
    return (field->kind != BLITZDB_FIELD_VECTOR || read_vector(context, field, marks)) &&
           read_field_options(context, field, marks);
}

/* ---- The index ---- */

static bool read_prefixes(struct declaration *declaration) {
    const struct bzs_slice *items;
    if (!bzs_query_read_list(declaration->context, &items, &declaration->index.prefix_count))
        return false;
    blitzdb_bytes *prefixes =
        bzs_query_alloc(declaration->context, declaration->index.prefix_count, sizeof(*prefixes));
    for (size_t i = 0; prefixes != NULL && i < declaration->index.prefix_count; i++)
        prefixes[i] = (blitzdb_bytes){items[i].data, items[i].size};
    declaration->index.prefixes = prefixes;
    return prefixes != NULL;
}

static bool read_stop_words(struct declaration *declaration) {
    const struct bzs_slice *words;
    size_t count;
    size_t size = 0;
    char *stop_words = (char *)(declaration->note + 1);
    if (!bzs_query_read_list(declaration->context, &words, &count))
        return false;
    for (size_t i = 0; i < count; i++) {
        if (size + words[i].size >= STOP_WORDS_SIZE_MAX)
            return bzs_query_refuse(declaration->context, "The stop words are too long");
        memcpy(stop_words + size, words[i].data, words[i].size);
        size += words[i].size;
        stop_words[size++] = ' ';
    }
    declaration->note->has_stop_words = 1;
    declaration->index.note.size = sizeof(*declaration->note) + size;
    return true;
}

static bool read_index_option(struct declaration *declaration) {
    struct bzs_query_context *context = declaration->context;
    if (context->at == context->call->argc)
        return bzs_refuse(context->call, "No schema found");
    if (bzs_query_accept(context, "on"))
        return bzs_query_accept(context, "hash") || bzs_query_unknown(context, "json");
    if (bzs_query_accept(context, "prefix"))
        return read_prefixes(declaration);
    if (bzs_query_accept(context, "stopwords"))
        return read_stop_words(declaration);
    if (bzs_query_accept(context, "score"))
        return read_factor(context, "Scoring by a SCORE other than 1");
    if (bzs_query_accept(context, "language"))
        return bzs_query_accept(context, "english") ||
               bzs_query_unsupported(context, bzs_slice_of("Stemming by LANGUAGE"));
    return bzs_query_accept(context, "maxtextfields nooffsets nohl nofields nofreqs") ||
           bzs_query_unknown(context,
                             "filter language_field score_field payload_field temporary skipinitialscan");
}

/** Starts from a copy of an existing declaration. */
static bool begin(struct declaration *declaration, struct bzs_query_context *context,
                  const blitzdb_index *index) {
    *declaration = (struct declaration){.context = context, .index = *index};
    if (bzs_query_has_all_keys(context->call))
        declaration->note = bzs_query_alloc(context, index->note.size + STOP_WORDS_SIZE_MAX, 1);
    if (declaration->note == NULL)
        return false;
    for (size_t i = 0; i < index->field_count; i++)
        declaration->fields[i] = index->fields[i];
    declaration->index.fields = declaration->fields;
    declaration->index.note.data = memcpy(declaration->note, index->note.data, index->note.size);
    return true;
}

/** Parses the fields, which are the last arguments, creates the index and replies. */
static void declare(struct declaration *declaration, uint32_t flags) {
    struct bzs_call *call = declaration->context->call;
    blitzdb_error error = {0};
    do {
        if (!read_field(declaration))
            return;
    } while (declaration->context->at < call->argc);
    declaration->index.flags = bzs_query_is_all_empty(call->db) ? flags : flags | BLITZDB_INDEX_BACKGROUND;
    blitzdb_status status = blitzdb_index_create(call->db, &declaration->index, &error);
    if (status == BLITZDB_CONDITION_FAILED)
        bzs_refuse(call, "Index already exists");
    else if (bzs_query_succeeded(call, status, &error))
        bzs_reply_simple(call->reply, "OK");
}

static void run_create(struct bzs_call *call) {
    static const char note[sizeof(blitzdb_search_note)] = BLITZDB_SEARCH_NOTE_MAGIC;
    const blitzdb_index empty = {
        .struct_size = sizeof(empty), .type = BLITZDB_TYPE_HASH, .note = {note, sizeof(note)}};
    struct bzs_query_context context = {.call = call, .at = 1};
    struct declaration declaration;
    bool is_fine = begin(&declaration, &context, &empty) && read_name(&context, &declaration.index.name);
    while (is_fine && !bzs_query_accept(&context, "schema"))
        is_fine = read_index_option(&declaration);
    if (is_fine && !bzs_rights_refuse_index(call, &declaration.index))
        declare(&declaration, 0);
    bzs_arena_deinit(&context.arena);
}

static void alter(struct bzs_query_context *context) {
    struct declaration declaration;
    if (bzs_schema_note(context->info->index) == NULL)
        bzs_query_unsupported(context, bzs_slice_of("Altering an index that a program has declared"));
    else if (!bzs_query_accept(context, "schema") || !bzs_query_accept(context, "add"))
        bzs_query_unknown(context, "skipinitialscan");
    else if (begin(&declaration, context, context->info->index))
        declare(&declaration, BLITZDB_INDEX_REPLACE);
}

static blitzdb_status alter_alone(struct bzs_call *call, const void *user) {
    (void)user;
    bzs_query_run(call, 1, alter);
    return BLITZDB_OK;
}

/** No other client may alter or drop the index between the reading of its fields and its replacement. */
static void run_alter(struct bzs_call *call) {
    uint64_t reply_start = bzs_reply_stream_end(call->reply);
    blitzdb_status status = bzs_scope_run_alone(call, true, alter_alone, NULL);
    if (status != BLITZDB_OK) {
        bzs_reply_truncate(call->reply, reply_start);
        bzs_reply_status(call, status);
    }
}

#define FIELDS                                                                                               \
    "*fields{field ?alias:string=AS type(tag=TAG numeric=NUMERIC text=TEXT geo=GEO vector=VECTOR) ?*option}"

const struct bzs_command bzs_commands_index_create[] = {
    {.name = "ft.create",
     .handler = run_create,
     .arity = -5,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .family = BZS_FAMILY_SEARCH,
     .since = "1.0.0",
     .summary = "Declares an index of hashes.",
     .complexity = "O(N log N) for N keys, in the background",
     .arguments = "index ?on=ON(hash=HASH) ?prefixes=PREFIX{count:integer *prefix} "
                  "?stopwords=STOPWORDS{count:integer ?*word} schema=SCHEMA " FIELDS},
    {.name = "ft.alter",
     .handler = run_alter,
     .arity = -6,
     .flags = BZS_WRITE | BZS_DENYOOM,
     .family = BZS_FAMILY_SEARCH,
     .since = "1.0.0",
     .summary = "Adds fields to an index and rebuilds it.",
     .complexity = "O(N log N) for N keys, in the background",
     .arguments = "index schema=SCHEMA add=ADD " FIELDS},
    {.name = NULL},
};
