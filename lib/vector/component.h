/**
 * @file
 * @brief The number types of which a vector can consist. A vector is an unaligned array of one of them, in
 * the machine's byte order.
 */
#ifndef BZD_COMPONENT_H
#define BZD_COMPONENT_H

#include <blitzdb/index.h>

/** Each value is the field flag that declares that component type. */
enum bzd_component {
    BZD_FLOAT32 = 0,
    BZD_FLOAT16 = BLITZDB_FIELD_FLOAT16,
    BZD_BFLOAT16 = BLITZDB_FIELD_BFLOAT16,
    BZD_FLOAT64 = BLITZDB_FIELD_FLOAT64,
};

static inline enum bzd_component bzd_component_of(const blitzdb_field *field) {
    return (enum bzd_component)(field->flags & (BZD_FLOAT16 | BZD_BFLOAT16 | BZD_FLOAT64));
}

static inline size_t bzd_component_size(enum bzd_component type) {
    return type == BZD_FLOAT32 ? 4 : type == BZD_FLOAT64 ? 8 : 2;
}

/** Returns the number of components of a vector field. */
static inline size_t bzd_component_count(const blitzdb_field *field) {
    return field->size / bzd_component_size(bzd_component_of(field));
}

double bzd_component_load(enum bzd_component type, const void *vector, size_t index);
/** Stores the nearest value of the type. A number that is too large for the type becomes infinite. */
void bzd_component_store(enum bzd_component type, void *vector, size_t index, double number);

#endif
