/**
 * @file
 * @brief Loads libmicrohttpd on demand, because with its dependencies it needs more memory than an idle
 *        server.
 */
#ifndef BLITZDB_SERVER_HTTP_LIBRARY_H
#define BLITZDB_SERVER_HTTP_LIBRARY_H

#include <stdbool.h>

#include <microhttpd.h>

/** The functions that the server uses, without their prefix `MHD_`. */
#define BZS_HTTP_NAMES(X)                                                                                    \
    X(add_response_header)                                                                                   \
    X(create_response_from_buffer)                                                                           \
    X(destroy_response)                                                                                      \
    X(get_connection_info)                                                                                   \
    X(get_daemon_info)                                                                                       \
    X(lookup_connection_value)                                                                               \
    X(queue_response)                                                                                        \
    X(start_daemon)                                                                                          \
    X(stop_daemon)

/** The addresses of the libmicrohttpd functions that the server uses. */
struct bzs_http_library {
#define BZS_HTTP_MEMBER(name) __typeof__(MHD_##name) *(name);
    BZS_HTTP_NAMES(BZS_HTTP_MEMBER)
};

/** This table is valid after the library has been loaded. */
extern struct bzs_http_library bzs_mhd;

/** Loads the library, which is never unloaded. Returns NULL on success, or else an error text. */
const char *bzs_http_library_load(void);

#endif
