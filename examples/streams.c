/**
 * @file
 * @brief A stream as a reliable job queue: one worker fails, and another claims its job.
 */
#include "check.h"

//! [show]
static int show(void *id_out, blitzdb_stream_entry *entry) {
    blitzdb_element field;
    while (blitzdb_stream_next_field(entry, &field))
        printf("%.*s: %.*s\n", (int)field.size, (const char *)field.data, (int)field.value_size,
               (const char *)field.value);
    *(blitzdb_stream_id *)id_out = entry->id;
    return 0;
}
//! [show]

int main(void) {
    blitzdb *db;
    check(blitzdb_open(NULL, NULL, &db), "opening");

    //! [add]
    const blitzdb_element job = {.data = "resize", .size = 6, .value = "cat.png", .value_size = 7};
    blitzdb_stream_id id;
    check(blitzdb_stream_add(db, "jobs", 4, 1, &job, NULL, NULL), "adding a job");
    check(blitzdb_stream_range(db, "jobs", 4, NULL, show, &id, NULL), "reading all");
    //! [add]

    //! [group]
    const blitzdb_stream_group workers = {.name = "workers", .name_size = 7};
    const blitzdb_stream_reader ann = {"workers", 7, "ann", 3}, bob = {"workers", 7, "bob", 3};
    blitzdb_stream_delivery one = BLITZDB_STREAM_DELIVERY_INIT;
    one.limit = 1;
    check(blitzdb_stream_create_group(db, "jobs", 4, &workers, 0), "making a group");
    check(blitzdb_stream_deliver(db, "jobs", 4, &ann, &one, show, &id, NULL), "taking a job");

    /* Ann never finishes. With `min_idle_ms` Bob would give her time. */
    check(blitzdb_stream_claim(db, "jobs", 4, &bob, 0, NULL, &one, show, &id, NULL), "taking it over");
    check(blitzdb_stream_acknowledge(db, "jobs", 4, "workers", 7, 1, &id, 0, NULL, NULL), "finishing it");
    //! [group]

    uint64_t pending;
    check(blitzdb_stream_list_pending(db, "jobs", 4, &bob, NULL, NULL, NULL, &pending), "counting");
    printf("%d pending\n", (int)pending);
    check(blitzdb_close(db), "closing");
    return 0;
}
