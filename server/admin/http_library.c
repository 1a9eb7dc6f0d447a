#include "admin/http_library.h"

#include <pthread.h>

#include "base/shared_library.h"

struct bzs_http_library bzs_mhd;

static char load_error[BZS_LOADER_TROUBLE_SIZE];

static void load(void) {
#define NAME(name) "MHD_" #name "\0"
    bzs_shared_library_load(BZS_HTTP_LIBRARY, BZS_HTTP_NAMES(NAME), &bzs_mhd, load_error);
}

const char *bzs_http_library_load(void) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, load);
    return load_error[0] != '\0' ? load_error : NULL;
}
