#ifndef BLITZDB_CHECK_H
#define BLITZDB_CHECK_H 
#include <stddef.h>
#include <stdint.h>
#include <blitzdb/env.h>
#include <blitzdb/types.h>
#ifdef __cplusplus
extern "C" {
#endif
enum blitzdb_severity {
    BLITZDB_SEVERITY_NOTE = 1,
    BLITZDB_SEVERITY_DAMAGE = 2,
};
typedef struct blitzdb_finding {
    uint32_t severity;
    blitzdb_status status;
    const char *file;
    uint64_t offset;
    uint64_t bytes;
    const char *reason;
} blitzdb_finding;
typedef void (*blitzdb_finding_fn)(void *user, const blitzdb_finding *finding);
typedef void (*blitzdb_check_progress_fn)(void *user, uint64_t bytes_done, uint64_t bytes_total);
typedef struct blitzdb_check_options {
    size_t struct_size;
    const blitzdb_env *env;
    blitzdb_finding_fn finding;
    void *finding_user;
    blitzdb_check_progress_fn progress;
    void *progress_user;
    blitzdb_error *error;
} blitzdb_check_options;
#define BLITZDB_CHECK_OPTIONS_INIT BLITZDB_INIT(blitzdb_check_options)
typedef struct blitzdb_check_result {
    size_t struct_size;
    uint64_t files;
    uint64_t bytes;
    uint64_t entries;
    uint64_t records;
    uint64_t damages;
    uint64_t notes;
    uint64_t damage_bytes;
    uint64_t keys;
    uint64_t first_offset;
    char first_file[64];
    char first_reason[192];
} blitzdb_check_result;
#define BLITZDB_CHECK_RESULT_INIT BLITZDB_INIT(blitzdb_check_result)
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_verify(const char *path,
                                                            const blitzdb_check_options *options,
                                                            blitzdb_check_result *result);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_salvage(const char *path, const char *out_path,
                                                             const blitzdb_check_options *options,
                                                             blitzdb_check_result *result);
#ifdef __cplusplus
}
#endif
#endif
