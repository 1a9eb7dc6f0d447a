#include "acl/users.h"

#include <string.h>

#include "base/grow.h"

void bzs_users_deinit(struct bzs_users *users) {
    for (size_t i = 0; i < users->count; i++)
        bzs_user_release(users->items[i]);
    free(users->items);
    *users = (struct bzs_users){0};
}

static bool is_before(struct bzs_slice one, struct bzs_slice other) {
    int order = memcmp(one.data, other.data, one.size < other.size ? one.size : other.size);
    return order != 0 ? order < 0 : one.size < other.size;
}

/**
 * Returns true if the name is in the list. `index_out` gets its index, or the index at which to insert it.
 */
static bool locate(const struct bzs_users *users, struct bzs_slice name, size_t *index_out) {
    size_t low = 0, high = users->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (is_before(users->items[middle]->name, name))
            low = middle + 1;
        else
            high = middle;
    }
    *index_out = low;
    return low < users->count && bzs_slice_equals(users->items[low]->name, name);
}

struct bzs_user *bzs_users_find(const struct bzs_users *users, struct bzs_slice name) {
    size_t at;
    return locate(users, name, &at) ? users->items[at] : NULL;
}

bool bzs_users_put(struct bzs_users *users, struct bzs_user *user) {
    size_t at;
    struct bzs_user **items =
        bzs_grow(users->items, users->count, &users->capacity, sizeof(struct bzs_user *));
    if (items == NULL)
        return false;
    users->items = items;
    if (locate(users, user->name, &at))
        bzs_user_release(items[at]);
    else
        memmove(&items[at + 1], &items[at], (users->count++ - at) * sizeof(struct bzs_user *));
    items[at] = bzs_user_retain(user);
    return true;
}

void bzs_users_remove(struct bzs_users *users, struct bzs_user *user) {
    size_t at;
    locate(users, user->name, &at);
    memmove(&users->items[at], &users->items[at + 1], (--users->count - at) * sizeof(struct bzs_user *));
    bzs_user_release(user);
}
