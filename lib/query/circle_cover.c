#include "query/circle_cover.h"

#include "query/distance.h"

/** The cells of the grid that a circle reaches along one axis. */
struct cell_range {
    uint64_t first, last;
};

/**
 * Returns how many squares of 2^bits cells a range touches. If the range wraps around the earth, no square is
 * counted twice.
 */
static uint64_t count_squares(struct cell_range range, unsigned bits) {
    const uint64_t count = (range.last >> bits) - (range.first >> bits) + 1, all = UINT64_C(1) << (32 - bits);
    return count < all ? count : all;
}

uint64_t bzd_circle_cover_init(struct bzd_circle_cover *cover, const struct bzd_pairs *tree,
                               const double center[2], double radius_m) {
    struct cell_range axes[2];
    double reach[2];
    bzd_distance_reach(center, radius_m, reach);
    for (unsigned i = 0; i < 2; i++)
        axes[i] = (struct cell_range){bzd_cell_of_degrees(center[i] - reach[i]),
                                      bzd_cell_of_degrees(center[i] + reach[i])};
    unsigned bits = 1;
    while (count_squares(axes[0], bits) * count_squares(axes[1], bits) > BZD_COVER_SQUARES_MAX)
        bits++;
    const uint64_t columns = count_squares(axes[0], bits), squares = columns * count_squares(axes[1], bits);
    uint64_t total = 0;
    for (uint64_t i = 0; i < squares; i++) {
        const uint64_t low = bzd_code_of_cell(((axes[0].first >> bits) + i % columns) << bits,
                                              ((axes[1].first >> bits) + i / columns) << bits);
        const uint64_t end = low + (UINT64_C(1) << 2 * bits); /* This wraps to 0 for the last square. */
        cover->ranges[i].rank = bzd_pairs_rank(tree, low);
        cover->ranges[i].count =
            (end != 0 ? bzd_pairs_rank(tree, end) : bzd_pairs_count(tree)) - cover->ranges[i].rank;
        total += cover->ranges[i].count;
    }
    return total;
}
