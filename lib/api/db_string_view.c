#include "api/db_string_view.h"

struct string_view {
    bzd_string_view_fn see;
    void *user;
    blitzdb_status status;
};

static void show_string(void *user, const blitzdb_view_entry *entry) {
    struct string_view *view = user;
    view->status = bzd_string_view_status(entry);
    if (view->status == BLITZDB_OK)
        view->status = view->see(view->user, bzd_slice_of(entry->value, entry->value_size));
}

blitzdb_status bzd_string_view(blitzdb *db, const void *key, size_t key_size, bzd_string_view_fn see,
                               void *user) {
    struct string_view view = {see, user, BLITZDB_OK};
    blitzdb_status status = blitzdb_view(db, 1, &key, &key_size, show_string, &view);
    return status != BLITZDB_OK ? status : view.status;
}
