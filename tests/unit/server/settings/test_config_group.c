/*
 * Tests the settings of a member. Those that depend on its directory are tested in
 * integration/replication/group_links.py.
 */
#include <criterion/criterion.h>
#include <string.h>

#include <blitzdb/blitzdb.h>

#include "settings/config_embedded.h"
#include "settings/config_place.h"

#define MEMBER "dir absent\nport 7001\n"
#define LOCAL MEMBER "group-address 127.0.0.1\n"
#define GUARDED MEMBER "group-secret 0123456789abcdef\n"

static struct bzs_config config;
static struct bzs_config_error error;
static int copies_left = -1;

char *__real_strdup(const char *text);
char *__wrap_strdup(const char *text);

char *__wrap_strdup(const char *text) {
    return copies_left-- == 0 ? NULL : __real_strdup(text);
}

/** Returns this server's address, port and contacts as text, or the error. */
static const char *outcome_of(const char *file) {
    static char text[1024];
    const struct bzs_config_place place = {.source = "command line", .error = &error};
    if (!bzs_config_init(&config))
        return "out of memory";
    size_t size = (size_t)snprintf(text, sizeof(text), "%s", file);
    bool is_taken =
        bzs_config_parse(&config, "file", text, size, &error) && bzs_config_complete(&config, &place);
    if (is_taken)
        size = (size_t)snprintf(text, sizeof(text), "%s %d", config.group.address, (int)config.group.port);
    for (unsigned i = 0; is_taken && i < config.group.contact_count; i++)
        size += (size_t)snprintf(text + size, sizeof(text) - size, " %s", config.group.contacts[i]);
    bzs_config_deinit(&config);
    return is_taken ? text : error.text;
}

/* The missing parts of an address are taken from this server's address. */
Test(config_group, completes_addresses) {
    static const char *const cases[][2] = {
        {LOCAL "group 127.0.0.1,127.0.0.1:7002",
         "127.0.0.1:7001@17001 17001 127.0.0.1:7001@17001 127.0.0.1:7002@17002"},
        {LOCAL "group 127.0.0.1@9 127.0.0.1:7002", "127.0.0.1:7001@9 9 127.0.0.1:7001@9 127.0.0.1:7002@10"},
        {LOCAL "group-port 7101\ngroup-join [0:0::1]:7002", "127.0.0.1:7001@7101 7101 [::1]:7002@7102"},
        {GUARDED "bind *\ngroup-address One\ngroup one, TWO",
         "one:7001@17001 17001 one:7001@17001 two:7001@17001"},
        {GUARDED "group-address one:1@2\ngroup-port 3", "one:1@2 3"},
        {GUARDED "port 0\ntls-port 7443\ngroup-address localhost", "localhost:7443@17443 17443"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
        cr_expect_str_eq(outcome_of(cases[i][0]), cases[i][1]);
}

/* Each refusal names what to do. */
Test(config_group, refuses_contradictions) {
    static const char *const cases[][2] = {
        {MEMBER "group 127.0.0.1", "set 'group-address'"},
        {GUARDED, "set 'group-address'"},
        {"group-address 127.0.0.1", "set 'dir'"},
        {LOCAL "port 0", "cannot be 0"},
        {LOCAL "appendonly no", "file:4: 'appendonly'"},
        {LOCAL "group 127.0.0.1\ngroup-join 127.0.0.2", "leave one of them out"},
        {LOCAL "group-recover yes", "on the command line"},
        {LOCAL "group-secret short", "16 random characters"},
        {LOCAL "group-tls yes", "file:4: 'group-tls'"},
        {LOCAL "requirepass word", "'group-secret'"},
        {LOCAL "aclfile users", "'group-secret'"},
        {LOCAL "group 127.0.0.1,192.0.2.1", "'group-secret'"},
        {MEMBER "bind *\ngroup-address 127.example.org", "'group-secret'"},
        {LOCAL "group 127.0.0.2", "not in 'group'"},
        {LOCAL "group 127.0.0.1,127.0.0.1:7001@5", "listed twice"},
        {LOCAL "group-join 127.0.0.1", "that is this server"},
        {LOCAL "port 60000", "set 'group-port'"},
        {LOCAL "group-join 127.0.0.1:60000", "65535"},
        {LOCAL "group-port 7001", "a port of their own"},
        {MEMBER "group-address 127.0.0.1:7002", "set 'port'"},
        {MEMBER "group-address ::1", "in brackets"},
        {GUARDED "group-address 192.0.2.1", "'bind'"},
        {GUARDED "group-address one", "'bind'"},
        {GUARDED "bind *\ngroup-address [::1]", "'bind'"},
        {GUARDED "bind *\ngroup-address a\ngroup a,b,c,d,e,f,g,h,i,j", "9 members"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const char *outcome = outcome_of(cases[i][0]);
        cr_expect(strstr(outcome, cases[i][1]) != NULL, "%s: %s", cases[i][0], outcome);
    }
}

/* An address is refused if the resolver would interpret it differently. */
Test(config_group, refuses_what_is_no_address) {
    static const char *const texts[] = {"",
                                        ":1",
                                        "7001",
                                        "10.1",
                                        "0.0.0.0",
                                        "[::]",
                                        "[::1",
                                        "[a]",
                                        "a:",
                                        "a:0",
                                        "a:65536",
                                        "a:1@",
                                        "a@1:2",
                                        "a:-1",
                                        "a b",
                                        "a\n",
                                        "a:99999999999999999999"};
    struct bzs_member_address address;
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
        cr_expect_not(bzs_member_address_parse(texts[i], &address), "%s", texts[i]);
}

/* Each failed allocation is reported. */
Test(config_group, ends_without_memory) {
    for (int copies = 0; copies_left < 0; copies++) {
        copies_left = copies;
        const char *outcome = outcome_of(LOCAL "group 127.0.0.1,127.0.0.2");
        cr_assert_eq(strstr(outcome, "out of memory") != NULL, copies_left < 0);
    }
}

/* An embedded server cannot be a member. */
Test(config_group, is_not_for_embedded_servers) {
    cr_assert(bzs_config_init(&config));
    cr_assert_eq(blitzdb_open(NULL, NULL, &config.host_db), BLITZDB_OK);

    cr_expect_not(bzs_config_embedded_read(&config, "group-address 127.0.0.1", &error));

    cr_expect(strstr(error.text, "'group-address' cannot be set") != NULL);
    cr_assert_eq(blitzdb_close(config.host_db), BLITZDB_OK);
    bzs_config_deinit(&config);
}
