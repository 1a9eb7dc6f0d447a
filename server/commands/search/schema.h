/**
 * @file
 * @brief The declaration of an index as the wire sees it.
 *
 * The options of FT.CREATE that are no part of a declaration are stored in its note, a ::blitzdb_search_note.
 */
#ifndef BLITZDB_SERVER_SCHEMA_H
#define BLITZDB_SERVER_SCHEMA_H

#include <blitzdb/search.h>

#include "base/slice.h"

/** What FT.INFO tells about a field, and nothing else depends on. */
enum bzs_schema_marks {
    BZS_SCHEMA_SORTABLE = 1,
    BZS_SCHEMA_UNF = 2,
    BZS_SCHEMA_NOSTEM = 4,
    BZS_SCHEMA_INDEXMISSING = 8,
    BZS_SCHEMA_HNSW = 128,
};

/** So many of the lowest marks are options of a field. */
enum { BZS_SCHEMA_NAMED_MARKS = 4 };

static inline struct bzs_slice bzs_slice_of_bytes(blitzdb_bytes bytes) {
    return (struct bzs_slice){bytes.size > 0 ? bytes.data : "", bytes.size};
}

/** NULL: a program has declared the index. */
const blitzdb_search_note *bzs_schema_note(const blitzdb_index *index);

/** NULL: none has this name. */
const blitzdb_field *bzs_schema_field(const blitzdb_index *index, struct bzs_slice name);

/** "TAG" and so on, for a ::blitzdb_field_kind. */
const char *bzs_schema_kind_name(uint32_t kind);

/** "L2" and so on, for a ::blitzdb_metric. */
const char *bzs_schema_metric_name(uint32_t metric);

/** "SORTABLE" and so on, from 1 to ::BZS_SCHEMA_NAMED_MARKS. */
const char *bzs_schema_mark_name(uint32_t number);

#endif
