/**
 * @file
 * @brief The calls on a read view that call_sweep.c sweeps, and the writes that must save keys for it.
 */
#ifndef BLITZDB_TESTS_CALL_SWEEP_READ_VIEW_H
#define BLITZDB_TESTS_CALL_SWEEP_READ_VIEW_H

#include "call_sweep_collections.h"
#include "checked_view.h"
#include "sweep.h"

static void count_view_index(void *count, unsigned keyspace, const blitzdb_index *index) {
    *(unsigned *)count += keyspace == 0 && index != NULL;
}

/** A view may run out of memory at any point, but what it does show must be right. */
static blitzdb_status read_whole_view(blitzdb *db, struct checked_view *checked) {
    blitzdb_read_view_info info = BLITZDB_READ_VIEW_INFO_INIT;
    blitzdb_packed_elements attachments = {.db = db};
    blitzdb_status status = blitzdb_read_view_describe(checked->view, &info);
    if ((status != BLITZDB_OK && status != BLITZDB_NO_MEMORY) ||
        blitzdb_read_view_attachments(checked->view, blitzdb_pack_read_view_entry, &attachments) !=
            BLITZDB_OK ||
        attachments.size != 0)
        return BLITZDB_CORRUPT;
    unsigned indexes = 0;
    status = blitzdb_read_view_indexes(checked->view, count_view_index, &indexes);
    if ((status != BLITZDB_OK && status != BLITZDB_NO_MEMORY) ||
        blitzdb_read_view_aliases(checked->view, count_alias, &indexes) != BLITZDB_OK || indexes != 0)
        return BLITZDB_CORRUPT;
    const char *wrong = checked_view_read(checked, &(blitzdb_key){"a", 1, 0});
    if (wrong == NULL || checked->status == BLITZDB_NO_MEMORY)
        wrong = checked_view_finish(checked);
    return wrong == NULL || checked->status == BLITZDB_NO_MEMORY ? BLITZDB_OK : BLITZDB_CORRUPT;
}

static blitzdb_status write_under_view(struct probe *probe, uint32_t flags,
                                       blitzdb_status (*write)(struct probe *probe)) {
    struct checked_view checked;
    struct model before = {0};
    blitzdb_status status;
    mem_env_disarm(probe->env);
    expect(probe, model_read_database(&before, probe->db), "read everything");
    if (mem_env_faults(probe->env) == 0) /* A second try runs without the fault. */
        mem_env_rearm(probe->env);
    do
        status = checked_view_open(&checked, probe->db, &before, flags, 0);
    while (again(probe, status));
    model_deinit(&before);
    if (status != BLITZDB_OK)
        return checked.view == NULL ? status : BLITZDB_CORRUPT;
    do
        status = write(probe);
    while (again(probe, status));
    if (read_whole_view(probe->db, &checked) != BLITZDB_OK)
        status = BLITZDB_CORRUPT;
    checked_view_close(&checked);
    return status;
}

/** Overwrites a string, deletes one, and creates a string and a hash, all or nothing. */
static blitzdb_status change_keys(struct probe *probe) {
    struct operation operation = operation_joined(
        OPERATION_BATCH, operation_single(STEP_SET, 0, "a", "other"), operation_single(STEP_DEL, 0, "n", ""));
    operation.steps[operation.step_count++] = operation_single(STEP_SET, 1, "new", "text").steps[0];
    operation.steps[operation.step_count++] = operation_elements(STEP_ADD, BLITZDB_TYPE_HASH, 2, 4).steps[0];
    return operation_run(probe->db, &operation);
}

static blitzdb_status flush_keys(struct probe *probe) {
    return blitzdb_flush_all(probe->db);
}

static blitzdb_status do_view_of_changes(struct probe *probe) {
    return write_under_view(probe, 0, change_keys);
}

static blitzdb_status do_one_pass_view(struct probe *probe) {
    return write_under_view(probe, BLITZDB_READ_VIEW_ONE_PASS, change_keys);
}

static blitzdb_status do_view_of_flush(struct probe *probe) {
    return write_under_view(probe, 0, flush_keys);
}

#endif
