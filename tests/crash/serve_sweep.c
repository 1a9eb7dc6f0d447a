/* Fails each allocation of blitzdb_serve(), and then each descriptor. The call must report why and leak
 * nothing, and the database must keep working.
 */
#include <fcntl.h>
#include <sys/resource.h>

#include <blitzdb/blitzdb.h>
#include <blitzdb/serve.h>

#include "expect.h"
#include "refuse_allocations.h"

enum { DESCRIPTORS = 64 };

static int count_descriptors(void) {
    int count = 0;
    for (int fd = 0; fd < DESCRIPTORS; fd++)
        count += fcntl(fd, F_GETFD) >= 0;
    return count;
}

static bool starts(blitzdb *db, int allocations, rlim_t descriptors) {
    blitzdb_error error = {0};
    const blitzdb_serve_options options = {sizeof(options), .error = &error};
    blitzdb_server *server = NULL;
    int before = count_descriptors();
    expect(setrlimit(RLIMIT_NOFILE, &(struct rlimit){descriptors, DESCRIPTORS}) == 0, "set the limit");
    allocations_left = allocations;
    blitzdb_status status = blitzdb_serve(db, "port 0\nthreads 2", &options, &server);
    blitzdb_serve_stop(server);
    allocations_left = -1;
    expect(status == BLITZDB_OK || status == BLITZDB_NO_MEMORY || status == BLITZDB_IO, error.text);
    expect((status == BLITZDB_OK) == (error.text[0] == '\0'), "a failure has a text");
    expect(count_descriptors() == before, "no descriptor is left, and none of the program's is closed");
    check(blitzdb_increment(db, "tries", 5, 1, NULL), "write");
    return status == BLITZDB_OK;
}

int main(void) {
    blitzdb *db = NULL;
    int allocations = 0;
    rlim_t descriptors = 3;
    check(blitzdb_open(NULL, NULL, &db), "open");
    while (!starts(db, allocations, DESCRIPTORS))
        allocations++;
    while (!starts(db, -1, descriptors))
        descriptors++;
    expect(starts(db, -1, DESCRIPTORS) && allocations > 3 && descriptors > 6, "failures were met");
    check(blitzdb_close(db), "close");
    return 0;
}
