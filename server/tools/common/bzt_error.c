#include "bzt_error.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

bool bzt_error_set(struct bzt_error *error, const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    if (error != NULL)
        vsnprintf(error->text, sizeof error->text, format, arguments);
    va_end(arguments);
    return false;
}

void bzt_error_add(struct bzt_error *error, const char *format, ...) {
    if (error == NULL)
        return;
    size_t size = strlen(error->text);
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(error->text + size, sizeof error->text - size, format, arguments);
    va_end(arguments);
}
