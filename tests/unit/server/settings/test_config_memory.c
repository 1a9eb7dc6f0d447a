/* Fails each allocation that records the value of a setting or the place where it was given. */
#include <criterion/criterion.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "settings/config_place.h"

/** This many allocations succeed before one fails. The number is negative after that failure. */
static int allocations_left = -1;

char *__real_strdup(const char *text);
char *__wrap_strdup(const char *text);
__attribute__((format(printf, 2, 3))) int __wrap_asprintf(char **text_out, const char *format, ...);
__attribute__((format(printf, 3, 4))) int __wrap___asprintf_chk(char **text_out, int flag, const char *format,
                                                                ...);

char *__wrap_strdup(const char *text) {
    return allocations_left-- == 0 ? NULL : __real_strdup(text);
}

/** A failed asprintf() leaves its result undefined, so this one returns a pointer that must not be freed. */
__attribute__((format(printf, 2, 0))) static int print_or_fail(char **text_out, const char *format,
                                                               va_list arguments) {
    static char undefined[] = "undefined";
    *text_out = undefined;
    return allocations_left-- == 0 ? -1 : vasprintf(text_out, format, arguments);
}

int __wrap_asprintf(char **text_out, const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    int size = print_or_fail(text_out, format, arguments);
    va_end(arguments);
    return size;
}

/** With _FORTIFY_SOURCE the compiler calls this function instead of asprintf(). */
int __wrap___asprintf_chk(char **text_out, int flag, const char *format, ...) {
    va_list arguments;
    (void)flag;
    va_start(arguments, format);
    int size = print_or_fail(text_out, format, arguments);
    va_end(arguments);
    return size;
}

/** Parses a file once for each of its allocations, which fails. Returns the number of allocations. */
static int fail_each_allocation(const char *file) {
    for (int count = 0;; count++) {
        struct bzs_config config;
        struct bzs_config_error error = {.all_to = NULL};
        char text[128];
        size_t size = (size_t)snprintf(text, sizeof(text), "%s", file);
        cr_assert(bzs_config_init(&config));

        allocations_left = count;
        bool is_parsed = bzs_config_parse(&config, "test.conf", text, size, &error);
        bool has_failed = allocations_left < 0;
        allocations_left = -1;
        bzs_config_deinit(&config);

        cr_assert_eq(is_parsed, !has_failed, "allocation %d of %s", count, file);
        if (is_parsed)
            return count;
        cr_assert_not_null(strstr(error.text, "test.conf:"), "%s", error.text);
        cr_assert_not_null(strstr(error.text, "out of memory"), "%s", error.text);
    }
}

/* Each file repeats its setting, because the second line frees what the first one recorded. */
Test(config_memory, refuses_a_setting_whose_place_cannot_be_recorded) {
    cr_assert_geq(fail_each_allocation("timeout 1\ntimeout 2\n"), 2);
}

/* If the value were dropped silently, the server would start although it is unsafe to ignore. */
Test(config_memory, refuses_an_ignored_setting_that_cannot_be_recorded) {
    cr_assert_geq(fail_each_allocation("min-replicas-to-write 1\nmin-replicas-to-write 2\n"), 4);
}
