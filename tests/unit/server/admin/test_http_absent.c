/* What a server says that was built without libmicrohttpd: config_check.c is compiled for one here. */
#include <criterion/criterion.h>
#include <stdio.h>

#include "settings/config_check.h"

/* A port for metrics that would not be there is a mistake of the configuration, not a surprise later. */
Test(http_absent, check_refuses_the_port) {
    struct bzs_config config;
    struct bzs_config_error error = {.all_to = fopen("/dev/null", "we")};
    const struct bzs_config_place place = {.source = "test", .error = &error};
    cr_assert_not_null(error.all_to);
    cr_assert(bzs_config_init(&config));

    bzs_config_check(&config, &place);
    cr_assert_eq(error.count, 0, "%s", error.text);
    config.http_port = 21081;
    bzs_config_check(&config, &place);

    cr_assert_eq(error.count, 1);
    cr_assert_str_eq(
        error.text,
        "test: 'http-port': HTTP: this program was built without libmicrohttpd (libmicrohttpd-dev)");
    bzs_config_deinit(&config);
    fclose(error.all_to);
}
