#include "session/shared/backups.h"

#include "base/timed_wait.h"

void bzs_backups_init(struct bzs_backups *backups) {
    pthread_mutex_init(&backups->mutex, NULL);
    bzs_timed_wait_init(&backups->woken);
}

void bzs_backups_deinit(struct bzs_backups *backups) {
    pthread_cond_destroy(&backups->woken);
    pthread_mutex_destroy(&backups->mutex);
}

void bzs_backups_wait(struct bzs_backups *backups, int time_ms) {
    pthread_mutex_lock(&backups->mutex);
    (void)bzs_timed_wait(&backups->woken, &backups->mutex, bzs_clock_ms(CLOCK_MONOTONIC) + time_ms);
    pthread_mutex_unlock(&backups->mutex);
}

void bzs_backups_wake(struct bzs_backups *backups) {
    pthread_cond_broadcast(&backups->woken);
}
