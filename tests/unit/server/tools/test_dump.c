/*
 * Tests that the dump of blitzdb-cli has the documented bytes, and that only a complete dump is accepted.
 * Also tests the reader of dump.rdb while allocations fail.
 */
#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/crc32c.h"
#include "dump_reader.h"
#include "dump_writer.h"
#include "protocol/dump/dump_format.h"
#include "rdb_source.h"
#include "refuse_allocations.h"

static const uint8_t id[8] = {0xa0, 0xa1, 0xa2, 0xa3, 0xa4, 0xa5, 0xa6, 0xa7};
enum { NOW_S = 1700000000, ROOM = 1 << 16 };

/* A dump in memory. */
struct image {
    uint8_t *bytes;
    size_t size;
};

static struct bzx_entry entry_of(unsigned keyspace, const char *key, const char *value,
                                 int64_t expire_at_ms) {
    return (struct bzx_entry){key,      strlen(key),        value, strlen(value), expire_at_ms,
                              keyspace, BLITZDB_TYPE_STRING};
}

/* Writes entries to a file in memory; false: it failed. */
static bool write_dump(const struct bzx_entry *entries, size_t count, struct image *image_out,
                       struct bzx_failure *failure) {
    struct bzx_file_out out = {.name = "memory", .fd = memfd_create("dump", MFD_CLOEXEC)};
    struct bzx_dump_writer writer;
    cr_assert_geq(out.fd, 0);
    bool is_written = bzx_dump_writer_begin(&writer, &out, id, NOW_S * (int64_t)1000, failure);
    for (size_t i = 0; i < count && is_written; i++)
        is_written = bzx_dump_writer_add(&writer, &entries[i], failure);
    is_written = is_written && bzx_dump_writer_end(&writer, failure) && bzx_file_out_finish(&out, failure);
    off_t size = lseek(out.fd, 0, SEEK_END);
    *image_out = (struct image){__real_malloc((size_t)size + 1), (size_t)size};
    cr_assert_not_null(image_out->bytes);
    cr_assert_eq(pread(out.fd, image_out->bytes, image_out->size, 0), size);
    bzx_dump_writer_deinit(&writer);
    bzx_file_out_close(&out);
    return is_written;
}

/* The example of docs/file-formats.md. */
static struct image example(void) {
    struct bzx_failure failure = {BZX_EXIT_OK, ""};
    struct image image;
    const struct bzx_entry entries[] = {entry_of(0, "a", "one", 0),
                                        entry_of(1, "b", "two", NOW_S * (int64_t)1000 + 60000)};
    cr_assert(write_dump(entries, 2, &image, &failure), "%s", failure.text);
    return image;
}

/* Reads an image to its end and counts its entries; the exit status tells how that went. */
static enum bzx_exit read_dump(const void *bytes, size_t size, uint64_t *entries_out,
                               struct bzx_failure *failure) {
    struct bzx_file_in in;
    struct bzx_dump_reader reader;
    struct bzx_entry entry;
    bzx_file_in_memory(&in, bytes, size);
    *entries_out = 0;
    if (bzx_dump_reader_begin(&reader, &in, failure))
        while (bzx_dump_reader_next(&reader, &entry, failure) == BZX_STEP_ENTRY)
            ++*entries_out;
    bzx_dump_reader_deinit(&reader);
    return failure->exit;
}

/* Asserts that an image is refused as damaged, with an offset where there is one. */
static void refuse(const void *bytes, size_t size, const char *what) {
    struct bzx_failure failure = {BZX_EXIT_OK, ""};
    uint64_t entries = 0;
    cr_assert_eq(read_dump(bytes, size, &entries, &failure), BZX_EXIT_DAMAGED, "%s: %s", what, failure.text);
    cr_assert_not_null(strstr(failure.text, what), "\"%s\" is not in \"%s\"", what, failure.text);
}

/* The bytes are those of the documentation. */
Test(dump, documented_bytes) {
    static const uint8_t expected[] = {
        0x42, 0x4c, 0x49, 0x54, 0x5a, 0x44, 0x4d, 0x50, 0x04, 0x00, 0x00, 0x00, 0xb3, 0x16, 0x56, 0xea, 0xa0,
        0xa1, 0xa2, 0xa3, 0xa4, 0xa5, 0xa6, 0xa7, 0x00, 0x68, 0xe5, 0xcf, 0x8b, 0x01, 0x00, 0x00, 0x42, 0xe9,
        0xec, 0xc3, 0x78, 0x32, 0x50, 0xab, 0x15, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x02, 0x00, 0x00,
        0x00, 0x00, 0x00, 0x01, 0x03, 0x61, 0x6f, 0x6e, 0x65, 0x01, 0xe0, 0xa4, 0x99, 0xff, 0xbc, 0x31, 0x01,
        0x03, 0x62, 0x74, 0x77, 0x6f, 0xfd, 0x6e, 0x51, 0x0c, 0xc4, 0x48, 0x50, 0x1e, 0x08, 0x00, 0x00, 0x00,
        0x01, 0x00, 0x00, 0x00, 0xff, 0xff, 0xff, 0xff, 0x02, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00};
    struct image image = example();

    cr_assert_eq(image.size, sizeof expected);
    cr_assert_arr_eq(image.bytes, expected, sizeof expected);

    free(image.bytes);
}

/* What was written is read, byte for byte: no bytes, any bytes, the largest numbers. */
Test(dump, round_trip) {
    static const char bytes[] = "\0\xff\r\n\"";
    const struct bzx_entry entries[] = {
        {"", 0, "", 0, 0, 0, BLITZDB_TYPE_STRING},
        {bytes, sizeof bytes, bytes, sizeof bytes, INT64_MAX, BZS_DUMP_KEYSPACE_MAX, BLITZDB_TYPE_STRING},
        {"k", 1, "", 0, 1, 15, BLITZDB_TYPE_STRING},
    };
    struct bzx_failure failure = {BZX_EXIT_OK, ""};
    struct bzx_file_in in;
    struct bzx_dump_reader reader;
    struct bzx_entry found;
    struct image image;
    cr_assert(write_dump(entries, 3, &image, &failure));

    bzx_file_in_memory(&in, image.bytes, image.size);
    cr_assert(bzx_dump_reader_begin(&reader, &in, &failure));
    for (size_t i = 0; i < 3; i++) {
        cr_assert_eq(bzx_dump_reader_next(&reader, &found, &failure), BZX_STEP_ENTRY);
        cr_assert_eq(found.keyspace, entries[i].keyspace);
        cr_assert_eq(found.expire_at_ms, entries[i].expire_at_ms);
        cr_assert_eq(found.key_size, entries[i].key_size);
        cr_assert_eq(found.value_size, entries[i].value_size);
        cr_assert_eq(memcmp(found.key, entries[i].key, found.key_size), 0);
        cr_assert_eq(memcmp(found.value, entries[i].value, found.value_size), 0);
    }
    cr_assert_eq(bzx_dump_reader_next(&reader, &found, &failure), BZX_STEP_END);

    bzx_dump_reader_deinit(&reader);
    free(image.bytes);
}

/* Without entries there is an end block all the same. */
Test(dump, empty) {
    struct bzx_failure failure = {BZX_EXIT_OK, ""};
    struct image image;
    uint64_t entries = 1;
    cr_assert(write_dump(NULL, 0, &image, &failure));

    cr_assert_eq(image.size, BZS_DUMP_HEADER_SIZE + BZS_DUMP_BLOCK_HEADER_SIZE + BZS_DUMP_END_SIZE);
    cr_assert_eq(read_dump(image.bytes, image.size, &entries, &failure), BZX_EXIT_OK);
    cr_assert_eq(entries, 0);

    free(image.bytes);
}

/* Entries are put into blocks of at most 1 MiB; a larger one has a block of its own. */
Test(dump, blocks) {
    enum { LARGE = 3 << 20, MANY = 3000, SMALL = 1000 };
    struct bzx_failure failure = {BZX_EXIT_OK, ""};
    struct image image;
    uint64_t entries = 0;
    char *value = calloc(1, LARGE);
    struct bzx_entry *list = calloc(MANY, sizeof *list);
    cr_assert(value != NULL && list != NULL);
    for (size_t i = 0; i < MANY; i++)
        list[i] = (struct bzx_entry){"k", 1, value, i == 10 ? LARGE : SMALL, 0, 0, BLITZDB_TYPE_STRING};
    cr_assert(write_dump(list, MANY, &image, &failure));

    cr_assert_eq(read_dump(image.bytes, image.size, &entries, &failure), BZX_EXIT_OK, "%s", failure.text);
    cr_assert_eq(entries, MANY);
    size_t blocks = 0;
    for (size_t at = BZS_DUMP_HEADER_SIZE; at < image.size; blocks++) {
        uint32_t size = bzd_load_u32(image.bytes + at + 8);
        cr_assert(size <= BZS_DUMP_BLOCK_MAX);
        at += BZS_DUMP_BLOCK_HEADER_SIZE + size;
    }
    cr_assert_eq(blocks, 9, "%zu: ten, four of the large one, three of the rest, the end", blocks);

    free(image.bytes);
    free(list);
    free(value);
}

/* Whatever was cut off is missed. */
Test(dump, every_truncation) {
    struct image image = example();
    for (size_t size = 0; size < image.size; size++) {
        struct bzx_failure failure = {BZX_EXIT_OK, ""};
        uint64_t entries = 0;
        cr_assert_eq(read_dump(image.bytes, size, &entries, &failure), BZX_EXIT_DAMAGED, "%zu bytes", size);
    }
    refuse(image.bytes, image.size - 1, "the dump is cut off here; it has 2 whole entries before");
    refuse(image.bytes, 40, "offset 40: the dump is cut off here; it has 0 whole entries before");
    free(image.bytes);
}

/* No bit can be another one; nothing of a block with a wrong bit is given out. */
Test(dump, every_bit) {
    struct image image = example();
    for (size_t bit = 0; bit < 8 * image.size; bit++) {
        struct bzx_failure failure = {BZX_EXIT_OK, ""};
        uint64_t entries = 0;
        image.bytes[bit / 8] ^= (uint8_t)(1U << bit % 8);
        cr_assert_eq(read_dump(image.bytes, image.size, &entries, &failure), BZX_EXIT_DAMAGED, "bit %zu",
                     bit);
        size_t end_block = image.size - BZS_DUMP_BLOCK_HEADER_SIZE - BZS_DUMP_END_SIZE;
        cr_assert_eq(entries, bit / 8 < end_block ? 0 : 2, "bit %zu", bit);
        image.bytes[bit / 8] ^= (uint8_t)(1U << bit % 8);
    }
    free(image.bytes);
}

/* Version 1 is read, with a large entry in one block. */
Test(dump, first_version) {
    enum { VALUE_SIZE = 1 << 21, PAYLOAD_SIZE = 7 + VALUE_SIZE };
    const struct bzx_entry small = entry_of(0, "", "", 0);
    struct bzx_failure failure = {BZX_EXIT_OK, ""};
    struct image image;
    uint64_t entries = 0;
    cr_assert(write_dump(&small, 1, &image, &failure));
    size_t end_size = BZS_DUMP_BLOCK_HEADER_SIZE + BZS_DUMP_END_SIZE, size = image.size - 4 + PAYLOAD_SIZE;
    uint8_t *bytes = calloc(1, size);
    cr_assert_not_null(bytes);
    uint8_t *block = bytes + BZS_DUMP_HEADER_SIZE, *payload = block + BZS_DUMP_BLOCK_HEADER_SIZE;
    memcpy(bytes, image.bytes, image.size - end_size);
    memcpy(bytes + size - end_size, image.bytes + image.size - end_size, end_size);
    bytes[8] = 1;
    bzd_put_varint(payload + 3, VALUE_SIZE);
    bzd_put_u32(block + 4, bzd_crc32c(0, payload, PAYLOAD_SIZE));
    bzd_put_u32(block + 8, PAYLOAD_SIZE);
    bzd_put_u32(block, bzd_crc32c(bzd_crc32c(0, id, 8), block + 4, 16));

    cr_assert_eq(read_dump(bytes, size, &entries, &failure), BZX_EXIT_OK, "%s", failure.text);
    cr_assert_eq(entries, 1);

    free(bytes);
    free(image.bytes);
}

/* A hash whose field f has the value v and expires at 5 has the documented bytes. */
Test(dump, documented_collection) {
    struct bzx_failure failure = {BZX_EXIT_OK, ""};
    struct bzx_entry entry = entry_of(1, "h", "", 0);
    struct bzx_packing packing = {.type = BLITZDB_TYPE_HASH};
    struct image image;
    (void)bzx_packing_add(&packing, &(blitzdb_element){"f", 1, "v", 1, 0, 5});

    cr_assert(bzx_packing_end(&packing, &entry) && write_dump(&entry, 1, &image, &failure));

    cr_assert_arr_eq(image.bytes + BZS_DUMP_HEADER_SIZE + BZS_DUMP_BLOCK_HEADER_SIZE,
                     "\x81\x80\4\0\1\5h\1f\1v\5", 12);
    while (entry.value_size-- > 0)
        cr_assert_not(bzx_entry_measure(&entry).is_valid);
    bzx_byte_buffer_deinit(&packing.bytes);
    free(image.bytes);
}

/* A later version says so, whatever else is in the file. */
Test(dump, later_version) {
    struct image image = example();
    image.bytes[8] = 5;
    refuse(image.bytes, image.size, "a dump of version 5, written by a newer blitzdb-cli");
    refuse(image.bytes, 12, "a dump of version 5, written by a newer blitzdb-cli");
    free(image.bytes);
}

/* Blocks that are whole but out of place: doubled, left out, of another dump, followed by something. */
Test(dump, misplaced_blocks) {
    struct image image = example();
    size_t end = image.size - BZS_DUMP_BLOCK_HEADER_SIZE - BZS_DUMP_END_SIZE;
    uint8_t bytes[ROOM];

    memcpy(bytes, image.bytes, end);
    memcpy(bytes + end, image.bytes + BZS_DUMP_HEADER_SIZE, image.size - BZS_DUMP_HEADER_SIZE);
    refuse(bytes, end + image.size - BZS_DUMP_HEADER_SIZE, "a block is missing or out of order");

    memcpy(bytes, image.bytes, BZS_DUMP_HEADER_SIZE);
    memcpy(bytes + BZS_DUMP_HEADER_SIZE, image.bytes + end, image.size - end);
    refuse(bytes, BZS_DUMP_HEADER_SIZE + image.size - end, "a block is missing or out of order");

    memcpy(bytes, image.bytes, image.size);
    bytes[image.size] = '\n';
    refuse(bytes, image.size + 1, "bytes follow the end of the dump");

    memcpy(bytes, image.bytes, image.size);
    bytes[16] ^= 1; /* another dump's id, with a header that is sound */
    bzd_put_u32(bytes + 12, bzd_crc32c(0, bytes + 16, 16));
    refuse(bytes, image.size, "the checksum of a block's header does not match");

    free(image.bytes);
}

/* A number at the end that is another one, under a checksum that fits. */
Test(dump, wrong_number) {
    struct image image = example();
    uint8_t *end = image.bytes + image.size - BZS_DUMP_BLOCK_HEADER_SIZE - BZS_DUMP_END_SIZE;
    end[BZS_DUMP_BLOCK_HEADER_SIZE] = 3;
    bzd_put_u32(end + 4, bzd_crc32c(0, end + BZS_DUMP_BLOCK_HEADER_SIZE, BZS_DUMP_END_SIZE));
    bzd_put_u32(end, bzd_crc32c(bzd_crc32c(0, id, 8), end + 4, 16));
    refuse(image.bytes, image.size, "the number of entries at the end does not match");
    free(image.bytes);
}

/* A reader that goes on at a block gives out what stands from there on, after checking what stands before. */
Test(dump, skip_to) {
    enum { MANY = 3000, SMALL = 1000 };
    struct bzx_failure failure = {BZX_EXIT_OK, ""};
    struct bzx_file_in in;
    struct bzx_dump_reader reader;
    struct bzx_entry found;
    struct image image;
    static char value[SMALL];
    struct bzx_entry *list = calloc(MANY, sizeof *list);
    cr_assert_not_null(list);
    for (unsigned i = 0; i < MANY; i++)
        list[i] = (struct bzx_entry){"k", 1, value, SMALL, 0, i, BLITZDB_TYPE_STRING};
    cr_assert(write_dump(list, MANY, &image, &failure));
    uint32_t first_block = bzd_load_u32(image.bytes + BZS_DUMP_HEADER_SIZE + 16);

    bzx_file_in_memory(&in, image.bytes, image.size);
    cr_assert(bzx_dump_reader_begin(&reader, &in, &failure));
    cr_assert(bzx_dump_reader_skip_to(&reader, 1, &failure));
    cr_assert_eq(bzx_dump_reader_next(&reader, &found, &failure), BZX_STEP_ENTRY);
    cr_assert_eq(found.keyspace, first_block);
    bzx_dump_reader_deinit(&reader);

    image.bytes[BZS_DUMP_HEADER_SIZE + 100] ^= 1;
    bzx_file_in_memory(&in, image.bytes, image.size);
    cr_assert(bzx_dump_reader_begin(&reader, &in, &failure));
    cr_assert_not(bzx_dump_reader_skip_to(&reader, 1, &failure));
    cr_assert_eq(failure.exit, BZX_EXIT_DAMAGED);
    bzx_dump_reader_deinit(&reader);

    free(image.bytes);
    free(list);
}

/* Every refused allocation is a failure, and nothing leaks. */
Test(dump, no_memory) {
    static char value[5000]; /* buffers have to grow */
    const struct bzx_entry entries[] = {entry_of(0, "a", "one", 0),
                                        {"b", 1, value, sizeof value, 0, 1, BLITZDB_TYPE_STRING}};
    struct bzx_failure failure = {BZX_EXIT_OK, ""};
    struct image image;
    int refused = 0;
    cr_assert(write_dump(entries, 2, &image, &failure));
    for (bool is_done = false; !is_done; refused++) {
        struct bzx_failure writing = {BZX_EXIT_OK, ""}, reading = {BZX_EXIT_OK, ""};
        struct image written;
        uint64_t count = 0;
        allocations_left = refused;
        bool is_written = write_dump(entries, 2, &written, &writing);
        bool is_read = read_dump(image.bytes, image.size, &count, &reading) == BZX_EXIT_OK;
        allocations_left = -1;
        is_done = is_written && is_read;
        cr_assert(is_written || strcmp(writing.text, "no memory") == 0, "%s", writing.text);
        cr_assert(is_read || strcmp(reading.text, "no memory") == 0, "%s", reading.text);
        cr_assert(is_read == (count == 2));
        free(written.bytes);
    }
    cr_assert_gt(refused, 3);
    free(image.bytes);
}

/** Ten letters in LZF, for which the reader needs memory. */
#define LZF "\xc3\5\x0a\0x\xe0\0\0"

/** Returns the number of entries before the end or a failure. */
static int read_rdb(struct bzx_failure *failure) {
    /* clang-format off */
    static const char rdb[] = "REDIS0004"
        "\xfa" LZF LZF                                           /* a property */
        "\0" LZF LZF                                             /* a string */
        "\4" LZF "\1" LZF LZF                                    /* a hash */
        "\x14" LZF "\xc3\x0b\x0a\x09\x0a\0\0\0\1\0\x81x\2\xff"   /* a set in a listpack */
        "\1" LZF "\2" LZF "\xc3\5\x41\x09\0x\xe0\xff\0"          /* a list for which the entry grows */
        "\xff";
    /* clang-format on */
    struct bzx_tally tally = {0};
    struct bzx_file_in in;
    struct bzx_rdb_reader reader = {.in = &in, .tally = &tally, .choice = {-1, NULL}};
    struct bzx_entry entry;
    int count = 0;
    bzx_file_in_memory(&in, (const uint8_t *)rdb, sizeof rdb - 1);
    if (bzx_rdb_reader_begin(&reader, failure))
        while (bzx_rdb_reader_next(&reader, &entry, failure) == BZX_STEP_ENTRY)
            count++;
    bzx_rdb_reader_deinit(&reader);
    return count;
}

/* A failed allocation is never mistaken for damage or for the end of the file. */
Test(dump, rdb_without_memory) {
    enum { KEYS = 4, LZF_STRINGS = 12 };
    int allowed = 0;
    for (int count = 0; count < KEYS; allowed++) {
        struct bzx_failure failure = {BZX_EXIT_OK, ""};
        allocations_left = allowed;
        count = read_rdb(&failure);
        allocations_left = -1;
        cr_assert_str_eq(failure.text, count < KEYS ? "no memory" : "", "%d: %s", allowed, failure.text);
    }
    cr_assert_gt(allowed, LZF_STRINGS + 1);
}
