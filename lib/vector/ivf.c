#include "vector/ivf.h"

#include <math.h>

#include "base/alloc.h"
#include "vector/metric.h"
#include "vector/simd.h"

enum { CELLS_STEP = 16 };

static size_t cells_size(uint32_t capacity) {
    return sizeof(struct bzd_ivf_cells) + capacity * sizeof(struct bzd_ivf_cell *);
}

void bzd_ivf_cells_release(struct bzd_ivf_cells *cells, const blitzdb_env *env) {
    if (cells == NULL || --cells->owners > 0)
        return;
    for (uint32_t i = 0; i < cells->capacity; i++)
        bzd_ivf_cell_release(cells->all[i], env);
    bzd_free(env, cells);
}

/**
 * Copies the array of cells if it is shared, and enlarges it by `more` entries. The cells themselves may
 * still be shared.
 */
static bool make_writable(struct bzd_ivf *ivf, uint32_t more) {
    struct bzd_ivf_cells *old = ivf->cells;
    if (old->owners == 1 && more == 0)
        return true;
    struct bzd_ivf_cells *cells = bzd_alloc_zeroed(ivf->space.env, cells_size(old->capacity + more));
    if (cells == NULL)
        return false;
    cells->owners = 1;
    cells->capacity = old->capacity + more;
    for (uint32_t i = 0; i < old->capacity; i++)
        if ((cells->all[i] = old->all[i]) != NULL)
            cells->all[i]->owners++;
    bzd_ivf_cells_release(old, ivf->space.env);
    ivf->cells = cells;
    ivf->space.bytes += more * sizeof(struct bzd_ivf_cell *);
    return true;
}

struct bzd_ivf *bzd_ivf_create(const blitzdb_env *env, const blitzdb_field *field) {
    const size_t width = bzd_point_width(field);
    const size_t size = sizeof(struct bzd_ivf) + 4 * width * sizeof(float) + 2 * (size_t)field->size;
    struct bzd_ivf *ivf = bzd_alloc(env, size);
    struct bzd_ivf_cells *cells = ivf != NULL ? bzd_alloc_zeroed(env, cells_size(CELLS_STEP)) : NULL;
    if (cells == NULL) {
        bzd_free(env, ivf);
        return NULL;
    }
    float *points = (float *)(ivf + 1);
    cells->owners = 1;
    cells->capacity = CELLS_STEP;
    *ivf = (struct bzd_ivf){.field = field,
                            .space = {env, width, size + cells_size(CELLS_STEP)},
                            .cells = cells,
                            .point = points,
                            .spare = points + width,
                            .means = {points + 2 * width, points + 3 * width},
                            .vectors = {points + 4 * width, (uint8_t *)(points + 4 * width) + field->size}};
    return ivf;
}

void bzd_ivf_destroy(struct bzd_ivf *ivf) {
    if (ivf == NULL)
        return;
    bzd_ivf_cells_release(ivf->cells, ivf->space.env);
    bzd_free(ivf->space.env, ivf);
}

static const uint8_t *as_entry(uint32_t number) {
    return (const uint8_t *)(uintptr_t)number;
}

/**
 * Rebuilds the directory, and uses the mean of all centres as the directory's own centre. That choice makes
 * the codes of the centres most accurate. Returns false if memory runs out.
 */
static bool renew_directory(struct bzd_ivf *ivf) {
    struct bzd_ivf_cell **all = ivf->cells->all;
    const size_t width = ivf->space.width;
    float *mean = memset(ivf->spare, 0, width * sizeof *mean), seen = 0;
    for (uint32_t number = 1; number < ivf->cells->capacity; number++) {
        seen += all[number] != NULL ? 1.0F : 0.0F;
        for (size_t i = 0; all[number] != NULL && i < width; i += 4)
            *(bzd_quad *)(mean + i) +=
                (*(bzd_quad *)(all[number]->centre + i) - *(bzd_quad *)(mean + i)) / seen;
    }
    bzd_ivf_cell_discard(all[0], &ivf->space);
    all[0] = bzd_ivf_cell_create(&ivf->space, mean);
    for (uint32_t number = 1; all[0] != NULL && number < ivf->cells->capacity; number++)
        if (all[number] != NULL &&
            !bzd_ivf_cell_add(&all[0], &ivf->space, as_entry(number), all[number]->centre))
            return false;
    return all[0] != NULL;
}

bool bzd_ivf_open_cell(struct bzd_ivf *ivf, const float *centre) {
    uint32_t number = 1;
    while (number < ivf->cells->capacity && ivf->cells->all[number] != NULL)
        number++;
    if (!make_writable(ivf, number == ivf->cells->capacity ? CELLS_STEP : 0))
        return false;
    struct bzd_ivf_cell **all = ivf->cells->all;
    all[number] = bzd_ivf_cell_create(&ivf->space, centre);
    if (all[number] == NULL)
        return false;
    return all[0] == NULL || all[0]->added >= all[0]->count + all[0]->count / 2
               ? renew_directory(ivf)
               : bzd_ivf_cell_add(&all[0], &ivf->space, as_entry(number), centre);
}

bool bzd_ivf_close_cell(struct bzd_ivf *ivf, uint32_t number) {
    if (!make_writable(ivf, 0) ||
        !bzd_ivf_cell_replace(&ivf->cells->all[0], &ivf->space, as_entry(number), NULL))
        return false;
    bzd_ivf_cell_discard(ivf->cells->all[number], &ivf->space);
    ivf->cells->all[number] = NULL;
    return true;
}

/** The search for the cell that receives a point. */
struct choice {
    uint32_t number;
    float distance;
};

/**
 * Computes the distance to the centre at a position of the directory, and updates `best`. If two centres are
 * equally near, it prefers the smaller cell, so that many copies of one vector are spread over several cells.
 */
static void consider(const struct bzd_ivf *ivf, uint32_t at, struct choice *best) {
    struct bzd_ivf_cell *const *all = ivf->cells->all;
    const uint32_t number = bzd_ivf_cells_listed(ivf->cells, ivf->space.width, at);
    if (ivf->training.is_draining && number == ivf->training.cell)
        return;
    const float distance = bzd_metric_of_floats(ivf->point, all[number]->centre, ivf->space.width, false);
    if (best->number == 0 || distance < best->distance ||
        (distance == best->distance && all[number]->count < all[best->number]->count))
        *best = (struct choice){number, distance};
}

static uint32_t choose_cell(const struct bzd_ivf *ivf) {
    const struct bzd_ivf_cell *directory = ivf->cells->all[0];
    const size_t width = ivf->space.width;
    struct bzd_estimator estimator = {.point = ivf->point,
                                      .width = width,
                                      .tables = (uint8_t *)ivf->spare,
                                      .simd = bzd_simd_best(),
                                      .margin = 1.5F};
    struct choice best = {0, INFINITY};
    bzd_estimator_prepare(&estimator, directory->centre,
                          bzd_metric_of_floats(ivf->point, directory->centre, width, false));
    for (uint32_t at = 0; at < directory->count; at += BZD_CODE_SLOTS) {
        float bounds[BZD_CODE_SLOTS];
        uint64_t slots =
            bzd_ivf_cell_slots(directory, at) &
            bzd_estimator_bound(&estimator, bzd_ivf_cell_block(directory, width, at), best.distance, bounds);
        if (slots == 0)
            continue;
        /* The most promising centre comes first, because it rules out most of the others. */
        unsigned first = (unsigned)__builtin_ctzll(slots);
        for (uint64_t left = slots; left != 0; left &= left - 1)
            first = bounds[__builtin_ctzll(left)] < bounds[first] ? (unsigned)__builtin_ctzll(left) : first;
        consider(ivf, at + first, &best);
        for (slots ^= (uint64_t)1 << first; slots != 0; slots &= slots - 1)
            if (bounds[__builtin_ctzll(slots)] <= best.distance)
                consider(ivf, at + (unsigned)__builtin_ctzll(slots), &best);
    }
    return best.number;
}

uint32_t bzd_ivf_add(struct bzd_ivf *ivf, const uint8_t *entry) {
    bzd_point_rotate(ivf->point, ivf->spare, ivf->space.width);
    if (!make_writable(ivf, 0) || (ivf->cells->all[0] == NULL && !bzd_ivf_open_cell(ivf, ivf->point)))
        return 0;
    ivf->recent = choose_cell(ivf);
    ivf->count++;
    return bzd_ivf_cell_add(&ivf->cells->all[ivf->recent], &ivf->space, entry, ivf->point) ? ivf->recent : 0;
}

bool bzd_ivf_replace(struct bzd_ivf *ivf, uint32_t number, const uint8_t *entry, const uint8_t *replacement) {
    ivf->recent = number;
    ivf->count -= replacement == NULL;
    return make_writable(ivf, 0) &&
           bzd_ivf_cell_replace(&ivf->cells->all[number], &ivf->space, entry, replacement);
}
