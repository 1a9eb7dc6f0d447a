/* Any bytes are a payload of RESTORE or FUNCTION RESTORE or are refused, as they are and with a good footer
 * of Redis or of Valkey behind them; what is accepted can be packed again and reads the same. */
#include <stdlib.h>
#include <string.h>

#include <blitzdb/blitzdb.h>

#include "rdb/libraries.h"
#include "rdb/stream_write.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/** Ends the run: a property does not hold. */
static void require(int holds) {
    if (!holds)
        abort();
}

/** Shows all elements; answers the type, or none if the payload is refused. */
static uint32_t show(struct bzs_slice bytes, blitzdb_element_fn see, void *user) {
    struct bzs_rdb_cursor payload = bzs_rdb_over(bytes);
    struct bzs_rdb_unpack unpack;
    bzs_rdb_payload_open(&unpack, &payload);
    for (blitzdb_element element; bzs_rdb_unpack_next(&unpack, &element);)
        require(see(user, &element) == 0);
    bzs_rdb_unpack_end(&unpack);
    return bzs_rdb_is_good(&payload) ? unpack.type : BLITZDB_TYPE_NONE;
}

static int add_to_digest(void *user, const blitzdb_element *element) {
    uint64_t *digest = user;
    *digest = bzs_rdb_crc(*digest + element->size + 1, element->data, element->size);
    *digest = bzs_rdb_crc(*digest + element->value_size, element->value, element->value_size);
    *digest = bzs_rdb_crc(*digest + (uint64_t)element->expire_at_ms, &element->score, sizeof element->score);
    return 0;
}

/** Reads a stream into a value and writes it; without data if its parts do not fit together. */
static struct bzs_rdb_payload repack(blitzdb *db, struct bzs_slice bytes, unsigned version_max) {
    struct bzs_rdb_cursor from = bzs_rdb_over(bytes);
    struct bzs_rdb_payload again = {.data = NULL};
    blitzdb_value *value;
    require(blitzdb_value_create(db, &value) == BLITZDB_OK);
    blitzdb *stream = blitzdb_value_handle(value);
    require(bzs_rdb_stream_read(&from, (unsigned)bzs_rdb_take_number(&from, 1), stream) == BLITZDB_OK);
    if (bzs_rdb_is_good(&from))
        require(bzs_rdb_stream_write(&again, stream,
                                     (struct bzs_rdb_stream_options){.version_max = version_max}) ==
                BLITZDB_OK);
    blitzdb_value_destroy(value);
    return again;
}

/** What was written in any version is read, and what the latest one has written stays as it is. */
static void check_stream(struct bzs_slice bytes) {
    const blitzdb_options options = {.struct_size = sizeof options, .shard_count = 1};
    unsigned version = bytes.size % 2 == 0 ? BZS_RDB_REDIS_8_8 : BZS_RDB_REDIS_5 + (unsigned)(bytes.size % 3);
    blitzdb *db;
    require(blitzdb_open(NULL, &options, &db) == BLITZDB_OK);
    struct bzs_rdb_payload first = repack(db, bytes, version);
    if (first.data != NULL) {
        struct bzs_rdb_payload second = repack(db, (struct bzs_slice){first.data, first.size}, version);
        require(second.data != NULL);
        require(version != BZS_RDB_REDIS_8_8 ||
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

static void check(struct bzs_slice bytes) {
    struct bzs_rdb_outline outline = {.is_for_valkey = bytes.size % 2 == 0};
    struct bzs_rdb_payload again;
    uint64_t digest = 0, digest_again = 0;
    check_libraries(bytes);
    outline.type = show(bytes, add_to_digest, &digest);
    if (outline.type == BLITZDB_TYPE_STREAM)
        check_stream(bytes);
    if (outline.type == BLITZDB_TYPE_NONE || outline.type == BLITZDB_TYPE_STREAM)
        return;
    (void)show(bytes, bzs_rdb_outline_add, &outline);
    bzs_rdb_payload_begin(&again, &outline);
    (void)show(bytes, bzs_rdb_payload_add, &again);
    require(bzs_rdb_payload_end(&again));
    require(show((struct bzs_slice){again.data, again.size}, add_to_digest, &digest_again) == outline.type);
    require(digest == digest_again);
    free(again.data);
}

static void check_with_footer(const uint8_t *data, size_t size, enum bzs_rdb_version version) {
    char *copy = calloc(1, size + BZS_RDB_FOOTER_SIZE);
    require(copy != NULL);
    if (size > 0)
        memcpy(copy, data, size);
    copy[size] = (char)version;
    uint64_t crc = bzs_rdb_crc(0, copy, size + 2);
    for (size_t i = 0; i < 8; i++)
        copy[size + 2 + i] = (char)(crc >> 8 * i);
    check((struct bzs_slice){copy, size + BZS_RDB_FOOTER_SIZE});
    free(copy);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    check((struct bzs_slice){(const char *)data, size});
    check_with_footer(data, size, BZS_RDB_REDIS_8_8);
    check_with_footer(data, size, BZS_RDB_VALKEY_9);
    return 0;
}
