/**
 * @file
 * @brief FT.CREATE and FT.ALTER, which parse their arguments into the declaration of an index.
 */
#include "base/floating.h"
#include "commands/search/query_context.h"
#include "session/rights.h"
#include "session/shared/shared.h"

enum { DIMENSIONS_MAX = 32768, BREADTH_MAX = 1000000, STOP_WORDS_SIZE_MAX = 8192 };

/** A declaration that is being parsed. */
struct declaration {
    struct bzs_query_context *context;
    blitzdb_index index;
    blitzdb_field fields[BLITZDB_INDEX_FIELDS_MAX];
    double weights[BLITZDB_INDEX_FIELDS_MAX];
    /**
     * The search options that are stored with the index. The allocation has room for the stop words after the
     * struct.
     */
    blitzdb_search_note *note;
    size_t old_count;    /**< the number of fields that the index had before FT.ALTER */
    bool names_language; /**< the command has a LANGUAGE option */
};

static bool read_real(struct bzs_query_context *context, double *number_out) {
    struct bzs_slice text;
    return bzs_query_read_text(context, &text) &&
           (bzs_parse_double(text, number_out) || bzs_query_refuse(context, "Expected a number"));
}

/**
 * Consumes the next argument if it equals `name_of(n)` for some n from 1 to `last`, and returns n. Returns 0
 * if no name matches.
 */
static uint32_t accept_named(struct bzs_query_context *context, const char *(*name_of)(uint32_t),
                             uint32_t last) {
    while (last > 0 && !bzs_query_accept(context, name_of(last)))
        last--;
    return last;
}

/* ---- A field ---- */

static bool read_vector_type(struct bzs_query_context *context, blitzdb_field *field) {
    const struct bzs_call *call = context->call;
    const struct bzs_vector_type *type =
        context->at < call->argc ? bzs_schema_vector_type_named(call->argv[context->at]) : NULL;
    if (type == NULL)
        return bzs_query_unknown(context, "int8 uint8");
    context->at++;
    field->flags = type->flag;
    return true;
}

/** Parses EF_RUNTIME. A value that is not a positive integer is ignored, as in release 0.1.1. */
static bool read_breadth(struct bzs_query_context *context, double *breadth_out) {
    const struct bzs_slice *text = bzs_query_read_several(context, 1);
    int64_t breadth;
    if (text != NULL && bzs_parse_integer(*text, &breadth) && breadth > 0)
        *breadth_out = (double)(breadth < BREADTH_MAX ? breadth : BREADTH_MAX);
    return text != NULL;
}

/** Reads one option of a vector. The field's `size` receives the number of dimensions. */
static bool read_vector_option(struct declaration *declaration, blitzdb_field *field) {
    struct bzs_query_context *context = declaration->context;
    uint64_t dimensions;
    if (bzs_query_accept(context, "type"))
        return read_vector_type(context, field);
    if (bzs_query_accept(context, "distance_metric")) {
        field->format = accept_named(context, bzs_schema_metric_name, BLITZDB_METRIC_COSINE);
        return field->format != 0 || bzs_query_refuse(context, "Expected L2, IP or COSINE");
    }
    if (bzs_query_accept(context, "ef_runtime"))
        return read_breadth(context, &declaration->weights[field - declaration->fields]);
    if (bzs_query_accept(context, "initial_cap block_size m ef_construction epsilon"))
        return bzs_query_read_several(context, 1) != NULL;
    if (!bzs_query_accept(context, "dim"))
        return bzs_query_unknown(context, "compression");
    if (!bzs_query_read_number(context, DIMENSIONS_MAX, &dimensions))
        return false;
    field->size = (uint32_t)dimensions;
    return true;
}

static bool read_vector(struct declaration *declaration, blitzdb_field *field, uint8_t *marks) {
    struct bzs_query_context *context = declaration->context;
    uint64_t count;
    if (bzs_query_accept(context, "hnsw"))
        *marks |= BZS_SCHEMA_HNSW;
    else if (!bzs_query_accept(context, "flat"))
        return bzs_query_unknown(context, "svs-vamana");
    if (!bzs_query_read_number(context, BZS_QUERY_LIST_MAX, &count))
        return false;
    for (uint64_t i = 0; i < count / 2; i++)
        if (!read_vector_option(declaration, field))
            return false;
    field->size *= bzs_schema_vector_type(field)->size;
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

static bool read_field_options(struct declaration *declaration, blitzdb_field *field, uint8_t *marks) {
    struct bzs_query_context *context = declaration->context;
    const bool is_tag = field->kind == BLITZDB_FIELD_WORD,
               has_words = is_tag || field->kind == BLITZDB_FIELD_TEXT;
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
            is_fine = read_real(context, &declaration->weights[field - declaration->fields]);
        else if (has_words && !is_at_field(context) && bzs_query_accept(context, "indexempty"))
            field->flags |= BLITZDB_FIELD_INDEX_EMPTY;
        else if (!is_at_field(context) && bzs_query_accept(context, "phonetic"))
            is_fine = bzs_query_unsupported(context, context->call->argv[context->option_at]);
        else if (!is_at_field(context) && bzs_query_accept(context, "withsuffixtrie"))
            *marks |= BZS_SCHEMA_WITHSUFFIXTRIE;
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
        field->separator = declaration->index.type == BLITZDB_TYPE_JSON ? 0 : ',';
        field->flags = BLITZDB_FIELD_IGNORE_CASE;
    }
    return (field->kind != BLITZDB_FIELD_VECTOR || read_vector(declaration, field, marks)) &&
           read_field_options(declaration, field, marks);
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

static bool read_language(struct declaration *declaration) {
    struct bzs_query_context *context = declaration->context;
    struct bzs_slice name;
    char *language = bzs_query_read_text(context, &name) ? bzs_query_alloc(context, name.size + 1, 1) : NULL;
    for (size_t i = 0; language != NULL && i < name.size; i++)
        language[i] =
            (char)(name.data[i] >= 'A' && name.data[i] <= 'Z' ? name.data[i] - 'A' + 'a' : name.data[i]);
    declaration->index.language = language;
    declaration->names_language = true;
    return language != NULL;
}

static bool read_filter(struct declaration *declaration) {
    struct bzs_query_context *context = declaration->context;
    struct bzs_slice text;
    char *filter = bzs_query_read_text(context, &text) ? bzs_query_alloc(context, text.size + 1, 1) : NULL;
    if (filter == NULL)
        return false;
    declaration->index.filter = memcpy(filter, text.data, text.size);
    return strlen(filter) == text.size || bzs_query_refuse(context, "The expression has a zero byte");
}

static bool read_index_option(struct declaration *declaration) {
    struct bzs_query_context *context = declaration->context;
    double score = 1;
    if (context->at == context->call->argc)
        return bzs_refuse(context->call, "No schema found");
    if (bzs_query_accept(context, "on")) {
        const bool is_json = bzs_query_accept(context, "json");
        declaration->index.type = is_json ? BLITZDB_TYPE_JSON : BLITZDB_TYPE_HASH;
        return is_json || bzs_query_accept(context, "hash") || bzs_query_unknown(context, "");
    }
    if (bzs_query_accept(context, "prefix"))
        return read_prefixes(declaration);
    if (bzs_query_accept(context, "stopwords"))
        return read_stop_words(declaration);
    if (bzs_query_accept(context, "score"))
        return read_real(context, &score) &&
               (score == 1 || bzs_query_unsupported(context, bzs_slice_of("A SCORE other than 1")));
    if (bzs_query_accept(context, "language"))
        return read_language(declaration);
    if (bzs_query_accept(context, "filter"))
        return read_filter(declaration);
    if (bzs_query_accept(context, "skipinitialscan")) {
        declaration->index.flags |= BLITZDB_INDEX_SKIP_EXISTING;
        return true;
    }
    return bzs_query_accept(context, "maxtextfields nooffsets nohl nofields nofreqs") ||
           bzs_query_unknown(context, "language_field score_field payload_field temporary indexall");
}

/** Initializes `declaration` with a copy of `index`. Returns false after an error reply. */
static bool begin(struct declaration *declaration, struct bzs_query_context *context,
                  const blitzdb_index *index) {
    *declaration = (struct declaration){.context = context, .index = *index, .old_count = index->field_count};
    if (bzs_query_has_all_keys(context->call))
        declaration->note = bzs_query_alloc(context, index->note.size + STOP_WORDS_SIZE_MAX, 1);
    if (declaration->note == NULL)
        return false;
    for (size_t i = 0; i < BLITZDB_INDEX_FIELDS_MAX; i++) {
        declaration->fields[i] = i < index->field_count ? index->fields[i] : (blitzdb_field){0};
        declaration->weights[i] = i < index->field_count && index->weights != NULL ? index->weights[i] : 1;
    }
    declaration->index.fields = declaration->fields;
    declaration->index.weights = declaration->weights;
    declaration->index.note.data = memcpy(declaration->note, index->note.data, index->note.size);
    return true;
}

/* ---- Creation ---- */

/** Returns true if the command adds the first text field. */
static bool adds_first_text(const struct declaration *declaration) {
    for (size_t i = 0; i < declaration->index.field_count; i++)
        if (declaration->fields[i].kind == BLITZDB_FIELD_TEXT)
            return i >= declaration->old_count;
    return false;
}

/**
 * Creates the index with stemming in `language`, or without stemming if that is NULL. New HNSW fields use
 * approximate search if `is_approximate` is true, and otherwise exact search.
 */
static blitzdb_status create_as(struct declaration *declaration, const char *language, bool is_approximate,
                                blitzdb_error *error) {
    declaration->index.language = language;
    for (size_t i = declaration->old_count; i < declaration->index.field_count; i++) {
        blitzdb_field *field = &declaration->fields[i];
        const unsigned marks = declaration->note->marks[i];
        field->flags &= ~(uint32_t)(BLITZDB_FIELD_APPROXIMATE | BLITZDB_FIELD_NO_STEM);
        if (is_approximate && (marks & BZS_SCHEMA_HNSW) != 0)
            field->flags |= BLITZDB_FIELD_APPROXIMATE;
        else if (field->kind == BLITZDB_FIELD_VECTOR)
            declaration->weights[i] = 1;
        if (language != NULL && field->kind == BLITZDB_FIELD_TEXT && (marks & BZS_SCHEMA_NOSTEM) != 0)
            field->flags |= BLITZDB_FIELD_NO_STEM;
    }
    return blitzdb_index_create(declaration->context->call->db, &declaration->index, error);
}

/**
 * Creates the index with English stemming and approximate vector search by default. A command that worked in
 * 0.1.1 must keep working, so these defaults are left out if the database has no stemmer, or if its group may
 * still have a member of that version.
 */
static blitzdb_status create(struct declaration *declaration, blitzdb_error *error) {
    const struct bzs_server *server = declaration->context->call->server;
    const bool has_defaults = (declaration->note->marks[0] & BZS_SCHEMA_HAS_DEFAULTS) != 0;
    const char *given = declaration->index.language;
    const bool names_english = declaration->names_language && strcmp(given, "english") == 0;
    const char *required = names_english ? NULL : given;
    const char *wanted = given == NULL && has_defaults && adds_first_text(declaration) ? "english" : given;
    blitzdb_status status = create_as(declaration, wanted, has_defaults, error);
    /* The stemmer may be missing because the server is embedded in a program that was written for 0.1.1. The
     * index is then created without English stemming. */
    if (status == BLITZDB_UNSUPPORTED && wanted != required && (!names_english || server->is_embedded))
        status = create_as(declaration, required, has_defaults, error);
    if (status != BLITZDB_FORMAT_LIMIT)
        return status;
    status = create_as(declaration, required, false, error);
    if (status == BLITZDB_OK)
        bzs_say(
            server->messages, BZS_WARNING,
            "an index was declared without stemming and with exact vector search, because a member of the "
            "group may still run 0.1.1; create it again after the upgrade");
    return status;
}

/** Parses the fields, which are the last arguments, creates the index and replies. */
static void declare(struct declaration *declaration, uint32_t flags) {
    struct bzs_call *call = declaration->context->call;
    blitzdb_error error = {0};
    do {
        if (!read_field(declaration))
            return;
    } while (declaration->context->at < call->argc);
    declaration->index.flags |= bzs_query_is_all_empty(call->db) ? flags : flags | BLITZDB_INDEX_BACKGROUND;
    blitzdb_status status = create(declaration, &error);
    if (status == BLITZDB_CONDITION_FAILED)
        bzs_refuse(call, "Index already exists");
    else if (status == BLITZDB_UNSUPPORTED && declaration->index.language != NULL &&
             strstr(error.text, "stemmer") != NULL)
        bzs_reply_error(call->reply,
                        "ERR LANGUAGE %.64s is not supported by this server, which has no stemmer for it",
                        declaration->index.language);
    else if (bzs_query_succeeded(call, status, &error))
        bzs_reply_simple(call->reply, "OK");
}

static void run_create(struct bzs_call *call) {
    blitzdb_search_note note = {.marks = {BZS_SCHEMA_HAS_DEFAULTS}};
    memcpy(note.magic, BLITZDB_SEARCH_NOTE_MAGIC, sizeof(note.magic));
    const blitzdb_index empty = {
        .struct_size = sizeof(empty), .type = BLITZDB_TYPE_HASH, .note = {&note, sizeof(note)}};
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
    bzs_query_accept(context,
                     "skipinitialscan"); /* The index is rebuilt in any case, so it reads every key. */
    if (bzs_schema_note(context->info->index) == NULL)
        bzs_query_unsupported(context, bzs_slice_of("Altering an index that a program has declared"));
    else if (!bzs_query_accept(context, "schema") || !bzs_query_accept(context, "add"))
        bzs_query_unknown(context, "");
    else if (begin(&declaration, context, context->info->index))
        declare(&declaration, BLITZDB_INDEX_REPLACE);
}

static blitzdb_status alter_alone(struct bzs_call *call, const void *user) {
    (void)user;
    bzs_query_run(call, 1, alter);
    return BLITZDB_OK;
}

/**
 * Runs FT.ALTER with exclusive access, so that no other client alters or drops the index after its fields are
 * read and before it is replaced.
 */
static void run_alter(struct bzs_call *call) {
    bzs_query_run_alone(call, alter_alone, NULL);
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
     .summary = "Declares an index of hashes or of JSON documents.",
     .complexity = "O(N log N) for N keys, in the background",
     .arguments = "index ?on=ON(hash=HASH json=JSON) ?prefixes=PREFIX{count:integer *prefix} "
                  "?filter:string=FILTER ?language:string=LANGUAGE ?skipinitialscan=SKIPINITIALSCAN "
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
