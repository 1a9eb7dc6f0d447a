/**
 * @file
 * @brief Checks the requests of json.h, compiles their paths and packs their values, before any lock is
 * taken.
 */
#ifndef BZD_JSON_ARGUMENTS_H
#define BZD_JSON_ARGUMENTS_H

#include "json/node.h"
#include "json/path_compile.h"
#include "json/stack_memory.h"

struct bzd_json_arguments {
    struct bzd_stack_memory memory; /**< for the temporary buffers of the call */
    blitzdb_json_request request;   /**< a copy in which the path is not NULL */
    struct bzd_json_path path;
    struct bzd_buffer values; /**< the packed values, unless they are paths */
    unsigned depth;           /**< the deepest nesting of a value */
};

/** Prepares the arguments of a read or an update. If it returns OK, bzd_json_arguments_deinit() must follow.
 */
blitzdb_status bzd_json_arguments_init(struct bzd_json_arguments *arguments, const blitzdb *db,
                                       const blitzdb_json_request *request, bool is_update,
                                       blitzdb_json_error *error_out);
void bzd_json_arguments_deinit(struct bzd_json_arguments *arguments);

/**
 * Builds the request for a convenience call such as blitzdb_json_set(). `path` is NULL or zero-terminated.
 */
static inline blitzdb_json_request bzd_json_request_of(unsigned operation, const char *path) {
    return (blitzdb_json_request){.struct_size = sizeof(blitzdb_json_request),
                                  .operation = operation,
                                  .path = path,
                                  .path_size = path != NULL ? strlen(path) : 0};
}

/**
 * Converts a node to the structure that callbacks receive. It sets the kind, and also the value of a number
 * or a boolean.
 */
blitzdb_json_value bzd_json_describe(const struct bzd_json_node *node);

#endif
