/* Any bytes are a payload of RESTORE or FUNCTION RESTORE or are refused, as they are and with a good footer
 * of Redis or of Valkey behind them; what is accepted can be packed again and reads the same. */
#include <stdlib.h>
#include <string.h>

#include <blitzdb/blitzdb.h>

#include "protocol/rdb/libraries.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/** Ends the run: a property does not hold. */
static void require(int holds) {
    if (!holds)
        abort();
}

/** Shows all elements; answers the type, or none if the payload is refused. */
static uint32_t show(struct bzs_slice bytes, blitzdb_element_fn see, void *user) {
    blitzdb_rdb_value value;
    size_t size;
    if (blitzdb_rdb_verify(bytes.data, bytes.size, &value) != BLITZDB_OK)
        return BLITZDB_TYPE_NONE;
    blitzdb_status status = blitzdb_rdb_decode(NULL, &value, see, user, &size);
    require(status != BLITZDB_CANCELED && size <= value.size);
    return status == BLITZDB_OK ? blitzdb_rdb_type(value.encoding, value.version) : BLITZDB_TYPE_NONE;
}

/** Copies of elements. The bytes of each are in one of the blocks. */
struct copies {
    blitzdb_element *list;
    char **blocks;
    size_t count;
};

static int count_element(void *count, const blitzdb_element *element) {
    *(size_t *)count += element != NULL;
    return 0;
}

static int copy_element(void *user, const blitzdb_element *element) {
    struct copies *copies = user;
    char *block = malloc(element->size + element->value_size + 1);
    require(block != NULL);
    blitzdb_element copy = *element;
    copy.data = memcpy(block, element->data, element->size);
    if (element->value_size > 0)
        copy.value = memcpy(block + element->size, element->value, element->value_size);
    copies->blocks[copies->count] = block;
    copies->list[copies->count++] = copy;
    return 0;
}

static int add_to_digest(void *user, const blitzdb_element *element) {
    uint64_t *digest = user;
    *digest = blitzdb_rdb_crc(*digest + element->size + 1, element->data, element->size);
    *digest = blitzdb_rdb_crc(*digest + element->value_size, element->value, element->value_size);
    *digest =
        blitzdb_rdb_crc(*digest + (uint64_t)element->expire_at_ms, &element->score, sizeof element->score);
    return 0;
}

/** Loads a stream and dumps it again. The result has no data if the stream's parts do not fit together. */
static struct bzs_rdb_payload repack(blitzdb *db, struct bzs_slice bytes, unsigned version_max) {
    const blitzdb_dump_options options = {sizeof options, .stream_version = version_max};
    blitzdb_rdb_value stream;
    blitzdb_value *value = NULL;
    void *again = NULL;
    size_t size = 0;
    require(blitzdb_rdb_verify(bytes.data, bytes.size, &stream) == BLITZDB_OK);
    require(blitzdb_rdb_decode(NULL, &stream, NULL, NULL, &stream.size) == BLITZDB_OK);
    blitzdb_status status = blitzdb_rdb_load(db, &stream, &value);
    require(status == BLITZDB_CORRUPT ||
            (status == BLITZDB_OK && blitzdb_dump(blitzdb_value_handle(value), NULL, 0, &options, &again,
                                                  &size, NULL) == BLITZDB_OK));
    blitzdb_value_destroy(value);
    return (struct bzs_rdb_payload){again, size, size};
}

/** What was written in any version is read, and what the latest one has written stays as it is. */
static void check_stream(struct bzs_slice bytes) {
    const blitzdb_options options = {.struct_size = sizeof options, .shard_count = 1};
    unsigned version =
        bytes.size % 2 == 0 ? BLITZDB_RDB_REDIS_8_8 : BLITZDB_RDB_REDIS_5 + (unsigned)(bytes.size % 3);
    blitzdb *db;
    require(blitzdb_open(NULL, &options, &db) == BLITZDB_OK);
    struct bzs_rdb_payload first = repack(db, bytes, version);
    if (first.data != NULL) {
        struct bzs_rdb_payload second = repack(db, (struct bzs_slice){first.data, first.size}, version);
        require(second.data != NULL);
        require(version != BLITZDB_RDB_REDIS_8_8 ||
                (second.size == first.size && memcmp(first.data, second.data, first.size) == 0));
        free(second.data);
    }
    free(first.data);
    require(blitzdb_close(db) == BLITZDB_OK);
}

static void check_libraries(struct bzs_slice bytes) {
    struct bzs_rdb_libraries libraries;
    bzs_rdb_libraries_open(&libraries, bytes);
    for (struct bzs_slice code; bzs_rdb_libraries_next(&libraries, &code);) {
        char *room = malloc(code.size > 0 ? bzs_library_head_size(code) : 1);
        require(room != NULL);
        struct bzs_library_head head = bzs_library_head_read(code, room);
        require(head.error != NULL || bzs_library_name_error(head.name) == NULL);
        free(room);
    }
    (void)bzs_rdb_libraries_close(&libraries);
}

static void check_elements(struct bzs_slice bytes, uint32_t type, size_t count) {
    const unsigned flags = bytes.size % 2 == 0 ? BLITZDB_DUMP_FOR_VALKEY : 0;
    struct copies copies = {calloc(count, sizeof(blitzdb_element)), (char **)calloc(count, sizeof(char *)),
                            0};
    uint64_t digest = 0, digest_again = 0;
    void *again;
    size_t size;
    require(copies.list != NULL && copies.blocks != NULL);
    (void)show(bytes, add_to_digest, &digest);
    (void)show(bytes, copy_element, &copies);
    require(blitzdb_rdb_encode(NULL, type, count, copies.list, flags, &again, &size) == BLITZDB_OK);
    require(show((struct bzs_slice){again, size}, add_to_digest, &digest_again) == type);
    require(digest == digest_again);
    free(again);
    for (size_t i = 0; i < count; i++)
        free(copies.blocks[i]);
    free((void *)copies.blocks);
    free(copies.list);
}

static void check(struct bzs_slice bytes) {
    size_t count = 0;
    check_libraries(bytes);
    uint32_t type = show(bytes, count_element, &count);
    if (type == BLITZDB_TYPE_STREAM)
        check_stream(bytes);
    else if (type != BLITZDB_TYPE_NONE && count > 0)
        check_elements(bytes, type, count);
}

static void check_with_footer(const uint8_t *data, size_t size, enum blitzdb_rdb_version version) {
    char *copy = calloc(1, size + BLITZDB_RDB_FOOTER_SIZE);
    require(copy != NULL);
    if (size > 0)
        memcpy(copy, data, size);
    copy[size] = (char)version;
    uint64_t crc = blitzdb_rdb_crc(0, copy, size + 2);
    for (size_t i = 0; i < 8; i++)
        copy[size + 2 + i] = (char)(crc >> 8 * i);
    check((struct bzs_slice){copy, size + BLITZDB_RDB_FOOTER_SIZE});
    free(copy);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    check((struct bzs_slice){(const char *)data, size});
    check_with_footer(data, size, BLITZDB_RDB_REDIS_8_8);
    check_with_footer(data, size, BLITZDB_RDB_VALKEY_9);
    return 0;
}
