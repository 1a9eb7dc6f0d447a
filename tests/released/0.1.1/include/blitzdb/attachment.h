#ifndef BLITZDB_ATTACHMENT_H
#define BLITZDB_ATTACHMENT_H 
#include <stddef.h>
#include <blitzdb/types.h>
#ifdef __cplusplus
extern "C" {
#endif
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_attachment_set(blitzdb *db, const char *name,
                                                                    const void *value, size_t value_size);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_attachment_get(blitzdb *db, const char *name,
                                                                    void **value_out, size_t *value_size_out);
#ifdef __cplusplus
}
#endif
#endif
