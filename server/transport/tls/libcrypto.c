#include "transport/tls/libcrypto.h"

#include <pthread.h>

#include "base/shared_library.h"

struct bzs_libcrypto bzs_libcrypto;

static bool is_loaded;

/** Loads libcrypto. Its cleanup at exit is disabled, because another thread may still be signing then. */
static void load(void) {
#define NAME(name) #name "\0"
    char load_error[BZS_LOADER_TROUBLE_SIZE];
    is_loaded =
        bzs_shared_library_load("libcrypto.so.3", BZS_LIBCRYPTO_NAMES(NAME), &bzs_libcrypto, load_error) &&
        bzs_libcrypto.OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, NULL) == 1;
}

bool bzs_libcrypto_load(void) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, load);
    return is_loaded;
}
