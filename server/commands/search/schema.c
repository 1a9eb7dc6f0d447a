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

const char *bzs_schema_mark_name(uint32_t number) {
    static const char *const names[BZS_SCHEMA_NAMED_MARKS] = {"SORTABLE", "UNF", "NOSTEM", "INDEXMISSING"};
    return names[number - 1];
}
