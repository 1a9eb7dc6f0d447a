#include "vector/training.h"

#include <string.h>

#include "base/sphere.h"
#include "vector/simd.h"

enum { POINTS_PER_STEP = 12 };

/** Returns the size above which a cell is split. It grows with the square root of the number of points, which
 * balances the search for the centres against the scan of the cells. */
static uint32_t size_limit(const struct bzd_ivf *ivf) {
    return (uint32_t)(128 + 1.5 * bzd_sqrt((double)ivf->count));
}

static bool is_sparse(const struct bzd_ivf *ivf, const struct bzd_ivf_cell *cell) {
    return cell->count < size_limit(ivf) / 16 && ivf->cells->all[0]->count > 1;
}

static bool is_due(const struct bzd_ivf *ivf, uint32_t number) {
    const struct bzd_ivf_cell *cell = number != 0 ? ivf->cells->all[number] : NULL;
    const uint32_t limit = size_limit(ivf);
    return cell != NULL && (cell->count > limit || cell->added > 2 * cell->count + limit / 4 ||
                            (is_sparse(ivf, cell) && (cell->added > cell->count || cell->count == 0)));
}

/**
 * Starts to replace a cell if one needs it. It checks the cell that was changed last, and the next cell in
 * round-robin order.
 */
static bool begin(struct bzd_ivf *ivf) {
    const uint32_t turn = (ivf->training.turn + 1) % ivf->cells->capacity;
    const uint32_t number = is_due(ivf, ivf->recent) ? ivf->recent : is_due(ivf, turn) ? turn : 0;
    ivf->training = (struct bzd_training){.cell = number, .turn = turn};
    return number != 0;
}

static bool load_point(struct bzd_ivf *ivf, struct bzd_training_host *host, const uint8_t *entry) {
    const void *vector = host->read(host, entry);
    return vector != NULL && bzd_point_load(ivf->field, vector, ivf->point);
}

/** Moves `mean` towards `point` by a share of their difference. */
static void update_mean(float *mean, const float *point, size_t width, float share) {
    for (size_t i = 0; i < width; i += 4)
        *(bzd_quad *)(mean + i) += (*(const bzd_quad *)(point + i) - *(bzd_quad *)(mean + i)) * share;
}

/** Adds a point to one of the two running means. Unlike in k-means, the plane between the two sides passes
 * through the mean of all points, which keeps the sides about equally large. */
static void add_to_means(struct bzd_ivf *ivf) {
    uint32_t *seen = ivf->training.seen;
    const size_t width = ivf->space.width;
    if (seen[1] == 0) {
        const bool side = seen[0] != 0;
        memcpy(ivf->means[side], ivf->point, width * sizeof *ivf->point);
        seen[side]++;
        return;
    }
    const float share = (float)seen[1] / (float)(seen[0] + seen[1]);
    bzd_quad products = {0};
    for (size_t i = 0; i < width; i += 4) {
        const bzd_quad first = *(bzd_quad *)(ivf->means[0] + i),
                       axis = *(bzd_quad *)(ivf->means[1] + i) - first;
        products += (*(bzd_quad *)(ivf->point + i) - first - axis * share) * axis;
    }
    const bool side = bzd_quad_sum(products) > 0;
    seen[side]++;
    update_mean(ivf->means[side], ivf->point, width, 1 / (float)seen[side]);
}

/** Opens the cells that take the place of the old one. */
static bool open_cells(struct bzd_ivf *ivf, const struct bzd_ivf_cell *old) {
    const uint32_t *seen = ivf->training.seen;
    unsigned count = is_sparse(ivf, old) ? 0 : old->count > size_limit(ivf) / 4 * 3 ? 2 : 1;
    if (seen[1] == 0 && count > 0) {
        /* The only cell has fewer than two points, so the new cell keeps its centre. */
        ivf->training.is_draining = true;
        return bzd_ivf_open_cell(ivf, old->centre);
    }
    if (count == 1)
        update_mean(ivf->means[0], ivf->means[1], ivf->space.width,
                    (float)seen[1] / (float)(seen[0] + seen[1]));
    ivf->training.is_draining = true;
    while (count-- > 0) {
        bzd_point_rotate(ivf->means[count], ivf->spare, ivf->space.width);
        if (!bzd_ivf_open_cell(ivf, ivf->means[count]))
            return false;
    }
    return true;
}

static bool move_point(struct bzd_ivf *ivf, struct bzd_training_host *host, const uint8_t *entry) {
    const uint32_t from = ivf->training.cell;
    if (!bzd_ivf_replace(ivf, from, entry, NULL) || !load_point(ivf, host, entry))
        return false;
    const uint32_t to = bzd_ivf_add(ivf, entry);
    return to != 0 && host->move(host, entry, from, to);
}

/** Handles one point of the cell that is being replaced, or goes on to the next phase. */
static bool advance(struct bzd_ivf *ivf, struct bzd_training_host *host) {
    struct bzd_training *training = &ivf->training;
    const uint32_t number = training->cell;
    const struct bzd_ivf_cell *cell = ivf->cells->all[number];
    if (training->is_draining && cell->count > 0)
        return move_point(ivf, host, bzd_ivf_cell_entry(cell, ivf->space.width, cell->count - 1));
    if (training->is_draining) {
        *training = (struct bzd_training){.turn = training->turn};
        return bzd_ivf_close_cell(ivf, number);
    }
    if (training->position >= cell->count)
        return open_cells(ivf, cell);
    if (!load_point(ivf, host, bzd_ivf_cell_entry(cell, ivf->space.width, training->position++)))
        return false;
    add_to_means(ivf);
    return true;
}

bool bzd_training_step(struct bzd_ivf *ivf, struct bzd_training_host *host) {
    for (unsigned i = 0; i < POINTS_PER_STEP && (ivf->training.cell != 0 || begin(ivf)); i++)
        if (!advance(ivf, host))
            return false;
    return true;
}
