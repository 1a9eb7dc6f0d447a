#include "vector/rotation.h"

#include <string.h>

#include "base/sphere.h"
#include "vector/metric.h"
#include "vector/simd.h"

typedef uint32_t __attribute__((vector_size(16))) random_bits;

bool bzd_point_load(const blitzdb_field *field, const void *vector, float *point_out) {
    const size_t width = bzd_point_width(field);
    struct bzd_origin origin;
    if (!bzd_origin_init(&origin, field, vector) || origin.square > 1e28 ||
        (origin.square < 1e-24 && origin.square != 0))
        return false;
    if (origin.type == BZD_FLOAT32)
        memcpy(point_out, vector, field->size);
    else
        for (size_t i = 0; i < origin.count; i++)
            point_out[i] = (float)bzd_component_load(origin.type, vector, i);
    memset(point_out + origin.count, 0, (width - origin.count) * sizeof *point_out);
    if (field->format == BLITZDB_METRIC_COSINE && origin.square != 0) {
        const float scale = (float)(1 / bzd_sqrt(origin.square));
        for (size_t i = 0; i < width; i += 4)
            *(bzd_quad *)(point_out + i) *= scale;
    }
    return true;
}

/** Does one stage of a Walsh-Hadamard transform with random signs. The stage interleaves its results, so that
 * the next stage pairs other dimensions, and any even width works (M. Pease, 1968). */
static void mix(const float *from, float *to, size_t width, float scale, random_bits *state) {
    const size_t half = width / 2;
    random_bits seed = *state, signs = seed;
    for (size_t i = 0; i < half; i += 4, signs <<= 2) {
        if (i % 64 == 0) {
            seed ^= seed << 13;
            seed ^= seed >> 17;
            signs = seed ^= seed << 5;
        }
        const random_bits first = (random_bits)(*(const bzd_quad *)(from + i) * scale);
        const random_bits second = (random_bits)(*(const bzd_quad *)(from + half + i) * scale);
        const bzd_quad a = (bzd_quad)(first ^ (signs & 0x80000000));
        const bzd_quad b = (bzd_quad)(second ^ (signs << 1 & 0x80000000));
        const bzd_quad sum = a + b, difference = a - b;
        *(bzd_quad *)(to + 2 * i) = (bzd_quad){sum[0], difference[0], sum[1], difference[1]};
        *(bzd_quad *)(to + 2 * i + 4) = (bzd_quad){sum[2], difference[2], sum[3], difference[3]};
    }
    *state = seed;
}

void bzd_point_rotate(float *point, float *spare, size_t width) {
    random_bits state = {0x9E3779B9, 0x85EBCA6B, 0xC2B2AE35, 0x27D4EB2F};
    /* The stages continue until each input dimension has contributed to every output dimension a few
     * times. */
    for (size_t reached = 1; reached < 4 * width; reached *= 4) {
        mix(point, spare, width, 1, &state);
        mix(spare, point, width, 0.5F, &state);
    }
}
