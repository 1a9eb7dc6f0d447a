#include "consensus/standing.h"

#include <string.h>

void bzs_standing_init(struct bzs_standing *standing) {
    memset(standing, 0, sizeof(*standing));
    standing->reign = 1;
    pthread_mutex_init(&standing->mutex, NULL);
}

void bzs_standing_deinit(struct bzs_standing *standing) {
    pthread_mutex_destroy(&standing->mutex);
}

struct bzs_progress bzs_standing_progress(struct bzs_standing *standing, uint64_t reign, uint64_t position) {
    const struct bzs_group_view *view = &standing->view;
    pthread_mutex_lock(&standing->mutex);
    struct bzs_progress progress = {.agreed = reign == standing->led_reign ? standing->agreed : 0,
                                    .is_over = reign != standing->reign};
    for (unsigned i = 0; i < view->count && reign == standing->led_reign && !progress.is_over; i++)
        progress.copies += view->fellows[i].id != view->id && view->fellows[i].position >= position;
    standing->counts_copies |= progress.copies + 1 < view->count;
    pthread_mutex_unlock(&standing->mutex);
    return progress;
}

bool bzs_standing_request_save(struct bzs_standing *standing) {
    pthread_mutex_lock(&standing->mutex);
    bool is_idle = !standing->save_is_requested && !standing->view.is_saving;
    standing->save_is_requested |= is_idle;
    pthread_mutex_unlock(&standing->mutex);
    return is_idle;
}

void bzs_standing_accept_save(struct bzs_standing *standing) {
    pthread_mutex_lock(&standing->mutex);
    standing->save_is_requested = false;
    standing->view.is_saving = true;
    pthread_mutex_unlock(&standing->mutex);
}

void bzs_standing_view(struct bzs_standing *standing, struct bzs_group_view *view_out) {
    pthread_mutex_lock(&standing->mutex);
    *view_out = standing->view;
    view_out->is_saving |= standing->save_is_requested;
    pthread_mutex_unlock(&standing->mutex);
}
