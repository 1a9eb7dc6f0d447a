/**
 * @file
 * @brief libmicrohttpd, loaded when it is needed: with what it needs itself it takes more memory than the
 * rest of an idle server.
 */
#ifndef BLITZDB_SERVER_HTTP_LIBRARY_H
#define BLITZDB_SERVER_HTTP_LIBRARY_H

#include <stdbool.h>

#include <microhttpd.h>

/** What is used, without `MHD_`. */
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

/** Their addresses. */
struct bzs_http_library {
#define BZS_HTTP_MEMBER(name) __typeof__(MHD_##name) *(name);
    BZS_HTTP_NAMES(BZS_HTTP_MEMBER)
};

/** Theirs, once the library is loaded. */
extern struct bzs_http_library bzs_mhd;

/** Loads the library for good; NULL, or why it cannot. */
const char *bzs_http_library_load(void);

#endif
