#include "net/http_library.h"

#include <dlfcn.h>
#include <pthread.h>
#include <string.h>

struct bzs_http_library bzs_mhd;

static char trouble[256];

/** Finds a function. ISO C converts no address into one; POSIX promises that it has the same bytes. */
static bool find(void *library, const char *name, void *function_out) {
    void *address = dlsym(library, name);
    memcpy(function_out, &address, sizeof(address));
    return address != NULL;
}

static void load(void) {
    void *library = dlopen(BZS_HTTP_LIBRARY, RTLD_NOW | RTLD_LOCAL);
    bool is_whole = library != NULL && find(library, "MHD_start_daemon", &bzs_mhd.start_daemon) &&
                    find(library, "MHD_stop_daemon", &bzs_mhd.stop_daemon) &&
                    find(library, "MHD_lookup_connection_value", &bzs_mhd.lookup_connection_value) &&
                    find(library, "MHD_get_connection_info", &bzs_mhd.get_connection_info) &&
                    find(library, "MHD_create_response_from_buffer", &bzs_mhd.create_response_from_buffer) &&
                    find(library, "MHD_add_response_header", &bzs_mhd.add_response_header) &&
                    find(library, "MHD_queue_response", &bzs_mhd.queue_response) &&
                    find(library, "MHD_destroy_response", &bzs_mhd.destroy_response);
    if (!is_whole)
        strncpy(trouble, dlerror(), sizeof(trouble) - 1);
}

const char *bzs_http_library_load(void) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, load);
    return trouble[0] != '\0' ? trouble : NULL;
}
