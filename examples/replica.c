/**
 * @file
 * @brief A replica in a second process, which is promoted when the primary ends.
 *
 *     replica primary first.db | replica standby second.db
 */
#include <string.h>
#include <unistd.h>

#include "check.h"

static int send_bytes(void *file, const void *bytes, size_t size) {
    return fwrite(bytes, 1, size, file) != size || fflush(file) != 0;
}

static void take_order(blitzdb *db) {
    int64_t number;
    check(blitzdb_increment(db, "orders", 6, 1, &number), "count");
    check(blitzdb_sync(db), "sync"); /* Only durable changes are replicated. */
    fprintf(stderr, "order %lld\n", (long long)number);
}

/* A larger program would send the changes from a separate thread. */
static void lead(blitzdb *db) {
    uint64_t position;
    take_order(db);
    check(blitzdb_changes_snapshot(db, send_bytes, stdout, &position), "snapshot");
    for (int i = 0; i < 2; i++) {
        take_order(db);
        check(blitzdb_changes_read(db, &position, 1000, send_bytes, stdout), "feed");
    }
}

static void follow(blitzdb *db) {
    char bytes[65536];
    ssize_t size;
    while ((size = read(STDIN_FILENO, bytes, sizeof bytes)) > 0)
        check(blitzdb_changes_apply(db, bytes, (size_t)size), "apply");
    check(blitzdb_replica_promote(db), "promote");
    fprintf(stderr, "promoted\n");
    take_order(db);
}

int main(int argc, char **argv) {
    if (argc != 3) {
        fprintf(stderr, "usage: replica primary DIR | replica standby OTHER_DIR\n");
        return 2;
    }
    blitzdb *db;
    blitzdb_options options = BLITZDB_OPTIONS_INIT;
    options.flags = strcmp(argv[1], "standby") == 0 ? BLITZDB_OPEN_REPLICA : 0;
    check(blitzdb_open(argv[2], &options, &db), "open");
    if (options.flags == BLITZDB_OPEN_REPLICA)
        follow(db);
    else
        lead(db);
    check(blitzdb_close(db), "close");
    return 0;
}
