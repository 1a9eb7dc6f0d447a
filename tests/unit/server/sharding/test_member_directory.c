/**
 * @file
 * @brief Tests the endpoints that settings result in, and what a directory makes of announcements.
 */
#include <criterion/criterion.h>
#include <string.h>

#include "settings/config_place.h"
#include "sharding/directory.h"

#define MEMBER "dir absent\ngroup-secret 0123456789abcdef\nport 7001\n"
#define TLS "tls-port 7002\ntls-cert-file a\ntls-key-file b\ntls-auth-clients no\n"
#define OWN "127.0.0.1:7001@17001"
#define PEER "127.0.0.1:7003@17003"
#define THIRD "127.0.0.1:7004@17004"
#define PORTS "port 5\ndirect-port 6\n"

static struct bzs_config config;
static struct bzs_directory *directory;

static void describe_users(void *user, char text_out[BZS_ANNOUNCED_VALUE_SIZE]) {
    (void)user;
    text_out[0] = '\0';
}

static void open_directory(const char *settings) {
    char text[512];
    struct bzs_config_error error = {.text = ""};
    const struct bzs_config_place place = {.source = "command line", .error = &error};
    size_t size = (size_t)snprintf(text, sizeof(text), MEMBER "%s", settings);
    cr_assert(bzs_config_init(&config));
    cr_assert(bzs_config_parse(&config, "file", text, size, &error) &&
                  bzs_config_complete_group(&config, &place),
              "%s", error.text);
    directory = bzs_directory_create(&config, describe_users, NULL);
    cr_assert_not_null(directory);
}

static void close_directory(void) {
    bzs_directory_destroy(directory);
    bzs_config_deinit(&config);
}

/** Returns where plain clients and TLS clients are sent. */
static const char *endpoints_of(const char *address) {
    static char text[2 * BZS_HOST_SIZE];
    struct bzs_endpoint plain, tls;
    bzs_directory_endpoint(directory, address, false, &plain);
    bzs_directory_endpoint(directory, address, true, &tls);
    snprintf(text, sizeof(text), "%s %d %d", plain.preferred, plain.port, tls.port);
    return text;
}

static bool receive(const char *from, const char *message) {
    return bzs_directory_receive(directory, from, bzs_slice_of(message));
}

/* The announced parts replace those of `group-address`, whose forwarded port keeps working. */
Test(directory, derives_the_own_endpoint) {
    static const char *const cases[][2] = {
        {"group-address 127.0.0.1", "127.0.0.1 7001 7001"},
        {"group-address db:9@10", "db 9 9"},
        {"group-address db:9@10\n" TLS, "db 9 9"},
        {"group-address db:9@10\ncluster-announce-tls-port 8\n" TLS, "db 9 8"},
        {"group-address 127.0.0.1:7002\n" TLS, "127.0.0.1 7001 7002"},
        {"group-address 127.0.0.1:7002\ncluster-announce-port 7002\n" TLS, "127.0.0.1 7001 7002"},
        {"group-address 127.0.0.1\nport 0\ncluster-announce-port 8\n" TLS, "127.0.0.1 8 8"},
        {"group-address 127.0.0.1\ncluster-announce-ip 0::1\ncluster-announce-port 8\n" TLS, "::1 8 7002"},
        {"group-address db:9@10\ncluster-preferred-endpoint-type hostname", "db 9 9"},
        {"group-address 127.0.0.1\ncluster-preferred-endpoint-type hostname", "? 7001 7001"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        open_directory(cases[i][0]);
        cr_expect_str_eq(endpoints_of(config.group.address), cases[i][1], "%s", cases[i][0]);
        close_directory();
    }
}

/* What a member says about another one fills a gap, and never replaces what that member has said. */
Test(directory, trusts_a_member_about_itself) {
    open_directory("group-address 127.0.0.1\ncluster-preferred-endpoint-type hostname");
    cr_expect_str_eq(endpoints_of(PEER), "127.0.0.1 7003 7003");
    cr_expect(receive(THIRD, "member " THIRD "\nof-a-later-version 1\n" PORTS "member " PEER
                             "\nhostname a\n" PORTS));
    cr_expect_str_eq(endpoints_of(PEER), "a 5 5");
    cr_expect_not(receive(PEER, "member " PEER "\nhostname b\n" PORTS));
    cr_expect_not(receive(THIRD, "member " PEER "\nhostname c\n" PORTS));
    cr_expect_str_eq(endpoints_of(PEER), "b 5 5");
    close_directory();
}

/* A malformed announcement is dropped, so nothing in it can reach a reply. */
Test(directory, drops_malformed_announcements) {
    static const char *const messages[] = {"",
                                           "member\n" PORTS,
                                           PORTS,
                                           "member " PEER "\n",
                                           "member " PEER "\nip a\rb\n" PORTS,
                                           "member " PEER "\nhostname a b\n" PORTS,
                                           "member " PEER "\ntls-port 65536\n" PORTS,
                                           "member " PEER "\ntls-port\n" PORTS};
    open_directory("group-address 127.0.0.1");
    for (size_t i = 0; i < sizeof(messages) / sizeof(messages[0]); i++)
        cr_expect_not(receive(PEER, messages[i]), "%s", messages[i]);
    cr_expect_str_eq(endpoints_of(PEER), "127.0.0.1 7003 7003");
    close_directory();
}

/* Once the directory is full, new members take the place of old ones. */
Test(directory, is_bounded) {
    char address[32], message[128];
    open_directory("group-address 127.0.0.1");
    for (int port = 1; port <= 2000; port++) {
        snprintf(address, sizeof(address), "db:%d@1", port);
        snprintf(message, sizeof(message), "member %s\n" PORTS, address);
        cr_assert(receive(address, message));
    }
    cr_expect_str_eq(endpoints_of(address), "db 5 5");
    cr_expect_str_eq(endpoints_of("db:1@1"), "db 1 1");
    close_directory();
}

/* Members that announce nothing, or not this setting, are left out. A value that INFO cannot show is hashed.
 */
Test(directory, finds_differences) {
    const struct bzs_group_view view = {.count = 3,
                                        .peers = {{.address = OWN}, {.address = PEER}, {.address = THIRD}}};
    struct bzs_difference difference;
    unsigned cursor = 0;
    open_directory("group-address 127.0.0.1");
    receive(PEER, "member " PEER "\n" PORTS "setting maxmemory 0\nsetting databases 1,\r\nsetting later 1\n");

    cr_assert(bzs_directory_next_difference(directory, &view, &cursor, &difference));
    cr_expect_str_eq(difference.name, "databases");
    cr_expect_eq(difference.count, 2);
    cr_expect_str_eq(difference.members[0].value, "16");
    cr_expect_eq(difference.members[1].value[0], '#');
    cr_expect_not(bzs_directory_next_difference(directory, &view, &cursor, &difference));
    close_directory();
}
