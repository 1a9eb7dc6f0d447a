#ifndef BLITZDB_ENV_H
#define BLITZDB_ENV_H 
#include <stddef.h>
#include <stdint.h>
#include <blitzdb/export.h>
#ifdef __cplusplus
extern "C" {
#endif
typedef struct blitzdb_file blitzdb_file;
enum blitzdb_open_mode {
    BLITZDB_FILE_READ = 0,
    BLITZDB_FILE_WRITE = 1,
    BLITZDB_FILE_CREATE = 2,
};
enum blitzdb_map_flags {
    BLITZDB_MAP_HUGE = 1,
    BLITZDB_MAP_WIPE_ON_FORK = 2,
};
typedef int (*blitzdb_dir_fn)(void *caller, const char *name);
typedef struct blitzdb_env {
    size_t struct_size;
    void *user;
    void *(*alloc)(void *user, size_t size);
    void *(*realloc)(void *user, void *memory, size_t size);
    void (*free)(void *user, void *memory);
    void *(*map)(void *user, size_t size, size_t alignment, unsigned flags);
    void (*unmap)(void *user, void *memory, size_t size);
    void (*discard)(void *user, void *memory, size_t size);
    int64_t (*now_ms)(void *user);
    uint64_t (*monotonic_ns)(void *user);
    int (*random)(void *user, void *buffer, size_t size);
    int (*open)(void *user, const char *path, int mode, blitzdb_file **file_out);
    int (*close)(void *user, blitzdb_file *file);
    int (*read_at)(void *user, blitzdb_file *file, void *buffer, size_t size, uint64_t offset,
                   size_t *read_out);
    int (*write_at)(void *user, blitzdb_file *file, const void *data, size_t size, uint64_t offset);
    int (*truncate)(void *user, blitzdb_file *file, uint64_t size);
    int (*sync)(void *user, blitzdb_file *file);
    int (*file_size)(void *user, blitzdb_file *file, uint64_t *size_out);
    int (*absolute_path)(void *user, const char *path, char *absolute_out, size_t size);
    int (*rename)(void *user, const char *from, const char *to);
    int (*remove)(void *user, const char *path);
    int (*sync_dir)(void *user, const char *path);
    int (*make_dir)(void *user, const char *path);
    int (*list_dir)(void *user, const char *path, blitzdb_dir_fn fn, void *caller);
    int (*lock)(void *user, const char *path, blitzdb_file **file_out);
    void (*unlock)(void *user, blitzdb_file *file);
    void (*cpu_ns)(void *user, uint64_t *thread_out, uint64_t *process_out);
} blitzdb_env;
BLITZDB_API const blitzdb_env *blitzdb_env_default(void);
#ifdef __cplusplus
}
#endif
#endif
