/*
 * Tests the default number of threads, which affinity and cgroups can lower. The cgroup files are in a
 * temporary directory.
 */
#include <criterion/criterion.h>
#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "jobs/processors.h"
#include "tmpdir.h"

static struct tmpdir dir;

static void begin(void) {
    tmpdir_create(&dir);
}

static void end(void) {
    tmpdir_remove(&dir);
}

TestSuite(processors, .init = begin, .fini = end);

/** Writes a file and the folders that lead to it. */
static void write_file(const char *name, const char *text) {
    char path[TMPDIR_PATH_MAX];
    tmpdir_join(&dir, name, path, sizeof(path));
    for (char *slash = path + strlen(dir.path) + 1; (slash = strchr(slash, '/')) != NULL; slash++) {
        *slash = '\0';
        (void)mkdir(path, 0700); /* It may exist already. */
        *slash = '/';
    }
    FILE *file = fopen(path, "w");
    cr_assert_not_null(file, "%s", path);
    fputs(text, file);
    fclose(file);
}

/** Returns the number of processors of this machine, but at most `most`. */
static unsigned at_most(unsigned most) {
    unsigned here = bzs_processors("/nowhere");
    return here < most ? here : most;
}

/* A process that is bound to one processor starts one thread. */
Test(processors, affinity) {
    cpu_set_t allowed, one;
    size_t cpu = 0;
    cr_assert_eq(sched_getaffinity(0, sizeof(allowed), &allowed), 0);
    cr_assert_eq(bzs_processors("/nowhere"), CPU_COUNT(&allowed));
    while (!CPU_ISSET(cpu, &allowed))
        cpu++;
    CPU_ZERO(&one);
    CPU_SET(cpu, &one);
    cr_assert_eq(sched_setaffinity(0, sizeof(one), &one), 0);
    cr_assert_eq(bzs_processors("/nowhere"), 1);
}

/* With cgroup version 2, a container's cgroup is the root of the mount. A fraction is rounded up. */
Test(processors, container) {
    write_file("proc/self/cgroup", "0::/\n");
    write_file("sys/fs/cgroup/cpu.max", "50000 100000\n");
    cr_assert_eq(bzs_processors(dir.path), 1);
    write_file("sys/fs/cgroup/cpu.max", "150000 100000\n");
    cr_assert_eq(bzs_processors(dir.path), at_most(2));
    write_file("sys/fs/cgroup/cpu.max", "max 100000\n");
    cr_assert_eq(bzs_processors(dir.path), at_most(UINT_MAX));
}

/* The limit may come from an ancestor cgroup, such as a systemd slice. */
Test(processors, groups_around) {
    write_file("proc/self/cgroup", "0::/small.slice/blitzdb.service\n");
    write_file("sys/fs/cgroup/small.slice/cpu.max", "100000 100000\n");
    write_file("sys/fs/cgroup/small.slice/blitzdb.service/cpu.max", "max 100000\n");
    cr_assert_eq(bzs_processors(dir.path), 1);
}

/* Version 1 has two files. A container's cgroup is at the mount point, although its path says otherwise. */
Test(processors, version_1) {
    write_file("proc/self/cgroup", "5:cpuset:/\n4:cpuacct,cpu:/docker/0123\n1:name=systemd:/x\n");
    write_file("sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000\n");
    write_file("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "-1\n");
    cr_assert_eq(bzs_processors(dir.path), at_most(UINT_MAX));
    write_file("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "90000\n");
    cr_assert_eq(bzs_processors(dir.path), 1);
}

Test(processors, shards_follow_the_threads) {
    static const unsigned cases[][2] = {{1, 32}, {2, 32}, {3, 64}, {4, 64}, {5, 128}, {BZS_THREADS_MAX, 128}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        cr_assert_eq(bzs_shards_for_threads(cases[i][0]), cases[i][1], "%u threads", cases[i][0]);
}
