#include "base/shared_library.h"

#include <dlfcn.h>
#include <stdio.h>
#include <string.h>

_Static_assert(sizeof(void *) == sizeof(void (*)(void)), "POSIX: a function's address is like any other");

bool bzs_shared_library_load(const char *file, const char *names, void *table_out,
                             char error_out[BZS_LOADER_TROUBLE_SIZE]) {
    void *library = dlopen(file, RTLD_NOW | RTLD_LOCAL);
    for (char *place = table_out; *names != '\0'; names += strlen(names) + 1, place += sizeof(void *)) {
        void *address = library != NULL ? dlsym(library, names) : NULL;
        if (address == NULL) {
            snprintf(error_out, BZS_LOADER_TROUBLE_SIZE, "%s", dlerror());
            return false;
        }
        memcpy(place, &address, sizeof(address));
    }
    return true;
}
