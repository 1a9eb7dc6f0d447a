#include "index/vectors.h"

enum { CHANGES_PER_VECTOR = 8 };

static bool change_tree(const struct bzd_vectors *vectors, const uint8_t *entry, uint32_t cell, bool adds) {
    const struct bzd_pair pair = {cell != 0 ? (uintptr_t)entry : 0,
                                  cell != 0 ? (const uint8_t *)(uintptr_t)cell : entry};
    return bzd_pairs_change(vectors->tree, vectors->memory, &(struct bzd_pair_path){.pair = pair}, adds);
}

/** Returns the number of the cell that has the entry, or 0. */
static uint32_t find_cell(const struct bzd_vectors *vectors, const uint8_t *entry) {
    const struct bzd_pair_run run = bzd_pairs_seek(*vectors->tree, (uintptr_t)entry);
    return run.count > 0 && run.pairs->code == (uintptr_t)entry ? (uint32_t)(uintptr_t)run.pairs->entry : 0;
}

static const void *read_vector(const struct bzd_vectors *vectors, const uint8_t *entry, unsigned room) {
    return entry != NULL ? bzd_field_vector(vectors->field, entry, 0, (*vectors->ivf)->vectors[room]) : NULL;
}

static const void *read_for_training(struct bzd_training_host *host, const uint8_t *entry) {
    const struct bzd_vectors *vectors = (struct bzd_vectors *)host;
    *vectors->changes += CHANGES_PER_VECTOR / 2;
    return read_vector(vectors, entry, 0);
}

static bool record_move(struct bzd_training_host *host, const uint8_t *entry, uint32_t from, uint32_t to) {
    const struct bzd_vectors *vectors = (struct bzd_vectors *)host;
    return change_tree(vectors, entry, from, false) && change_tree(vectors, entry, to, true);
}

/**
 * Replaces `entry` in its cell by `heir`, which has the same vector. If `heir` is NULL, it removes `entry`.
 */
static bool replace_entry(const struct bzd_vectors *vectors, const uint8_t *entry, uint32_t cell,
                          const uint8_t *heir) {
    return (cell == 0 || bzd_ivf_replace(*vectors->ivf, cell, entry, heir)) &&
           change_tree(vectors, entry, cell, false) &&
           (heir == NULL || change_tree(vectors, heir, cell, true));
}

static bool add_entry(const struct bzd_vectors *vectors, const void *vector, const uint8_t *entry) {
    struct bzd_ivf *ivf = *vectors->ivf;
    *vectors->changes += CHANGES_PER_VECTOR;
    if (!bzd_point_load(ivf->field, vector, ivf->point))
        return change_tree(vectors, entry, 0, true);
    const uint32_t cell = bzd_ivf_add(ivf, entry);
    return cell != 0 && change_tree(vectors, entry, cell, true);
}

static bool update(struct bzd_vectors *vectors, const uint8_t *before, const uint8_t *after,
                   const uint8_t *address) {
    /* Comparing two documents is cheaper than converting their arrays. */
    if (vectors->field->json != NULL && before == address) {
        const struct bzd_json_difference difference = bzd_field_compare(vectors->field, before, after);
        if (!difference.removes && !difference.adds)
            return true;
    }
    const void *was = read_vector(vectors, before, 0), *is = read_vector(vectors, after, 1);
    if (was == NULL && is == NULL)
        return true;
    if (was != NULL && is != NULL && (was == is || memcmp(was, is, vectors->field->is.size) == 0)) {
        if (before == address)
            return true;
        const uint32_t cell = find_cell(vectors, before);
        if (cell != 0)
            return replace_entry(vectors, before, cell, address);
    }
    /* The training comes first, because it may read any entry, and the new bytes are not at `address` yet. */
    if (!bzd_training_step(*vectors->ivf, &vectors->host) ||
        (was != NULL && !replace_entry(vectors, before, find_cell(vectors, before), NULL)))
        return false;
    return is == NULL || find_cell(vectors, address) != 0 || add_entry(vectors, is, address);
}

bool bzd_vectors_update(struct bzd_vectors *vectors, const uint8_t *before, const uint8_t *after,
                        const uint8_t *address) {
    struct bzd_ivf *ivf = *vectors->ivf;
    const uint64_t bytes = ivf != NULL ? ivf->space.bytes : 0;
    if (ivf == NULL &&
        (ivf = *vectors->ivf = bzd_ivf_create(vectors->memory->env, &vectors->field->is)) == NULL)
        return false;
    vectors->host = (struct bzd_training_host){read_for_training, record_move};
    const bool is_done = update(vectors, before, after, address);
    vectors->memory->bytes += (ivf->count > 0 ? ivf->space.bytes : 0) - bytes;
    if (ivf->count == 0) {
        bzd_ivf_destroy(ivf);
        *vectors->ivf = NULL;
    }
    return is_done;
}
