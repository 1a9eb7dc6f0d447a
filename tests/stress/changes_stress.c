/**
 * @file
 * @brief Runs a writer that also takes snapshots, a change feed that waits forever unless it is woken, and a
 * reader that sweeps the replica and must never see half a section. At the end both databases must be equal.
 */
#include <pthread.h>
#include <stdatomic.h>

#include "mem_env.h"
#include "operation.h"

#define REQUIRE(condition) require(condition, #condition)
#define OK(call) require((call) == BLITZDB_OK, #call)

static blitzdb *db, *copy;
static atomic_bool is_over;

static void require(bool holds, const char *what) {
    if (holds)
        return;
    (void)fprintf(stderr, "failed: %s\n", what);
    abort();
}

static void *write_on(void *unused) {
    const blitzdb_section_options whole = {.struct_size = sizeof whole, .whole = 1};
    struct rng rng = {1};
    for (int round = 0; round < 1000; round++) {
        blitzdb_section *section;
        struct operation operation = round % 8 ? operation_random(&rng, MEM_ENV_START_MS)
                                               : operation_large(STEP_STORE, BLITZDB_TYPE_SET);
        (void)operation_run(db, &operation);
        blitzdb *handle;
        OK(blitzdb_section_begin(db, &whole, &section));
        OK(blitzdb_section_handle(section, 0, &handle));
        for (int i = 0; i < 70; i++)
            OK(blitzdb_set(handle, "half done", 9, "1", 1));
        OK(blitzdb_del(handle, "half done", 9));
        OK(blitzdb_section_end(section, BLITZDB_DURABILITY_ALWAYS));
    }
    OK(blitzdb_set(db, "the end", 7, "1", 1));
    OK(blitzdb_sync(db));
    return unused;
}

static void *read_on(void *unused) {
    while (!is_over) {
        struct model seen = {0};
        for (int i = 0; i < 1000; i++)
            REQUIRE(blitzdb_exists(copy, "half done", 9) == BLITZDB_NOT_FOUND);
        (void)model_read_database(&seen, copy);
        model_deinit(&seen);
        OK(blitzdb_pump(copy, NULL));
    }
    return unused;
}

static int deliver(void *to, const void *bytes, size_t size) {
    return blitzdb_changes_apply(to, bytes, size);
}

/** Returns false if the replica needs a new full copy. */
static bool follow_to_the_end(void) {
    pthread_t reader;
    uint64_t position;
    blitzdb_status status = blitzdb_changes_snapshot(db, deliver, copy, &position);
    is_over = false;
    REQUIRE(pthread_create(&reader, NULL, read_on, NULL) == 0);
    while (status == BLITZDB_OK && blitzdb_exists(copy, "the end", 7) != BLITZDB_OK)
        status = blitzdb_changes_read(db, &position, UINT32_MAX, deliver, copy);
    if (status == BLITZDB_OK)
        OK(blitzdb_replica_promote(copy));
    is_over = true;
    REQUIRE(pthread_join(reader, NULL) == 0);
    REQUIRE(status == BLITZDB_OK || status == BLITZDB_NOT_FOUND || status == BLITZDB_BUSY);
    return status == BLITZDB_OK;
}

int main(void) {
    struct mem_env *disk = mem_env_create(1);
    blitzdb_options options = {.struct_size = sizeof options,
                               .shard_count = 4,
                               .log_segment_bytes = 65536,
                               .env = mem_env_table(disk)};
    struct model model = {0};
    pthread_t writer;
    OK(blitzdb_open("db", &options, &db));
    REQUIRE(pthread_create(&writer, NULL, write_on, NULL) == 0);
    options.flags = BLITZDB_OPEN_REPLICA;
    do {
        OK(blitzdb_close(copy));
        OK(blitzdb_open(NULL, &options, &copy));
    } while (!follow_to_the_end());
    REQUIRE(pthread_join(writer, NULL) == 0);
    OK(model_read_database(&model, db));
    REQUIRE(model_matches(&model, copy, MEM_ENV_START_MS));
    model_deinit(&model);
    OK(blitzdb_close(copy));
    OK(blitzdb_close(db));
    mem_env_destroy(disk);
    return 0;
}
