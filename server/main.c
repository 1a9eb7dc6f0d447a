#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "acl/user_file.h"
#include "base/heap.h"
#include "base/streams.h"
#include "catalog/lookup.h"
#include "commands/families.h"
#include "process/pidfile.h"
#include "process/supervisor.h"
#include "raft/group/group.h"
#include "transport/activation.h"

/** The optional features, each with + if this build has it and with - if it does not. */
static const char FEATURES[] = "features:" BZS_FEATURES;

/* Exit codes beside 0, for scripts and service managers. */
enum { EXIT_CONFIG = 1, EXIT_BIND = 2, EXIT_DATA = 3 };

/** What the end of a server that was started means for the exit code. */
static int code_of(blitzdb_status loaded, bool saved, blitzdb_status closed) {
    if (loaded == BLITZDB_INVALID || loaded == BLITZDB_NO_MEMORY)
        return EXIT_CONFIG;
    bool opened = loaded == BLITZDB_OK || loaded == BLITZDB_CANCELED; /* by a signal: as asked */
    return opened && saved && closed == BLITZDB_OK ? 0 : EXIT_DATA;
}

/** Returns true for a member of a Raft group that cannot write its log. */
static bool has_full_disk(const struct bzs_server *server) {
    struct bzs_group_view view = {0};
    if (server->raft_status != NULL)
        bzs_raft_status_view(server->raft_status, &view);
    return view.lacks_space;
}

static int run_server(struct bzs_config *config, struct bzs_messages *messages, int signal_fd,
                      struct bzs_daemon *background) {
    struct bzs_instance instance;
    if (config->tls.port != 0 || bzs_group_is_guarded(&config->group))
        bzs_password_protect(); /* A private key needs the same protection as a password. */
    if (!bzs_listener_prepare_inherited(config, messages))
        return EXIT_CONFIG;
    enum bzs_instance_result result = bzs_instance_open(&instance, config, messages);
    if (result != BZS_INSTANCE_OK)
        return result == BZS_INSTANCE_BIND_FAILED ? EXIT_BIND : EXIT_CONFIG;
    if (!bzs_pidfile_is_taken(config->pidfile)) /* else once the database is this server's */
        bzs_pidfile_write(config->pidfile, messages);
    instance.network.acceptor.keeps_shutdown_sockets = true;
    blitzdb_status loaded = BLITZDB_NO_MEMORY;
    if (bzs_instance_start(&instance))
        loaded = bzs_supervise(&instance, signal_fd, background);
    bool saved = bzs_instance_wait(&instance);
    bzs_pidfile_remove(config->pidfile);
    if (instance.server->group_status != BLITZDB_OK)
        loaded = instance.server->group_status;
    bool lacks_port = loaded == BLITZDB_BUSY && instance.server->loader.error.system_errno == EADDRINUSE;
    const bool saves_all = config->appendonly && !has_full_disk(instance.server);
    blitzdb_status closed = bzs_instance_close(&instance);
    int code = lacks_port ? EXIT_BIND : code_of(loaded, saved, closed);
    if (code == 0)
        bzs_say(messages, BZS_NOTICE, "stopped in order%s", saves_all ? ", everything is saved" : "");
    else
        bzs_say(messages, BZS_WARNING, "stopped, but not in order: see above; exit status %d", code);
    return code;
}

static int recover(struct bzs_config *config, struct bzs_messages *messages) {
    blitzdb_error error = {0};
    if (bzs_group_recover(config, messages, &error))
        return 0;
    bzs_say(messages, BZS_WARNING, "the group cannot be recovered: %s", error.text);
    return EXIT_DATA;
}

/** Runs with a configuration that is in order. */
static int run(struct bzs_config *config) {
    struct bzs_daemon background = {-1};
    struct bzs_messages messages;
    if (config->daemonize && !config->group.recovers && !bzs_daemon_enter(&background)) {
        fprintf(stderr, "blitzdb-server: cannot fork the background process: %s\n", strerror(errno));
        return EXIT_CONFIG;
    }
    if (!bzs_messages_open(&messages, config)) {
        fprintf(stderr, "blitzdb-server: 'logfile' %s cannot be opened: %s\n", config->logfile,
                strerror(errno));
        return EXIT_CONFIG;
    }
    bzs_say(&messages, BZS_NOTICE, "BlitzDB %s is starting, %s", blitzdb_version(), FEATURES);
    messages.to_terminal = background.fd >= 0;
    int code = EXIT_CONFIG;
    int signal_fd = bzs_supervisor_catch_signals();
    if (signal_fd >= 0) {
        code = config->group.recovers ? recover(config, &messages)
                                      : run_server(config, &messages, signal_fd, &background);
        close(signal_fd);
    } else {
        bzs_say(&messages, BZS_WARNING, "cannot create a descriptor for signals: %s", strerror(errno));
    }
    bzs_messages_close(&messages);
    return code;
}

/**
 * Finishes --check-config after the settings were found valid: checks the TLS files and prints the result.
 */
static int finish_check(const struct bzs_config *config) {
    struct bzs_config_error error = {.text = ""};
    if (config->tls.port != 0 || config->group.speaks_tls)
        bzs_tls_context_release(bzs_tls_context_create(&config->tls, &error));
    if (error.text[0] != '\0') {
        fprintf(stderr, "blitzdb-server: %s\n", error.text);
        return EXIT_CONFIG;
    }
    return puts("OK: the configuration is in order") >= 0 && fflush(stdout) == 0 ? 0 : EXIT_CONFIG;
}

/** Applies the setting rename-command. On failure it prints the reason and returns false. */
static bool rename_commands(const struct bzs_config *config) {
    for (size_t i = 0; i < config->renamed_count; i++) {
        const struct bzs_renamed_command *renamed = &config->renamed[i];
        const char *why = bzs_command_rename(renamed->from, renamed->to);
        if (why != NULL) {
            fprintf(stderr, "blitzdb-server: 'rename-command %s %s': %s\n", renamed->from, renamed->to, why);
            return false;
        }
    }
    return true;
}

int main(int argc, char *argv[]) {
    struct bzs_config config;
    struct bzs_config_error error = {.text = "out of memory"};
    int code = EXIT_CONFIG;
    bzs_streams_complete();
    bzs_families_declare();
    bzs_heap_keep_nothing_large();
    enum bzs_config_result result =
        bzs_config_init(&config) ? bzs_config_read(&config, argc, argv, &error) : BZS_CONFIG_FAILED;
    config.inherited_count = bzs_activation_count();
    config.tls.owns_process = true;
    config.tls.secures_group = config.group.speaks_tls;
    if (result == BZS_CONFIG_CHECKED && !bzs_user_file_check(&config, &error))
        result = BZS_CONFIG_FAILED;
    if (result == BZS_CONFIG_HELP || result == BZS_CONFIG_VERSION) {
        result == BZS_CONFIG_HELP ? bzs_config_print_usage(stdout)
                                  : (void)printf("blitzdb-server %s %s\n", blitzdb_version(), FEATURES);
        code = 0;
    } else if (result == BZS_CONFIG_FAILED) {
        if (error.count == 0) /* else everything has been said */
            fprintf(stderr, "blitzdb-server: %s\n", error.text);
    } else if (rename_commands(&config)) {
        code = result == BZS_CONFIG_CHECKED ? finish_check(&config) : run(&config);
    }
    bzs_config_deinit(&config);
    return code;
}
