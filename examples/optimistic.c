/**
 * @file
 * @brief An optimistic transaction whose keys are not known in advance: the first key holds the name of the
 * second.
 */
#include <inttypes.h>

#include "check.h"

//! [follow]
/** Counts a visit on the page that the key "front" names. */
static blitzdb_status follow(blitzdb_section *section, int64_t *visits_out) {
    char name[64];
    blitzdb_key page = {name, 0, 0};
    blitzdb *inside;
    blitzdb_status status = blitzdb_section_handle(section, 0, &inside);
    if (status == BLITZDB_OK)
        status = blitzdb_get(inside, "front", 5, name, sizeof name, &page.size);
    if (status == BLITZDB_OK)
        status = blitzdb_section_add_keys(section, &page, 1);
    return status == BLITZDB_OK ? blitzdb_increment(inside, name, page.size, 1, visits_out) : status;
}

static blitzdb_status visit(blitzdb *db, int64_t *visits_out) {
    blitzdb_section_options options = BLITZDB_SECTION_OPTIONS_INIT;
    options.keys = &(blitzdb_key){"front", 5, 0};
    options.key_count = 1;
    blitzdb_status status;
    do {
        blitzdb_section *section;
        check(blitzdb_section_begin_optimistic(db, &options, &section), "beginning a transaction");
        status = follow(section, visits_out);
        if (status == BLITZDB_OK)
            status = blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT);
        else
            check(blitzdb_section_rollback(section), "rolling back");
    } while (status == BLITZDB_CONDITION_FAILED);
    return status;
}
//! [follow]

int main(void) {
    blitzdb *db;
    int64_t visits = 0;
    check(blitzdb_open(NULL, NULL, &db), "opening a database");
    check(blitzdb_set(db, "front", 5, "page:7", 6), "choosing the front page");
    check(visit(db, &visits), "a visit");
    printf("page:7 has had %" PRId64 " visit\n", visits);
    check(blitzdb_close(db), "closing the database");
    return visits == 1 ? 0 : 1;
}
