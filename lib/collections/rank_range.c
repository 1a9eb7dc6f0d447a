#include "collections/rank_range.h"

#include <math.h>

#include "base/struct_size.h"

blitzdb_status bzd_range_read(const blitzdb_range *given, blitzdb_range *range_out) {
    *range_out = (blitzdb_range)BLITZDB_RANGE_INIT;
    if (given == NULL)
        return BLITZDB_OK;
    if (!bzd_struct_copy(range_out, given, sizeof *range_out))
        return BLITZDB_INVALID;
    bool is_valid = range_out->kind <= BLITZDB_RANGE_BYTES &&
                    range_out->flags < 2 * BLITZDB_RANGE_WITHOUT_MAX && !isnan(range_out->min_score) &&
                    !isnan(range_out->max_score) && range_out->min_size <= BLITZDB_SIZE_MAX &&
                    range_out->max_size <= BLITZDB_SIZE_MAX;
    return is_valid ? BLITZDB_OK : BLITZDB_INVALID;
}

uint64_t bzd_rank_of_index(int64_t index, bool is_behind, uint64_t length) {
    if (index < 0)
        index += (int64_t)length;
    if (index < 0)
        return 0;
    return (uint64_t)index < length ? (uint64_t)index + is_behind : length;
}

blitzdb_status bzd_rank_range_find(const struct bzd_value *value, const blitzdb_range *range, int64_t now_ms,
                                   struct bzd_rank_range *ranks_out) {
    bool backwards = (range->flags & BLITZDB_RANGE_REVERSE) != 0;
    uint64_t expired = now_ms != 0 ? bzd_tree_count_expired(value->trees, now_ms) : 0;
    uint64_t length = bzd_value_count(value) - expired;
    uint64_t begin = 0, end = length;
    if (range->kind == BLITZDB_RANGE_RANK) {
        if (value->trees->shape->is_hashed)
            return BLITZDB_WRONG_TYPE;
        uint64_t near = bzd_rank_of_index(range->first, false, length),
                 far = bzd_rank_of_index(range->last, true, length);
        begin = backwards ? length - far : near;
        end = backwards ? length - near : far;
    } else if (range->kind != BLITZDB_RANGE_ALL && length > 0) {
        if (value->type->locate == NULL)
            return BLITZDB_WRONG_TYPE;
        value->type->locate(value->trees, range, &begin, &end);
    }
    uint64_t count = begin < end && end - begin > range->offset ? end - begin - range->offset : 0;
    if (range->limit != 0 && range->limit < count)
        count = range->limit;
    uint64_t rank = backwards ? end - range->offset - count : begin + range->offset;
    *ranks_out = (struct bzd_rank_range){count > 0 ? rank : 0, count, backwards, expired, now_ms};
    return BLITZDB_OK;
}

int bzd_rank_range_show(const struct bzd_value *value, const struct bzd_rank_range *ranks,
                        blitzdb_element_fn see, void *user) {
    if (ranks->count == 0)
        return 0;
    uint64_t start = ranks->backwards ? ranks->rank + ranks->count - 1 : ranks->rank;
    uint64_t skipped = 0;
    /* The ranks of the tree include expired elements, so the walk has to start at one end. */
    if (ranks->expired > 0) {
        uint64_t last = bzd_value_count(value) - 1;
        skipped = ranks->backwards ? last - ranks->expired - start : start;
        start = ranks->backwards ? last : 0;
    }
    struct bzd_place place;
    bzd_place_at_rank(&place, value->trees, start);
    if (ranks->count > 8)
        bzd_page_prefetch(place.page);
    for (uint64_t left = skipped + ranks->count;; (void)bzd_place_step(&place, ranks->backwards)) {
        struct bzd_decoded decoded;
        value->type->decode(bzd_place_item(&place), &decoded);
        if (bzd_is_past(decoded.element.expire_at_ms, ranks->now_ms) || left-- > ranks->count)
            continue;
        int answer = see(user, &decoded.element);
        if (answer != 0 || left == 0)
            return answer;
    }
}
