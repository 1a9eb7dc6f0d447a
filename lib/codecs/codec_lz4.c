#include "codecs/codec_lz4.h"

#include "base/alloc.h"
#include "base/bytes.h"
#include "codecs/codec_zstd.h"
#include "codecs/context_pool.h"
#include "os/symbols.h"

enum {
    LZ4_DICTIONARY_BYTES = 64 * 1024, /* LZ4 cannot refer further back than this. */
    LZ4_HIGH_LEVEL = 4,               /* Higher levels save only about 1 % more. */
    WINDOW_ROOM = 8192, /* The bytes that follow the dictionary in a window; see decompress_lz4(). */
};

#define LZ4_NAMES                                                                                            \
    "LZ4_sizeofState\0LZ4_initStream\0LZ4_loadDict\0LZ4_sizeofStateHC\0LZ4_initStreamHC\0LZ4_loadDictHC\0"   \
    "LZ4_resetStreamHC_fast\0LZ4_compress_fast_continue\0LZ4_compress_HC_continue\0"                         \
    "LZ4_decompress_safe_usingDict\0"

/** The kinds of contexts: a stream of the fast or of the high compression mode, and a window for decoding. */
enum lz4_context { LZ4_FAST, LZ4_HIGH, LZ4_WINDOW, LZ4_CONTEXTS };

struct lz4_functions {
    struct {
        int (*size)(void);
        void *(*init)(void *stream, size_t size);
        int (*load_dictionary)(void *stream, const char *dictionary, int size);
    } streams[LZ4_HIGH + 1];
    void (*set_high_level)(void *stream, int level);
    int (*compress_fast)(void *stream, const char *from, char *to, int size, int room, int acceleration);
    int (*compress_high)(void *stream, const char *from, char *to, int size, int room);
    int (*decompress)(const char *from, char *to, int size, int room, const char *dictionary,
                      int dictionary_size);
};

struct lz4_dictionary {
    struct lz4_functions lz4;
    void *loaded[LZ4_HIGH + 1]; /**< streams with the dictionary loaded; each compression uses a copy */
    struct bzd_context_pool pools[LZ4_CONTEXTS];
    size_t size;
    char bytes[LZ4_DICTIONARY_BYTES];
};

static bool load_lz4(struct lz4_functions *lz4_out) {
    return bzd_symbols_load(BZD_LZ4_LIBRARY, LZ4_NAMES, lz4_out);
}

static void free_memory(void *memory) {
    bzd_free(blitzdb_env_default(), memory);
}

static void destroy_lz4(void *handle) {
    struct lz4_dictionary *dictionary = handle;
    for (unsigned kind = 0; kind < LZ4_CONTEXTS; kind++)
        for (void *context; (context = bzd_context_pool_take(&dictionary->pools[kind])) != NULL;)
            free_memory(context);
    free_memory(dictionary->loaded[LZ4_FAST]);
    free_memory(dictionary->loaded[LZ4_HIGH]);
    free_memory(dictionary);
}

/**
 * Creates the stream of a mode, loads the dictionary into it, and adds the stream's size to `*memory`.
 * Returns false if there is no memory.
 */
static bool load_stream(struct lz4_dictionary *dictionary, enum lz4_context mode, size_t *memory) {
    const struct lz4_functions *lz4 = &dictionary->lz4;
    const size_t size = (size_t)lz4->streams[mode].size();
    void *stream = dictionary->loaded[mode] = bzd_alloc(blitzdb_env_default(), size);
    if (stream == NULL || lz4->streams[mode].init(stream, size) == NULL)
        return false;
    if (mode == LZ4_HIGH)
        lz4->set_high_level(stream, LZ4_HIGH_LEVEL);
    (void)lz4->streams[mode].load_dictionary(stream, dictionary->bytes, (int)dictionary->size);
    *memory += size;
    return true;
}

static void *train_lz4(void *user, const void *samples, const size_t sizes[], size_t count,
                       size_t *memory_out) {
    struct lz4_dictionary *dictionary = bzd_alloc_zeroed(blitzdb_env_default(), sizeof *dictionary);
    (void)user;
    if (dictionary == NULL)
        return NULL;
    dictionary->size =
        bzd_codec_zstd_train(samples, sizes, count, dictionary->bytes, sizeof dictionary->bytes);
    *memory_out = sizeof *dictionary;
    if (load_lz4(&dictionary->lz4) && load_stream(dictionary, LZ4_FAST, memory_out) &&
        load_stream(dictionary, LZ4_HIGH, memory_out))
        return dictionary;
    destroy_lz4(dictionary);
    return NULL;
}

static size_t compress_in_mode(struct lz4_dictionary *dictionary, struct bzd_slice value,
                               void *compressed_out, size_t room, enum lz4_context mode) {
    const struct lz4_functions *lz4 = &dictionary->lz4;
    const size_t stream_size = (size_t)lz4->streams[mode].size();
    void *stream = bzd_context_pool_take(&dictionary->pools[mode]);
    if (stream == NULL && (stream = bzd_alloc(blitzdb_env_default(), stream_size)) == NULL)
        return 0;
    /* Copying a stream that has loaded the dictionary is far cheaper than loading it again. */
    memcpy(stream, dictionary->loaded[mode], stream_size);
    const int size =
        mode == LZ4_HIGH
            ? lz4->compress_high(stream, value.data, compressed_out, (int)value.size, (int)room)
            : lz4->compress_fast(stream, value.data, compressed_out, (int)value.size, (int)room, 1);
    free_memory(bzd_context_pool_return(&dictionary->pools[mode], stream));
    return size > 0 ? (size_t)size : 0;
}

static size_t compress_lz4(void *handle, const void *value, size_t size, void *compressed_out, size_t room) {
    return compress_in_mode(handle, bzd_slice_of(value, size), compressed_out, room, LZ4_FAST);
}

static size_t recompress_lz4(void *handle, const void *value, size_t size, void *compressed_out,
                             size_t room) {
    return compress_in_mode(handle, bzd_slice_of(value, size), compressed_out, room, LZ4_HIGH);
}

/**
 * Returns a buffer with a copy of the dictionary and ::WINDOW_ROOM bytes after it, or NULL without memory.
 */
static char *take_window(struct lz4_dictionary *dictionary) {
    char *window = bzd_context_pool_take(&dictionary->pools[LZ4_WINDOW]);
    if (window == NULL && (window = bzd_alloc(blitzdb_env_default(), dictionary->size + WINDOW_ROOM)) != NULL)
        memcpy(window, dictionary->bytes, dictionary->size);
    return window;
}

/**
 * Decompresses a value. A small value is decoded directly after a copy of the dictionary and then copied out,
 * because LZ4 decodes much faster if the output follows the dictionary in memory.
 */
static size_t decompress_lz4(void *handle, const void *compressed, size_t compressed_size, void *value_out,
                             size_t size) {
    struct lz4_dictionary *dictionary = handle;
    char *window = size <= WINDOW_ROOM ? take_window(dictionary) : NULL;
    char *to = window != NULL ? window + dictionary->size : value_out;
    const int result = dictionary->lz4.decompress(
        compressed, to, (int)compressed_size, window != NULL ? WINDOW_ROOM : (int)size,
        window != NULL ? window : dictionary->bytes, (int)dictionary->size);
    if (window != NULL) {
        memmove(value_out, to, size); /* gcc compiles memcpy() to a slow string instruction. */
        free_memory(bzd_context_pool_return(&dictionary->pools[LZ4_WINDOW], window));
    }
    return result == (int)size ? size : 0;
}

const blitzdb_codec *bzd_codec_lz4_load(void) {
    static const blitzdb_codec codec = {.struct_size = sizeof codec,
                                        .train = train_lz4,
                                        .compress = compress_lz4,
                                        .decompress = decompress_lz4,
                                        .destroy = destroy_lz4,
                                        .recompress = recompress_lz4};
    struct lz4_functions lz4;
    return load_lz4(&lz4) ? &codec : NULL;
}
