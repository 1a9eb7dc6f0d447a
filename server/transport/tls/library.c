#include "transport/tls/library.h"

#include <pthread.h>

#include "base/shared_library.h"

struct bzs_gnutls bzs_gnutls;

static char load_error[BZS_LOADER_TROUBLE_SIZE];

static void load(void) {
#define NAME(name) "gnutls_" #name "\0"
    bzs_shared_library_load("libgnutls.so.30", BZS_GNUTLS_NAMES(NAME), &bzs_gnutls, load_error);
}

const char *bzs_gnutls_load(void) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, load);
    return load_error[0] != '\0' ? load_error : NULL;
}
