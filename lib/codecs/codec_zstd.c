#include "codecs/codec_zstd.h"

#include "base/alloc.h"
#include "codecs/context_pool.h"
#include "os/symbols.h"

enum {
    SAMPLES_PER_DICTIONARY = 4, /* A small sample gives a dictionary of this part of its size. */
    ZSTD_LEVEL = 3,
    ZSTD_WRITES_CONTENT_SIZE = 200,  /* ZSTD_c_contentSizeFlag */
    ZSTD_WRITES_DICTIONARY_ID = 202, /* ZSTD_c_dictIDFlag */
};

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

struct zstd_dictionary {
    struct zstd_functions zstd;
    void *encoder_dictionary; /**< a ZSTD_CDict */
    void *decoder_dictionary; /**< a ZSTD_DDict */
    struct bzd_context_pool encoders, decoders;
};

static bool load_zstd(struct zstd_functions *zstd_out) {
    return bzd_symbols_load(BZD_ZSTD_LIBRARY, ZSTD_NAMES, zstd_out);
}

size_t bzd_codec_zstd_train(const void *samples, const size_t sizes[], size_t count,
                            char bytes_out[BZD_DICTIONARY_BYTES]) {
    struct zstd_functions zstd;
    size_t total = 0;
    for (size_t i = 0; i < count; i++)
        total += sizes[i];
    const size_t part = total / SAMPLES_PER_DICTIONARY;
    const size_t room = part < BZD_DICTIONARY_BYTES ? part : BZD_DICTIONARY_BYTES;
    if (room == 0)
        return 0;
    const size_t size =
        load_zstd(&zstd) ? zstd.train(bytes_out, room, samples, sizes, (unsigned)count) : SIZE_MAX;
    if (size <= room)
        return size;
    bytes_out[0] = 0; /* With this byte, zstd cannot mistake the samples for a trained dictionary. */
    memcpy(bytes_out + 1, samples, room - 1);
    return room;
}

static void destroy_zstd(void *handle) {
    struct zstd_dictionary *dictionary = handle;
    const struct zstd_functions *zstd = &dictionary->zstd;
    for (void *context; (context = bzd_context_pool_take(&dictionary->encoders)) != NULL;)
        (void)zstd->free_encoder(context);
    for (void *context; (context = bzd_context_pool_take(&dictionary->decoders)) != NULL;)
        (void)zstd->free_decoder(context);
    if (zstd->decompress != NULL) { /* This function is loaded last. */
        (void)zstd->free_encoder_dictionary(dictionary->encoder_dictionary);
        (void)zstd->free_decoder_dictionary(dictionary->decoder_dictionary);
    }
    bzd_free(blitzdb_env_default(), dictionary);
}

static void *train_zstd(void *user, const void *samples, const size_t sizes[], size_t count,
                        size_t *memory_out) {
    struct zstd_dictionary *dictionary = bzd_alloc_zeroed(blitzdb_env_default(), sizeof *dictionary);
    (void)user;
    if (dictionary == NULL)
        return NULL;
    const struct zstd_functions *zstd = &dictionary->zstd;
    char *bytes = bzd_alloc(blitzdb_env_default(), BZD_DICTIONARY_BYTES);
    size_t size = 0;
    if (bytes != NULL && load_zstd(&dictionary->zstd)) {
        size = bzd_codec_zstd_train(samples, sizes, count, bytes);
        dictionary->encoder_dictionary = zstd->create_encoder_dictionary(bytes, size, ZSTD_LEVEL);
        dictionary->decoder_dictionary = zstd->create_decoder_dictionary(bytes, size);
    }
    bzd_free(blitzdb_env_default(), bytes);
    if (dictionary->encoder_dictionary == NULL || dictionary->decoder_dictionary == NULL) {
        destroy_zstd(dictionary);
        return NULL;
    }
    *memory_out = sizeof *dictionary + size + zstd->encoder_dictionary_size(dictionary->encoder_dictionary);
    return dictionary;
}

static size_t compress_zstd(void *handle, const void *value, size_t size, void *compressed_out, size_t room) {
    struct zstd_dictionary *dictionary = handle;
    const struct zstd_functions *zstd = &dictionary->zstd;
    void *context = bzd_context_pool_take(&dictionary->encoders);
    if (context == NULL) {
        if ((context = zstd->create_encoder()) == NULL)
            return 0;
        /* The entry knows its size and its dictionary, so the frame need not repeat them. */
        (void)zstd->set_parameter(context, ZSTD_WRITES_CONTENT_SIZE, 0);
        (void)zstd->set_parameter(context, ZSTD_WRITES_DICTIONARY_ID, 0);
        (void)zstd->use_dictionary(context, dictionary->encoder_dictionary);
    }
    const size_t result = zstd->compress(context, compressed_out, room, value, size);
    (void)zstd->free_encoder(bzd_context_pool_return(&dictionary->encoders, context));
    return result <= room ? result : 0;
}

static size_t decompress_zstd(void *handle, const void *compressed, size_t compressed_size, void *value_out,
                              size_t size) {
    struct zstd_dictionary *dictionary = handle;
    const struct zstd_functions *zstd = &dictionary->zstd;
    void *context = bzd_context_pool_take(&dictionary->decoders);
    if (context == NULL && (context = zstd->create_decoder()) == NULL)
        return 0;
    const size_t result = zstd->decompress(context, value_out, size, compressed, compressed_size,
                                           dictionary->decoder_dictionary);
    (void)zstd->free_decoder(bzd_context_pool_return(&dictionary->decoders, context));
    return result <= size ? result : 0;
}

const blitzdb_codec *bzd_codec_zstd_load(void) {
    static const blitzdb_codec codec = {.struct_size = sizeof codec,
                                        .train = train_zstd,
                                        .compress = compress_zstd,
                                        .decompress = decompress_zstd,
                                        .destroy = destroy_zstd};
    struct zstd_functions zstd;
    return load_zstd(&zstd) ? &codec : NULL;
}
