#include "os/listing.h"

#include <errno.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "base/bytes.h"
#include "base/error.h"
#include "os/path.h"

/** What the visit of one directory needs. */
struct visit {
    struct bzd_buffer found; /**< an array of uint64_t */
    const char *prefix;
    const char *suffix;
};

static int visit_name(void *caller, const char *name) {
    struct visit *visit = caller;
    uint64_t number;
    if (!bzd_name_number(name, visit->prefix, visit->suffix, &number))
        return 0;
    return bzd_buffer_append(&visit->found, &number, sizeof number) == BLITZDB_OK ? 0 : ENOMEM;
}

static int compare(const void *left, const void *right) {
    uint64_t a = *(const uint64_t *)left;
    uint64_t b = *(const uint64_t *)right;
    return (a > b) - (a < b);
}

blitzdb_status bzd_listing_init(struct bzd_listing *listing, const blitzdb_env *env, const char *dir,
                                const char *prefix, const char *suffix) {
    struct visit visit = {.prefix = prefix, .suffix = suffix};
    bzd_buffer_init(&visit.found, env);
    int failure = env->list_dir(env->user, dir, visit_name, &visit);
    if (failure != 0) {
        bzd_buffer_deinit(&visit.found);
        *listing = (struct bzd_listing){.env = env, .failure = failure};
        return bzd_status_of_errno(failure);
    }
    uint64_t *numbers = (uint64_t *)(void *)visit.found.data; /* The allocator has aligned the buffer. */
    *listing = (struct bzd_listing){env, numbers, visit.found.size / sizeof *numbers, 0};
    if (listing->count > 1)
        qsort(listing->numbers, listing->count, sizeof *listing->numbers, compare);
    return BLITZDB_OK;
}

void bzd_listing_deinit(struct bzd_listing *listing) {
    bzd_free(listing->env, listing->numbers);
    *listing = (struct bzd_listing){.env = listing->env};
}
