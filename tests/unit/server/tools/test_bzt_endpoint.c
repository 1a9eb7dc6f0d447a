/* Where a server is: the options that the tools share, and addresses. */
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bzt_endpoint.h"
#include "bzt_url.h"

static struct bzt_endpoint endpoint;
static struct bzt_error error;

static void begin(void) {
    unsetenv("BLITZDBCLI_AUTH");
    unsetenv("REDISCLI_AUTH");
    cr_assert(bzt_endpoint_init(&endpoint));
}

static void end(void) {
    bzt_endpoint_deinit(&endpoint);
}

TestSuite(bzt_endpoint, .init = begin, .fini = end);

/** Hands two words to the option reader; how many it took, or -1. */
static int take(const char *name, const char *value) {
    char first[64], second[256];
    snprintf(first, sizeof first, "%s", name);
    snprintf(second, sizeof second, "%s", value != NULL ? value : "");
    char *argv[] = {first, second};
    struct bzt_arguments arguments = {value != NULL ? 2 : 1, argv, 0};
    enum bzt_option taken = bzt_endpoint_option(&endpoint, &arguments, &error);
    return taken == BZT_OPTION_TAKEN ? arguments.index + 1 : taken == BZT_OPTION_OTHER ? 0 : -1;
}

/** Every option sets its field; what is none of ours is left alone. */
Test(bzt_endpoint, options) {
    cr_assert(take("-h", "::1") == 2 && take("-p", "7") == 2 && take("--user", "ann") == 2);
    cr_assert(take("-n", "3") == 2 && take("-3", NULL) == 1 && take("--askpass", NULL) == 1);
    cr_assert(take("--connect-timeout", "0.5") == 2 && take("--read-timeout", "2") == 2);
    cr_assert(take("GET", "key") == 0 && take("--stat", NULL) == 0);

    char name[BZT_ENDPOINT_NAME_SIZE];
    bzt_endpoint_name(&endpoint, name);
    cr_assert_str_eq(name, "[::1]:7");
    cr_assert_str_eq(endpoint.user, "ann");
    cr_assert(endpoint.database == 3 && endpoint.protocol == 3 && endpoint.asks_password);
    cr_assert(endpoint.connect_timeout_ms == 500 && endpoint.read_timeout_ms == 2000);
    cr_assert(take("-s", "/run/x") == 2);
    bzt_endpoint_name(&endpoint, name);
    cr_assert_str_eq(name, "/run/x");
}

/** A value that is missing or wrong is an error that names the option. */
Test(bzt_endpoint, wrong_options) {
    static const char *const wrong[][2] = {{"-h", NULL},    {"-p", "x"},
                                           {"-p", "65536"}, {"-n", "-1"},
                                           {"-n", "1x"},    {"--read-timeout", "x"},
                                           {"-a", NULL},    {"--read-timeout", "-1"},
                                           {"-p", ""}};
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        cr_assert_eq(take(wrong[i][0], wrong[i][1]), -1);
        cr_assert_not_null(strstr(error.text, wrong[i][0]));
    }
}

/** Parses the words with a table that has one row of each kind that other tests do not cover. */
static bool read_table(const char *first, const char *second) {
    const char *once = NULL;
    uint64_t number = 0;
    bool is_quiet = false;
    const struct bzt_option_row rows[] = {
        {"--file", "-f", BZT_OPTION_ONCE, .target = &once},
        {"--number", NULL, BZT_OPTION_NUMBER, &number, .least = 5, .most = 7},
        {"--quiet", NULL, BZT_OPTION_FLAG, .target = &is_quiet},
    };
    char words[2][32];
    char *argv[] = {words[0], words[1]};
    struct bzt_arguments arguments = {second != NULL ? 2 : 1, argv, 0};
    snprintf(words[0], sizeof words[0], "%s", first);
    snprintf(words[1], sizeof words[1], "%s", second != NULL ? second : "");
    for (; arguments.index < arguments.argc; arguments.index++)
        if (!bzt_option_read(rows, 3, &endpoint, &arguments, &error))
            return false;
    return true;
}

/**
 * A program's own options take a value in the next word or in the same one. The endpoint's options may
 * follow.
 */
Test(bzt_endpoint, options_of_a_program) {
    cr_assert(read_table("-f", "x") && read_table("--file=x", "--quiet") && read_table("--number=7", "-3"));
    cr_assert_eq(endpoint.protocol, 3);
    static const char *const wrong[][3] = {
        {"--file=x", "--file=y", "twice"}, {"--number", "8", "--number"},  {"--number=", NULL, "--number"},
        {"--quiet=1", NULL, "no value"},   {"--quiet", "--file", "needs"}, {"--fil", "x", "--fil"},
    };
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        cr_assert_not(read_table(wrong[i][0], wrong[i][1]), "%s", wrong[i][0]);
        cr_assert_not_null(strstr(error.text, wrong[i][2]), "%s", error.text);
    }
}

/** A password among the arguments is taken, overwritten, and worth a warning that can be switched off. */
Test(bzt_endpoint, password) {
    char name[] = "-a", value[] = "secret";
    char *argv[] = {name, value};
    struct bzt_arguments arguments = {2, argv, 0};
    cr_assert_null(bzt_endpoint_warning(&endpoint));
    cr_assert_eq(bzt_endpoint_option(&endpoint, &arguments, &error), BZT_OPTION_TAKEN);
    cr_assert_str_eq(endpoint.password, "secret");
    cr_assert_str_eq(value, "******");
    cr_assert_not_null(bzt_endpoint_warning(&endpoint));
    cr_assert_eq(take("--no-auth-warning", NULL), 1);
    cr_assert_null(bzt_endpoint_warning(&endpoint));
}

/** The variables name a password, ours before Redis's, and are worth no warning. */
Test(bzt_endpoint, environment) {
    bzt_endpoint_deinit(&endpoint);
    setenv("REDISCLI_AUTH", "theirs", 1);
    cr_assert(bzt_endpoint_init(&endpoint));
    cr_assert_str_eq(endpoint.password, "theirs");
    bzt_endpoint_deinit(&endpoint);
    setenv("BLITZDBCLI_AUTH", "ours", 1);
    cr_assert(bzt_endpoint_init(&endpoint));
    cr_assert_str_eq(endpoint.password, "ours");
    cr_assert_null(bzt_endpoint_warning(&endpoint));
}

/** What an address came to: "user:password@place/database". */
static void read_url(const char *url, char text[512]) {
    char name[BZT_ENDPOINT_NAME_SIZE];
    end();
    begin();
    bool fine = bzt_url_read(url, &endpoint, &error);
    bzt_endpoint_name(&endpoint, name);
    snprintf(text, 512, fine ? "%s:%s@%s/%u" : "wrong", endpoint.user != NULL ? endpoint.user : "",
             endpoint.password != NULL ? endpoint.password : "", name, endpoint.database);
}

/** Addresses of each kind, whole and in parts. */
Test(bzt_endpoint, urls) {
    static const char *const urls[][2] = {
        {"redis://", ":@127.0.0.1:6379/0"},
        {"redis://h", ":@h:6379/0"},
        {"REDIS://h:1/2", ":@h:1/2"},
        {"redis://ann:a%40b%2f@h:1/2", "ann:a@b/@h:1/2"},
        {"redis://:pw@[::1]:7/", ":pw@[::1]:7/0"},
        {"redis://pw@h", ":pw@h:6379/0"},
        {"redis://a:p@q@h", "a:p@q@h:6379/0"},
        {"unix:///run/x.sock", ":@/run/x.sock/0"},
        {"unix://a:b@/run/x.sock?db=4", "a:b@/run/x.sock/4"},
        {"redis://h:", "wrong"},
        {"redis://h/x", "wrong"},
        {"redis://h/1x", "wrong"},
        {"redis://[::1", "wrong"},
        {"redis://[::1]x", "wrong"},
        {"redis://%zz", "wrong"},
        {"redis://%0", "wrong"},
        {"redis://a%00b", "wrong"},
        {"http://h", "wrong"},
        {"unix://relative", "wrong"},
        {"redisss://h", "wrong"},
        {"", "wrong"},
    };
    for (size_t i = 0; i < sizeof urls / sizeof urls[0]; i++) {
        char text[512];
        read_url(urls[i][0], text);
        cr_assert_str_eq(text, urls[i][1], "%s: %s", urls[i][0], text);
    }
}
