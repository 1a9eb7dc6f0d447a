/**
 * @file
 * @brief Keeps the inverted file (vector/ivf.h) of an approximate vector field in step with the entries.
 *
 * The field's tree maps each entry to its cell. Its pairs have the address of an entry as their code, and the
 * number of a cell in place of the entry. An entry with an irregular vector (vector/rotation.h) is in no
 * cell. It has an ordinary pair with the code 0, and every search computes its distance.
 */
#ifndef BZD_VECTORS_H
#define BZD_VECTORS_H

#include "index/field.h"
#include "vector/training.h"

static inline bool bzd_field_is_approximate(const struct bzd_field *field) {
    return (field->is.flags & BLITZDB_FIELD_APPROXIMATE) != 0;
}

/** The parts of an index that belong to one approximate field. The caller sets all members but `host`. */
struct bzd_vectors {
    struct bzd_training_host host;
    const struct bzd_field *field;
    struct bzd_ivf **ivf; /**< points to NULL while the field has no vectors */
    struct bzd_pairs **tree;
    struct bzd_pair_memory *memory;
    uint64_t *changes; /**< receives the work done, as an equivalent number of changed pairs */
};

/** Implements bzd_index_update() for the field. If it returns false, memory has run out, and the index must
 * be emptied. */
bool bzd_vectors_update(struct bzd_vectors *vectors, const uint8_t *before, const uint8_t *after,
                        const uint8_t *address);

#endif
