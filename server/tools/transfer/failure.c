#include "failure.h"

#include <stdarg.h>
#include <stdio.h>

#include "bzt_interrupt.h"

bool bzx_fail(struct bzx_failure *failure, enum bzx_exit exit, const char *format, ...) {
    if (failure->exit != BZX_EXIT_OK)
        return false;
    va_list arguments;
    va_start(arguments, format);
    failure->exit = exit;
    (void)vsnprintf(failure->text, sizeof failure->text, format, arguments);
    va_end(arguments);
    return false;
}

bool bzx_fail_memory(struct bzx_failure *failure) {
    return bzx_fail(failure, BZX_EXIT_FAILED, "no memory");
}

bool bzx_fail_duplicate(struct bzx_failure *failure) {
    return bzx_fail(failure, BZX_EXIT_DAMAGED, "a collection has the same field or member twice");
}

bool bzx_fail_stopped(struct bzx_failure *failure) {
    return bzx_fail(failure, BZX_EXIT_INTERRUPTED, "interrupted");
}

bool bzx_fail_request(struct bzx_failure *failure, const char *reason) {
    return bzt_interrupted() ? bzx_fail_stopped(failure) : bzx_fail(failure, BZX_EXIT_FAILED, "%s", reason);
}
