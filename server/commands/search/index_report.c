#include "commands/search/index_report.h"

#include <stdio.h>

#include "commands/search/cursor.h"

/* Redis's defaults for an HNSW graph. No graph is built, so FT.CREATE does not store the given values. */
enum { HNSW_M = 16, HNSW_EF_CONSTRUCTION = 200 };

/* The numbers of name-value pairs that the functions below add to the reply. */
enum { DEFINITION_PAIRS = 4, SIZE_PAIRS = 19, INDEXING_PAIRS = 6, OTHER_PAIRS = 5 };

static void put_text(struct bzs_reply *reply, const char *name, const char *text) {
    bzs_reply_text(reply, name);
    bzs_reply_text(reply, text);
}

static void put_integer(struct bzs_reply *reply, const char *name, uint64_t number) {
    bzs_reply_text(reply, name);
    bzs_reply_integer(reply, (int64_t)number);
}

static void put_double(struct bzs_reply *reply, const char *name, double number) {
    bzs_reply_text(reply, name);
    bzs_reply_double(reply, number);
}

static void put_map(struct bzs_reply *reply, const char *name, size_t pairs) {
    bzs_reply_text(reply, name);
    bzs_reply_map(reply, pairs);
}

/**
 * Returns the marks of a field, which are a bit mask of schema options such as NOSTEM. For an index that was
 * declared through the library, they are derived from the field's flags.
 */
static unsigned marks_of(const blitzdb_index *index, size_t field) {
    const blitzdb_search_note *note = bzs_schema_note(index);
    const uint32_t flags = index->fields[field].flags;
    return (note != NULL ? note->marks[field] : 0U) |
           ((flags & BLITZDB_FIELD_NO_STEM) != 0 ? BZS_SCHEMA_NOSTEM : 0U) |
           ((flags & BLITZDB_FIELD_APPROXIMATE) != 0 ? BZS_SCHEMA_HNSW : 0U);
}

static size_t flags_of(const blitzdb_field *field, unsigned marks, const char *flags_out[]) {
    size_t count = 0;
    if (field->kind == BLITZDB_FIELD_WORD && (field->flags & BLITZDB_FIELD_IGNORE_CASE) == 0)
        flags_out[count++] = "CASESENSITIVE";
    for (uint32_t i = 0; i < BZS_SCHEMA_NAMED_MARKS; i++)
        if ((marks >> i & 1) != 0)
            flags_out[count++] = bzs_schema_mark_name(i + 1);
    if ((field->flags & BLITZDB_FIELD_UNSORTED) != 0)
        flags_out[count++] = "NOINDEX";
    if ((marks & BZS_SCHEMA_WITHSUFFIXTRIE) != 0)
        flags_out[count++] = "WITHSUFFIXTRIE";
    if ((field->flags & BLITZDB_FIELD_INDEX_EMPTY) != 0)
        flags_out[count++] = "INDEXEMPTY";
    return count;
}

static void put_names(struct bzs_reply *reply, const blitzdb_field *field) {
    put_text(reply, "identifier", field->source != NULL ? field->source : field->name);
    put_text(reply, "attribute", field->name);
}

static void put_properties(struct bzs_reply *reply, const blitzdb_field *field, unsigned marks,
                           double weight) {
    put_names(reply, field);
    put_text(reply, "type", bzs_schema_kind_name(field->kind));
    if (field->kind == BLITZDB_FIELD_WORD) {
        put_text(reply, "SEPARATOR", (const char[]){(char)field->separator, '\0'});
    } else if (field->kind == BLITZDB_FIELD_TEXT) {
        put_double(reply, "WEIGHT", weight);
    } else if (field->kind == BLITZDB_FIELD_VECTOR) {
        put_text(reply, "algorithm", (marks & BZS_SCHEMA_HNSW) != 0 ? "HNSW" : "FLAT");
        put_text(reply, "data_type", bzs_schema_vector_type(field)->name);
        put_integer(reply, "dim", field->size / bzs_schema_vector_type(field)->size);
        put_text(reply, "distance_metric", bzs_schema_metric_name(field->format));
    }
    if ((marks & BZS_SCHEMA_HNSW) != 0) {
        put_integer(reply, "M", HNSW_M);
        put_integer(reply, "ef_construction", HNSW_EF_CONSTRUCTION);
    }
}

static void put_field(struct bzs_reply *reply, const blitzdb_field *field, unsigned marks, double weight) {
    static const size_t own_pairs[] = {
        [BLITZDB_FIELD_WORD] = 1, [BLITZDB_FIELD_TEXT] = 1, [BLITZDB_FIELD_VECTOR] = 4};
    const char *flags[BZS_SCHEMA_NAMED_MARKS + 4];
    size_t flag_count = flags_of(field, marks, flags);
    size_t pairs = 3 + own_pairs[field->kind] + ((marks & BZS_SCHEMA_HNSW) != 0 ? 2 : 0);
    if (reply->protocol == 3)
        bzs_reply_map(reply, pairs + 1);
    else
        bzs_reply_array(reply, 2 * pairs + flag_count);
    put_properties(reply, field, marks, weight);
    if (reply->protocol == 3) {
        bzs_reply_text(reply, "flags");
        bzs_reply_array(reply, flag_count);
    }
    for (size_t i = 0; i < flag_count; i++)
        bzs_reply_text(reply, flags[i]);
}

static void put_definition(struct bzs_reply *reply, const blitzdb_index *index) {
    static const char *const types[] = {
        [BLITZDB_TYPE_STRING] = "STRING", [BLITZDB_TYPE_HASH] = "HASH", [BLITZDB_TYPE_JSON] = "JSON"};
    /* Redis leaves out the default language. */
    const bool has_language = index->language != NULL && strcmp(index->language, "english") != 0;
    put_map(reply, "index_definition", 3 + (size_t)(index->filter != NULL) + (size_t)has_language);
    put_text(reply, "key_type", types[index->type]);
    bzs_reply_text(reply, "prefixes");
    bzs_reply_array(reply, index->prefix_count > 0 ? index->prefix_count : 1);
    if (index->prefix_count == 0)
        bzs_reply_text(reply, "");
    for (size_t i = 0; i < index->prefix_count; i++)
        bzs_reply_bulk(reply, index->prefixes[i].data, index->prefixes[i].size);
    if (index->filter != NULL)
        put_text(reply, "filter", index->filter);
    if (has_language)
        put_text(reply, "default_language", index->language);
    put_double(reply, "default_score", 1);
}

static void put_stop_words(struct bzs_reply *reply, const blitzdb_index *index) {
    struct bzs_slice words;
    words.data = blitzdb_search_stop_words(index, &words.size);
    struct bzs_slice word;
    size_t count = 0;
    for (struct bzs_slice rest = words; bzs_slice_next_word(&rest, &word);)
        count++;
    bzs_reply_text(reply, "stopwords_list");
    bzs_reply_array(reply, count);
    while (bzs_slice_next_word(&words, &word))
        bzs_reply_bulk(reply, word.data, word.size);
}

static double ratio(uint64_t dividend, uint64_t divisor) {
    return divisor > 0 ? (double)dividend / (double)divisor : 0;
}

/**
 * Writes the size statistics. The library reports one figure for all the memory of an index.
 */
static void put_sizes(struct bzs_reply *reply, const blitzdb_index_info *info) {
    double memory_mb = ratio(info->memory_bytes, 1 << 20);
    put_integer(reply, "num_docs", info->keys);
    put_integer(reply, "max_doc_id", info->keys);
    put_integer(reply, "num_terms", 0);
    put_integer(reply, "num_records", info->entries);
    put_double(reply, "inverted_sz_mb", memory_mb);
    put_double(reply, "vector_index_sz_mb", 0);
    put_integer(reply, "total_inverted_index_blocks", 0);
    put_double(reply, "offset_vectors_sz_mb", 0);
    put_double(reply, "doc_table_size_mb", 0);
    put_double(reply, "sortable_values_size_mb", 0);
    put_double(reply, "key_table_size_mb", 0);
    put_double(reply, "tag_overhead_sz_mb", 0);
    put_double(reply, "text_overhead_sz_mb", 0);
    put_double(reply, "total_index_memory_sz_mb", memory_mb);
    put_double(reply, "geoshapes_sz_mb", 0);
    put_double(reply, "records_per_doc_avg", ratio(info->entries, info->keys));
    put_double(reply, "bytes_per_record_avg", ratio(info->memory_bytes, info->entries));
    put_double(reply, "offsets_per_term_avg", 0);
    put_double(reply, "offset_bits_per_record_avg", 0);
}

static uint64_t count_failures(const blitzdb_index_info *info, size_t first, size_t end) {
    uint64_t count = 0;
    for (size_t i = first; i < end; i++)
        count += info->failures[i];
    return count;
}

static void put_indexing(struct bzs_reply *reply, const blitzdb_index_info *info) {
    put_integer(reply, "hash_indexing_failures", count_failures(info, 0, info->index->field_count));
    put_double(reply, "total_indexing_time", 0);
    put_integer(reply, "indexing", info->percent < 100);
    put_double(reply, "percent_indexed", info->percent / 100.0);
    put_integer(reply, "number_of_uses", 0);
    put_integer(reply, "cleaning", 0);
}

/**
 * Adds placeholder `gc_stats` to the reply. A write removes its old entries from the index at once, so there
 * is no garbage collector.
 */
static void put_gc_stats(struct bzs_reply *reply) {
    static const char *const names[] = {
        "bytes_collected",       "total_ms_run",     "total_cycles",
        "average_cycle_time_ms", "last_run_time_ms", "gc_numeric_trees_missed",
        "gc_blocks_denied",
    };
    put_map(reply, "gc_stats", sizeof(names) / sizeof(names[0]));
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        put_double(reply, names[i], 0);
}

static void put_cursor_stats(struct bzs_reply *reply, struct bzs_cursor_counts counts) {
    put_map(reply, "cursor_stats", 4);
    put_integer(reply, "global_idle", counts.idle);
    put_integer(reply, "global_total", counts.all);
    put_integer(reply, "index_capacity", BZS_CURSORS_OF_OWNER_MAX);
    put_integer(reply, "index_total", counts.of_owner);
}

static void put_dialect_stats(struct bzs_reply *reply) {
    static const char *const names[] = {"dialect_1", "dialect_2", "dialect_3", "dialect_4"};
    put_map(reply, "dialect_stats", sizeof(names) / sizeof(names[0]));
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        put_integer(reply, names[i], 0);
}

/**
 * Reports the malformed values of the fields from `first` up to, but not including, `end`. The error text
 * says how to find their keys.
 */
static void put_errors(struct bzs_reply *reply, const blitzdb_index_info *info, size_t first, size_t end) {
    char error[256] = "N/A";
    for (size_t i = first; i < end; i++)
        if (info->failures[i] > 0)
            (void)snprintf(error, sizeof error,
                           "a value has the wrong type or size; to find keys without a valid one, query "
                           "ismissing(@%.128s)",
                           info->index->fields[i].name);
    put_map(reply, "Index Errors", 3);
    put_integer(reply, "indexing failures", count_failures(info, first, end));
    put_text(reply, "last indexing error", error);
    put_text(reply, "last indexing error key", "N/A");
}

static void put_field_statistics(struct bzs_reply *reply, const blitzdb_index_info *info) {
    const blitzdb_index *index = info->index;
    bzs_reply_text(reply, "field statistics");
    bzs_reply_array(reply, index->field_count);
    for (size_t i = 0; i < index->field_count; i++) {
        bzs_reply_map(reply, 3);
        put_names(reply, &index->fields[i]);
        put_errors(reply, info, i, i + 1);
    }
}

void bzs_index_report(struct bzs_query_context *context) {
    const blitzdb_index *index = context->info->index;
    const blitzdb_search_note *note = bzs_schema_note(index);
    struct bzs_reply *reply = context->call->reply;
    bool has_stop_words = note != NULL && note->has_stop_words;
    bzs_reply_map(reply,
                  DEFINITION_PAIRS + SIZE_PAIRS + INDEXING_PAIRS + OTHER_PAIRS + (size_t)has_stop_words);
    put_text(reply, "index_name", index->name);
    bzs_reply_text(reply, "index_options");
    bzs_reply_array(reply, 0);
    put_definition(reply, index);
    bzs_reply_text(reply, "attributes");
    bzs_reply_array(reply, index->field_count);
    for (size_t i = 0; i < index->field_count; i++)
        put_field(reply, &index->fields[i], marks_of(index, i),
                  index->weights != NULL ? index->weights[i] : 1);
    put_sizes(reply, context->info);
    put_indexing(reply, context->info);
    put_gc_stats(reply);
    put_cursor_stats(reply, bzs_cursor_count(context));
    if (has_stop_words)
        put_stop_words(reply, index);
    put_dialect_stats(reply);
    put_errors(reply, context->info, 0, index->field_count);
    put_field_statistics(reply, context->info);
}
