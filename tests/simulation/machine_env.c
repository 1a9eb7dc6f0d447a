#include "machine.h"

#include <errno.h>

#include "mem_env_internal.h"

static bool refuses_memory(struct machine *machine) {
    if (!count_down(&machine->faults.memory_fails_in))
        return false;
    trace("m%u is refused memory", machine->number);
    counts.refused_memory++;
    machine->faults.memory_fails_in = below(2);
    machine->process.may_fail = true;
    return true;
}

static void *reallocate(void *user, void *memory, size_t size) {
    struct machine *machine = user;
    if (refuses_memory(machine))
        return NULL;
    machine->process.block_count += memory == NULL;
    return resize(memory, size);
}

static void *allocate(void *user, size_t size) {
    return reallocate(user, NULL, size);
}

static void release(void *user, void *memory) {
    ((struct machine *)user)->process.block_count -= memory != NULL;
    free(memory);
}

static void *map(void *user, size_t size, size_t alignment, unsigned flags) {
    struct machine *machine = user;
    if (refuses_memory(machine))
        return NULL;
    machine->process.block_count++;
    return mem_mapping_take(size, alignment, flags);
}

static void unmap(void *user, void *memory, size_t size) {
    ((struct machine *)user)->process.block_count--;
    mem_mapping_give(memory, size);
}

static void discard(void *user, void *memory, size_t size) {
    (void)user, (void)memory, (void)size;
}

static int64_t now_ms(void *user) {
    return MEM_ENV_START_MS + (world.now + ((struct machine *)user)->wall_offset) / MS;
}

static uint64_t monotonic_ns(void *user) {
    const struct machine *machine = user;
    return (uint64_t)((world.now + machine->clock_offset) * machine->clock_ns_per_us);
}

int64_t machine_clock_ms(struct machine *machine) {
    return (int64_t)(monotonic_ns(machine) / 1000000);
}

static int fill_randomly(void *user, void *buffer, size_t size) {
    (void)user;
    for (size_t i = 0; i < size; i++)
        ((uint8_t *)buffer)[i] = (uint8_t)below(256);
    return 0;
}

void machine_preempt(void) {
    if (one_in(32))
        linger(one_in(64) ? 4 * TIMEOUT : 10 * MS);
}

static void take_time(const struct machine *machine, enum disk_call call) {
    if (call == DISK_SYNCS && world.now < machine->faults.slow_until && one_in(4)) {
        counts.slow_syncs++;
        linger(3 * TIMEOUT);
    } else if (world.running == &machine->workers[BZS_WORK_SNAPSHOT].actor && !machine->tick.is_acting) {
        linger(TIMEOUT / 2);
    } else if (call == DISK_SYNCS) {
        linger(4 * MS);
    } else {
        machine_preempt();
    }
}

static int choose_error(struct machine *machine, enum disk_call call) {
    if (call == DISK_GROWS && world.now < machine->faults.full_until) {
        counts.full_disks++;
        machine->process.may_fail |=
            machine->process.raft_status.view.group_id == 0; /* It is starting or bootstrapping. */
        return ENOSPC;
    }
    if (call == DISK_SYNCS && count_down(&machine->faults.sync_fails_in)) {
        counts.failed_syncs++;
        machine->process.may_fail = true;
        return EIO;
    }
    return 0;
}

static int before_file_call(struct disk *disk, enum disk_call call, const char *verb, const char *path) {
    struct machine *machine = (struct machine *)disk;
    if (machine->process.ending != ENDING_NONE)
        return ESRCH;
    /* A founder creates its group on the thread that steps Raft, before anybody expects heartbeats from it.
     */
    if (machine_is_stepping(machine) && machine->process.raft_status.view.group_id != 0)
        fail("m%u waits for the disk while it steps Raft: %s %s", machine->number, verb, path);
    take_time(machine, call);
    if (call != DISK_READS && count_down(&machine->faults.file_call_ends_in)) {
        counts.ends_at_file_calls++;
        machine_crash(machine);
    }
    int error = machine->process.ending != ENDING_NONE ? ESRCH : choose_error(machine, call);
    if (call != DISK_READS)
        trace("m%u disk: %s %s: %d", machine->number, verb, path, error);
    return error;
}

void machine_init_env(struct machine *machine) {
    mem_env_keep_mappings();
    machine->env = (blitzdb_env){.struct_size = sizeof(blitzdb_env),
                                 .user = machine,
                                 .alloc = allocate,
                                 .realloc = reallocate,
                                 .free = release,
                                 .map = map,
                                 .unmap = unmap,
                                 .discard = discard,
                                 .now_ms = now_ms,
                                 .monotonic_ns = monotonic_ns,
                                 .random = fill_randomly};
    disk_serve(&machine->env);
    machine->disk.before = before_file_call;
    machine->clock_offset = below(UINT32_MAX) * 10 * MS;
    machine->clock_ns_per_us = 975 + 25 * below(3);
}
