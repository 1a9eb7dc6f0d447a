/* Uses the features that depend on the C library: a background thread of BlitzDB, and a fork. */
#include <blitzdb/blitzdb.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

static void expect(int fact, const char *what) {
    if (!fact) {
        fprintf(stderr, "failed: %s\n", what);
        _exit(1);
    }
}

int main(int argc, char **argv) {
    blitzdb *db = NULL;
    blitzdb_options options = BLITZDB_OPTIONS_INIT;
    options.background = BLITZDB_BACKGROUND_THREAD;
    expect(argc == 2 && blitzdb_open(argv[1], &options, &db) == BLITZDB_OK, "open");
    expect(blitzdb_set(db, "k", 1, "v", 1) == BLITZDB_OK, "write");

    int status = 1;
    pid_t child = fork();
    if (child == 0)
        _exit(blitzdb_set(db, "k", 1, "v", 1) == BLITZDB_FORKED ? 0 : 1);
    expect(waitpid(child, &status, 0) == child && status == 0,
           "a child is told that the handle is its parent's");
    expect(blitzdb_close(db) == BLITZDB_OK, "close");
    return 0;
}
