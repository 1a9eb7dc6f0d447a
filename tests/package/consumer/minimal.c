/* Only opens, sets and gets: check_static_link.sh looks at what a static link adds to it. */
#include <blitzdb/blitzdb.h>

int main(void) {
    blitzdb *db;
    char value[8];
    size_t size = 0;
    if (blitzdb_open(NULL, NULL, &db) != BLITZDB_OK)
        return 1;
    int works = blitzdb_set(db, "key", 3, "value", 5) == BLITZDB_OK &&
                blitzdb_get(db, "key", 3, value, sizeof value, &size) == BLITZDB_OK && size == 5;
    return blitzdb_close(db) != BLITZDB_OK || !works;
}
