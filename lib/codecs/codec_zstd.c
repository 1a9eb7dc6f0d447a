#include "codecs/codec_zstd.h"

#include "base/alloc.h"
#include "base/bytes.h"
#include "codecs/context_pool.h"
#include "os/symbols.h"

enum {
    SAMPLES_PER_DICTIONARY = 4, /* A dictionary is at most a quarter of the size of its samples. */
    ZSTD_DICTIONARY_BYTES = 112 * 1024,
    HEADERLESS_SIZE_MAX = 4096, /* Larger values keep their headers; see put_headers(). */
    FRAME_HEADER_SIZE = 6,
    HEADERS_SIZE = FRAME_HEADER_SIZE + 3,
};

/** The kinds of contexts: an encoder for compression, one for recompression, and a decoder. */
enum zstd_context { ZSTD_FAST, ZSTD_THOROUGH, ZSTD_DECODER, ZSTD_CONTEXTS };

/**
 * The settings of the two encoders. They are set one by one, because zstd's predefined levels need much
 * larger tables for the same results.
 */
static const struct {
    uint8_t number;
    uint8_t values[ZSTD_THOROUGH + 1];
} zstd_parameters[] = {
    {102, {14, 16}}, /* ZSTD_c_hashLog */
    {103, {6, 16}},  /* ZSTD_c_chainLog */
    {104, {1, 6}},   /* ZSTD_c_searchLog */
    {105, {5, 5}},   /* ZSTD_c_minMatch */
    {107, {1, 5}},   /* ZSTD_c_strategy: ZSTD_fast and ZSTD_lazy2 */
    {200, {0, 0}},   /* ZSTD_c_contentSizeFlag: the entry knows its size. */
    {202, {0, 0}},   /* ZSTD_c_dictIDFlag: the entry knows its dictionary. */
};

#define ZSTD_NAMES                                                                                           \
    "ZDICT_trainFromBuffer\0ZSTD_createDDict\0ZSTD_freeDDict\0ZSTD_createCCtx\0ZSTD_freeCCtx\0"              \
    "ZSTD_sizeof_CCtx\0ZSTD_createDCtx\0ZSTD_freeDCtx\0ZSTD_CCtx_setParameter\0"                             \
    "ZSTD_CCtx_loadDictionary\0ZSTD_compress2\0ZSTD_decompress_usingDDict\0"

/**
 * The functions of libzstd. Where one returns a size, a result above its `room` argument is an error code.
 */
struct zstd_functions {
    size_t (*train)(void *dictionary, size_t room, const void *samples, const size_t *sizes, unsigned count);
    void *(*create_decoder_dictionary)(const void *bytes, size_t size);
    size_t (*free_decoder_dictionary)(void *dictionary);
    void *(*create_encoder)(void);
    size_t (*free_encoder)(void *context);
    size_t (*encoder_size)(const void *context);
    void *(*create_decoder)(void);
    size_t (*free_decoder)(void *context);
    size_t (*set_parameter)(void *context, int parameter, int value);
    size_t (*load_dictionary)(void *context, const void *bytes, size_t size);
    size_t (*compress)(void *context, void *to, size_t room, const void *from, size_t size);
    size_t (*decompress)(void *context, void *to, size_t room, const void *from, size_t size,
                         const void *dictionary);
};

struct zstd_dictionary {
    struct zstd_functions zstd;
    void *decoder_dictionary; /**< a ZSTD_DDict */
    struct bzd_context_pool pools[ZSTD_CONTEXTS];
    size_t size;
    char bytes[ZSTD_DICTIONARY_BYTES];
};

static bool load_zstd(struct zstd_functions *zstd_out) {
    return bzd_symbols_load(BZD_ZSTD_LIBRARY, ZSTD_NAMES, zstd_out);
}

size_t bzd_codec_zstd_train(const void *samples, const size_t sizes[], size_t count, char *bytes_out,
                            size_t size_max) {
    struct zstd_functions zstd;
    size_t total = 0;
    for (size_t i = 0; i < count; i++)
        total += sizes[i];
    const size_t part = total / SAMPLES_PER_DICTIONARY;
    const size_t room = part < size_max ? part : size_max;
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
    for (unsigned kind = 0; kind < ZSTD_CONTEXTS; kind++)
        for (void *context; (context = bzd_context_pool_take(&dictionary->pools[kind])) != NULL;)
            (void)(kind == ZSTD_DECODER ? zstd->free_decoder : zstd->free_encoder)(context);
    if (dictionary->decoder_dictionary != NULL)
        (void)zstd->free_decoder_dictionary(dictionary->decoder_dictionary);
    bzd_free(blitzdb_env_default(), dictionary);
}

/** Returns an encoder that has loaded the dictionary, or NULL if there is no memory. */
static void *create_encoder(const struct zstd_dictionary *dictionary, enum zstd_context kind) {
    const struct zstd_functions *zstd = &dictionary->zstd;
    uint8_t frame[64];
    void *context = zstd->create_encoder();
    if (context == NULL)
        return NULL;
    for (size_t i = 0; i < sizeof zstd_parameters / sizeof *zstd_parameters; i++)
        (void)zstd->set_parameter(context, zstd_parameters[i].number, zstd_parameters[i].values[kind]);
    /* Compress a dummy frame, because an encoder allocates its tables only for its first frame. */
    if (zstd->load_dictionary(context, dictionary->bytes, dictionary->size) == 0 &&
        zstd->compress(context, frame, sizeof frame, "", 1) <= sizeof frame)
        return context;
    (void)zstd->free_encoder(context);
    return NULL;
}

/** Creates the first encoder of a kind, and adds its size to `*memory`. Returns false on failure. */
static bool add_encoder(struct zstd_dictionary *dictionary, enum zstd_context kind, size_t *memory) {
    void *context = create_encoder(dictionary, kind);
    if (context == NULL)
        return false;
    *memory += dictionary->zstd.encoder_size(context);
    (void)bzd_context_pool_return(&dictionary->pools[kind], context);
    return true;
}

static void *train_zstd(void *user, const void *samples, const size_t sizes[], size_t count,
                        size_t *memory_out) {
    struct zstd_dictionary *dictionary = bzd_alloc_zeroed(blitzdb_env_default(), sizeof *dictionary);
    (void)user;
    if (dictionary == NULL)
        return NULL;
    dictionary->size =
        bzd_codec_zstd_train(samples, sizes, count, dictionary->bytes, sizeof dictionary->bytes);
    *memory_out = sizeof *dictionary + dictionary->size;
    if (load_zstd(&dictionary->zstd))
        dictionary->decoder_dictionary =
            dictionary->zstd.create_decoder_dictionary(dictionary->bytes, dictionary->size);
    if (dictionary->decoder_dictionary != NULL && add_encoder(dictionary, ZSTD_FAST, memory_out) &&
        add_encoder(dictionary, ZSTD_THOROUGH, memory_out))
        return dictionary;
    destroy_zstd(dictionary);
    return NULL;
}

/**
 * Writes the headers of a frame that has one compressed block (RFC 8878, section 3.1.1). They can be computed
 * from the size of the block, so a small value is stored without them.
 */
static void put_headers(uint8_t headers_out[HEADERS_SIZE], size_t block_size) {
    enum { NO_OPTIONAL_FIELDS = 0, WINDOW_OF_1_MIB = 10 << 3, LAST_AND_COMPRESSED = 1 | 2 << 1 };
    static const uint8_t frame_header[FRAME_HEADER_SIZE] = {
        0x28, 0xB5, 0x2F, 0xFD, NO_OPTIONAL_FIELDS, WINDOW_OF_1_MIB};
    memcpy(headers_out, frame_header, FRAME_HEADER_SIZE);
    for (unsigned i = 0; i < HEADERS_SIZE - FRAME_HEADER_SIZE; i++)
        headers_out[FRAME_HEADER_SIZE + i] = (uint8_t)((block_size << 3 | LAST_AND_COMPRESSED) >> 8 * i);
}

/** Returns true if put_headers() can restore the headers of a frame. The frame may have a smaller window. */
static bool has_usual_headers(const uint8_t *frame, size_t size) {
    uint8_t headers[HEADERS_SIZE];
    put_headers(headers, size - HEADERS_SIZE);
    headers[FRAME_HEADER_SIZE - 1] = frame[FRAME_HEADER_SIZE - 1];
    return memcmp(frame, headers, HEADERS_SIZE) == 0;
}

static size_t encode_frame(struct zstd_dictionary *dictionary, struct bzd_slice value, void *frame_out,
                           size_t room, enum zstd_context kind) {
    void *context = bzd_context_pool_take(&dictionary->pools[kind]);
    if (context == NULL && (context = create_encoder(dictionary, kind)) == NULL)
        return 0;
    const size_t size = dictionary->zstd.compress(context, frame_out, room, value.data, value.size);
    (void)dictionary->zstd.free_encoder(bzd_context_pool_return(&dictionary->pools[kind], context));
    return size <= room ? size : 0;
}

static size_t encode_value(struct zstd_dictionary *dictionary, struct bzd_slice value, void *compressed_out,
                           size_t room, enum zstd_context kind) {
    uint8_t frame[HEADERS_SIZE + HEADERLESS_SIZE_MAX];
    if (value.size > HEADERLESS_SIZE_MAX)
        return encode_frame(dictionary, value, compressed_out, room, kind);
    const size_t size = encode_frame(dictionary, value, frame, sizeof frame, kind);
    if (size <= HEADERS_SIZE || size - HEADERS_SIZE > room || !has_usual_headers(frame, size))
        return 0;
    memcpy(compressed_out, frame + HEADERS_SIZE, size - HEADERS_SIZE);
    return size - HEADERS_SIZE;
}

static size_t compress_zstd(void *handle, const void *value, size_t size, void *compressed_out, size_t room) {
    return encode_value(handle, bzd_slice_of(value, size), compressed_out, room, ZSTD_FAST);
}

static size_t recompress_zstd(void *handle, const void *value, size_t size, void *compressed_out,
                              size_t room) {
    return encode_value(handle, bzd_slice_of(value, size), compressed_out, room, ZSTD_THOROUGH);
}

static size_t decompress_zstd(void *handle, const void *compressed, size_t compressed_size, void *value_out,
                              size_t size) {
    struct zstd_dictionary *dictionary = handle;
    const struct zstd_functions *zstd = &dictionary->zstd;
    uint8_t frame[HEADERS_SIZE + HEADERLESS_SIZE_MAX];
    if (size <= HEADERLESS_SIZE_MAX) {
        if (compressed_size > HEADERLESS_SIZE_MAX)
            return 0;
        put_headers(frame, compressed_size);
        memcpy(frame + HEADERS_SIZE, compressed, compressed_size);
        compressed = frame;
        compressed_size += HEADERS_SIZE;
    }
    void *context = bzd_context_pool_take(&dictionary->pools[ZSTD_DECODER]);
    if (context == NULL && (context = zstd->create_decoder()) == NULL)
        return 0;
    const size_t result = zstd->decompress(context, value_out, size, compressed, compressed_size,
                                           dictionary->decoder_dictionary);
    (void)zstd->free_decoder(bzd_context_pool_return(&dictionary->pools[ZSTD_DECODER], context));
    return result <= size ? result : 0;
}

const blitzdb_codec *bzd_codec_zstd_load(void) {
    static const blitzdb_codec codec = {.struct_size = sizeof codec,
                                        .train = train_zstd,
                                        .compress = compress_zstd,
                                        .decompress = decompress_zstd,
                                        .destroy = destroy_zstd,
                                        .recompress = recompress_zstd};
    struct zstd_functions zstd;
    return load_zstd(&zstd) ? &codec : NULL;
}
