#ifndef BLITZDB_VERSION_H
#define BLITZDB_VERSION_H 
#include <stdint.h>
#include <blitzdb/export.h>
#define BLITZDB_VERSION_MAJOR 0
#define BLITZDB_VERSION_MINOR 1
#define BLITZDB_VERSION_PATCH 1
#define BLITZDB_VERSION_TEXT "0.1.1"
#define BLITZDB_VERSION_NUMBER \
    (BLITZDB_VERSION_MAJOR * 1000000 + BLITZDB_VERSION_MINOR * 1000 + BLITZDB_VERSION_PATCH)
#ifdef __cplusplus
extern "C" {
#endif
BLITZDB_API const char *blitzdb_version(void);
BLITZDB_API uint32_t blitzdb_version_number(void);
#ifdef __cplusplus
}
#endif
#endif
