/** The call of lcs.h: copies two strings under their locks, and compares the copies. */
#include "api/db_string_view.h"
#include "base/struct_size.h"
#include "strings/subsequence.h"
#include "write/core.h"

struct lcs_strings {
    const blitzdb *db;
    uint64_t work_max;
    blitzdb_status statuses[2];
    size_t sizes[2];
    void *copies[2]; /**< NULL if there was no memory, or if the string alone exceeds `work_max` */
};

static void copy_string(void *user, const blitzdb_view_entry *entry) {
    struct lcs_strings *strings = user;
    strings->statuses[entry->index] = bzd_string_view_status(entry);
    strings->sizes[entry->index] = entry->value_size;
    if (entry->value_size >= strings->work_max)
        return;
    void *copy = strings->copies[entry->index] = bzd_alloc(&strings->db->core->env, entry->value_size);
    if (copy != NULL && entry->value_size > 0)
        memcpy(copy, entry->value, entry->value_size);
}

static blitzdb_status compare(const struct lcs_strings *strings, size_t match_size_min,
                              blitzdb_lcs_result **result_out) {
    if (strings->statuses[0] == BLITZDB_WRONG_TYPE || strings->statuses[1] == BLITZDB_WRONG_TYPE)
        return BLITZDB_WRONG_TYPE;
    if ((uint64_t)(strings->sizes[0] + 1) * (strings->sizes[1] + 1) > strings->work_max)
        return BLITZDB_TOO_LARGE;
    if (strings->copies[0] == NULL || strings->copies[1] == NULL)
        return BLITZDB_NO_MEMORY;
    *result_out =
        bzd_subsequence_find(&strings->db->core->env, bzd_slice_of(strings->copies[0], strings->sizes[0]),
                             bzd_slice_of(strings->copies[1], strings->sizes[1]), match_size_min);
    return *result_out != NULL ? BLITZDB_OK : BLITZDB_NO_MEMORY;
}

blitzdb_status blitzdb_lcs(blitzdb *db, const void *first, size_t first_size, const void *second,
                           size_t second_size, const blitzdb_lcs_options *options,
                           blitzdb_status statuses_out[], blitzdb_lcs_result **result_out) {
    blitzdb_lcs_options own = {0};
    if (result_out == NULL || !bzd_struct_copy(&own, options, sizeof own))
        return BLITZDB_INVALID;
    struct lcs_strings strings = {.db = db, .work_max = own.work_max != 0 ? own.work_max : 1 << 27};
    const void *const keys[] = {first, second};
    const size_t key_sizes[] = {first_size, second_size};
    blitzdb_status status = blitzdb_view(db, 2, keys, key_sizes, copy_string, &strings);
    if (status != BLITZDB_OK)
        return status;
    if (statuses_out != NULL)
        memcpy(statuses_out, strings.statuses, sizeof strings.statuses);
    status = compare(&strings, own.match_size_min, result_out);
    bzd_free(&db->core->env, strings.copies[0]);
    bzd_free(&db->core->env, strings.copies[1]);
    return status;
}
