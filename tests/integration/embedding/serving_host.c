/* Tests blitzdb_serve() as a program and its clients see it: what works, what is refused, and what is left
 * unchanged.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <locale.h>
#include <signal.h>
#include <stdbool.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "served.h"
#include "tmpdir.h"

enum { DESCRIPTORS = 256 };

static blitzdb *db;
static blitzdb_server *server;
static redisContext *client;

/** Returns true if the next reply, or its last element, contains this text. */
static bool hears(redisContext *who, const char *wanted) {
    char number[24];
    redisReply *reply = next_reply(who), *last = reply;
    while (last->elements > 0)
        last = last->element[last->elements - 1];
    snprintf(number, sizeof(number), ":%lld", last->integer);
    bool has = strstr(last->str != NULL ? last->str : number, wanted) != NULL;
    freeReplyObject(reply);
    return has;
}

static bool answers(const char *command, const char *wanted) {
    redisAppendCommand(client, command);
    return hears(client, wanted);
}

static void ask(const char *command, const char *wanted) {
    expect(answers(command, wanted), command);
}

static void begin(const char *settings, uint64_t flags) {
    server = serve(db, settings, flags);
    client = connect_to(server);
}

static void end(void) {
    blitzdb_serve_stop(server);
    redisFree(client);
}

static void refuses(const char *settings, blitzdb_status status, const char *wanted) {
    blitzdb_error error = {0};
    const blitzdb_serve_options options = {sizeof(options), .error = &error};
    blitzdb_server *none = NULL;
    expect(blitzdb_serve(db, settings, &options, &none) == status && none == NULL, settings);
    expect(error.status == status && strstr(error.text, wanted) != NULL, error.text);
}

static void test_refused_starts(void) {
    char taken[32];
    refuses("port 0\nprot 1", BLITZDB_INVALID, "settings:2: unknown setting 'prot'");
    refuses("port 0\ndir other", BLITZDB_INVALID, "settings:2: 'dir' cannot be set");
    refuses("port 0\ndaemonize yes", BLITZDB_INVALID, "the process is the program's");
    refuses("port 0\nrename-command get take", BLITZDB_INVALID, "all servers");
    refuses("port 0\nlogfile absent/log", BLITZDB_IO, "absent/log cannot be opened");
    refuses("unixsocket absent/socket", BLITZDB_IO, "No such file");
    expect(blitzdb_serve(NULL, "port 0", NULL, &server) == BLITZDB_INVALID, "no database");
    expect(blitzdb_serve(db, "port 0", NULL, NULL) == BLITZDB_INVALID, "no place for the server");
    begin("port 0", 0);
    snprintf(taken, sizeof(taken), "port %d", blitzdb_serve_port(server));
    refuses(taken, BLITZDB_IO, "Address already in use");
    end();
}

static void count_event(void *user, unsigned keyspace, const void *key, size_t size, unsigned event) {
    (void)keyspace, (void)key, (void)size, (void)event;
    ++*(_Atomic int *)user;
}

static void test_database_stays_the_hosts(void) {
    static _Atomic int events;
    check(blitzdb_set_memory_limit(db, 123456789, BLITZDB_EVICTION_ALLKEYS_LRU), "limit");
    check(blitzdb_watch_keys(db, count_event, (void *)&events), "watch");
    begin("port 0", 0);
    ask("CONFIG GET maxmemory", "123456789");
    ask("CONFIG GET appendfsync", "always");
    ask("CONFIG SET maxmemory 1", "kept this setting");
    ask("CONFIG SET notify-keyspace-events KEA", "kept this setting");
    ask("SHUTDOWN", "belong to the program");
    ask("ACL SAVE", "belong to the program");
    ask("BGSAVE", "belong to the program");
    ask("CLIENT TRACKING ON", "would go stale");
    ask("SET of-client 1", "OK");
    expect(blitzdb_durable_position(db) == blitzdb_log_position(db), "as durable as the host's writes");
    end();
    check(blitzdb_set(db, "of-host", 7, "seen", 4), "set");
    expect(events == 2, "the host hears of both keys");
}

static void test_named_settings_are_the_servers(void) {
    blitzdb_settings_info now = BLITZDB_SETTINGS_INFO_INIT;
    begin("port 0\nmaxmemory 1gb", 0);
    check(blitzdb_settings(db, &now), "settings");
    expect(now.memory_limit_bytes == 1 << 30 && now.eviction == BLITZDB_EVICTION_ALLKEYS_LRU,
           "only the limit");
    ask("CONFIG SET maxmemory 0", "OK");
    ask("PFADD distinct a", ":1");
    end();
}

static void test_read_only(void) {
    static const char *const changes[] = {
        "SET k v",        "FLUSHALL",        "BLPOP k 0",       "FUNCTION FLUSH", "CONFIG SET timeout 1",
        "CLIENT PAUSE 1", "ACL SETUSER new", "ACL DELUSER new", "ACL LOAD",       "ACL LOG RESET",
        "SLOWLOG RESET",  "LATENCY RESET",   "SCRIPT FLUSH"};
    uint64_t position = blitzdb_log_position(db);
    begin("port 0", BLITZDB_SERVE_READ_ONLY);
    ask("GET of-host", "seen");
    ask("PFCOUNT distinct", ":1");
    for (size_t i = 0; i < sizeof(changes) / sizeof(changes[0]); i++)
        ask(changes[i], "READONLY");
    ask("EVAL redis.pcall('set','k',1)redis.call('set','k',1) 0", HAS_LUA ? "READONLY" : "ERR");
    ask("MULTI", "OK");
    ask("DEL of-host", "READONLY");
    ask("EXEC", "EXECABORT");
    end();
    expect(blitzdb_log_position(db) == position, "nothing was written");
}

static void count_call(void *user) {
    ++*(int *)user;
}

/** Blocked clients rely on this behavior. */
static void test_watch_notifies_once(void) {
    blitzdb_watch *watch = NULL;
    int calls = 0;
    check(blitzdb_watch_create(db, "w", 1, &watch), "watch");
    check(blitzdb_watch_notify(watch, count_call, &calls), "notify");
    expect(blitzdb_set(db, "x", 1, "1", 1) == BLITZDB_OK && calls == 0, "not for another key");
    expect(blitzdb_set(db, "w", 1, "1", 1) == BLITZDB_OK && calls == 1, "for the first write");
    expect(blitzdb_set(db, "w", 1, "2", 1) == BLITZDB_OK && calls == 1, "not for the second");
    expect(blitzdb_watch_notify(watch, count_call, &calls) == BLITZDB_OK && calls == 2,
           "at once if it is late");
    blitzdb_watch_destroy(watch);
}

static void block(redisContext *who, const char *command) {
    redisAppendCommand(who, command);
    send_appended(who);
    while (!answers("INFO clients", "blocked_clients:1"))
        continue;
}

static void test_blocked_clients(void) {
    const blitzdb_element field = {.data = "f", .size = 1, .value = "entry", .value_size = 5};
    begin("port 0\nthreads 2", 0);
    redisContext *waiter = connect_to(server);
    block(waiter, "BLPOP list 0");
    check(blitzdb_swap_keyspaces(db, 0, 1), "swap");
    check(blitzdb_list_push(db, "list", 4, BLITZDB_LIST_TAIL, "job", 3), "push");
    expect(hears(waiter, "job"), "BLPOP is served");
    for (int i = 0; i < 2; i++) { /* a new key, then one that is there */
        block(waiter, "XREAD BLOCK 0 STREAMS stream $");
        check(blitzdb_stream_add(db, "stream", 6, 1, &field, NULL, NULL), "add");
        expect(hears(waiter, "entry"), "XREAD is served");
    }
    block(waiter, "BLPOP list 0");
    end();
    redisFree(waiter);
}

static void test_two_databases(void) {
    struct stat status;
    blitzdb *other = NULL;
    check(blitzdb_open(NULL, NULL, &other), "open");
    blitzdb_server *second = serve(other, "unixsocket other.sock\nunixsocketperm 770", 0);
    expect(blitzdb_serve_port(second) == 0, "a socket alone has no port");
    expect(stat("other.sock", &status) == 0 && (status.st_mode & 0777) == 0770, "its permissions");
    begin("port 0", 0);
    ask("SET k v", "OK");
    ask("CONFIG SET requirepass secret", "OK");
    end();
    client = redisConnectUnix("other.sock");
    server = second;
    ask("DBSIZE", ":0");
    end();
    expect(access("other.sock", F_OK) != 0, "the socket is removed");
    check(blitzdb_close(other), "close");
}

static void test_locale(const struct tmpdir *dir) {
    expect(system("localedef -i de_DE -f ISO-8859-1 ./de_DE") == 0, "localedef (package locales)");
    expect(setenv("LOCPATH", dir->path, 1) == 0 && setlocale(LC_NUMERIC, "de_DE") != NULL, "switch to it");
    begin("port 0\nlatency-tracking-info-percentiles 99.5", 0);
    ask("CONFIG GET latency-tracking-info-percentiles", "99.5");
    ask("INCRBYFLOAT float 1.25", "1.25");
    ask("ZINCRBY scores 1.5e-7 m", "1.5e-");
    ask("EVAL return(cjson.encode(cjson.decode('2.5e-7'))) 0", HAS_LUA ? "2.5e-07" : "ERR");
    ask("EVAL for\ti=1,3e6\tdo\tend;return(cjson.encode(cjson.decode('2.5e-7'))) 0",
        HAS_LUA ? "2.5e-07" : "ERR");
    end();
    expect(*localeconv()->decimal_point == ',', "the host keeps its comma");
}

/** Counts the open descriptors, or only those that a new program would inherit. */
static int count_descriptors(bool inherited) {
    int count = 0;
    for (int fd = 0; fd < DESCRIPTORS; fd++)
        count += inherited ? fcntl(fd, F_GETFD) == 0 : fcntl(fd, F_GETFD) >= 0;
    return count;
}

static void test_process_stays_the_hosts(void) {
    struct rlimit limit;
    sigset_t blocked;
    int all = count_descriptors(false), inherited = count_descriptors(true);
    getrlimit(RLIMIT_NOFILE, &limit);
    limit.rlim_cur = DESCRIPTORS;
    setrlimit(RLIMIT_NOFILE, &limit);
    signal(SIGPIPE, SIG_DFL);
    begin("port 0\nrequirepass secret", 0);
    ask("PING", "NOAUTH");
    ask("AUTH secret", "OK");
    fcntl(client->fd, F_SETFD, FD_CLOEXEC);
    expect(count_descriptors(true) == inherited, "descriptors are closed on exec");
    ask("SETRANGE large 4000000 x", ":4000001");
    redisAppendCommand(client, "GET large");
    send_appended(client);
    redisFree(client);
    blitzdb_serve_stop(server);
    expect(getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur == DESCRIPTORS, "the limit of files");
    expect(prctl(PR_GET_DUMPABLE) == 1, "core dumps");
    expect(signal(SIGPIPE, SIG_DFL) == SIG_DFL, "the handler of SIGPIPE");
    expect(pthread_sigmask(SIG_BLOCK, NULL, &blocked) == 0 && !sigismember(&blocked, SIGTERM),
           "the signal mask");
    expect(count_descriptors(false) == all, "no descriptor is left");
}

static void test_fork(void) {
    int status;
    begin("port 0", 0);
    pid_t child = fork();
    if (child == 0) {
        blitzdb_serve_stop(server);
        _exit(blitzdb_serve(db, "port 0", NULL, &server) != BLITZDB_FORKED);
    }
    expect(waitpid(child, &status, 0) == child && status == 0, "a child leaves the server alone");
    ask("PING", "PONG");
    end();
}

static void test_child_that_holds_the_sockets(void) {
    char same_port[32], byte;
    int gate[2];
    begin("port 0", 0);
    snprintf(same_port, sizeof(same_port), "port %d", blitzdb_serve_port(server));
    redisContext *killed = connect_to(server);
    freeReplyObject(redisCommand(killed, "PING"));
    expect(redisSetTimeout(killed, (struct timeval){.tv_sec = 20}) == REDIS_OK, "set a timeout");
    expect(pipe(gate) == 0, "pipe");
    pid_t child = fork();
    if (child == 0) {
        close(gate[1]);
        _exit(read(gate[0], &byte, 1) != 0);
    }
    ask("CLIENT KILL TYPE normal", ":1");
    expect(read(killed->fd, &byte, 1) == 0, "the killed client is disconnected");
    shutdown(killed->fd, SHUT_RDWR); /* The server must get no event for the freed connection. */
    ask("PING", "PONG");
    end();
    blitzdb_serve_stop(serve(db, same_port, 0));
    redisFree(killed);
    close(gate[0]);
    close(gate[1]);
    expect(waitpid(child, NULL, 0) == child, "the child ends");
}

static void test_unnamed_settings_stay_the_hosts(void) {
    blitzdb_settings_info now = BLITZDB_SETTINGS_INFO_INIT;
    check(blitzdb_set_memory_limit(db, 0, BLITZDB_EVICTION_ALLKEYS_LRU), "allow eviction");
    begin("port 0\nmaxmemory 1gb", 0);
    check(blitzdb_set_memory_limit(db, 0, BLITZDB_EVICTION_NONE), "forbid eviction");
    ask("CONFIG SET maxmemory 2gb", "OK");
    check(blitzdb_settings(db, &now), "settings");
    expect(now.eviction == BLITZDB_EVICTION_NONE, "the host's latest policy remains");
    ask("CONFIG SET ordered-databases 2", "OK");
    ask("CONFIG SET hash-max-listpack-entries 1", "OK");
    ask("HSET compact a 1 b 2", ":2");
    ask("CONFIG SET hash-max-listpack-entries 512", "OK");
    ask("OBJECT ENCODING compact", "listpack");
    end();
}

/** Sends PING until its reply contains this text. The server checks its snapshots once a second. */
static void await_ping(const char *wanted) {
    const time_t deadline = time(NULL) + 30;
    while (!answers("PING", wanted))
        expect(time(NULL) < deadline, wanted);
}

static void test_snapshot_of_the_host_allows_writes_again(void) {
    const blitzdb_options options = {sizeof(options), .flags = BLITZDB_OPEN_NO_LOG};
    blitzdb *unlogged = NULL;
    struct rlimit limit;
    check(blitzdb_open("unlogged", &options, &unlogged), "open");
    server = serve(unlogged, "port 0\nsave 1 1", 0);
    client = connect_to(server);
    getrlimit(RLIMIT_FSIZE, &limit);
    setrlimit(RLIMIT_FSIZE, &(struct rlimit){1, limit.rlim_max});
    ask("SET k v", "OK");
    await_ping("MISCONF");
    setrlimit(RLIMIT_FSIZE, &limit);
    check(blitzdb_snapshot(unlogged, NULL), "snapshot");
    await_ping("PONG");
    ask("SET k w", "OK");
    end();
    check(blitzdb_close(unlogged), "close");
}

static int apply_changes(void *replica, const void *bytes, size_t size) {
    return blitzdb_changes_apply(replica, bytes, size) != BLITZDB_OK;
}

static void test_scripts_read_a_replica(void) {
    const blitzdb_options options = {sizeof(options), .flags = BLITZDB_OPEN_REPLICA};
    blitzdb *replica = NULL;
    uint64_t position;
    check(blitzdb_open(NULL, &options, &replica), "open");
    check(blitzdb_set(db, "k", 1, "copied", 6), "set");
    check(blitzdb_changes_snapshot(db, apply_changes, replica, &position), "replicate");
    server = serve(replica, "port 0", 0);
    client = connect_to(server);
    ask("EVAL return(redis.call('set','k',1)) 0", HAS_LUA ? "READONLY" : "ERR");
    ask("EVAL return(redis.call('get','k')) 0", HAS_LUA ? "copied" : "ERR");
    ask("SET k 1", "READONLY");
    ask("FT.CREATE i SCHEMA f TEXT", "READONLY");
    ask("GETEX k", "copied"); /* A write command that changes nothing still runs. */
    check(blitzdb_replica_promote(replica), "promote");
    ask("SET k 1", "OK");
    end();
    check(blitzdb_close(replica), "close");
}

static void ignore_entry(void *user, const blitzdb_scan_entry *entry) {
    (void)user, (void)entry;
}

static void test_key_order_of_the_host_stays_on(void) {
    blitzdb *second = NULL;
    check(blitzdb_keyspace(db, 1, &second), "keyspace");
    check(blitzdb_order_set(db, BLITZDB_ORDER_ON), "order");
    begin("port 0\nordered-databases 0,1", 0);
    ask("CONFIG SET ordered-databases 2", "OK");
    while (blitzdb_order_scan(second, NULL, ignore_entry, NULL, NULL) != BLITZDB_UNSUPPORTED)
        ask("PING", "PONG");
    end();
    check(blitzdb_order_scan(db, NULL, ignore_entry, NULL, NULL), "the host's order remains");
}

/** Sends FUNCTION LOAD without waiting. The code is padded, so that later libraries are stored by appending.
 */
static void send_library(redisContext *who, int number, const char *result) {
    char code[2048];
    snprintf(code, sizeof(code),
             "#!lua name=lib%d\nredis.register_function{function_name='f%d', flags={'no-writes'}, "
             "callback=function() return '%s' end}%1000s",
             number, number, result, "");
    redisAppendCommand(who, "FUNCTION LOAD REPLACE %s", code);
    for (int is_sent = 0; !is_sent;)
        expect(redisBufferWrite(who, &is_sent) == REDIS_OK, "send");
}

static void test_two_servers_share_functions(void) {
    enum { ROUNDS = 20 };
    blitzdb *unsynced = NULL;
    if (!HAS_LUA)
        return;
    check(blitzdb_with_durability(db, BLITZDB_DURABILITY_NONE, &unsynced), "handle");
    begin("port 0", 0);
    blitzdb_server *other = serve(unsynced, "port 0", 0);
    redisContext *other_client = connect_to(other);
    for (int i = 0; i < ROUNDS; i++) {
        send_library(client, i, "first");
        send_library(other_client, ROUNDS + i, "second");
    }
    for (int i = 0; i < ROUNDS; i++)
        expect(hears(client, "lib") && hears(other_client, "lib"), "both servers load libraries");
    for (int i = 0; i < 2 * ROUNDS; i++) {
        redisAppendCommand(client, "FCALL f%d 0", i);
        expect(hears(client, i < ROUNDS ? "first" : "second"), "no library is lost");
    }
    ask("FUNCTION FLUSH", "OK");
    end();
    server = other;
    client = other_client;
    ask("FCALL f20 0", "not found");
    end();
}

static _Atomic bool has_large_change_callback;

/** Interposes the library's function, because no call reports whether a callback is set. */
blitzdb_status blitzdb_watch_large_changes(blitzdb *handle, blitzdb_large_change_fn fn, void *user) {
    blitzdb_status (*original)(blitzdb *, blitzdb_large_change_fn, void *);
    void *symbol = dlsym(RTLD_NEXT, "blitzdb_watch_large_changes");
    memcpy((void *)&original, (void *)&symbol, sizeof(original));
    has_large_change_callback = fn != NULL;
    return original(handle, fn, user);
}

static void test_last_server_removes_the_large_change_callback(void) {
    begin("port 0", 0);
    blitzdb_serve_stop(serve(db, "port 0", 0));
    expect(has_large_change_callback, "the remaining server keeps the callback");
    end();
    expect(!has_large_change_callback, "the last server removes the callback");
}

static void replicate_functions(bool calls_between_changes) {
    static const char *const results[] = {"first", "second", "last"};
    const blitzdb_options options = {sizeof(options), .flags = BLITZDB_OPEN_REPLICA};
    blitzdb *replica = NULL;
    uint64_t position;
    blitzdb_server *source = serve(db, "port 0", 0);
    redisContext *writer = connect_to(source);
    check(blitzdb_open(NULL, &options, &replica), "open");
    server = serve(replica, "port 0", 0);
    client = connect_to(server);
    ask("FCALL f1 0", "not found");
    check(blitzdb_changes_snapshot(db, apply_changes, replica, &position), "replicate");
    for (int i = 0; i < 3; i++) {
        if (i > 0 && calls_between_changes)
            ask("FCALL f1 0", results[i - 1]);
        send_library(writer, 1, results[i]);
        expect(hears(writer, "lib1"), "load");
        check(blitzdb_changes_read(db, &position, 0, apply_changes, replica), "replicate");
    }
    check(blitzdb_replica_promote(replica), "promote");
    ask("FCALL f1 0", "last");
    end();
    blitzdb_serve_stop(source);
    redisFree(writer);
    check(blitzdb_close(replica), "close");
}

static void test_replica_runs_current_functions(void) {
    if (!HAS_LUA)
        return;
    replicate_functions(true);
    replicate_functions(false);
}

static void test_consensus_database_is_refused(void) {
    const blitzdb_options options = {sizeof(options), .flags = BLITZDB_OPEN_CONSENSUS};
    blitzdb *ordinary = db;
    check(blitzdb_open(NULL, &options, &db), "open");
    refuses("port 0", BLITZDB_INVALID, "BLITZDB_OPEN_CONSENSUS");
    check(blitzdb_close(db), "close");
    db = ordinary;
}

int main(void) {
    const blitzdb_options options = {sizeof(options), .durability = BLITZDB_DURABILITY_ALWAYS,
                                     .shard_count = 8};
    struct tmpdir dir;
    tmpdir_create(&dir);
    expect(chdir(dir.path) == 0 && freopen("output", "w", stdout) != NULL, "go to the folder");
    check(blitzdb_open("data", &options, &db), "open");
    test_refused_starts();
    test_database_stays_the_hosts();
    test_named_settings_are_the_servers();
    test_read_only();
    test_watch_notifies_once();
    test_blocked_clients();
    test_two_databases();
    test_process_stays_the_hosts();
    test_fork();
    test_child_that_holds_the_sockets();
    test_unnamed_settings_stay_the_hosts();
    test_snapshot_of_the_host_allows_writes_again();
    test_scripts_read_a_replica();
    test_key_order_of_the_host_stays_on();
    test_two_servers_share_functions();
    test_last_server_removes_the_large_change_callback();
    test_replica_runs_current_functions();
    test_consensus_database_is_refused();
    test_locale(&dir);
    check(blitzdb_close(db), "close");
    expect(lseek(STDOUT_FILENO, 0, SEEK_END) == 0, "nothing was printed");
    tmpdir_remove(&dir);
    return 0;
}
