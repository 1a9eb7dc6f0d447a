/**
 * @file
 * @brief Keys that hold many elements: a player, a queue of jobs and a leaderboard.
 *
 * A collection is created with its first element and deleted with its last one. The same calls work through
 * the handle of a database, of a batch and of a read view.
 */
#include <inttypes.h>

#include "check.h"

static void keep_a_player(blitzdb *db) {
    //! [hash]
    char name[32];
    size_t size;
    int64_t games;
    check(blitzdb_hash_set(db, "player:1", 8, "name", 4, "ann", 3), "setting a field");
    check(blitzdb_hash_increment(db, "player:1", 8, "games", 5, 3, &games), "counting");
    check(blitzdb_hash_get(db, "player:1", 8, "name", 4, name, sizeof name, &size), "getting a field");
    printf("%.*s played %" PRId64 " games\n", (int)size, name, games);
    //! [hash]
}

static void work_off_a_queue(blitzdb *db) {
    //! [queue]
    check(blitzdb_list_push(db, "jobs", 4, BLITZDB_LIST_TAIL, "shuffle", 7), "adding a job");
    check(blitzdb_list_push(db, "jobs", 4, BLITZDB_LIST_TAIL, "deal", 4), "adding a job");

    char job[32];
    size_t size;
    blitzdb_status status;
    while ((status = blitzdb_list_pop(db, "jobs", 4, BLITZDB_LIST_HEAD, job, sizeof job, &size)) ==
           BLITZDB_OK)
        printf("job: %.*s\n", (int)size, job);
    if (status != BLITZDB_NOT_FOUND)
        check(status, "taking a job");
    //! [queue]
}

//! [leaderboard]
static int print_member(void *file, const blitzdb_element *member) {
    fprintf(file, " %.*s %g", (int)member->size, (const char *)member->data, member->score);
    return 0; /* go on */
}

static void print_best_two(blitzdb *db, const char *title) {
    blitzdb_range best = BLITZDB_RANGE_INIT;
    best.flags = BLITZDB_RANGE_REVERSE;
    best.limit = 2;
    printf("%s:", title);
    check(
        blitzdb_collection_range(db, "board", 5, BLITZDB_TYPE_SORTED_SET, &best, print_member, stdout, NULL),
        "reading a range");
    printf("\n");
}

static void rank_players(blitzdb *db) {
    check(blitzdb_sorted_set_add(db, "board", 5, "ann", 3, 10), "adding a member");
    check(blitzdb_sorted_set_add(db, "board", 5, "bob", 3, 30), "adding a member");
    check(blitzdb_sorted_set_add(db, "board", 5, "eve", 3, 20), "adding a member");
    print_best_two(db, "best");
}
//! [leaderboard]

/** Three keys change together, or none does. */
static void win_a_game(blitzdb *db) {
    //! [batch]
    blitzdb_batch *batch;
    blitzdb *later;
    check(blitzdb_batch_create(db, &batch), "making a batch");
    check(blitzdb_batch_handle(batch, &later), "getting its handle");
    check(blitzdb_hash_increment(later, "player:1", 8, "games", 5, 1, NULL), "counting");
    check(blitzdb_sorted_set_increment(later, "board", 5, "ann", 3, 25, 0, NULL, NULL), "scoring");
    check(blitzdb_set_add(later, "winners", 7, "ann", 3), "adding a member");
    check(blitzdb_batch_commit(batch, BLITZDB_DURABILITY_DEFAULT, NULL), "committing");
    blitzdb_batch_destroy(batch);
    //! [batch]
}

/** Creating a read view takes constant time, and the view keeps its contents while the key changes. */
static void compare_with_before(blitzdb *db) {
    //! [frozen]
    blitzdb_value *before;
    check(blitzdb_value_freeze(db, "board", 5, BLITZDB_TYPE_SORTED_SET, &before), "freezing");
    win_a_game(db);
    print_best_two(blitzdb_value_handle(before), "before");
    print_best_two(db, "now");
    blitzdb_value_destroy(before);
    //! [frozen]
}

int main(void) {
    blitzdb *db;
    check(blitzdb_open(NULL, NULL, &db), "opening a database");
    keep_a_player(db);
    work_off_a_queue(db);
    rank_players(db);
    compare_with_before(db);
    check(blitzdb_close(db), "closing the database");
    return 0;
}
