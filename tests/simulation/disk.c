#include "disk.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "world.h"

enum { SECTOR_SIZE = 512 };

struct contents {
    uint8_t *bytes;
    size_t size, room;
};

/** A file is its own handle, and is kept until the disk is wiped. */
struct blitzdb_file {
    blitzdb_file *next;
    const char *path;
    struct contents seen, durable;
    size_t dirty_begin, dirty_end; /**< The range that the next sync makes durable. */
};

struct disk_name {
    struct disk_name *next;
    blitzdb_file *seen, *durable;
    char path[80];
};

/** A directory change. A creation has no `from`, and a removal has no `to`. */
struct disk_move {
    struct disk_name *from, *to;
    blitzdb_file *file;
};

static size_t least(size_t a, size_t b) {
    return a < b ? a : b;
}

static void set_size(struct contents *contents, size_t size) {
    if (size >= contents->room) {
        contents->room = size + size / 2 + SECTOR_SIZE;
        contents->bytes = resize(contents->bytes, contents->room);
    }
    if (size > contents->size)
        memset(contents->bytes + contents->size, 0, size - contents->size);
    contents->size = size;
}

static void copy_range(struct contents *to, const struct contents *from, size_t begin, size_t end) {
    end = least(end, least(to->size, from->size));
    if (begin < end)
        memcpy(to->bytes + begin, from->bytes + begin, end - begin);
}

static void make_dirty(blitzdb_file *file, size_t begin, size_t end) {
    file->dirty_begin = file->dirty_end == 0 ? begin : least(begin, file->dirty_begin);
    if (end > file->dirty_end)
        file->dirty_end = end;
}

static struct disk_name *name_of(struct disk *disk, const char *path) {
    for (struct disk_name *name = disk->names; name != NULL; name = name->next)
        if (strcmp(name->path, path) == 0)
            return name;
    struct disk_name *name = resize(NULL, sizeof(*name));
    *name = (struct disk_name){.next = disk->names};
    (void)snprintf(name->path, sizeof(name->path), "%s", path);
    disk->names = name;
    return name;
}

static void move(struct disk *disk, struct disk_name *from, struct disk_name *to, blitzdb_file *file) {
    disk->moves = resize(disk->moves, (disk->move_count + 1) * sizeof(*disk->moves));
    disk->moves[disk->move_count++] = (struct disk_move){from, to, file};
    if (from != NULL)
        from->seen = NULL;
    if (to != NULL) {
        to->seen = file;
        file->path = to->path;
    }
}

static bool is_in(const struct disk_name *name, const char *dir) {
    size_t size = strlen(dir);
    return strncmp(name->path, dir, size) == 0 && strrchr(name->path, '/') == name->path + size;
}

/** Makes the changes of one directory durable, or those of all directories if `dir` is NULL. */
static void save_moves(struct disk *disk, const char *dir, unsigned loses_one_in) {
    size_t kept = 0;
    for (size_t i = 0; i < disk->move_count; i++) {
        const struct disk_move *saved = &disk->moves[i];
        if (dir != NULL && !is_in(saved->from != NULL ? saved->from : saved->to, dir)) {
            disk->moves[kept++] = *saved;
            continue;
        }
        if (one_in(loses_one_in))
            continue;
        if (saved->from != NULL)
            saved->from->durable = NULL;
        if (saved->to != NULL)
            saved->to->durable = saved->file;
    }
    disk->move_count = kept;
}

static int ask(struct disk *disk, enum disk_call call, const char *verb, const char *path) {
    return disk->before(disk, call, verb, path);
}

static int open_file(void *user, const char *path, int mode, blitzdb_file **file_out) {
    struct disk *disk = user;
    bool creates = mode == BLITZDB_FILE_CREATE;
    int error = creates ? ask(disk, DISK_GROWS, "create", path) : ask(disk, DISK_READS, "open", path);
    if (error != 0)
        return error;
    struct disk_name *name = name_of(disk, path);
    if (creates != (name->seen == NULL))
        return creates ? EEXIST : ENOENT;
    if (creates) {
        blitzdb_file *file = resize(NULL, sizeof(*file));
        *file = (blitzdb_file){.next = disk->files};
        disk->files = file;
        move(disk, NULL, name, file);
    }
    disk->open_count++;
    *file_out = name->seen;
    return 0;
}

static int lock(void *user, const char *path, blitzdb_file **file_out) {
    return open_file(user, path, name_of(user, path)->seen ? BLITZDB_FILE_WRITE : BLITZDB_FILE_CREATE,
                     file_out);
}

static void unlock(void *user, blitzdb_file *file) {
    (void)file;
    ((struct disk *)user)->open_count--;
}

static int close_file(void *user, blitzdb_file *file) {
    unlock(user, file);
    return 0;
}

static int read_at(void *user, blitzdb_file *file, void *buffer, size_t size, uint64_t offset,
                   size_t *read_out) {
    int error = ask(user, DISK_READS, "read", file->path);
    *read_out = error == 0 && offset < file->seen.size ? least(size, file->seen.size - offset) : 0;
    if (*read_out > 0)
        memcpy(buffer, file->seen.bytes + offset, *read_out);
    return error;
}

static int write_at(void *user, blitzdb_file *file, const void *data, size_t size, uint64_t offset) {
    int error = ask(user, DISK_GROWS, "write", file->path);
    if (error != 0)
        size = error == ENOSPC ? below(size) : 0;
    if (size == 0)
        return error;
    if (offset + size > file->seen.size)
        set_size(&file->seen, offset + size);
    memcpy(file->seen.bytes + offset, data, size);
    make_dirty(file, offset, offset + size);
    return error;
}

static int truncate_file(void *user, blitzdb_file *file, uint64_t size) {
    int error = ask(user, DISK_CHANGES, "truncate", file->path);
    if (error != 0)
        return error;
    if (size < file->seen.size)
        make_dirty(file, size, file->seen.size);
    set_size(&file->seen, size);
    return 0;
}

static int sync_file(void *user, blitzdb_file *file) {
    int error = ask(user, DISK_SYNCS, "sync", file->path);
    if (error == 0) {
        set_size(&file->durable, file->seen.size);
        copy_range(&file->durable, &file->seen, file->dirty_begin, file->dirty_end);
    }
    if (error == 0 || error == EIO)
        file->dirty_end = 0;
    return error;
}

static int file_size(void *user, blitzdb_file *file, uint64_t *size_out) {
    *size_out = file->seen.size;
    return ask(user, DISK_READS, "measure", file->path);
}

static int rename_file(void *user, const char *from, const char *to) {
    int error = ask(user, DISK_CHANGES, to == NULL ? "remove" : "rename", from);
    if (error != 0)
        return error;
    struct disk_name *name = name_of(user, from);
    if (name->seen == NULL)
        return ENOENT;
    move(user, name, to == NULL ? NULL : name_of(user, to), name->seen);
    return 0;
}

static int remove_file(void *user, const char *path) {
    return rename_file(user, path, NULL);
}

static int sync_dir(void *user, const char *path) {
    struct disk *disk = user;
    int error = ask(disk, DISK_SYNCS, "sync", path);
    if (error == 0)
        save_moves(disk, path, 0);
    return error;
}

static int make_dir(void *user, const char *path) {
    return ask(user, DISK_CHANGES, "make", path);
}

static int list_dir(void *user, const char *path, blitzdb_dir_fn fn, void *caller) {
    struct disk *disk = user;
    int result = ask(disk, DISK_READS, "list", path);
    for (const struct disk_name *name = disk->names; name != NULL && result == 0; name = name->next)
        if (name->seen != NULL && is_in(name, path))
            result = fn(caller, name->path + strlen(path) + 1);
    return result;
}

void disk_serve(blitzdb_env *env) {
    env->open = open_file;
    env->close = close_file;
    env->read_at = read_at;
    env->write_at = write_at;
    env->truncate = truncate_file;
    env->sync = sync_file;
    env->file_size = file_size;
    env->rename = rename_file;
    env->remove = remove_file;
    env->sync_dir = sync_dir;
    env->make_dir = make_dir;
    env->list_dir = list_dir;
    env->lock = lock;
    env->unlock = unlock;
}

/** Makes the changed bytes durable, but corrupts some of them. */
static void damage(blitzdb_file *file) {
    size_t end = least(file->dirty_end, least(file->seen.size, file->durable.size));
    for (size_t i = file->dirty_begin; i < end; i++)
        if (file->durable.bytes[i] != file->seen.bytes[i])
            file->durable.bytes[i] = one_in(32) ? (uint8_t)below(256) : file->seen.bytes[i];
    counts.damaged_tails++;
}

static void tear(blitzdb_file *file) {
    size_t begin = file->dirty_begin, end = file->dirty_end, cut = begin + below(end - begin + 1);
    size_t sizes[] = {file->seen.size, file->seen.size, file->durable.size,
                      cut > file->durable.size ? cut : file->durable.size};
    set_size(&file->durable, sizes[below(4)]);
    counts.torn_files++;
    if (one_in(3)) {
        damage(file);
    } else if (one_in(2)) {
        copy_range(&file->durable, &file->seen, begin, cut);
    } else {
        for (size_t at = begin - begin % SECTOR_SIZE; at < end; at += SECTOR_SIZE)
            if (one_in(2))
                copy_range(&file->durable, &file->seen, at, at + SECTOR_SIZE);
    }
}

void disk_lose_power(struct disk *disk) {
    save_moves(disk, NULL, below(4));
    for (struct disk_name *name = disk->names; name != NULL; name = name->next) {
        blitzdb_file *file = name->seen = name->durable;
        if (file == NULL)
            continue;
        if (file->dirty_end > 0 && !one_in(3))
            tear(file);
        file->path = name->path;
        file->dirty_end = 0;
        set_size(&file->seen, file->durable.size);
        copy_range(&file->seen, &file->durable, 0, SIZE_MAX);
    }
}

void disk_wipe(struct disk *disk) {
    for (struct disk_name *name; (name = disk->names) != NULL; free(name))
        disk->names = name->next;
    for (blitzdb_file *file; (file = disk->files) != NULL; free(file)) {
        disk->files = file->next;
        free(file->seen.bytes);
        free(file->durable.bytes);
    }
    free(disk->moves);
    *disk = (struct disk){.before = disk->before};
}
