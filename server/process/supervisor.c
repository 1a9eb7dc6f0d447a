#include "process/supervisor.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/eventfd.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "base/clock.h"
#include "process/pidfile.h"
#include "process/service.h"
#include "session/shared/worker.h"

/* While the database is loaded the service manager hears of it this often, and waits this much longer. */
enum { LOADING_TOLD_MS = 1000, LOADING_EXTRA_US = 30 * 1000000 };

/** What the main thread knows. */
struct supervisor {
    const struct bzs_instance *instance;
    struct bzs_server *server;
    struct bzs_service service;
    struct bzs_daemon *background;
    int signal_fd;
    bool loads;                      /**< the loader has not ended */
    bool is_ready;                   /**< The service manager has been sent READY=1. */
    blitzdb_status loaded;           /**< how it ended */
    uint64_t turns[BZS_THREADS_MAX]; /**< of each loop, when the watchdog was fed last */
};

static sigset_t caught_signals(void) {
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGINT);
    sigaddset(&signals, SIGHUP);
    return signals;
}

/** While the server stops, SIGINT ends it at once. SIGTERM never does: some send it twice for one request. */
static void set_interruptible(bool is_interruptible) {
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGINT);
    pthread_sigmask(is_interruptible ? SIG_UNBLOCK : SIG_BLOCK, &signals, NULL);
}

int bzs_supervisor_catch_signals(void) {
    sigset_t signals = caught_signals();
    signal(SIGPIPE, SIG_IGN);
    signal(SIGXFSZ, SIG_IGN); /* a limit on file sizes is an error of the write, not the end of the process */
    pthread_sigmask(SIG_BLOCK, &signals, NULL);
    return signalfd(-1, &signals, SFD_CLOEXEC);
}

/**
 * Stops the server, unless that would lose data, in which case the server keeps running. The service manager
 * is told of the stop only once it is certain, because the manager kills a service that announces a stop and
 * then keeps running.
 */
static void stop_by_signal(struct supervisor *supervisor, unsigned number) {
    struct bzs_server *server = supervisor->server;
    set_interruptible(true);
    bzs_say(server->messages, BZS_NOTICE, "signal %u: stopping", number);
    if (server->stopping) /* An earlier request has already decided whether to save. */
        return;
    bzs_service_tell(&supervisor->service, "STATUS=saving the data before stopping");
    int64_t flags = number == SIGINT ? server->config->on_sigint : server->config->on_sigterm;
    enum bzs_final_snapshot how = (flags & BZS_SHUTDOWN_NOSAVE) != 0 ? BZS_FINAL_SNAPSHOT_NEVER
                                  : (flags & BZS_SHUTDOWN_SAVE) != 0 ? BZS_FINAL_SNAPSHOT_ALWAYS
                                                                     : BZS_FINAL_SNAPSHOT_DEFAULT;
    if (bzs_server_prepare_stop(server, how, (flags & BZS_SHUTDOWN_FORCE) != 0)) {
        bzs_server_stop(server);
        return;
    }
    bzs_say(
        server->messages, BZS_WARNING,
        "the data could not be saved, so the server keeps running; SHUTDOWN NOSAVE ends it without saving");
    bzs_service_tell(&supervisor->service, "STATUS=the data could not be saved, so the server keeps running");
    set_interruptible(false);
}

static void reload_tls(struct bzs_server *server) {
    pthread_mutex_lock(&server->change_mutex);
    bool is_loaded = bzs_tls_load(&server->tls, &server->config->tls);
    pthread_mutex_unlock(&server->change_mutex);
    bzs_say(server->messages, is_loaded ? BZS_NOTICE : BZS_WARNING, "signal %d: %s", SIGHUP,
            is_loaded ? "the certificates were read again" : "the previous certificates stay in use");
}

/**
 * Handles SIGHUP, which is sent after the log file was moved or a certificate was renewed. During the loading
 * the service manager is not notified, because the end of a reload would tell it that the server is ready.
 */
static void reload(struct supervisor *supervisor) {
    if (supervisor->is_ready)
        bzs_service_tell(&supervisor->service, "RELOADING=1\nMONOTONIC_USEC=%lld",
                         (long long)bzs_clock_ms(CLOCK_MONOTONIC) * 1000);
    bzs_messages_reopen(supervisor->server->messages);
    bzs_say(supervisor->server->messages, BZS_NOTICE, "signal %d: the log file was opened again", SIGHUP);
    if (supervisor->server->config->tls.port != 0 || supervisor->server->config->group.speaks_tls)
        reload_tls(supervisor->server);
    if (supervisor->is_ready)
        bzs_service_tell(&supervisor->service, "READY=1");
}

static void take_signal(struct supervisor *supervisor) {
    struct signalfd_siginfo signal;
    if (read(supervisor->signal_fd, &signal, sizeof(signal)) != sizeof(signal))
        return;
    if (signal.ssi_signo == SIGHUP)
        reload(supervisor);
    else
        stop_by_signal(supervisor, signal.ssi_signo);
}

static void end_loading(struct supervisor *supervisor) {
    supervisor->loads = false;
    supervisor->loaded = bzs_server_attach(supervisor->server);
    if (supervisor->loaded == BLITZDB_OK)
        bzs_pidfile_write(supervisor->server->config->pidfile, supervisor->server->messages);
}

enum { PLACE_SIZE = 256 };

/** Where it listens: "port 6379 and /run/blitzdb/socket". Without an address there is the socket in the file
 * system alone. */
static void write_place(const struct bzs_instance *instance, char place_out[PLACE_SIZE]) {
    const struct bzs_listener *listener = &instance->network.acceptor.listener;
    const char *path = listener->unix_path;
    bool has_port = listener->count > (path != NULL ? 1 : 0);
    int tls_port = (int)instance->server->config->tls.port;
    char plain[32] = "";
    char tls[32] = "";
    if (has_port && listener->port != 0)
        snprintf(plain, sizeof(plain), "port %d%s", listener->port, tls_port != 0 ? ", " : "");
    if (tls_port != 0)
        snprintf(tls, sizeof(tls), "TLS port %d", tls_port);
    snprintf(place_out, PLACE_SIZE, "%s%s%s%s", plain, tls, has_port && path != NULL ? " and " : "",
             path != NULL ? path : "");
}

static void say_started(const struct bzs_instance *instance) {
    const struct bzs_server *server = instance->server;
    char place[PLACE_SIZE];
    const char *dir = server->config->dir;
    bool is_free_port = server->port != 0 && server->config->port == 0;
    write_place(instance, place);
    bzs_say(server->messages, BZS_NOTICE, "blitzdb-server %s, process %ld, %s%s, %u thread%s, %s%s",
            blitzdb_version(), (long)getpid(), dir != NULL ? "directory " : "memory only",
            dir != NULL ? dir : "", server->worker_count, server->worker_count == 1 ? "" : "s", place,
            is_free_port ? " (a free port, since 'port' is 0; bind \"\" opens none)" : "");
}

static void say_ready(struct supervisor *supervisor) {
    eventfd_t count;
    (void)eventfd_read(supervisor->server->ready_fd, &count);
    char place[PLACE_SIZE];
    write_place(supervisor->instance, place);
    bzs_say(supervisor->server->messages, BZS_ALWAYS, "Ready to accept connections on %s", place);
    bzs_service_tell(&supervisor->service, "READY=1\nSTATUS=ready to accept connections");
    supervisor->is_ready = true;
    supervisor->server->messages->to_terminal = false;
    bzs_daemon_ready(supervisor->background);
}

/** Milliseconds between two things that are told unasked; -1: nothing is. */
static int interval_ms(const struct supervisor *supervisor) {
    int64_t watchdog_ms = supervisor->service.watchdog_ms / 2;
    if (supervisor->service.fd < 0 || (watchdog_ms == 0 && !supervisor->loads))
        return -1;
    return (int)(watchdog_ms > 0 && (watchdog_ms < LOADING_TOLD_MS || !supervisor->loads) ? watchdog_ms
                                                                                          : LOADING_TOLD_MS);
}

/** True if every loop has taken a turn since it was asked last; asks again. */
static bool loops_turn(struct supervisor *supervisor) {
    bool all = true;
    for (unsigned i = 0; i < supervisor->server->worker_count; i++) {
        struct bzs_worker *worker = supervisor->server->workers[i];
        uint64_t turns = atomic_load(&worker->counters.iterations);
        all &= turns != supervisor->turns[i];
        supervisor->turns[i] = turns;
        worker->owner->wake(worker);
    }
    return all;
}

/** Tells the service manager how far the loading is, and that the loops are alive. */
static void tell_state(struct supervisor *supervisor) {
    const struct bzs_service *service = &supervisor->service;
    if (supervisor->loads)
        bzs_service_tell(service, "STATUS=loading %d %%\nEXTEND_TIMEOUT_USEC=%d",
                         (int)bzs_loading_percent(&supervisor->server->loader.loading), LOADING_EXTRA_US);
    if (service->watchdog_ms > 0 && loops_turn(supervisor))
        bzs_service_tell(service, "WATCHDOG=1");
}

static void serve(struct supervisor *supervisor) {
    struct bzs_server *server = supervisor->server;
    struct pollfd ready[] = {{.fd = supervisor->signal_fd, .events = POLLIN},
                             {.fd = server->stopped_fd, .events = POLLIN},
                             {.fd = server->ready_fd, .events = POLLIN},
                             {.fd = server->loader.done_fd, .events = POLLIN}};
    for (;;) {
        int count = poll(ready, supervisor->loads ? 4 : 3, interval_ms(supervisor));
        if (count < 0 && errno != EINTR)
            return;
        if (count == 0)
            tell_state(supervisor);
        if (count <= 0)
            continue;
        if ((ready[1].revents & POLLIN) != 0)
            return;
        if ((ready[0].revents & POLLIN) != 0)
            take_signal(supervisor);
        if ((ready[2].revents & POLLIN) != 0)
            say_ready(supervisor);
        if (supervisor->loads && (ready[3].revents & POLLIN) != 0)
            end_loading(supervisor);
    }
}

blitzdb_status bzs_supervise(const struct bzs_instance *instance, int signal_fd,
                             struct bzs_daemon *background) {
    struct supervisor supervisor = {.instance = instance,
                                    .server = instance->server,
                                    .background = background,
                                    .signal_fd = signal_fd,
                                    .loads = true};
    say_started(instance);
    bzs_service_open(&supervisor.service);
    bzs_service_tell(&supervisor.service, "STATUS=loading\nEXTEND_TIMEOUT_USEC=%d", LOADING_EXTRA_US);
    serve(&supervisor);
    set_interruptible(true); /* if the end takes too long for somebody */
    bzs_service_tell(&supervisor.service, "STOPPING=1\nSTATUS=stopping");
    bzs_service_close(&supervisor.service);
    return supervisor.loaded;
}
