#include "os/symbols.h"

#include <dlfcn.h>
#include <string.h>

/* These references are weak, so that a program needs no -ldl, and also links without the dynamic loader. */
#pragma weak dlopen
#pragma weak dlsym

bool bzd_symbols_load(const char *library, const char *names, void *functions_out) {
    void *(*volatile open_library)(const char *, int) = dlopen;
    void *handle = open_library != NULL ? open_library(library, RTLD_NOW | RTLD_LOCAL) : NULL;
    if (handle == NULL)
        return false;
    for (char *to = functions_out; *names != '\0'; names += strlen(names) + 1, to += sizeof(void *)) {
        void *function = dlsym(handle, names);
        if (function == NULL)
            return false;
        memcpy(to, (const void *)&function, sizeof function);
    }
    return true;
}
