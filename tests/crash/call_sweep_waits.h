/**
 * @file
 * @brief The blocking calls that call_sweep.c sweeps.
 */
#ifndef BLITZDB_TESTS_CALL_SWEEP_WAITS_H
#define BLITZDB_TESTS_CALL_SWEEP_WAITS_H

#include "sweep.h"

/** Each call waits for keys that are absent, so it joins and leaves their queues. */
static blitzdb_status time_out(blitzdb *db, const blitzdb_wait *wait) {
    const blitzdb_bytes keys[] = {{"none", 4}, {"past", 4}};
    blitzdb_stream_cursor cursors[] = {{.key = "none", .key_size = 4}, {.key = "past", .key_size = 4}};
    blitzdb_status status = blitzdb_list_pop_any(db, 2, keys, 0, 1, wait, NULL, NULL, NULL);
    if (status == BLITZDB_TIMED_OUT)
        status = blitzdb_sorted_set_pop_any(db, 1, keys, 0, 1, wait, NULL, NULL, NULL);
    if (status == BLITZDB_TIMED_OUT)
        status = blitzdb_list_move_wait(db, "none", 4, 0, "new", 3, 0, wait, NULL, NULL, NULL);
    if (status == BLITZDB_TIMED_OUT)
        status = blitzdb_stream_read(db, 2, cursors, NULL, wait, NULL, NULL);
    return status;
}

static blitzdb_status do_waits(struct probe *probe) {
    blitzdb_wait wait = {.struct_size = sizeof wait, .timeout_ms = 1};
    uint64_t waiters = 1;
    blitzdb_status status = blitzdb_cancel_token_create(probe->db, &wait.token);
    if (status == BLITZDB_OK)
        status = time_out(probe->db, &wait);
    blitzdb_cancel_token_cancel(wait.token);
    blitzdb_cancel_token_destroy(wait.token);
    expect(probe, blitzdb_waiter_count(probe->db, &waiters), "count the waiters");
    if (waiters != 0 || status == BLITZDB_OK)
        return BLITZDB_CORRUPT;
    return status == BLITZDB_TIMED_OUT ? BLITZDB_OK : status;
}

#endif
