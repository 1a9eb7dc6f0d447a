#include "file_in.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "bzt_interrupt.h"

enum { WINDOW_SIZE = 256 * 1024 };

bool bzx_file_in_open(struct bzx_file_in *file, const char *path, struct bzx_failure *failure) {
    bool is_standard = strcmp(path, "-") == 0;
    *file = (struct bzx_file_in){.name = is_standard ? "standard input" : path, .fd = -1};
    file->fd = is_standard ? STDIN_FILENO : open(path, O_RDONLY | O_CLOEXEC);
    struct stat status;
    if (file->fd < 0 || fstat(file->fd, &status) != 0) {
        int error = errno;
        bzx_file_in_close(file);
        return bzx_fail(failure, BZX_EXIT_FAILED, "%s: %s", path, strerror(error));
    }
    if (S_ISDIR(status.st_mode)) {
        bzx_file_in_close(file);
        return bzx_fail(failure, BZX_EXIT_FAILED, "%s: is a directory", path);
    }
    file->size = S_ISREG(status.st_mode) ? (uint64_t)status.st_size : 0;
    file->room = malloc(WINDOW_SIZE);
    if (file->room == NULL) {
        bzx_file_in_close(file);
        return bzx_fail_memory(failure);
    }
    return true;
}

void bzx_file_in_memory(struct bzx_file_in *file, const void *data, size_t size) {
    *file = (struct bzx_file_in){
        .name = "memory", .fd = -1, .size = size, .window = data, .window_size = size, .is_whole = true};
}

void bzx_file_in_close(struct bzx_file_in *file) {
    if (file->fd > STDIN_FILENO)
        (void)close(file->fd);
    if (file->mapped != NULL)
        (void)munmap(file->mapped, (size_t)file->size);
    free(file->room);
    *file = (struct bzx_file_in){.fd = -1};
}

/* Fills the empty window; it stays empty at the end. */
static bool look_ahead(struct bzx_file_in *file, struct bzx_failure *failure) {
    if (file->is_whole)
        return true;
    if (file->refill != NULL)
        return file->refill(file, failure);
    ssize_t got;
    do
        got = read(file->fd, file->room, WINDOW_SIZE);
    while (got < 0 && errno == EINTR && !bzt_interrupted());
    /* Ctrl-C also ends the program that fills a pipe, and that must not look like the end of its data. */
    if ((got < 0 && errno == EINTR) || (got == 0 && bzt_interrupted()))
        return bzx_fail_stopped(failure);
    if (got < 0)
        return bzx_fail(failure, BZX_EXIT_FAILED, "%s: cannot read at offset %llu: %s", file->name,
                        (unsigned long long)file->offset, strerror(errno));
    file->window = file->room;
    file->window_size = (size_t)got;
    return true;
}

bool bzx_file_in_rewind(struct bzx_file_in *file, struct bzx_failure *failure) {
    if (lseek(file->fd, -(off_t)(file->offset + file->window_size), SEEK_CUR) < 0)
        return bzx_fail(failure, BZX_EXIT_FAILED, "%s: cannot read it again: %s", file->name,
                        strerror(errno));
    file->offset = 0;
    file->window_size = 0;
    return true;
}

void bzx_file_in_pass(struct bzx_file_in *file, size_t size) {
    file->window += size;
    file->window_size -= size;
    file->offset += size;
}

size_t bzx_file_in_copy(struct bzx_file_in *file, void *bytes_out, size_t size) {
    size = size < file->window_size ? size : file->window_size;
    memcpy(bytes_out, file->window, size);
    bzx_file_in_pass(file, size);
    return size;
}

/* Moves bytes from the window to the buffer. */
static bool take(struct bzx_file_in *file, size_t size, struct bzx_byte_buffer *buffer,
                 struct bzx_failure *failure) {
    if (!bzx_byte_buffer_append(buffer, file->window, size))
        return bzx_fail_memory(failure);
    bzx_file_in_pass(file, size);
    return true;
}

bool bzx_file_in_read(struct bzx_file_in *file, size_t size, struct bzx_byte_buffer *buffer, size_t *got_out,
                      struct bzx_failure *failure) {
    size_t got = 0;
    while (got < size) {
        if (file->window_size == 0 && !look_ahead(file, failure))
            return false;
        if (file->window_size == 0)
            break;
        size_t piece = file->window_size < size - got ? file->window_size : size - got;
        if (!take(file, piece, buffer, failure))
            return false;
        got += piece;
    }
    *got_out = got;
    return true;
}

bool bzx_file_in_line(struct bzx_file_in *file, size_t size_max, struct bzx_byte_buffer *buffer,
                      struct bzx_failure *failure) {
    uint64_t begin = file->offset;
    size_t left = size_max;
    for (;;) {
        if (file->window_size == 0 && !look_ahead(file, failure))
            return false;
        if (file->window_size == 0)
            return true;
        const uint8_t *end = memchr(file->window, '\n', file->window_size);
        size_t piece = end != NULL ? (size_t)(end - file->window) + 1 : file->window_size;
        if (piece > left)
            return bzx_fail(failure, BZX_EXIT_DAMAGED, "%s: offset %llu: a line of more than %zu bytes",
                            file->name, (unsigned long long)begin, size_max);
        if (!take(file, piece, buffer, failure))
            return false;
        if (end != NULL)
            return true;
        left -= piece;
    }
}

bool bzx_file_in_peek(struct bzx_file_in *file, int *byte_out, struct bzx_failure *failure) {
    if (file->window_size == 0 && !look_ahead(file, failure))
        return false;
    *byte_out = file->window_size > 0 ? *file->window : -1;
    return true;
}

/* Maps the rest of a file. Standard input is not mapped, because it may begin in the middle of its file. */
static bool map_rest(struct bzx_file_in *file) {
    if (file->fd == STDIN_FILENO || file->size <= file->offset)
        return false;
    void *mapped = mmap(NULL, (size_t)file->size, PROT_READ, MAP_PRIVATE, file->fd, 0);
    if (mapped == MAP_FAILED)
        return false;
    file->mapped = mapped;
    file->window = (const uint8_t *)mapped + file->offset;
    file->window_size = (size_t)(file->size - file->offset);
    return true;
}

static bool read_rest(struct bzx_file_in *file, struct bzx_failure *failure) {
    struct bzx_byte_buffer rest = {NULL, 0, 0};
    size_t size = 0;
    bool is_read = bzx_file_in_read(file, SIZE_MAX, &rest, &size, failure);
    if (rest.data == NULL)
        return is_read;
    free(file->room);
    file->window = file->room = rest.data;
    file->window_size = size;
    file->offset -= size;
    return is_read;
}

bool bzx_file_in_whole(struct bzx_file_in *file, struct bzx_failure *failure) {
    file->is_whole = file->is_whole || map_rest(file) || read_rest(file, failure);
    return file->is_whole;
}
