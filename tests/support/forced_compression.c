/**
 * @file
 * @brief Forces compression on in a test that knows nothing about it, through the linker's --wrap.
 *
 * Every database gets a codec that shrinks any value, because it keeps the bytes elsewhere. Values are
 * converted after each operation of the model or, with HAS_THREADS, by a thread that never rests. Now and
 * then the codec is replaced or removed. The test fails if no compressed value was ever read.
 */
#include <pthread.h>
#include <sched.h>
#include <stdlib.h>
#include <sys/mman.h>

#include "expect.h"
#include "operation.h"
#include "store/compression.h"
#include "write/core.h"

enum { STORAGE_BYTES = 256 << 20, DATABASES_MAX = 8, ROUNDS_PER_CODEC = 40 };

struct storage {
    _Atomic size_t size;
    uint8_t bytes[];
};

const char forced_compression = 1; /* see reading.h */
static _Atomic uint64_t decompressed;

static void *train(void *user, const void *samples, const size_t sizes[], size_t count, size_t *memory_out) {
    void *storage =
        mmap(NULL, STORAGE_BYTES, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    (void)user, (void)samples, (void)sizes, (void)count;
    *memory_out = 100;
    return storage != MAP_FAILED ? storage : NULL;
}

/* The counters are relaxed, so that they hide no race from ThreadSanitizer. */
static size_t recompress(void *dictionary, const void *value, size_t size, void *compressed_out,
                         size_t room) {
    struct storage *storage = dictionary;
    const size_t offset = atomic_fetch_add_explicit(&storage->size, size, memory_order_relaxed);
    if (sizeof *storage + offset + size > STORAGE_BYTES || room < sizeof offset)
        return 0;
    memcpy(storage->bytes + offset, value, size);
    memcpy(compressed_out, &offset, sizeof offset);
    return sizeof offset;
}

/** Adds a byte, which recompress() can save. */
static size_t compress(void *dictionary, const void *value, size_t size, void *compressed_out, size_t room) {
    const size_t result = recompress(dictionary, value, size, compressed_out, room - 1);
    ((uint8_t *)compressed_out)[result] = 0;
    return result > 0 ? result + 1 : 0;
}

static size_t decompress(void *dictionary, const void *compressed, size_t compressed_size, void *value_out,
                         size_t size) {
    size_t offset;
    expect(compressed_size == sizeof offset || compressed_size == sizeof offset + 1,
           "the codec gets back what it has made");
    memcpy(&offset, compressed, sizeof offset);
    memcpy(value_out, ((const struct storage *)dictionary)->bytes + offset, size);
    atomic_fetch_add_explicit(&decompressed, 1, memory_order_relaxed);
    return size;
}

static void destroy(void *dictionary) {
    expect(munmap(dictionary, STORAGE_BYTES) == 0, "a dictionary is freed");
}

static char other_user;
static const blitzdb_codec codecs[] = {
    {sizeof *codecs, NULL, train, compress, decompress, destroy, NULL},
    {sizeof *codecs, &other_user, train, compress, decompress, destroy, recompress}};

static void convert(struct bzd_store *store, uint64_t round) {
    const uint64_t phase = round / ROUNDS_PER_CODEC;
    const bool is_off = phase % 4 == 3 && round % ROUNDS_PER_CODEC < 4;
    bzd_dictionaries_set_codec(&store->dictionaries, is_off ? NULL : &codecs[phase / 2 % 2]);
    if (round % 4 != 0)
        (void)bzd_compression_cool(store);
    while (bzd_compression_round(store, UINT64_MAX) && !HAS_THREADS)
        continue;
}

/** The thread that converts the values of one database. */
static struct converter {
    struct bzd_core *_Atomic core; /**< NULL in a free slot */
    _Atomic bool should_stop;
    pthread_t thread;
} converters[DATABASES_MAX];

static void *run_converter(void *argument) {
    struct converter *converter = argument;
    for (uint64_t round = 0; !atomic_load_explicit(&converter->should_stop, memory_order_relaxed); round++) {
        convert(&converter->core->store, round);
        sched_yield();
    }
    return NULL;
}

static void start_converter(struct bzd_core *core) {
    struct converter *converter = converters;
    for (struct bzd_core *none = NULL; !atomic_compare_exchange_strong(&converter->core, &none, core);
         none = NULL)
        expect(++converter < converters + DATABASES_MAX, "few databases are open");
    converter->should_stop = false;
    expect(pthread_create(&converter->thread, NULL, run_converter, converter) == 0, "start a thread");
}

static __attribute__((destructor)) void expect_use(void) {
    (void)printf("%llu values were decompressed\n", (unsigned long long)decompressed);
    (void)fflush(stdout);
    if (decompressed == 0)
        _Exit(1);
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker prescribes these names.
 */
blitzdb_status __real_blitzdb_open(const char *path, const blitzdb_options *options, blitzdb **db_out);
blitzdb_status __wrap_blitzdb_open(const char *path, const blitzdb_options *options, blitzdb **db_out);
blitzdb_status __real_blitzdb_close(blitzdb *db);
blitzdb_status __wrap_blitzdb_close(blitzdb *db);
blitzdb_status __real_operation_run(blitzdb *db, const struct operation *operation);
blitzdb_status __wrap_operation_run(blitzdb *db, const struct operation *operation);

blitzdb_status __wrap_blitzdb_open(const char *path, const blitzdb_options *options, blitzdb **db_out) {
    blitzdb_options forced = options != NULL ? *options : (blitzdb_options)BLITZDB_OPTIONS_INIT;
    forced.codec = codecs;
    const blitzdb_status status = __real_blitzdb_open(path, &forced, db_out);
    if (HAS_THREADS && status == BLITZDB_OK)
        start_converter((*db_out)->core);
    return status;
}

blitzdb_status __wrap_blitzdb_close(blitzdb *db) {
    for (struct converter *converter = converters; db != NULL && converter < converters + DATABASES_MAX;
         converter++) {
        if (converter->core != db->core)
            continue;
        converter->should_stop = true;
        expect(pthread_join(converter->thread, NULL) == 0, "join a thread");
        converter->core = NULL;
    }
    return __real_blitzdb_close(db);
}

blitzdb_status __wrap_operation_run(blitzdb *db, const struct operation *operation) {
    static uint64_t round;
    const blitzdb_status status = __real_operation_run(db, operation);
    if (!HAS_THREADS && db->section == NULL && db->scope == NULL)
        convert(&db->core->store, round++);
    return status;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
