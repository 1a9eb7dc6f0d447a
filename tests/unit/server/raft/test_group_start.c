/* Tests a member that cannot start. Running members are tested in integration/. */
#include <criterion/criterion.h>
#include <errno.h>
#include <raft.h>
#include <string.h>
#include <unistd.h>

#include <blitzdb/consensus.h>

#include "jobs/job_pool.h"
#include "raft/consensus/raft_heap.h"
#include "raft/group/group.h"
#include "refuse_allocations.h"
#include "telemetry/messages.h"
#include "tmpdir.h"

static int threads_left;

__typeof__(pthread_create) __real_pthread_create, __wrap_pthread_create;

int __wrap_pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*run)(void *),
                          void *argument) {
    return threads_left-- > 0 ? __real_pthread_create(thread, attributes, run, argument) : EAGAIN;
}

static int lowest_free_descriptor(void) {
    int fd = dup(STDERR_FILENO);
    close(fd);
    return fd;
}

/* Whichever allocation or thread fails, the error is reported, and descriptors and directory are released. */
Test(group_start, gives_everything_back) {
    struct tmpdir dir;
    struct bzs_raft_status raft_status;
    struct bzs_job_pool jobs;
    char address[] = "127.0.0.1:1@2";
    struct bzs_messages silence = {.level = BZS_ALWAYS};
    struct bzs_config config = {.dir = dir.path, .group = {.address = address, .election_ms = 500}};
    const struct bzs_group_context context = {
        .config = &config, .messages = &silence, .jobs = &jobs, .raft_status = &raft_status};
    const blitzdb_options options = {.struct_size = sizeof(options), .flags = BLITZDB_OPEN_CONSENSUS};
    blitzdb *db;
    tmpdir_create(&dir);
    bzs_raft_status_init(&raft_status);
    cr_assert_eq(blitzdb_open(NULL, &options, &db), BLITZDB_OK);
    int free_fd = lowest_free_descriptor();

    for (int allocations = 0, threads = 0; threads < 2; allocations++) {
        blitzdb_error error = {0};
        bzs_job_pool_init(&jobs);
        allocations_left = allocations;
        threads_left = threads;
        const struct bzs_group_thread *group = bzs_group_start(&context, db, &error);
        allocations_left = -1;
        bzs_job_pool_deinit(&jobs);
        cr_assert(group == NULL && error.text[0] != '\0' && allocations < 100, "%s", error.text);
        cr_assert_eq(lowest_free_descriptor(), free_fd);
        threads += strstr(error.text, "threads") != NULL;
    }

    cr_assert_eq(blitzdb_close(db), BLITZDB_OK);
    bzs_raft_status_deinit(&raft_status);
    tmpdir_remove(&dir);
}

/* A configuration that libraft grows keeps its members, whichever of its blocks come from the reserve. */
Test(group_start, libraft_is_never_refused) {
    static const char *const addresses[] = {"a:1@2", "b:1@2", "c:1@2", "d:1@2"};
    struct raft_configuration members;
    bzs_raft_heap_install();
    raft_configuration_init(&members);

    for (unsigned i = 0; i < 4; i++) {
        allocations_left = i == 1 || i == 2 ? 0 : -1;
        int result = raft_configuration_add(&members, i + 1, addresses[i], RAFT_VOTER);
        allocations_left = -1;
        cr_assert_eq(result, 0);
    }

    for (unsigned i = 0; i < 4; i++)
        cr_assert_str_eq(members.servers[i].address, addresses[i]);
    raft_configuration_close(&members);
}
