/* Tests the start of a server, up to its first reply. */
#include <criterion/criterion.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "process/instance.h"
#include "settings/config_place.h"
#include "telemetry/messages.h"
#include "tmpdir.h"

/** Configures a member with a Unix socket in its directory and with ports that the system chooses. */
static void configure(struct bzs_config *config, const struct tmpdir *dir) {
    struct bzs_config_error error = {.text = ""};
    const struct bzs_config_place place = {.source = "command line", .error = &error};
    char text[2 * sizeof(dir->path) + 128];
    int size =
        snprintf(text, sizeof(text), "dir %s\nunixsocket %s/socket\ngroup-address 127.0.0.1\nthreads 1",
                 dir->path, dir->path);
    cr_assert(bzs_config_init(config) && bzs_config_parse(config, "file", text, (size_t)size, &error) &&
                  bzs_config_complete(config, &place),
              "%s", error.text);
    config->port = config->group.port = 0;
}

static bool answers_with(const char *path, const char *commands, const char *part) {
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    char answer[4096] = "";
    int fd = socket(AF_UNIX, SOCK_STREAM, 0);
    strncpy(address.sun_path, path, sizeof(address.sun_path) - 1);
    cr_assert_eq(connect(fd, (const void *)&address, sizeof(address)), 0);
    cr_assert_gt(write(fd, commands, strlen(commands)), 0);
    cr_assert_gt(recv(fd, answer, sizeof(answer) - 1, MSG_WAITALL), 0);
    close(fd);
    return strstr(answer, part) != NULL;
}

/* A member may report that it leads in its first reply, so it must not be loading by then. */
Test(instance, a_member_answers_with_its_database) {
    struct tmpdir dir;
    struct bzs_config config;
    struct bzs_instance instance;
    struct bzs_messages silence = {.level = BZS_ALWAYS};
    tmpdir_create(&dir);
    configure(&config, &dir);

    cr_assert_eq(bzs_instance_open(&instance, &config, &silence), BZS_INSTANCE_OK);
    cr_assert(bzs_instance_start(&instance));

    cr_expect(answers_with(config.unixsocket, "INFO persistence\r\nQUIT\r\n", "\nloading:0"));
    cr_expect_eq(bzs_instance_attach(&instance), BLITZDB_OK);
    cr_assert_eq(bzs_instance_close(&instance), BLITZDB_OK);
    bzs_config_deinit(&config);
    tmpdir_remove(&dir);
}
