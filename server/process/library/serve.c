/**
 * @file
 * @brief libblitzdb-serve: runs a server inside a host program.
 *
 * A thread of this library starts the server, sleeps, and stops it. No server code runs on a thread of the
 * host, where a write could raise a signal and the locale is unknown.
 */
#include <blitzdb/serve.h>

#include <errno.h>
#include <semaphore.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/plain_locale.h"
#include "process/instance.h"
#include "settings/config_embedded.h"

struct blitzdb_server {
    blitzdb *db;
    blitzdb_serve_options options;
    const char *settings; /**< borrowed until the server has started */
    pid_t process;
    pthread_t thread;
    sem_t has_started, shall_stop;
    blitzdb_status status; /**< the result of starting the server */
    struct bzs_config_error error;
    struct bzs_config config;
    struct bzs_messages messages;
    struct bzs_instance instance;
};

/*
 * While the server starts, its thread records the last warning here, because that warning explains a failed
 * start.
 */
static _Thread_local struct bzs_config_error *last_warning;

static void on_log(void *user, enum bzs_message_level level, const char *text) {
    const blitzdb_serve_options *options = user;
    int log_level = level == BZS_WARNING ? BLITZDB_LOG_WARNING
                    : level < BZS_NOTICE ? BLITZDB_LOG_DEBUG
                                         : BLITZDB_LOG_INFO;
    if (level == BZS_WARNING && last_warning != NULL)
        snprintf(last_warning->text, sizeof(last_warning->text), "%s", text);
    if (options->log != NULL)
        options->log(options->log_user, log_level, "server", text);
}

/**
 * Returns the status for a failed start. Errors in settings and users have only a text, so the text decides
 * between invalid input and a lack of resources.
 */
static blitzdb_status status_of(const struct bzs_config_error *error) {
    bool lacks = error->text[0] == '\0' || strcasestr(error->text, "out of memory") != NULL ||
                 strstr(error->text, "the system refused") != NULL;
    return lacks ? BLITZDB_NO_MEMORY : BLITZDB_INVALID;
}

static blitzdb_status start(blitzdb_server *server) {
    if (!bzs_config_init(&server->config))
        return BLITZDB_NO_MEMORY;
    server->config.host_db = server->db;
    server->config.is_read_only = (server->options.flags & BLITZDB_SERVE_READ_ONLY) != 0;
    if (!bzs_config_embedded_read(&server->config, server->settings, &server->error))
        return status_of(&server->error);
    if (!bzs_messages_open(&server->messages, &server->config)) {
        snprintf(server->error.text, sizeof(server->error.text), "'logfile' %s cannot be opened: %s",
                 server->config.logfile, strerror(errno));
        return BLITZDB_IO;
    }
    server->messages.hear = on_log;
    server->messages.user = &server->options;
    enum bzs_instance_result result =
        bzs_instance_open(&server->instance, &server->config, &server->messages);
    if (result != BZS_INSTANCE_OK)
        return result == BZS_INSTANCE_FAILED ? status_of(&server->error) : BLITZDB_IO;
    return bzs_instance_start(&server->instance) ? bzs_instance_attach(&server->instance) : BLITZDB_NO_MEMORY;
}

static void wait_for(sem_t *event) {
    while (sem_wait(event) != 0 && errno == EINTR)
        continue;
}

static void *run(void *argument) {
    blitzdb_server *server = argument;
    /* The server's other threads inherit this name. */
    (void)pthread_setname_np(pthread_self(), "blitzdb-serve");
    bzs_locale_use_plain();
    last_warning = &server->error;
    server->status = start(server);
    last_warning = NULL;
    sem_post(&server->has_started);
    wait_for(&server->shall_stop);
    (void)bzs_instance_close(&server->instance); /* The host's database stays open. */
    bzs_messages_close(&server->messages);
    bzs_config_deinit(&server->config);
    return NULL;
}

/**
 * Starts the server's thread. The thread blocks all signals, and the threads that it starts inherit that
 * mask.
 */
static bool start_thread(blitzdb_server *server) {
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_BLOCK, &all, &before);
    bool started = pthread_create(&server->thread, NULL, run, server) == 0;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return started;
}

static void destroy(blitzdb_server *server) {
    sem_destroy(&server->has_started);
    sem_destroy(&server->shall_stop);
    free(server);
}

/** Creates a server and starts its thread. Returns NULL on failure. */
static blitzdb_server *create(blitzdb *db, const char *settings, const blitzdb_serve_options *options) {
    blitzdb_server *server = calloc(1, sizeof(*server));
    if (server == NULL)
        return NULL;
    server->options = *options;
    server->settings = settings != NULL ? settings : "";
    server->process = getpid();
    server->db = db;
    sem_init(&server->has_started, 0, 0);
    sem_init(&server->shall_stop, 0, 0);
    if (start_thread(server))
        return server;
    destroy(server);
    return NULL;
}

static blitzdb_status fail(blitzdb_error *error, blitzdb_status status, const char *text) {
    if (error != NULL) {
        *error = (blitzdb_error){.status = status};
        snprintf(error->text, sizeof(error->text), "%s", *text != '\0' ? text : blitzdb_status_text(status));
    }
    return status;
}

/**
 * Gets the handle of keyspace 0. It refuses the handle of a section, for which blitzdb_with_durability()
 * fails.
 */
static blitzdb_status find_first_keyspace(blitzdb *db, blitzdb **first_out) {
    blitzdb_status status = blitzdb_with_durability(db, BLITZDB_DURABILITY_DEFAULT, first_out);
    return status == BLITZDB_OK ? blitzdb_keyspace(db, 0, first_out) : status;
}

blitzdb_status blitzdb_serve(blitzdb *db, const char *settings, const blitzdb_serve_options *options,
                             blitzdb_server **server_out) {
    static const blitzdb_serve_options defaults = BLITZDB_SERVE_OPTIONS_INIT;
    options = options != NULL ? options : &defaults;
    if (options->struct_size != sizeof(*options))
        return BLITZDB_INVALID;
    bool is_valid = server_out != NULL && options->flags <= BLITZDB_SERVE_READ_ONLY;
    blitzdb_status status = is_valid ? find_first_keyspace(db, &db) : BLITZDB_INVALID;
    if (status != BLITZDB_OK)
        return fail(options->error, status, "");
    blitzdb_server *server = create(db, settings, options);
    if (server == NULL)
        return fail(options->error, BLITZDB_NO_MEMORY, "the system refused memory or a thread");
    wait_for(&server->has_started);
    if (server->status == BLITZDB_OK) {
        *server_out = server;
        return BLITZDB_OK;
    }
    status = fail(options->error, server->status, server->error.text);
    blitzdb_serve_stop(server);
    return status;
}

int blitzdb_serve_port(const blitzdb_server *server) {
    return server != NULL && server->config.bind != NULL ? server->instance.server->port : 0;
}

void blitzdb_serve_stop(blitzdb_server *server) {
    if (server == NULL || server->process != getpid())
        return;
    sem_post(&server->shall_stop);
    pthread_join(server->thread, NULL);
    destroy(server);
}
