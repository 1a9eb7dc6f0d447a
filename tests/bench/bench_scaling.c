/**
 * @file
 * @brief Compares writes on two threads with writes on one: bench_scaling [KEYS [ROUNDS [MS [WORKLOAD]]]]
 *
 * Every thread writes values of 100 bytes to keys of 16 bytes, which it draws from all keys of one database.
 * A round runs one thread and then two, for MS milliseconds each. The figures are medians over the rounds,
 * and count keys, not batches. The WAL is written below the current directory, and synced each second.
 * The workload set-file is the floor for set-wal: each SET has no WAL, and is also appended to a plain file.
 * Like the WAL, these files are kept until the last round, because reusing the page cache of a deleted file
 * is several times cheaper on a virtual machine than taking new pages.
 *
 * Each thread has a processor of its own. The last column is the time in which a cache line moves between the
 * two. It limits all writers that share data, and changes when the host moves a virtual machine's processors.
 */
#include <err.h>
#include <ftw.h>
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#include <blitzdb/blitzdb.h>
#include <blitzdb/index.h>

enum { KEY_SIZE = 16, VALUE_SIZE = 100, ROUNDS_MAX = 99 };

struct workload {
    const char *name;
    unsigned batch_size; /**< 1 stands for a SET without a batch. */
    bool resizes;        /**< The values have 85 to 100 bytes, so that most writes need a new entry. */
    bool inserts;        /**< Every key is new. */
    bool expires;        /**< Every write sets a time to live. */
    bool is_logged;
    bool has_file;   /**< Each thread appends its keys and values to a file, and syncs it at the end. */
    bool is_indexed; /**< The values begin with two random numbers, each of which has an index. */
};

static const struct workload workloads[] = {
    {"set", .batch_size = 1},
    {"set-resize", 1, .resizes = true},
    {"set-insert", 1, .inserts = true},
    {"batch", .batch_size = 16},
    {"batch-resize", 16, .resizes = true},
    {"batch-insert", 16, .inserts = true},
    {"batch-expiry", 16, .expires = true},
    {"set-wal", 1, .is_logged = true},
    {"set-file", 1, .has_file = true},
    {"batch-wal", 16, .is_logged = true},
    {"set-indexed", 1, .is_indexed = true},
};

static const blitzdb_set_options expiry = {.struct_size = sizeof expiry, .ttl_ms = 3600000};
static uint64_t key_count = 1000000;
static long round_count = 5, visit_ms = 300;
static atomic_bool is_stopping;
static struct { _Alignas(128) _Atomic uint64_t count; } turns;

struct writer {
    pthread_t thread;
    blitzdb *db;
    const struct workload *workload;
    const char *dir; /**< where the plain file is created */
    uint64_t seed, written;
};

/** The figures of the visits with one number of threads, by round. */
struct figures {
    double rate[ROUNDS_MAX], cpu_ns[ROUNDS_MAX], sleeps[ROUNDS_MAX];
};

static void check(blitzdb_status status) {
    if (status != BLITZDB_OK)
        errx(1, "%s", blitzdb_status_text(status));
}

/** A plain file with a buffer as large as the writes of the WAL. */
struct plain_file {
    int fd;
    size_t used;
    char buffer[64 * 1024];
};

static void open_plain_file(struct plain_file *file, const char *dir) {
    char name[64];
    (void)snprintf(name, sizeof name, "%s/plain-XXXXXX", dir);
    file->used = 0;
    file->fd = mkstemp(name);
    if (file->fd < 0)
        err(1, "cannot make a file");
}

static void append(struct plain_file *file, const void *key, const void *value) {
    if (file->used + KEY_SIZE + VALUE_SIZE > sizeof file->buffer) {
        if (write(file->fd, file->buffer, file->used) != (ssize_t)file->used)
            err(1, "cannot write a file");
        file->used = 0;
    }
    memcpy(file->buffer + file->used, key, KEY_SIZE);
    memcpy(file->buffer + file->used + KEY_SIZE, value, VALUE_SIZE);
    file->used += KEY_SIZE + VALUE_SIZE;
}

static void *write_until_stopped(void *argument) {
    struct writer *writer = argument;
    const struct workload *workload = writer->workload;
    uint64_t random = writer->seed, written = 0, value[VALUE_SIZE / 8 + 1] = {0};
    const blitzdb_set_options *options = workload->expires ? &expiry : NULL;
    blitzdb_batch *batch;
    struct plain_file file;
    check(blitzdb_batch_create(writer->db, &batch));
    if (workload->has_file)
        open_plain_file(&file, writer->dir);
    while (!atomic_load_explicit(&is_stopping, memory_order_relaxed)) {
        random = random * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
        const uint64_t key[KEY_SIZE / 8] = {(random >> 32) * key_count >> 32, workload->inserts ? random : 0};
        const size_t size = VALUE_SIZE - (workload->resizes ? random >> 28 & 15 : 0);
        if (workload->is_indexed) {
            value[0] = random >> 24;
            value[1] = random * random >> 24;
        }
        check(workload->batch_size == 1 ? blitzdb_set(writer->db, key, sizeof key, value, size)
                                        : blitzdb_batch_set(batch, key, sizeof key, value, size, options));
        if (workload->has_file)
            append(&file, key, value);
        written++;
        if (workload->batch_size > 1 && blitzdb_batch_count(batch) == workload->batch_size) {
            check(blitzdb_batch_commit(batch, BLITZDB_DURABILITY_DEFAULT, NULL));
            blitzdb_batch_clear(batch);
        }
    }
    if (workload->has_file && (fdatasync(file.fd) != 0 || close(file.fd) != 0))
        err(1, "cannot sync a file");
    blitzdb_batch_destroy(batch);
    writer->written = written;
    return NULL;
}

static double clock_ns(clockid_t clock) {
    struct timespec now;
    clock_gettime(clock, &now);
    return (double)now.tv_sec * 1e9 + (double)now.tv_nsec;
}

static double sleeps_so_far(void) {
    struct rusage usage;
    getrusage(RUSAGE_SELF, &usage);
    return (double)usage.ru_nvcsw;
}

/** Starts a thread on the processor with this index among the allowed ones, or on any if there is none. */
static pthread_t start_thread(unsigned index, void *(*body)(void *), void *argument) {
    cpu_set_t allowed, chosen;
    pthread_t thread;
    if (sched_getaffinity(0, sizeof allowed, &allowed) != 0)
        errx(1, "cannot choose a processor");
    CPU_ZERO(&chosen);
    for (size_t cpu = 0, seen = 0; cpu < CPU_SETSIZE; cpu++)
        if (CPU_ISSET(cpu, &allowed) && seen++ == index)
            CPU_SET(cpu, &chosen);
    if (pthread_create(&thread, NULL, body, argument) != 0 ||
        (CPU_COUNT(&chosen) > 0 && pthread_setaffinity_np(thread, sizeof chosen, &chosen) != 0))
        errx(1, "cannot start a thread");
    return thread;
}

/** Increments a shared counter in turns with another thread, until `is_stopping` is set. */
static void *take_turns(void *parity) {
    while (!atomic_load_explicit(&is_stopping, memory_order_relaxed))
        if (turns.count % 2 == (uintptr_t)parity)
            turns.count++;
    return NULL;
}

static double measure_hop_ns(void) {
    is_stopping = false;
    const pthread_t threads[] = {start_thread(0, take_turns, (void *)0),
                                 start_thread(1, take_turns, (void *)1)};
    poll(NULL, 0, 1);
    const double began_ns = clock_ns(CLOCK_MONOTONIC), before = (double)turns.count;
    poll(NULL, 0, 5);
    const double hop_ns = (clock_ns(CLOCK_MONOTONIC) - began_ns) / ((double)turns.count - before);
    is_stopping = true;
    pthread_join(threads[0], NULL);
    pthread_join(threads[1], NULL);
    return hop_ns;
}

static void visit(blitzdb *db, const struct workload *workload, const char *dir, unsigned threads, long round,
                  struct figures *figures) {
    static uint64_t seed;
    struct writer writers[2];
    const double began_ns = clock_ns(CLOCK_MONOTONIC), cpu_ns = clock_ns(CLOCK_PROCESS_CPUTIME_ID);
    const double sleeps = sleeps_so_far();
    double written = 0;
    is_stopping = false;
    for (unsigned i = 0; i < threads; i++) {
        writers[i] = (struct writer){.db = db, .workload = workload, .dir = dir, .seed = ++seed};
        writers[i].thread = start_thread(i, write_until_stopped, &writers[i]);
    }
    poll(NULL, 0, (int)visit_ms);
    is_stopping = true;
    for (unsigned i = 0; i < threads; i++) {
        pthread_join(writers[i].thread, NULL);
        written += (double)writers[i].written;
    }
    figures->rate[round] = written * 1e3 / (clock_ns(CLOCK_MONOTONIC) - began_ns);
    if (workload->is_logged)
        check(blitzdb_sync(db));
    figures->cpu_ns[round] = (clock_ns(CLOCK_PROCESS_CPUTIME_ID) - cpu_ns) / written;
    figures->sleeps[round] = (sleeps_so_far() - sleeps) * 1e6 / written;
}

static int compare(const void *left, const void *right) {
    const double difference = *(const double *)left - *(const double *)right;
    return (difference > 0) - (difference < 0);
}

static double median(double values[]) {
    qsort(values, (size_t)round_count, sizeof *values, compare);
    return values[round_count / 2];
}

static int remove_file(const char *path, const struct stat *info, int kind, struct FTW *walk) {
    (void)info, (void)kind, (void)walk;
    return remove(path);
}

static void create_index(blitzdb *db, const char *name, uint32_t offset) {
    const blitzdb_field field = {name, BLITZDB_FIELD_NUMBER, BLITZDB_NUMBER_UNSIGNED, .offset = offset,
                                 .size = 8};
    const blitzdb_index index = {sizeof index, name, BLITZDB_TYPE_STRING, .fields = &field, .field_count = 1};
    check(blitzdb_index_create(db, &index, NULL));
}

static void fill(blitzdb *db, const struct workload *workload) {
    if (workload->is_indexed) {
        create_index(db, "first", 0);
        create_index(db, "second", 8);
    }
    for (uint64_t key[KEY_SIZE / 8] = {0}; key[0] < key_count; key[0]++) {
        const uint64_t random = key[0] * UINT64_C(0x9E3779B97F4A7C15);
        const uint64_t value[VALUE_SIZE / 8 + 1] = {random >> 24, random * random >> 24};
        check(blitzdb_set_with(db, key, sizeof key, value, VALUE_SIZE, workload->expires ? &expiry : NULL));
    }
}

static void measure(const struct workload *workload) {
    char dir[] = "bench-scaling-XXXXXX";
    blitzdb_options options = BLITZDB_OPTIONS_INIT;
    blitzdb *db;
    struct figures one, two;
    double ratios[ROUNDS_MAX], hops_ns[ROUNDS_MAX];
    if (mkdtemp(dir) == NULL)
        err(1, "cannot make a directory");
    if (workload->is_logged) {
        options.durability = BLITZDB_DURABILITY_INTERVAL;
        options.background = BLITZDB_BACKGROUND_THREAD;
    }
    check(blitzdb_open(workload->is_logged ? dir : NULL, &options, &db));
    fill(db, workload);
    for (long round = 0; round < round_count; round++) {
        visit(db, workload, dir, 1, round, &one);
        visit(db, workload, dir, 2, round, &two);
        ratios[round] = two.rate[round] / one.rate[round];
        hops_ns[round] = measure_hop_ns();
    }
    printf("%-13s%9.2f%9.2f%12.2f%11.0f%11.0f%14.0f%8.0f\n", workload->name, median(one.rate),
           median(two.rate), median(ratios), median(one.cpu_ns), median(two.cpu_ns), median(two.sleeps),
           median(hops_ns));
    check(blitzdb_close(db));
    nftw(dir, remove_file, 8, FTW_DEPTH | FTW_PHYS);
}

int main(int argc, char **argv) {
    if (argc > 1)
        key_count = strtoull(argv[1], NULL, 10);
    if (argc > 2)
        round_count = strtol(argv[2], NULL, 10);
    if (argc > 3)
        visit_ms = strtol(argv[3], NULL, 10);
    if (key_count < 1 || key_count > UINT32_MAX || round_count < 1 || round_count > ROUNDS_MAX ||
        visit_ms < 1)
        errx(2, "usage: bench_scaling [KEYS [ROUNDS [MS [WORKLOAD]]]]");
    puts("workload      M/s of 1 M/s of 2  two to one  CPU ns, 1  CPU ns, 2  sleeps per M  hop ns");
    for (size_t i = 0; i < sizeof workloads / sizeof *workloads; i++)
        if (argc <= 4 || strcmp(argv[4], workloads[i].name) == 0)
            measure(&workloads[i]);
    return 0;
}
