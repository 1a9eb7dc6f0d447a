/**
 * @file
 * @brief Describes an index of the library (::blitzdb_index) as the schema that the FT commands use.
 *
 * FT.CREATE has options that the library does not need. They are stored with the index, as a
 * ::blitzdb_search_note.
 */
#ifndef BLITZDB_SERVER_SCHEMA_H
#define BLITZDB_SERVER_SCHEMA_H

#include <blitzdb/search.h>

#include "base/slice.h"

/**
 * The marks of a field, which are a bit mask of the options that FT.CREATE received for it. FT.INFO reports
 * these options even if they have no effect.
 */
enum bzs_schema_marks {
    BZS_SCHEMA_SORTABLE = 1,
    BZS_SCHEMA_UNF = 2,
    BZS_SCHEMA_NOSTEM = 4,
    BZS_SCHEMA_INDEXMISSING = 8,
    BZS_SCHEMA_WITHSUFFIXTRIE = 16,
    /**
     * This mark is set only on the first field, and applies to the whole index. It means that new fields get
     * stemming and approximate vector search by default. Indexes that version 0.1.1 created do not have it.
     */
    BZS_SCHEMA_HAS_DEFAULTS = 64,
    BZS_SCHEMA_HNSW = 128,
};

/** The number of marks, counted from the lowest bit, that bzs_schema_mark_name() has a keyword for. */
enum { BZS_SCHEMA_NAMED_MARKS = 4 };

static inline struct bzs_slice bzs_slice_of_bytes(blitzdb_bytes bytes) {
    return (struct bzs_slice){bytes.size > 0 ? bytes.data : "", bytes.size};
}

/**
 * Returns the note of an index, or NULL if a program declared the index through the library and not with
 * FT.CREATE.
 */
const blitzdb_search_note *bzs_schema_note(const blitzdb_index *index);

/** Returns the field with this name, or NULL. */
const blitzdb_field *bzs_schema_field(const blitzdb_index *index, struct bzs_slice name);

/** Returns the name of a ::blitzdb_field_kind, such as "TAG". */
const char *bzs_schema_kind_name(uint32_t kind);

/** Returns the name of a ::blitzdb_metric, such as "L2". */
const char *bzs_schema_metric_name(uint32_t metric);

/** A type of the components of a vector. */
struct bzs_vector_type {
    const char *name;
    uint32_t flag; /**< the bit of ::blitzdb_field_flags that selects this type, or 0 for FLOAT32 */
    uint32_t size;
};

/** Returns the type with this name, or NULL. */
const struct bzs_vector_type *bzs_schema_vector_type_named(struct bzs_slice name);

/** Returns the type of a vector field. */
const struct bzs_vector_type *bzs_schema_vector_type(const blitzdb_field *field);

/**
 * Returns the keyword, such as "SORTABLE", of the mark in bit `number - 1`. `number` ranges from 1 to
 * ::BZS_SCHEMA_NAMED_MARKS.
 */
const char *bzs_schema_mark_name(uint32_t number);

#endif
