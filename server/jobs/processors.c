#include "jobs/processors.h"

#include <limits.h>
#include <sched.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { PATH_SIZE = PATH_MAX };

/** Reads up to two numbers from the start of a file, and returns how many it found. */
static int read_numbers(const char *folder, const char *name, long long numbers_out[2]) {
    char path[PATH_SIZE + 32];
    snprintf(path, sizeof(path), "%s/%s", folder, name);
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return 0;
    int count = fscanf(file, "%lld %lld", &numbers_out[0], &numbers_out[1]);
    fclose(file);
    return count;
}

/** Returns the quota of one cgroup in processors, rounded up, or UINT_MAX if it has none. */
static unsigned cpu_quota_of(const char *folder) {
    long long numbers[2] = {-1, 0}; /* the quota and the period, in microseconds */
    long long period[2] = {0, 0};
    if (read_numbers(folder, "cpu.max", numbers) < 2 &&
        read_numbers(folder, "cpu.cfs_quota_us", numbers) == 1 &&
        read_numbers(folder, "cpu.cfs_period_us", period) == 1)
        numbers[1] = period[0];
    if (numbers[0] <= 0 || numbers[1] <= 0 || numbers[0] / numbers[1] >= INT_MAX)
        return UINT_MAX;
    return (unsigned)((numbers[0] + numbers[1] - 1) / numbers[1]);
}

/**
 * Returns the smallest quota of a cgroup and its ancestors. In a container the mount may begin at the
 * container's own cgroup, in which case the longer paths do not exist.
 */
static unsigned lowest_quota_on_path(char *folder, size_t mount_size) {
    unsigned least = cpu_quota_of(folder);
    while (strlen(folder) > mount_size) {
        *strrchr(folder, '/') = '\0';
        unsigned folder_quota = cpu_quota_of(folder);
        least = folder_quota < least ? folder_quota : least;
    }
    return least;
}

/** Returns true if "cpu" is in a list such as "cpu,cpuacct". */
static bool has_cpu(const char *controllers) {
    for (const char *name = controllers; name != NULL; name = strchr(name, ',')) {
        name += *name == ',';
        if (strcspn(name, ",") == 3 && strncmp(name, "cpu", 3) == 0)
            return true;
    }
    return false;
}

/**
 * Returns the smallest quota of the process's cgroups. Each line is "NUMBER:CONTROLLERS:PATH", and
 * CONTROLLERS is empty in cgroup version 2.
 */
static unsigned cgroup_cpu_quota(const char *root) {
    char line[PATH_SIZE], folder[PATH_SIZE];
    unsigned least = UINT_MAX;
    snprintf(line, sizeof(line), "%s/proc/self/cgroup", root);
    FILE *file = fopen(line, "re");
    while (file != NULL && fgets(line, sizeof(line), file) != NULL) {
        char *rest = line;
        strsep(&rest, ":");
        const char *controllers = strsep(&rest, ":");
        const char *cgroup = strsep(&rest, "\n");
        if (cgroup == NULL || cgroup[0] != '/' || (controllers[0] != '\0' && !has_cpu(controllers)))
            continue;
        int mount_size = snprintf(folder, sizeof(folder), "%s/sys/fs/cgroup%s", root,
                                  controllers[0] != '\0' ? "/cpu" : "");
        int size = snprintf(folder + mount_size, sizeof(folder) - (size_t)mount_size, "%s", cgroup);
        if ((size_t)(mount_size + size) < sizeof(folder)) {
            unsigned folder_quota = lowest_quota_on_path(folder, (size_t)mount_size);
            least = folder_quota < least ? folder_quota : least;
        }
    }
    if (file != NULL)
        fclose(file);
    return least;
}

unsigned bzs_processors(const char *root) {
    cpu_set_t allowed;
    bool is_known =
        sched_getaffinity(0, sizeof(allowed), &allowed) == 0; /* This call fails above 1024 processors. */
    long count = is_known ? CPU_COUNT(&allowed) : sysconf(_SC_NPROCESSORS_ONLN);
    unsigned folder_quota = cgroup_cpu_quota(root);
    return count < 1 ? 1 : (unsigned long)count < folder_quota ? (unsigned)count : folder_quota;
}

unsigned bzs_thread_count(const struct bzs_config *config) {
    const unsigned wanted = config->threads > 0 ? (unsigned)config->threads : bzs_processors("");
    return wanted > BZS_THREADS_MAX ? BZS_THREADS_MAX : wanted;
}

unsigned bzs_shards_for_threads(unsigned threads) {
    enum { SHARDS_PER_THREAD = 16, SHARDS_MIN = 32, SHARDS_MAX = 128 };
    unsigned shards = SHARDS_MIN;
    while (shards < SHARDS_MAX && shards / SHARDS_PER_THREAD < threads)
        shards *= 2;
    return shards;
}
