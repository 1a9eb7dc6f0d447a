/**
 * @file
 * @brief A read view adds up all accounts as of one moment, while money keeps moving between them.
 */
#include <stdio.h>

#include <blitzdb/blitzdb.h>

#include "check.h"

struct audit {
    blitzdb *db;
    long total;
};

/** No lock is held during the callback, so it may even write. The view does not see these writes. */
static int add_account(void *user, const blitzdb_read_view_entry *entry) {
    struct audit *audit = user;
    long balance = 0;
    for (size_t i = 0; i < entry->value_size; i++)
        balance = balance * 10 + (((const char *)entry->value)[i] - '0');
    audit->total += balance;
    check(blitzdb_increment(audit->db, "alice", 5, -10, NULL), "increment");
    check(blitzdb_increment(audit->db, "bob", 3, 10, NULL), "increment");
    return 0;
}

static void print_alice(const char *when, blitzdb *handle) {
    char value[32];
    size_t size;
    check(blitzdb_get(handle, "alice", 5, value, sizeof value, &size), "get");
    printf("%s: %.*s\n", when, (int)size, value);
}

int main(void) {
    struct audit audit = {0};
    check(blitzdb_open(NULL, NULL, &audit.db), "open");
    check(blitzdb_set(audit.db, "alice", 5, "70", 2), "set");
    check(blitzdb_set(audit.db, "bob", 3, "30", 2), "set");

    blitzdb_read_view *view;
    check(blitzdb_read_view_open(audit.db, NULL, &view), "open a view");
    uint64_t cursor = 0;
    do
        check(blitzdb_read_view_scan(view, &cursor, 0, add_account, &audit), "scan");
    while (cursor != 0);
    printf("total: %ld\n", audit.total);                    /* 100 */
    print_alice("then", blitzdb_read_view_handle(view, 0)); /* 70 */
    print_alice("now", audit.db);                           /* 50 */
    blitzdb_read_view_close(view);

    check(blitzdb_close(audit.db), "close");
    return 0;
}
