#include "replica/spool.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

/* Space that has been read is returned to the file system in steps of this size. */
enum { RELEASE_BYTES = 16 << 20 };

struct header {
    uint32_t kind, size;
};

struct bzx_spool {
    pthread_mutex_t mutex; /* guards everything below */
    int event_fd;
    bool is_signaled;
    char *ring;
    size_t capacity, ring_begin, ring_size;
    int fd; /* -1 until the ring first overflows; the file's records are newer than the ring's */
    uint64_t file_released, file_begin, file_end;
    struct bzx_failure end;
};

struct bzx_spool *bzx_spool_create(size_t memory_bytes, struct bzx_failure *failure) {
    struct bzx_spool *spool = malloc(sizeof *spool);
    if (spool == NULL) {
        (void)bzx_fail_memory(failure);
        return NULL;
    }
    *spool = (struct bzx_spool){.mutex = PTHREAD_MUTEX_INITIALIZER, .capacity = memory_bytes, .fd = -1};
    spool->ring = malloc(memory_bytes);
    spool->event_fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
    if (spool->ring != NULL && spool->event_fd >= 0)
        return spool;
    (void)bzx_fail(failure, BZX_EXIT_FAILED, "cannot create a replication buffer: %s", strerror(errno));
    bzx_spool_destroy(spool);
    return NULL;
}

void bzx_spool_destroy(struct bzx_spool *spool) {
    if (spool == NULL)
        return;
    if (spool->fd >= 0)
        close(spool->fd);
    if (spool->event_fd >= 0)
        close(spool->event_fd);
    pthread_mutex_destroy(&spool->mutex);
    free(spool->ring);
    free(spool);
}

/* Returns the directory for the file. /var/tmp is preferred, because /tmp is often kept in memory. */
static const char *directory(void) {
    const char *chosen = getenv("TMPDIR");
    if (chosen != NULL && chosen[0] != '\0')
        return chosen;
    return access("/var/tmp", W_OK) == 0 ? "/var/tmp" : "/tmp";
}

static bool fail_file(struct bzx_failure *failure) {
    return bzx_fail(
        failure, BZX_EXIT_FAILED,
        "cannot buffer the source's data in %.300s: %s; set TMPDIR to a directory with room for it",
        directory(), strerror(errno));
}

static bool open_file(struct bzx_spool *spool) {
    char path[PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/blitzdb-spool-XXXXXX", directory());
    spool->fd = mkostemp(path, O_CLOEXEC);
    return spool->fd >= 0 && unlink(path) == 0;
}

static bool write_at(int fd, const void *data, size_t size, uint64_t offset) {
    for (size_t done = 0; done < size;) {
        ssize_t written = pwrite(fd, (const char *)data + done, size - done, (off_t)(offset + done));
        if (written < 0 && errno != EINTR)
            return false;
        done += written > 0 ? (size_t)written : 0;
    }
    return true;
}

static bool put_in_file(struct bzx_spool *spool, const struct header *header, const void *data) {
    if ((spool->fd < 0 && !open_file(spool)) ||
        !write_at(spool->fd, header, sizeof *header, spool->file_end) ||
        !write_at(spool->fd, data, header->size, spool->file_end + sizeof *header))
        return false;
    spool->file_end += sizeof *header + header->size;
    return true;
}

static void put_in_ring(struct bzx_spool *spool, const void *data, size_t size) {
    if (size == 0)
        return;
    size_t at = (spool->ring_begin + spool->ring_size) % spool->capacity;
    size_t first = size < spool->capacity - at ? size : spool->capacity - at;
    memcpy(spool->ring + at, data, first);
    memcpy(spool->ring, (const char *)data + first, size - first);
    spool->ring_size += size;
}

static void signal_reader(struct bzx_spool *spool) {
    if (!spool->is_signaled)
        (void)eventfd_write(spool->event_fd, 1);
    spool->is_signaled = true;
}

bool bzx_spool_put(struct bzx_spool *spool, unsigned kind, struct bzs_slice bytes,
                   struct bzx_failure *failure) {
    const struct header header = {kind, (uint32_t)bytes.size};
    bool is_put = true;
    pthread_mutex_lock(&spool->mutex);
    if (spool->file_begin == spool->file_end &&
        sizeof header + bytes.size <= spool->capacity - spool->ring_size) {
        put_in_ring(spool, &header, sizeof header);
        put_in_ring(spool, bytes.data, bytes.size);
    } else {
        is_put = put_in_file(spool, &header, bytes.data) || fail_file(failure);
    }
    signal_reader(spool);
    pthread_mutex_unlock(&spool->mutex);
    return is_put;
}

void bzx_spool_end(struct bzx_spool *spool, const struct bzx_failure *failure) {
    pthread_mutex_lock(&spool->mutex);
    spool->end = *failure;
    signal_reader(spool);
    pthread_mutex_unlock(&spool->mutex);
}

static void take_from_ring(struct bzx_spool *spool, void *data_out, size_t size) {
    size_t at = spool->ring_begin;
    size_t first = size < spool->capacity - at ? size : spool->capacity - at;
    memcpy(data_out, spool->ring + at, first);
    memcpy((char *)data_out + first, spool->ring, size - first);
    spool->ring_size -= size;
    /* Starting over at the front keeps most of the ring untouched while the reader keeps up. */
    spool->ring_begin = spool->ring_size > 0 ? (at + size) % spool->capacity : 0;
}

/* Frees the disk space of the records that were read. Errors are ignored, because they only waste space. */
static void release_space(struct bzx_spool *spool) {
    if (spool->file_begin == spool->file_end && ftruncate(spool->fd, 0) == 0) {
        spool->file_released = spool->file_begin = spool->file_end = 0;
    } else if (spool->file_begin - spool->file_released >= RELEASE_BYTES) {
        (void)fallocate(spool->fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, (off_t)spool->file_released,
                        RELEASE_BYTES);
        spool->file_released += RELEASE_BYTES;
    }
}

static bool take_bytes(struct bzx_spool *spool, void *data_out, size_t size, struct bzx_failure *failure) {
    if (size > 0 && spool->ring_size > 0) {
        take_from_ring(spool, data_out, size);
        return true;
    }
    for (size_t done = 0; done < size;) {
        errno = EIO; /* This is the error if the file is too short. */
        ssize_t got = pread(spool->fd, (char *)data_out + done, size - done, (off_t)spool->file_begin);
        if (got <= 0 && errno != EINTR)
            return fail_file(failure);
        done += got > 0 ? (size_t)got : 0;
        spool->file_begin += got > 0 ? (size_t)got : 0;
    }
    if (size > 0)
        release_space(spool);
    return true;
}

static bool take_record(struct bzx_spool *spool, unsigned *kind_out, struct bzx_byte_buffer *buffer,
                        struct bzx_failure *failure) {
    struct header header;
    if (!take_bytes(spool, &header, sizeof header, failure))
        return false;
    uint8_t *room = bzx_byte_buffer_room(buffer, header.size);
    if (room == NULL)
        return bzx_fail_memory(failure);
    if (!take_bytes(spool, room, header.size, failure))
        return false;
    buffer->size += header.size;
    *kind_out = header.kind;
    return true;
}

enum bzx_spool_step bzx_spool_take(struct bzx_spool *spool, unsigned *kind_out,
                                   struct bzx_byte_buffer *buffer, struct bzx_failure *failure) {
    enum bzx_spool_step step = BZX_SPOOL_FAILED;
    eventfd_t count;
    pthread_mutex_lock(&spool->mutex);
    if (spool->ring_size > 0 || spool->file_begin < spool->file_end) {
        step = take_record(spool, kind_out, buffer, failure) ? BZX_SPOOL_RECORD : BZX_SPOOL_FAILED;
    } else if (spool->end.exit != BZX_EXIT_OK) {
        (void)bzx_fail(failure, spool->end.exit, "%s", spool->end.text);
    } else {
        step = BZX_SPOOL_EMPTY;
        if (spool->is_signaled)
            (void)eventfd_read(spool->event_fd, &count);
        spool->is_signaled = false;
    }
    pthread_mutex_unlock(&spool->mutex);
    return step;
}

int bzx_spool_fd(const struct bzx_spool *spool) {
    return spool->event_fd;
}

uint64_t bzx_spool_size(struct bzx_spool *spool) {
    pthread_mutex_lock(&spool->mutex);
    uint64_t size = spool->ring_size + (spool->file_end - spool->file_begin);
    pthread_mutex_unlock(&spool->mutex);
    return size;
}
