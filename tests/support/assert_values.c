#include "assert_values.h"

#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <blitzdb/status.h>

enum { TEXT_MAX = 48, MESSAGE_MAX = 1024 };

/** Returns the older of two text buffers. */
static char *next_text(void) {
    static char texts[2][TEXT_MAX];
    static unsigned used;
    return texts[used++ % 2];
}

const char *signed_text(long long value) {
    char *text = next_text();
    (void)snprintf(text, TEXT_MAX, "%lld", value);
    return text;
}

const char *unsigned_text(unsigned long long value) {
    char *text = next_text();
    (void)snprintf(text, TEXT_MAX, "%llu", value);
    return text;
}

const char *real_text(double value) {
    char *text = next_text();
    (void)snprintf(text, TEXT_MAX, "%.17g", value);
    return text;
}

const char *pointer_text(const volatile void *value) {
    char *text = next_text();
    (void)snprintf(text, TEXT_MAX, "%p", (const void *)(uintptr_t)value);
    return text;
}

/** Fills in the name of the actual status, if the expected value is the name of a status. */
static void name_status(const struct value_comparison *comparison, const char *got, const char *wanted,
                        char *name, size_t size) {
    (void)snprintf(name, size, "BLITZDB_%s", blitzdb_status_name((blitzdb_status)atoi(wanted)));
    bool is_status = strcmp(comparison->right, name) == 0;
    const char *came = is_status ? blitzdb_status_name((blitzdb_status)atoi(got)) : "";
    (void)snprintf(name, size, is_status ? " (BLITZDB_%s)" : "%s", came);
}

void comparison_failed(const struct value_comparison *comparison, const char *got, const char *wanted,
                       const char *message, ...) {
    char name[TEXT_MAX];
    char own[MESSAGE_MAX];
    char text[2 * MESSAGE_MAX];
    va_list arguments;
    va_start(arguments, message);
    (void)vsnprintf(own, sizeof own, message, arguments);
    va_end(arguments);
    name_status(comparison, got, wanted, name, sizeof name);
    bool is_equal = strcmp(comparison->sign, "==") == 0;
    (void)snprintf(text, sizeof text, "%s %s %s: expected %s%s%s, got %s%s%s%s", comparison->left,
                   comparison->sign, comparison->right, is_equal ? "" : comparison->sign, is_equal ? "" : " ",
                   wanted, got, name, own[0] == '\0' ? "" : ": ", own);
    struct criterion_assert_stats stats = {
        .message = text, .passed = false, .line = comparison->line, .file = comparison->file};
    criterion_send_assert(&stats);
    criterion_abort_test();
}
