#ifndef BLITZDB_SERVE_H
#define BLITZDB_SERVE_H 
#include <stddef.h>
#include <stdint.h>
#include <blitzdb/options.h>
#include <blitzdb/types.h>
#ifdef __cplusplus
extern "C" {
#endif
typedef struct blitzdb_server blitzdb_server;
enum blitzdb_serve_flags {
    BLITZDB_SERVE_READ_ONLY = 1,
};
typedef struct blitzdb_serve_options {
    size_t struct_size;
    uint64_t flags;
    blitzdb_error *error;
    blitzdb_log_fn log;
    void *log_user;
} blitzdb_serve_options;
#define BLITZDB_SERVE_OPTIONS_INIT BLITZDB_INIT(blitzdb_serve_options)
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_serve(blitzdb *db, const char *settings,
                                                           const blitzdb_serve_options *options,
                                                           blitzdb_server **server_out);
BLITZDB_API int blitzdb_serve_port(const blitzdb_server *server);
BLITZDB_API void blitzdb_serve_stop(blitzdb_server *server);
#ifdef __cplusplus
}
#endif
#endif
