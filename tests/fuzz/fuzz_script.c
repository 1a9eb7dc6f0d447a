/*
 * A script gets exactly one complete reply, whatever it receives and passes on to Lua, to a command or to its
 * client. The first byte chooses the protocol and one of the scripts below. The lines after it are the number
 * of keys, the keys and the arguments. The input is also compiled, but never run, because it might not
 * terminate.
 *
 * The server is a real one, because a script that takes long moves to another thread.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "process/embedded.h"
#include "tmpdir.h"
#include "whole_reply.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { INPUT_MAX = 1024, ANSWER_MAX = 1 << 20 };

static const char *const scripts[] = {
    "return {KEYS, ARGV}",
    "return {redis.pcall('set', KEYS[1], unpack(ARGV)), redis.call('mget', unpack(KEYS))}",
    "redis.call('zadd', KEYS[1], cmsgpack.unpack(ARGV[1])) return redis.call('zpopmin', KEYS[1])",
    "return cmsgpack.unpack(ARGV[1]:sub(1, 32))", /* no deeper than reply_end() goes */
    "error(cmsgpack.unpack(ARGV[1]))",
    "return {loadstring(ARGV[1])}",
    "return {tonumber(ARGV[1]) or false, string.format(unpack(ARGV))}",
    "return {ARGV[1]:sub(1, 8):gsub(ARGV[2]:sub(1, 24), ARGV[3])}",
    "return {redis.error_reply(ARGV[1]), redis.status_reply(ARGV[1]), redis.sha1hex(ARGV[1])}",
    NULL, /* SCRIPT LOAD */
};

static struct bzs_embedded *server;
static struct tmpdir dir;

/** Ends the run: a property does not hold. */
static void require(int holds) {
    if (!holds)
        abort();
}

static void close_server(void) {
    require(bzs_embedded_close(server) == BLITZDB_OK);
    tmpdir_remove(&dir);
}

static void open_server(void) {
    char error[BZS_EMBEDDED_ERROR_SIZE];
    blitzdb *db = NULL;
    tmpdir_create(&dir);
    require(blitzdb_open(dir.path, NULL, &db) == BLITZDB_OK && blitzdb_close(db) == BLITZDB_OK);
    struct bzs_embedded_settings settings = {.dir = dir.path, .writes = true};
    require(bzs_embedded_open(&settings, &server, error) == BLITZDB_OK && atexit(close_server) == 0);
}

static FILE *connect_to_server(void) {
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    (void)snprintf(address.sun_path, sizeof address.sun_path, "%s", bzs_embedded_socket(server));
    int fd = socket(AF_UNIX, SOCK_STREAM, 0);
    require(connect(fd, (struct sockaddr *)&address, sizeof address) == 0);
    FILE *connection = fdopen(fd, "r+");
    require(connection != NULL);
    return connection;
}

/** Sends the input as an inline command, with every byte in hexadecimal digits. */
static void send_input(FILE *connection, const uint8_t *data, size_t size) {
    const char *script = scripts[(data[0] & 0x7fU) % (sizeof scripts / sizeof scripts[0])];
    (void)fprintf(connection, "HELLO %d\r\nFLUSHALL\r\n", 2 + (data[0] >> 7));
    if (script != NULL)
        (void)fprintf(connection, "EVAL \"%s\" \"", script);
    else
        (void)fputs("SCRIPT LOAD \"", connection);
    for (size_t i = 1; i < size; i++)
        if (data[i] == '\n' && script != NULL)
            (void)fputs("\" \"", connection);
        else
            (void)fprintf(connection, "\\x%02x", data[i]);
    require(fputs("\"\r\nQUIT\r\n", connection) >= 0 && fflush(connection) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static char answer[ANSWER_MAX];
    if (size < 1 || size > INPUT_MAX)
        return 0;
    if (server == NULL)
        open_server();
    FILE *connection = connect_to_server();
    send_input(connection, data, size);
    size_t answered = 0;
    do { /* The timer of libFuzzer interrupts this call. */
        clearerr(connection);
        answered += fread(answer + answered, 1, sizeof answer - answered, connection);
    } while (ferror(connection) && errno == EINTR);
    (void)fclose(connection);
    size_t at = 0;
    for (int command = 0; command < 4; command++) {
        at = reply_end(answer, answered, at, 0);
        require(at > 0);
    }
    require(at == answered);
    return 0;
}
