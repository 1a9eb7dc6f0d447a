/**
 * @file
 * @brief The calls on a part of a string, and the renames, that call_sweep.c sweeps.
 */
#ifndef BLITZDB_TESTS_CALL_SWEEP_RANGES_H
#define BLITZDB_TESTS_CALL_SWEEP_RANGES_H

#include "call_sweep_collections.h"

static blitzdb_status do_append(struct probe *probe) {
    size_t size = 0;
    blitzdb_status status = blitzdb_append(probe->db, "a", 1, "more", 4, &size);
    return size == (status == BLITZDB_OK ? 9 : 0) ? status : BLITZDB_CORRUPT;
}

static blitzdb_status do_set_range(struct probe *probe) {
    bool has_limit = probe->world->eviction != BLITZDB_EVICTION_NONE;
    return blitzdb_set_range(probe->db, "a", 1, has_limit ? 1 : 5000, "more", 4, NULL);
}

static blitzdb_status do_get_range(struct probe *probe) {
    char part[2];
    size_t size;
    blitzdb_status status = blitzdb_format_limit(probe->db, BLITZDB_FORMAT_PARTIAL_WRITES);
    if (status == BLITZDB_OK && blitzdb_format_used(probe->db) == 0)
        return BLITZDB_CORRUPT;
    return status == BLITZDB_OK ? blitzdb_get_range(probe->db, "a", 1, 1, part, sizeof part, &size) : status;
}

static void try_to_pin(void *probe, const blitzdb_view_entry *entry) {
    blitzdb_pinned *pinned;
    if (blitzdb_view_pin(((struct probe *)probe)->db, entry, &pinned) == BLITZDB_OK)
        blitzdb_unpin(pinned);
}

static blitzdb_status do_view_pin(struct probe *probe) {
    return blitzdb_view(probe->db, 1, (const void *[]){"a"}, (size_t[]){1}, try_to_pin, probe);
}

/** Stores a buffer. A small memory limit leaves no room for buffers, and a small value is stored instead. */
static blitzdb_status do_buffer(struct probe *probe) {
    enum { SIZE = 64 * 1024 };
    blitzdb_buffer *buffer;
    void *data;
    blitzdb_status status = blitzdb_buffer_create(probe->db, SIZE, &buffer, &data);
    if (status != BLITZDB_OK)
        return status == BLITZDB_MEMORY_LIMIT ? blitzdb_set(probe->db, "a", 1, "b", 1) : status;
    status = blitzdb_set(probe->db, "a", 1, memset(data, 'b', SIZE), SIZE);
    blitzdb_buffer_destroy(buffer);
    return status;
}

static blitzdb_status do_rename(struct probe *probe) {
    return blitzdb_rename(probe->db, "a", 1, "renamed", 7);
}

static blitzdb_status do_rename_if_absent(struct probe *probe) {
    return blitzdb_rename_if_absent(probe->db, "a", 1, "renamed", 7);
}

static blitzdb_status do_move_key(struct probe *probe) {
    return blitzdb_move(probe->db, "a", 1, 9);
}

#endif
