/** The ready-made codecs, which call the stable interfaces of liblz4 and libzstd. */
#include <blitzdb/compression.h>

#include <stdatomic.h>

#include "base/alloc.h"
#include "base/error.h"
#include "os/symbols.h"

enum {
    DICTIONARY_BYTES = 64 * 1024, /* LZ4 cannot refer to more. */
    SAMPLES_PER_DICTIONARY = 4,   /* A smaller sample gives a dictionary of this part of its size. */
    IDLE_CONTEXTS = 16,
    ZSTD_LEVEL = 3,
    ZSTD_WRITES_CONTENT_SIZE = 200,  /* ZSTD_c_contentSizeFlag */
    ZSTD_WRITES_DICTIONARY_ID = 202, /* ZSTD_c_dictIDFlag */
};

#define LZ4_LIBRARY "liblz4.so.1"
#define LZ4_NAMES                                                                                            \
    "LZ4_createStream\0LZ4_freeStream\0LZ4_sizeofState\0LZ4_loadDict\0LZ4_compress_fast_continue\0"          \
    "LZ4_decompress_safe_usingDict\0"

struct lz4_functions {
    void *(*create_stream)(void);
    int (*free_stream)(void *stream);
    int (*stream_size)(void);
    int (*load_dictionary)(void *stream, const char *dictionary, int size);
    int (*compress)(void *stream, const char *from, char *to, int size, int room, int acceleration);
    int (*decompress)(const char *from, char *to, int size, int room, const char *dictionary,
                      int dictionary_size);
};

#define ZSTD_LIBRARY "libzstd.so.1"
#define ZSTD_NAMES                                                                                           \
    "ZDICT_trainFromBuffer\0ZSTD_createCDict\0ZSTD_freeCDict\0ZSTD_sizeof_CDict\0ZSTD_createDDict\0"         \
    "ZSTD_freeDDict\0ZSTD_createCCtx\0ZSTD_freeCCtx\0ZSTD_createDCtx\0ZSTD_freeDCtx\0"                       \
    "ZSTD_CCtx_setParameter\0ZSTD_CCtx_refCDict\0ZSTD_compress2\0ZSTD_decompress_usingDDict\0"

/** Each size that these functions return is an error code if it is above the room that they were given. */
struct zstd_functions {
    size_t (*train)(void *dictionary, size_t room, const void *samples, const size_t *sizes, unsigned count);
    void *(*create_encoder_dictionary)(const void *bytes, size_t size, int level);
    size_t (*free_encoder_dictionary)(void *dictionary);
    size_t (*encoder_dictionary_size)(const void *dictionary);
    void *(*create_decoder_dictionary)(const void *bytes, size_t size);
    size_t (*free_decoder_dictionary)(void *dictionary);
    void *(*create_encoder)(void);
    size_t (*free_encoder)(void *context);
    void *(*create_decoder)(void);
    size_t (*free_decoder)(void *context);
    size_t (*set_parameter)(void *context, int parameter, int value);
    size_t (*use_dictionary)(void *context, const void *dictionary);
    size_t (*compress)(void *context, void *to, size_t room, const void *from, size_t size);
    size_t (*decompress)(void *context, void *to, size_t room, const void *from, size_t size,
                         const void *dictionary);
};

/** Contexts that no thread uses at the moment. An empty slot is NULL. */
struct context_pool {
    void *_Atomic idle[IDLE_CONTEXTS];
};

struct codec_dictionary {
    struct lz4_functions lz4;
    struct zstd_functions zstd;
    /** For LZ4 a stream that has loaded the dictionary, and for zstd a ZSTD_CDict. */
    void *encoder_dictionary;
    void *decoder_dictionary; /**< a ZSTD_DDict */
    struct context_pool encoders, decoders;
    size_t size;
    char bytes[];
};

/** Takes a context out of a pool, or returns NULL if it is empty. */
static void *take_context(struct context_pool *pool) {
    void *context = NULL;
    for (unsigned i = 0; i < IDLE_CONTEXTS && context == NULL; i++)
        if (atomic_load_explicit(&pool->idle[i], memory_order_relaxed) != NULL)
            context = atomic_exchange(&pool->idle[i], NULL);
    return context;
}

/** Returns a context to a pool. The result is NULL, or a context that has no room there and must be freed. */
static void *return_context(struct context_pool *pool, void *context) {
    for (unsigned i = 0; i < IDLE_CONTEXTS && context != NULL; i++)
        context = atomic_exchange(&pool->idle[i], context);
    return context;
}

/** Makes the bytes of a dictionary. If they cannot be trained, they are the first samples themselves. */
static struct codec_dictionary *create_dictionary(const void *samples, const size_t sizes[], size_t count) {
    size_t total = 0;
    for (size_t i = 0; i < count; i++)
        total += sizes[i];
    const size_t part = total / SAMPLES_PER_DICTIONARY,
                 room = part < DICTIONARY_BYTES ? part : DICTIONARY_BYTES;
    struct codec_dictionary *dictionary = bzd_alloc_zeroed(blitzdb_env_default(), sizeof *dictionary + room);
    if (dictionary == NULL)
        return NULL;
    dictionary->size = bzd_symbols_load(ZSTD_LIBRARY, ZSTD_NAMES, &dictionary->zstd) && room > 0
                           ? dictionary->zstd.train(dictionary->bytes, room, samples, sizes, (unsigned)count)
                           : SIZE_MAX;
    if (dictionary->size > room) {
        /* The first byte is zero, so that zstd cannot mistake the samples for a trained dictionary. */
        dictionary->size = room;
        if (room > 0) {
            dictionary->bytes[0] = 0;
            memcpy(dictionary->bytes + 1, samples, room - 1);
        }
    }
    return dictionary;
}

/* -- LZ4 --------------------------------------------------------------------------------------------- */

static void destroy_lz4(void *handle) {
    struct codec_dictionary *dictionary = handle;
    for (void *stream = dictionary->encoder_dictionary; stream != NULL;
         stream = take_context(&dictionary->encoders))
        (void)dictionary->lz4.free_stream(stream);
    bzd_free(blitzdb_env_default(), dictionary);
}

static void *train_lz4(void *user, const void *samples, const size_t sizes[], size_t count,
                       size_t *memory_out) {
    struct codec_dictionary *dictionary = create_dictionary(samples, sizes, count);
    (void)user;
    if (dictionary == NULL)
        return NULL;
    const struct lz4_functions *lz4 = &dictionary->lz4;
    if (!bzd_symbols_load(LZ4_LIBRARY, LZ4_NAMES, &dictionary->lz4) ||
        (dictionary->encoder_dictionary = lz4->create_stream()) == NULL) {
        destroy_lz4(dictionary);
        return NULL;
    }
    (void)lz4->load_dictionary(dictionary->encoder_dictionary, dictionary->bytes, (int)dictionary->size);
    *memory_out = sizeof *dictionary + dictionary->size + (size_t)lz4->stream_size();
    return dictionary;
}

static size_t compress_lz4(void *handle, const void *value, size_t size, void *compressed_out, size_t room) {
    struct codec_dictionary *dictionary = handle;
    const struct lz4_functions *lz4 = &dictionary->lz4;
    void *stream = take_context(&dictionary->encoders);
    if (stream == NULL && (stream = lz4->create_stream()) == NULL)
        return 0;
    /* Copying a stream that has loaded the dictionary is far cheaper than loading it again. */
    memcpy(stream, dictionary->encoder_dictionary, (size_t)lz4->stream_size());
    const int result = lz4->compress(stream, value, compressed_out, (int)size, (int)room, 1);
    (void)lz4->free_stream(return_context(&dictionary->encoders, stream));
    return result > 0 ? (size_t)result : 0;
}

static size_t decompress_lz4(void *handle, const void *compressed, size_t compressed_size, void *value_out,
                             size_t size) {
    const struct codec_dictionary *dictionary = handle;
    const int result = dictionary->lz4.decompress(compressed, value_out, (int)compressed_size, (int)size,
                                                  dictionary->bytes, (int)dictionary->size);
    return result > 0 ? (size_t)result : 0;
}

/* -- zstd -------------------------------------------------------------------------------------------- */

static void destroy_zstd(void *handle) {
    struct codec_dictionary *dictionary = handle;
    const struct zstd_functions *zstd = &dictionary->zstd;
    for (void *context; (context = take_context(&dictionary->encoders)) != NULL;)
        (void)zstd->free_encoder(context);
    for (void *context; (context = take_context(&dictionary->decoders)) != NULL;)
        (void)zstd->free_decoder(context);
    if (zstd->decompress != NULL) {
        (void)zstd->free_encoder_dictionary(dictionary->encoder_dictionary);
        (void)zstd->free_decoder_dictionary(dictionary->decoder_dictionary);
    }
    bzd_free(blitzdb_env_default(), dictionary);
}

static void *train_zstd(void *user, const void *samples, const size_t sizes[], size_t count,
                        size_t *memory_out) {
    struct codec_dictionary *dictionary = create_dictionary(samples, sizes, count);
    (void)user;
    if (dictionary == NULL)
        return NULL;
    const struct zstd_functions *zstd = &dictionary->zstd;
    if (zstd->decompress != NULL) { /* It is loaded last. */
        dictionary->encoder_dictionary =
            zstd->create_encoder_dictionary(dictionary->bytes, dictionary->size, ZSTD_LEVEL);
        dictionary->decoder_dictionary = zstd->create_decoder_dictionary(dictionary->bytes, dictionary->size);
    }
    if (dictionary->encoder_dictionary == NULL || dictionary->decoder_dictionary == NULL) {
        destroy_zstd(dictionary);
        return NULL;
    }
    *memory_out = sizeof *dictionary + 2 * dictionary->size +
                  zstd->encoder_dictionary_size(dictionary->encoder_dictionary);
    return dictionary;
}

static size_t compress_zstd(void *handle, const void *value, size_t size, void *compressed_out, size_t room) {
    struct codec_dictionary *dictionary = handle;
    const struct zstd_functions *zstd = &dictionary->zstd;
    void *context = take_context(&dictionary->encoders);
    if (context == NULL) {
        if ((context = zstd->create_encoder()) == NULL)
            return 0;
        /* The entry knows its size and its dictionary, so the frame need not repeat them. */
        (void)zstd->set_parameter(context, ZSTD_WRITES_CONTENT_SIZE, 0);
        (void)zstd->set_parameter(context, ZSTD_WRITES_DICTIONARY_ID, 0);
        (void)zstd->use_dictionary(context, dictionary->encoder_dictionary);
    }
    const size_t result = zstd->compress(context, compressed_out, room, value, size);
    (void)zstd->free_encoder(return_context(&dictionary->encoders, context));
    return result <= room ? result : 0;
}

static size_t decompress_zstd(void *handle, const void *compressed, size_t compressed_size, void *value_out,
                              size_t size) {
    struct codec_dictionary *dictionary = handle;
    const struct zstd_functions *zstd = &dictionary->zstd;
    void *context = take_context(&dictionary->decoders);
    if (context == NULL && (context = zstd->create_decoder()) == NULL)
        return 0;
    const size_t result = zstd->decompress(context, value_out, size, compressed, compressed_size,
                                           dictionary->decoder_dictionary);
    (void)zstd->free_decoder(return_context(&dictionary->decoders, context));
    return result <= size ? result : 0;
}

blitzdb_status blitzdb_codec_find(const char *name, const blitzdb_codec **codec_out, blitzdb_error *error) {
    static const blitzdb_codec lz4 = {sizeof lz4, NULL, train_lz4, compress_lz4, decompress_lz4, destroy_lz4};
    static const blitzdb_codec zstd = {sizeof zstd,     NULL,        train_zstd, compress_zstd,
                                       decompress_zstd, destroy_zstd};
    struct zstd_functions functions; /* It is large enough for those of LZ4 too. */
    bzd_error_clear(error);
    if (name == NULL || codec_out == NULL)
        return bzd_error_complete(error, BLITZDB_INVALID);
    const bool is_lz4 = strcmp(name, "lz4") == 0, is_none = strcmp(name, "no") == 0;
    if (!is_lz4 && !is_none && strcmp(name, "zstd") != 0)
        return bzd_error_set(error, BLITZDB_INVALID, 0, "there is no codec '%.32s'; use no, lz4 or zstd",
                             name);
    if (!is_none &&
        !bzd_symbols_load(is_lz4 ? LZ4_LIBRARY : ZSTD_LIBRARY, is_lz4 ? LZ4_NAMES : ZSTD_NAMES, &functions))
        return bzd_error_set(error, BLITZDB_UNSUPPORTED, 0, "%s cannot be loaded; install the package %s",
                             is_lz4 ? LZ4_LIBRARY : ZSTD_LIBRARY, is_lz4 ? "liblz4-1" : "libzstd1");
    *codec_out = is_none ? NULL : is_lz4 ? &lz4 : &zstd;
    return BLITZDB_OK;
}
