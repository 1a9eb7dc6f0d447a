/**
 * @file
 * @brief libmicrohttpd, loaded when it is needed: with what it needs itself it takes more memory than the
 * rest of an idle server.
 */
#ifndef BLITZDB_SERVER_HTTP_LIBRARY_H
#define BLITZDB_SERVER_HTTP_LIBRARY_H

#include <stdbool.h>

#include <microhttpd.h>

/** The functions that are called. */
struct bzs_http_library {
    __typeof__(MHD_start_daemon) *start_daemon;
    __typeof__(MHD_stop_daemon) *stop_daemon;
    __typeof__(MHD_lookup_connection_value) *lookup_connection_value;
    __typeof__(MHD_get_connection_info) *get_connection_info;
    __typeof__(MHD_create_response_from_buffer) *create_response_from_buffer;
    __typeof__(MHD_add_response_header) *add_response_header;
    __typeof__(MHD_queue_response) *queue_response;
    __typeof__(MHD_destroy_response) *destroy_response;
};

/** Theirs, once the library is loaded. */
extern struct bzs_http_library bzs_mhd;

/** Loads the library for good; NULL, or why it cannot. */
const char *bzs_http_library_load(void);

#endif
