/* A program that counts the lines of its input, and lets redis-cli watch: redis-cli -s app.sock get lines */
#include <stdio.h>

#include <blitzdb/blitzdb.h>
#include <blitzdb/serve.h>

#include "check.h"

int main(void) {
    blitzdb *db;
    check(blitzdb_open(NULL, NULL, &db), "open");

    /** [serve] */
    blitzdb_error error;
    blitzdb_server *server;
    blitzdb_serve_options options = BLITZDB_SERVE_OPTIONS_INIT;
    options.flags = BLITZDB_SERVE_READ_ONLY;
    options.error = &error;
    check(blitzdb_serve(db, "unixsocket app.sock\nport 0", &options, &server), error.text);
    printf("serving on app.sock and port %d\n", blitzdb_serve_port(server));

    for (int c = getchar(); c != EOF; c = getchar())
        if (c == '\n')
            check(blitzdb_increment(db, "lines", 5, 1, NULL), "count");

    blitzdb_serve_stop(server);
    /** [serve] */
    check(blitzdb_close(db), "close");
    return 0;
}
