/**
 * @file
 * @brief Sections of INFO about the process: Server, Replication, CPU, and what is not here.
 */
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/slice.h"
#include "commands/server/info_commands.h"
#include "session/shared/shared.h"
#include "session/shared/worker.h"

/** The path of the running program. It is empty if the system does not tell. */
static char program[512];

static void find_program(void) {
    const ssize_t length = readlink("/proc/self/exe", program, sizeof(program) - 1);
    program[length > 0 ? length : 0] = '\0';
}

/** Adds the line of a TCP listener, which names each address of the setting `bind`. */
static void put_listener(const struct bzs_config *config, const char *head, int port,
                         struct bzs_reply *text) {
    if (config->bind == NULL || port == 0)
        return;
    bzs_info_put(text, "%s", head);
    for (struct bzs_slice rest = bzs_slice_of(config->bind), word; bzs_slice_next_word(&rest, &word);)
        bzs_info_put(text, ",bind=%.*s", (int)word.size, word.data);
    bzs_info_put(text, ",port=%d\r\n", port);
}

/** As in Redis, the number of a listener depends on its kind. */
static void put_listeners(const struct bzs_server *server, struct bzs_reply *text) {
    const struct bzs_config *config = server->config;
    put_listener(config, "listener0:name=tcp", server->port, text);
    if (config->unixsocket != NULL)
        bzs_info_put(text, "listener1:name=unix,bind=%s\r\n", config->unixsocket);
    put_listener(config, "listener2:name=tls", (int)config->tls.port, text);
}

void bzs_info_put_process(const struct bzs_server *server, int64_t now_ms, struct bzs_reply *text) {
    static pthread_once_t found_program = PTHREAD_ONCE_INIT;
    int tls_port = (int)server->config->tls.port;
    int64_t uptime_s = bzs_server_uptime_s(server);
    pthread_once(&found_program, find_program);
    bzs_info_put(text, "redis_git_sha1:00000000\r\nredis_git_dirty:0\r\nredis_build_id:0\r\n");
    bzs_info_put(text, "monotonic_clock:POSIX clock_gettime\r\nmultiplexing_api:epoll\r\n");
    bzs_info_put(text, "atomicvar_api:c11-builtin\r\ngcc_version:%d.%d.%d\r\n", __GNUC__, __GNUC_MINOR__,
                 __GNUC_PATCHLEVEL__);
    bzs_info_put(text, "process_id:%lld\r\nprocess_supervised:%s\r\nrun_id:%s\r\n", (long long)getpid(),
                 getenv("NOTIFY_SOCKET") != NULL ? "systemd" : "no", server->run_id);
    bzs_info_put(text, "tcp_port:%d\r\nserver_time_usec:%lld\r\n",
                 server->config->bind != NULL && server->port != 0 ? server->port : tls_port,
                 (long long)now_ms * 1000);
    if (tls_port != 0)
        bzs_info_put(text, "tls_port:%d\r\ntls_server_cert_expires_in_seconds:%lld\r\n", tls_port,
                     (long long)(server->tls.expires_s - now_ms / 1000));
    bzs_info_put(text, "uptime_in_seconds:%lld\r\nuptime_in_days:%lld\r\n", (long long)uptime_s,
                 (long long)uptime_s / 86400);
    bzs_info_put(text, "hz:10\r\nconfigured_hz:10\r\nlru_clock:%lld\r\n",
                 (long long)(now_ms / 1000 & 0xffffff));
    bzs_info_put(text, "executable:%s\r\nconfig_file:", program);
    if (server->config->file != NULL) /* may be longer than what bzs_info_put() can take */
        bzs_reply_raw(text, server->config->file, strlen(server->config->file));
    bzs_info_put(text, "\r\nio_threads_active:%d\r\nthreads:%u\r\n", server->worker_count > 1,
                 server->worker_count);
    unsigned threads_in_use = 0;
    for (unsigned i = 0; i < server->worker_count; i++)
        threads_in_use += server->workers[i]->session_count > 0;
    bzs_info_put(text, "blitzdb_threads_in_use:%u\r\n", threads_in_use);
    put_listeners(server, text);
}

void bzs_info_put_absent_stats(struct bzs_reply *text) {
    static const char *const names[] = {
        "total_net_repl_input_bytes",
        "total_net_repl_output_bytes",
        "sync_full",
        "sync_partial_ok",
        "sync_partial_err",
        "expired_time_cap_reached_count",
        "expire_cycle_cpu_milliseconds",
        "evicted_clients",
        "total_eviction_exceeded_time",
        "current_eviction_exceeded_time",
        "latest_fork_usec",
        "total_forks",
        "migrate_cached_sockets",
        "slave_expires_tracked_keys",
        "active_defrag_hits",
        "active_defrag_misses",
        "active_defrag_key_hits",
        "active_defrag_key_misses",
        "total_active_defrag_time",
        "current_active_defrag_time",
        "unexpected_error_replies",
        "dump_payload_sanitizations",
        "reply_buffer_shrinks",
        "reply_buffer_expands",
    };
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        bzs_info_put_number(text, names[i], 0);
    bzs_info_put(text, "instantaneous_input_repl_kbps:0.00\r\ninstantaneous_output_repl_kbps:0.00\r\n"
                       "expired_stale_perc:0.00\r\n");
}

static void put_time(struct bzs_reply *text, const char *name, struct timeval time) {
    bzs_info_put(text, "%s:%lld.%06lld\r\n", name, (long long)time.tv_sec, (long long)time.tv_usec);
}

/** The thread shown is that of the connection that asks: no thread is the main one here. */
void bzs_info_put_cpu(struct bzs_reply *text) {
    struct rusage all = {0};
    struct rusage own = {0};
    getrusage(RUSAGE_SELF, &all);
    getrusage(RUSAGE_THREAD, &own);
    put_time(text, "used_cpu_sys", all.ru_stime);
    put_time(text, "used_cpu_user", all.ru_utime);
    bzs_info_put(text, "used_cpu_sys_children:0.000000\r\nused_cpu_user_children:0.000000\r\n");
    put_time(text, "used_cpu_sys_main_thread", own.ru_stime);
    put_time(text, "used_cpu_user_main_thread", own.ru_utime);
}
