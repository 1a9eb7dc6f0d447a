#include "tls/library.h"

#include <dlfcn.h>
#include <pthread.h>
#include <string.h>

struct bzs_gnutls bzs_gnutls;

static char trouble[256];

static void load(void) {
#define NAME(name) "gnutls_" #name,
    static const char names[][56] = {BZS_GNUTLS_NAMES(NAME)};
    void *addresses[sizeof(names) / sizeof(names[0])];
    _Static_assert(sizeof(addresses) == sizeof(bzs_gnutls), "POSIX: a function's address is like any other");
    void *library = dlopen("libgnutls.so.30", RTLD_NOW | RTLD_LOCAL);
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        addresses[i] = library != NULL ? dlsym(library, names[i]) : NULL;
        if (addresses[i] == NULL) {
            strncpy(trouble, dlerror(), sizeof(trouble) - 1);
            return;
        }
    }
    memcpy(&bzs_gnutls, addresses, sizeof(addresses));
}

const char *bzs_gnutls_load(void) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, load);
    return trouble[0] != '\0' ? trouble : NULL;
}
