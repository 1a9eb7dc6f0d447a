/**
 * @file
 * @brief FT.CREATE and FT.ALTER: from their arguments to the declaration of an index.
 */
#include "base/floating.h"
#include "commands/search/asking.h"
#include "session/dispatch/scope.h"
#include "session/rights.h"

enum { DIMENSIONS_MAX = 32768, STOP_WORDS_SIZE_MAX = 8192 };

/** A declaration while it is read. */
struct draft {
    struct bzs_asking *asking;
    blitzdb_index index;
    blitzdb_field fields[BLITZDB_INDEX_FIELDS_MAX];
    blitzdb_search_note *note; /**< with room for stop words */
};

/** There are no scores, but the helpers of clients send the factor 1 unasked. */
static bool read_factor(struct bzs_asking *asking, const char *lacking) {
    struct bzs_slice text;
    double factor;
    if (!bzs_asking_text(asking, &text))
        return false;
    if (!bzs_parse_double(text, &factor))
        return bzs_asking_refuse(asking, "Expected a number");
    return factor == 1 || bzs_asking_lacks(asking, bzs_slice_of(lacking));
}

/** Takes the name of a number from 1 to `last`; 0 if none comes. */
static uint32_t accept_named(struct bzs_asking *asking, const char *(*name_of)(uint32_t), uint32_t last) {
    while (last > 0 && !bzs_asking_accept(asking, name_of(last)))
        last--;
    return last;
}

/* ---- A field ---- */

static bool read_vector_option(struct bzs_asking *asking, blitzdb_field *field) {
    uint64_t dimensions;
    if (bzs_asking_accept(asking, "type"))
        return bzs_asking_accept(asking, "float32") ||
               bzs_asking_unknown(asking, "float64 float16 bfloat16 int8 uint8");
    if (bzs_asking_accept(asking, "distance_metric")) {
        field->format = accept_named(asking, bzs_schema_metric_name, BLITZDB_METRIC_COSINE);
        return field->format != 0 || bzs_asking_refuse(asking, "Expected L2, IP or COSINE");
    }
    if (bzs_asking_accept(asking, "initial_cap block_size m ef_construction ef_runtime epsilon"))
        return bzs_asking_several(asking, 1) != NULL;
    if (!bzs_asking_accept(asking, "dim"))
        return bzs_asking_unknown(asking, "compression");
    if (!bzs_asking_number(asking, DIMENSIONS_MAX, &dimensions))
        return false;
    field->size = (uint32_t)(dimensions * sizeof(float));
    return true;
}

static bool read_vector(struct bzs_asking *asking, blitzdb_field *field, uint8_t *marks) {
    uint64_t count;
    if (bzs_asking_accept(asking, "hnsw"))
        *marks |= BZS_SCHEMA_HNSW;
    else if (!bzs_asking_accept(asking, "flat"))
        return bzs_asking_unknown(asking, "svs-vamana");
    if (!bzs_asking_number(asking, BZS_ASKING_LIST_MAX, &count))
        return false;
    for (uint64_t i = 0; i < count / 2; i++)
        if (!read_vector_option(asking, field))
            return false;
    return (count % 2 == 0 && field->size > 0 && field->format != 0) ||
           bzs_refuse(asking->call, "Missing mandatory parameter: a vector needs DIM and DISTANCE_METRIC, "
                                    "counted with their values");
}

static bool read_separator(struct bzs_asking *asking, blitzdb_field *field) {
    struct bzs_slice text;
    if (!bzs_asking_text(asking, &text))
        return false;
    if (text.size != 1)
        return bzs_asking_refuse(asking, "Expected a single character");
    field->separator = (unsigned char)text.data[0];
    return true;
}

/** A field may have the name of an option: `weight NUMERIC`. */
static bool is_at_field(const struct bzs_asking *asking) {
    const struct bzs_call *call = asking->call;
    return asking->at + 1 < call->argc &&
           bzs_slice_is_among(call->argv[asking->at + 1], "as tag numeric text geo vector");
}

static bool read_field_options(struct bzs_asking *asking, blitzdb_field *field, uint8_t *marks) {
    bool is_tag = field->kind == BLITZDB_FIELD_WORD;
    for (bool is_fine = true; is_fine;) {
        uint32_t mark = accept_named(asking, bzs_schema_mark_name, BZS_SCHEMA_NAMED_MARKS);
        if (mark != 0)
            *marks |= (uint8_t)(1U << (mark - 1));
        else if (bzs_asking_accept(asking, "noindex"))
            field->flags |= BLITZDB_FIELD_UNSORTED;
        else if (is_tag && bzs_asking_accept(asking, "casesensitive"))
            field->flags &= ~(uint32_t)BLITZDB_FIELD_IGNORE_CASE;
        else if (is_tag && !is_at_field(asking) && bzs_asking_accept(asking, "separator"))
            is_fine = read_separator(asking, field);
        else if (!is_at_field(asking) && bzs_asking_accept(asking, "weight"))
            is_fine = read_factor(asking, "Scoring by a WEIGHT other than 1");
        else if (bzs_asking_accept(asking, is_at_field(asking) ? "withsuffixtrie indexempty"
                                                               : "withsuffixtrie indexempty phonetic"))
            is_fine = bzs_asking_lacks(asking, asking->call->argv[asking->option_at]);
        else
            return true;
    }
    return false;
}

static bool read_name(struct bzs_asking *asking, const char **name_out) {
    struct bzs_slice name;
    *name_out = bzs_asking_text(asking, &name) ? bzs_asking_name(asking, name) : NULL;
    return *name_out != NULL;
}

static bool read_names_and_kind(struct draft *draft, blitzdb_field *field) {
    struct bzs_asking *asking = draft->asking;
    if (!read_name(asking, &field->source))
        return false;
    field->name = field->source;
    if (bzs_asking_accept(asking, "as") && !read_name(asking, &field->name))
        return false;
    if (bzs_asking_accept(asking, "geoshape"))
        return bzs_asking_lacks(asking, bzs_slice_of("GEOSHAPE"));
    field->kind = accept_named(asking, bzs_schema_kind_name, BLITZDB_FIELD_VECTOR);
    if (field->kind == 0)
        bzs_reply_error(asking->call->reply, "Invalid field type for field `%.128s`", field->name);
    else if (bzs_schema_field(&draft->index, bzs_slice_of(field->name)) != NULL)
        bzs_reply_error(asking->call->reply, "Duplicate field in schema - %.128s", field->name);
    else
        return true;
    return false;
}

static bool read_field(struct draft *draft) {
    struct bzs_asking *asking = draft->asking;
    if (draft->index.field_count == BLITZDB_INDEX_FIELDS_MAX) {
        bzs_reply_error(asking->call->reply, "Schema is limited to %d fields", BLITZDB_INDEX_FIELDS_MAX);
        return false;
    }
    blitzdb_field *field = &draft->fields[draft->index.field_count];
    if (!read_names_and_kind(draft, field))
        return false;
    uint8_t *marks = &draft->note->marks[draft->index.field_count++];
    if (field->kind == BLITZDB_FIELD_WORD) {
        field->separator = ',';
        field->flags = BLITZDB_FIELD_IGNORE_CASE;
    }
    return (field->kind != BLITZDB_FIELD_VECTOR || read_vector(asking, field, marks)) &&
           read_field_options(asking, field, marks);
}

/* ---- The index ---- */

static bool read_prefixes(struct draft *draft) {
    const struct bzs_slice *items;
    if (!bzs_asking_list(draft->asking, &items, &draft->index.prefix_count))
        return false;
    blitzdb_bytes *prefixes = bzs_asking_take(draft->asking, draft->index.prefix_count, sizeof(*prefixes));
    for (size_t i = 0; prefixes != NULL && i < draft->index.prefix_count; i++)
        prefixes[i] = (blitzdb_bytes){items[i].data, items[i].size};
    draft->index.prefixes = prefixes;
    return prefixes != NULL;
}

static bool read_stop_words(struct draft *draft) {
    const struct bzs_slice *words;
    size_t count;
    size_t size = 0;
    char *stop_words = (char *)(draft->note + 1);
    if (!bzs_asking_list(draft->asking, &words, &count))
        return false;
    for (size_t i = 0; i < count; i++) {
        if (size + words[i].size >= STOP_WORDS_SIZE_MAX)
            return bzs_asking_refuse(draft->asking, "They are too long");
        memcpy(stop_words + size, words[i].data, words[i].size);
        size += words[i].size;
        stop_words[size++] = ' ';
    }
    draft->note->has_stop_words = 1;
    draft->index.note.size = sizeof(*draft->note) + size;
    return true;
}

static bool read_index_option(struct draft *draft) {
    struct bzs_asking *asking = draft->asking;
    if (asking->at == asking->call->argc)
        return bzs_refuse(asking->call, "No schema found");
    if (bzs_asking_accept(asking, "on"))
        return bzs_asking_accept(asking, "hash") || bzs_asking_unknown(asking, "json");
    if (bzs_asking_accept(asking, "prefix"))
        return read_prefixes(draft);
    if (bzs_asking_accept(asking, "stopwords"))
        return read_stop_words(draft);
    if (bzs_asking_accept(asking, "score"))
        return read_factor(asking, "Scoring by a SCORE other than 1");
    if (bzs_asking_accept(asking, "language"))
        return bzs_asking_language(asking);
    return bzs_asking_accept(asking, "maxtextfields nooffsets nohl nofields nofreqs") ||
           bzs_asking_unknown(asking,
                              "filter language_field score_field payload_field temporary skipinitialscan");
}

/** Begins with a copy of a declaration. */
static bool begin(struct draft *draft, struct bzs_asking *asking, const blitzdb_index *index) {
    *draft = (struct draft){.asking = asking, .index = *index};
    if (bzs_asking_has_all_keys(asking->call))
        draft->note = bzs_asking_take(asking, index->note.size + STOP_WORDS_SIZE_MAX, 1);
    if (draft->note == NULL)
        return false;
    for (size_t i = 0; i < index->field_count; i++)
        draft->fields[i] = index->fields[i];
    draft->index.fields = draft->fields;
    draft->index.note.data = memcpy(draft->note, index->note.data, index->note.size);
    return true;
}

/** Then nothing is to be built, and programs expect FT.INFO to count their next writes at once. */
static bool is_all_empty(blitzdb *db) {
    uint64_t keys = 0;
    for (unsigned i = 0; keys == 0 && i < blitzdb_keyspace_count(db); i++)
        if (blitzdb_keyspace(db, i, &db) != BLITZDB_OK || blitzdb_count(db, &keys, NULL) != BLITZDB_OK)
            return false;
    return keys == 0;
}

/** Reads the fields, which are the last arguments, and answers. */
static void declare(struct draft *draft, uint32_t flags) {
    struct bzs_call *call = draft->asking->call;
    blitzdb_error error = {0};
    do {
        if (!read_field(draft))
            return;
    } while (draft->asking->at < call->argc);
    draft->index.flags = is_all_empty(call->db) ? flags : flags | BLITZDB_INDEX_BACKGROUND;
    blitzdb_status status = blitzdb_index_create(call->db, &draft->index, &error);
    if (status == BLITZDB_CONDITION_FAILED)
        bzs_refuse(call, "Index already exists");
    else if (bzs_asking_succeeded(call, status, &error))
        bzs_reply_simple(call->reply, "OK");
}

static void run_create(struct bzs_call *call) {
    static const char note[sizeof(blitzdb_search_note)] = BLITZDB_SEARCH_NOTE_MAGIC;
    const blitzdb_index empty = {
        .struct_size = sizeof(empty), .type = BLITZDB_TYPE_HASH, .note = {note, sizeof(note)}};
    struct bzs_asking asking = {.call = call, .at = 1};
    struct draft draft;
    bool is_fine = begin(&draft, &asking, &empty) && read_name(&asking, &draft.index.name);
    while (is_fine && !bzs_asking_accept(&asking, "schema"))
        is_fine = read_index_option(&draft);
    if (is_fine && !bzs_rights_refuse_index(call, &draft.index))
        declare(&draft, 0);
    bzs_pile_deinit(&asking.pile);
}

static void alter(struct bzs_asking *asking) {
    struct draft draft;
    if (bzs_schema_note(asking->info->index) == NULL)
        bzs_asking_lacks(asking, bzs_slice_of("Altering an index that a program has declared"));
    else if (!bzs_asking_accept(asking, "schema") || !bzs_asking_accept(asking, "add"))
        bzs_asking_unknown(asking, "skipinitialscan");
    else if (begin(&draft, asking, asking->info->index))
        declare(&draft, BLITZDB_INDEX_REPLACE);
}

static blitzdb_status alter_alone(struct bzs_call *call, const void *user) {
    (void)user;
    bzs_asking_run(call, 1, alter);
    return BLITZDB_OK;
}

/** Nobody else may alter or drop the index between the reading of its fields and its replacement. */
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
     .summary = "Adds fields to an index, which is built anew.",
     .complexity = "O(N log N) for N keys, in the background",
     .arguments = "index schema=SCHEMA add=ADD " FIELDS},
    {.name = NULL},
};
