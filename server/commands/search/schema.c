#include "commands/search/schema.h"

const blitzdb_search_note *bzs_schema_note(const blitzdb_index *index) {
    const blitzdb_search_note *note = index->note.data;
    bool is_ours = index->note.size >= sizeof(*note) &&
                   memcmp(note, BLITZDB_SEARCH_NOTE_MAGIC, sizeof(note->magic)) == 0;
    return is_ours ? note : NULL;
}

const blitzdb_field *bzs_schema_field(const blitzdb_index *index, struct bzs_slice name) {
    for (size_t i = 0; i < index->field_count; i++)
        if (bzs_slice_equals(name, bzs_slice_of(index->fields[i].name)))
            return &index->fields[i];
    return NULL;
}

const char *bzs_schema_kind_name(uint32_t kind) {
    static const char *const names[] = {"TAG", "NUMERIC", "TEXT", "GEO", "VECTOR"};
    return names[kind - BLITZDB_FIELD_WORD];
}

const char *bzs_schema_metric_name(uint32_t metric) {
    static const char *const names[] = {"L2", "IP", "COSINE"};
    return names[metric - BLITZDB_METRIC_L2];
}

static const struct bzs_vector_type vector_types[] = {{"FLOAT16", BLITZDB_FIELD_FLOAT16, 2},
                                                      {"BFLOAT16", BLITZDB_FIELD_BFLOAT16, 2},
                                                      {"FLOAT64", BLITZDB_FIELD_FLOAT64, 8},
                                                      {"FLOAT32", 0, 4}};

const struct bzs_vector_type *bzs_schema_vector_type_named(struct bzs_slice name) {
    for (size_t i = 0; i < sizeof(vector_types) / sizeof(vector_types[0]); i++)
        if (bzs_slice_is_among(name, vector_types[i].name))
            return &vector_types[i];
    return NULL;
}

const struct bzs_vector_type *bzs_schema_vector_type(const blitzdb_field *field) {
    const struct bzs_vector_type *type = vector_types;
    while ((field->flags & type->flag) != type->flag)
        type++;
    return type;
}

const char *bzs_schema_mark_name(uint32_t number) {
    static const char *const names[BZS_SCHEMA_NAMED_MARKS] = {"SORTABLE", "UNF", "NOSTEM", "INDEXMISSING"};
    return names[number - 1];
}
