#include "strings/differences.h"

size_t bzd_differences_skip(const uint8_t *one, const uint8_t *other, size_t at, size_t end) {
    for (size_t step = 1024; step > 1 && at < end && one[at] == other[at]; step /= 32)
        while (at + step <= end && memcmp(one + at, other + at, step) == 0)
            at += step;
    while (at < end && one[at] == other[at])
        at++;
    return at;
}

blitzdb_status bzd_differences_find(struct bzd_buffer *patches, struct bzd_slice stored,
                                    struct bzd_patch wanted, size_t gap) {
    const uint8_t *bytes = wanted.bytes.data;
    const size_t size = wanted.bytes.size,
                 left = stored.size > wanted.offset ? stored.size - wanted.offset : 0;
    const size_t common = left < size ? left : size;
    const uint8_t *old = common > 0 ? (const uint8_t *)stored.data + wanted.offset : bytes;
    blitzdb_status status = BLITZDB_OK;
    for (size_t at = bzd_differences_skip(old, bytes, 0, common); at < size && status == BLITZDB_OK;) {
        size_t begin = at, end;
        do {
            end = at < common ? at + 1 : size;
            at = bzd_differences_skip(old, bytes, end, common);
        } while (at < size && at - end <= gap);
        const struct bzd_patch patch = {wanted.offset + begin, {bytes + begin, end - begin}};
        status = bzd_buffer_append(patches, &patch, sizeof patch);
    }
    return status;
}

blitzdb_status bzd_differences_stage(const struct bzd_buffer *patches, const blitzdb *inside,
                                     struct bzd_txn_key *txn_key) {
    const struct bzd_patch *list = (const void *)patches->data;
    const size_t count = patches->size / sizeof *list;
    /* The last patch is staged first, so that the string grows only once. */
    for (size_t i = count; i-- > 0;) {
        blitzdb_status status = bzd_patch_stage(bzd_call_txn(inside), txn_key, list[i]);
        if (status != BLITZDB_OK)
            return i + 1 == count ? status : bzd_call_fail_halfway(inside, status);
    }
    return BLITZDB_OK;
}
