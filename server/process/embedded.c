#include "process/embedded.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/import_marks.h"
#include "process/instance.h"
#include "settings/config_place.h"

enum { PROGRESS_MS = 100, PATH_ROOM = sizeof(((struct sockaddr_un *)0)->sun_path) };

struct bzs_embedded {
    struct bzs_config config;
    struct bzs_messages messages;
    struct bzs_instance instance;
    char folder[PATH_ROOM]; /**< empty: not made */
    char socket[PATH_ROOM], log[PATH_ROOM];
    bool has_config, has_messages;
};

static const char folder_name[] = "blitzdb-XXXXXX";

/** Makes a folder for the owner alone, in TMPDIR unless that leaves no room for the path of a socket. */
static bool make_folder(struct bzs_embedded *embedded) {
    const char *parent = getenv("TMPDIR");
    if (parent == NULL || *parent == '\0' ||
        strlen(parent) + sizeof folder_name + sizeof "/socket" > PATH_ROOM)
        parent = "/tmp";
    snprintf(embedded->folder, PATH_ROOM, "%s/%s", parent, folder_name);
    if (mkdtemp(embedded->folder) == NULL) {
        embedded->folder[0] = '\0';
        return false;
    }
    snprintf(embedded->socket, PATH_ROOM, "%.*s/socket", (int)(PATH_ROOM - sizeof "/socket"),
             embedded->folder);
    snprintf(embedded->log, PATH_ROOM, "%.*s/log", (int)(PATH_ROOM - sizeof "/log"), embedded->folder);
    return true;
}

/** The settings of a server that only this process talks to. */
static bool configure(struct bzs_embedded *embedded, const struct bzs_embedded_settings *settings,
                      struct bzs_config_error *error) {
    const struct bzs_config_place place = {.source = "settings", .error = error};
    const struct bzs_config_line lines[] = {{2, {"bind", ""}},
                                            {2, {"unixsocket", embedded->socket}},
                                            {2, {"unixsocketperm", "700"}},
                                            {2, {"dir", settings->dir}},
                                            {2, {"appendonly", settings->writes ? "yes" : "no"}},
                                            {2, {"save", ""}},
                                            {2, {"threads", "1"}},
                                            {2, {"loglevel", "warning"}},
                                            {2, {"logfile", embedded->log}}};
    embedded->has_config = bzs_config_init(&embedded->config);
    bool fine = embedded->has_config;
    for (size_t i = 0; fine && i < sizeof lines / sizeof lines[0]; i++)
        fine = bzs_config_apply(&embedded->config, &place, &lines[i]);
    if (fine && settings->has_all_databases)
        embedded->config.databases = BLITZDB_KEYSPACES_MAX;
    if (fine)
        embedded->config.open_flags = settings->writes ? BLITZDB_OPEN_MUST_EXIST : BLITZDB_OPEN_DETACHED;
    return fine && bzs_config_complete(&embedded->config, &place);
}

/** Makes what the server needs: folder, settings and log. */
static blitzdb_status prepare(struct bzs_embedded *embedded, const struct bzs_embedded_settings *settings,
                              char error_out[BZS_EMBEDDED_ERROR_SIZE]) {
    struct bzs_config_error error = {.text = "out of memory"};
    if (!make_folder(embedded)) {
        snprintf(error_out, BZS_EMBEDDED_ERROR_SIZE,
                 "no temporary folder for the socket: %s; TMPDIR must name a writable directory",
                 strerror(errno));
        return BLITZDB_NO_MEMORY;
    }
    if (!configure(embedded, settings, &error)) {
        snprintf(error_out, BZS_EMBEDDED_ERROR_SIZE, "%s", error.text);
        return BLITZDB_INVALID;
    }
    embedded->has_messages = bzs_messages_open(&embedded->messages, &embedded->config);
    if (embedded->has_messages)
        return BLITZDB_OK;
    snprintf(error_out, BZS_EMBEDDED_ERROR_SIZE, "%s: %s", embedded->log, strerror(errno));
    return BLITZDB_NO_MEMORY;
}

/** Waits until the database is loaded. */
static void wait_for_loader(struct bzs_embedded *embedded, const struct bzs_embedded_settings *settings) {
    struct bzs_loader *loader = &embedded->instance.server->loader;
    while (!bzs_loader_wait(loader, PROGRESS_MS)) {
        double percent = bzs_loading_percent(&loader->loading);
        if (settings->progress != NULL && settings->progress(settings->user, percent))
            loader->canceled = true;
    }
}

/** Offers no database above the last one with keys, because the directory's server may not have it. */
static void hide_unused_databases(struct bzs_embedded *embedded) {
    blitzdb *db = embedded->instance.server->loader.db, *last;
    unsigned count = blitzdb_keyspace_count(db);
    uint64_t keys, expiring;
    while (count > BLITZDB_KEYSPACES && blitzdb_keyspace(db, count - 1, &last) == BLITZDB_OK &&
           blitzdb_count(last, &keys, &expiring) == BLITZDB_OK && keys == 0)
        count--;
    embedded->config.databases = count;
}

/** Starts the threads and takes the database over. */
static blitzdb_status start(struct bzs_embedded *embedded, const struct bzs_embedded_settings *settings,
                            char error_out[BZS_EMBEDDED_ERROR_SIZE]) {
    if (bzs_instance_open(&embedded->instance, &embedded->config, &embedded->messages) != BZS_INSTANCE_OK)
        return BLITZDB_NO_MEMORY;
    if (!bzs_instance_start(&embedded->instance))
        return BLITZDB_NO_MEMORY;
    wait_for_loader(embedded, settings);
    blitzdb_status status = bzs_instance_attach(&embedded->instance);
    if (status == BLITZDB_OK && settings->writes)
        hide_unused_databases(embedded);
    const char *reason = embedded->instance.server->loader.error.text;
    snprintf(error_out, BZS_EMBEDDED_ERROR_SIZE, "%s",
             *reason != '\0' ? reason : blitzdb_status_text(status));
    return status;
}

/** As start(); the threads take no signals. */
static blitzdb_status start_without_signals(struct bzs_embedded *embedded,
                                            const struct bzs_embedded_settings *settings,
                                            char error_out[BZS_EMBEDDED_ERROR_SIZE]) {
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_BLOCK, &all, &before);
    blitzdb_status status = start(embedded, settings, error_out);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return status;
}

blitzdb_status bzs_embedded_open(const struct bzs_embedded_settings *settings,
                                 struct bzs_embedded **embedded_out,
                                 char error_out[BZS_EMBEDDED_ERROR_SIZE]) {
    struct bzs_embedded *embedded = calloc(1, sizeof *embedded);
    snprintf(error_out, BZS_EMBEDDED_ERROR_SIZE, "%s", blitzdb_status_text(BLITZDB_NO_MEMORY));
    if (embedded == NULL)
        return BLITZDB_NO_MEMORY;
    blitzdb_status status = prepare(embedded, settings, error_out);
    if (status == BLITZDB_OK)
        status = start_without_signals(embedded, settings, error_out);
    if (status == BLITZDB_OK)
        *embedded_out = embedded;
    else
        bzs_embedded_close(embedded);
    return status;
}

bool bzs_embedded_has_partial_import(const struct bzs_embedded *embedded) {
    blitzdb *db = embedded->instance.server->db;
    return bzs_import_is_partial(db, embedded->config.dir) || bzs_import_is_unfinished(db);
}

const char *bzs_embedded_socket(const struct bzs_embedded *embedded) {
    return embedded->socket;
}

blitzdb_status bzs_embedded_close(struct bzs_embedded *embedded) {
    blitzdb_status status = BLITZDB_OK;
    if (embedded == NULL)
        return status;
    status = bzs_instance_close(&embedded->instance); /* This writes no final snapshot. */
    if (embedded->has_messages)
        bzs_messages_close(&embedded->messages);
    if (embedded->has_config)
        bzs_config_deinit(&embedded->config);
    if (embedded->folder[0] != '\0') {
        unlink(embedded->log);
        rmdir(embedded->folder);
    }
    free(embedded);
    return status;
}
