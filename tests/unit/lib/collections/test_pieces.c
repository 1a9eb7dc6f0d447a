/* A key that is copied in pieces, to a database with another hash secret, while it is written. */
#include <blitzdb/json.h>

#include "collections/reading.h"

#include "collection_fixture.h"
#include "rng.h"

#define IS(call, name) cr_assert_eq((call), BLITZDB_##name)

enum { STRING = BLITZDB_TYPE_STRING, STREAM = BLITZDB_TYPE_STREAM, JSON = BLITZDB_TYPE_JSON, NAMES = 6000 };

static blitzdb *source; /* The fixture's `db` receives the copy. */
static blitzdb_piece_reader *reader;
static struct rng rng = {1};
static uint64_t last_id;
static size_t sent_bytes, largest_piece;

static void set_up(void) {
    fixture_open();
    blitzdb_options options = fixture_options();
    OK(blitzdb_open(NULL, &options, &source));
}

static void tear_down(void) {
    blitzdb_piece_reader_destroy(reader);
    OK(blitzdb_close(source));
    fixture_close();
}

TestSuite(pieces, .init = set_up, .fini = tear_down);

static uint32_t below(uint64_t limit) {
    return (uint32_t)rng_below(&rng, limit);
}

static void read_in_pieces_of(size_t bytes) {
    blitzdb_piece_reader_destroy(reader);
    OK(blitzdb_piece_reader_create(source, T("k"), bytes, &reader));
}

/* -- Random writes. One that finds nothing to do is no failure. ---------------------------------------- */

static blitzdb_status write_list(const blitzdb_element *element, bool grows) {
    const int64_t index = below(length(source, "k") + 1);
    switch (grows ? 0 : below(5)) {
    case 0:
        return blitzdb_list_push(source, T("k"), below(2), element->data, element->size);
    case 1:
        return blitzdb_list_trim(source, T("k"), below(3), -1 - (int64_t)below(3), NULL);
    case 2:
        return blitzdb_list_set(source, T("k"), index, element->data, element->size);
    default:
        return blitzdb_list_splice(source, T("k"), index, below(2), below(2), element, NULL);
    }
}

static blitzdb_status write_stream(const blitzdb_element *element, bool grows) {
    const blitzdb_stream_reader consumer = {&"gh"[below(2)], 1, &"abc"[below(3)], 1};
    const blitzdb_stream_id id = {1 + below(last_id + 1), 0};
    blitzdb_stream_options options = {sizeof options, BLITZDB_STREAM_GIVEN_ID, .id = {++last_id, 0}};
    switch (grows ? 0 : below(40) / 6) {
    case 0:
        return blitzdb_stream_add(source, T("k"), 1, element, &options, NULL);
    case 1:
        return blitzdb_stream_remove(source, T("k"), 1, &id, 0, NULL, NULL);
    case 2:
        return blitzdb_stream_create_group(
            source, T("k"), &(blitzdb_stream_group){.name = consumer.group, .name_size = 1}, 0);
    case 3:
        return blitzdb_stream_deliver(source, T("k"), &consumer, NULL, NULL, NULL, NULL);
    case 4:
        return blitzdb_stream_acknowledge(source, T("k"), consumer.group, 1, 1, &id, 0, NULL, NULL);
    case 5:
        return blitzdb_stream_claim(source, T("k"), &consumer, 1, &id, NULL, NULL, NULL, NULL);
    default:
        return below(8) == 0 ? blitzdb_stream_remove_group(source, T("k"), consumer.group, 1)
                             : blitzdb_stream_remove_consumer(source, T("k"), &consumer, NULL);
    }
}

static blitzdb_status write_json(const blitzdb_element *element, bool grows) {
    char path[32], text[512];
    const bool is_member = below(2) == 0;
    const blitzdb_element value = {.data = text,
                                   .size = (size_t)sprintf(text, "\"%*s\"", (int)element->value_size, "")};
    blitzdb_json_request request = {sizeof request,
                                    BLITZDB_JSON_INSERT,
                                    .path = "$.a",
                                    .path_size = 3,
                                    .count = 1,
                                    .values = &value,
                                    .start = grows ? 0 : below(NAMES)};
    if (blitzdb_exists(source, T("k")) != BLITZDB_OK)
        return blitzdb_json_set(source, T("k"), NULL, T("{\"a\":[]}"), NULL);
    sprintf(path, is_member ? "$.m%u" : "$.a[%u]", below(NAMES));
    if (!grows && below(2) == 0)
        return blitzdb_json_del(source, T("k"), path, NULL);
    return is_member ? blitzdb_json_set(source, T("k"), path, text, value.size, NULL)
                     : blitzdb_json_update(source, T("k"), &request, NULL, NULL, NULL);
}

static blitzdb_status write_once(unsigned type, bool grows) {
    static const char filling[400];
    char name[16];
    blitzdb_element element = {
        name,        (size_t)sprintf(name, "%u", below(NAMES)),
        filling,     below(50) == 0 ? 400 : below(4),
        below(2000), type == HASH && below(4) == 0 ? BLITZDB_EXPIRE_MAX_MS - below(3) : 0};
    if (type == STRING)
        return grows || below(4) == 0
                   ? blitzdb_append(source, T("k"), name, element.size, NULL)
                   : blitzdb_set_range(source, T("k"), below(NAMES), name, element.size, NULL);
    if (type == JSON)
        return write_json(&element, grows);
    if (type == LIST || type == STREAM)
        return (type == LIST ? write_list : write_stream)(&element, grows);
    if (grows || below(2) == 0)
        return blitzdb_collection_add(source, T("k"), type, 1, &element, 0, NULL);
    return blitzdb_collection_remove(source, T("k"), type, 1, &element, NULL);
}

static void write_some(unsigned type, unsigned count) {
    for (unsigned i = 0; i < count; i++)
        cr_assert_neq(write_once(type, false), BLITZDB_INVALID);
}

static void make(unsigned type, unsigned count) {
    blitzdb_status status = del_text(source, "k");
    last_id = 0;
    for (unsigned i = 0; i < count && (i == 0 || status == BLITZDB_OK); i++)
        status = write_once(type, true);
    OK(status);
}

/* -- Copying and comparing ----------------------------------------------------------------------------- */

/** Makes a pass. Unless `type` is 0, the key is written between the pieces. */
static void pass(unsigned type) {
    const void *piece;
    size_t size;
    int64_t expire_at_ms;
    blitzdb_status status = BLITZDB_OK;
    sent_bytes = largest_piece = 0;
    OK(blitzdb_piece_reader_begin(reader, &expire_at_ms));
    while (status == BLITZDB_OK &&
           (status = blitzdb_piece_reader_next(reader, &piece, &size)) == BLITZDB_OK) {
        if (size > 0)
            OK(blitzdb_piece_apply(db, T("k"), piece, size));
        if (type == JSON && below(64) == 0) /* An index or a backup may read the incomplete copy. */
            cr_assert_neq(blitzdb_json_get(db, T("k"), NULL, NULL, 0, NULL), BLITZDB_INVALID);
        sent_bytes += size;
        largest_piece = size > largest_piece ? size : largest_piece;
        write_some(type, type != 0 && below(16) == 0);
    }
    IS(status, NOT_FOUND);
}

static bool has_element(const struct bzd_value *copy, const struct bzd_value *original, uint64_t rank) {
    struct bzd_decoded wanted, at_rank;
    struct bzd_found found;
    bzd_value_at(original, rank, &wanted);
    bzd_value_at(copy, rank, &at_rank);
    const blitzdb_element *a = &wanted.element, *b = &at_rank.element;
    if (copy->trees->shape->is_hashed)
        b = bzd_value_find(copy, bzd_element_name(a), 0, &found);
    return b != NULL && bzd_slice_equal(bzd_element_name(a), bzd_element_name(b)) && a->score == b->score &&
           a->expire_at_ms == b->expire_at_ms &&
           bzd_slice_equal(bzd_slice_of(a->value, a->value_size), bzd_slice_of(b->value, b->value_size));
}

static void expect_same_string(void) {
    void *original, *copy;
    size_t original_size, copy_size;
    OK(blitzdb_get_alloc(source, T("k"), &original, &original_size));
    OK(blitzdb_get_alloc(db, T("k"), &copy, &copy_size));
    cr_assert(bzd_slice_equal(bzd_slice_of(original, original_size), bzd_slice_of(copy, copy_size)));
    blitzdb_free(source, original);
    blitzdb_free(db, copy);
}

static void expect_same(void) {
    struct blitzdb_value original, copy;
    uint64_t rank = 0;
    OK(bzd_reading_freeze(&original, source, bzd_slice_of(T("k"))));
    OK(bzd_reading_freeze(&copy, db, bzd_slice_of(T("k"))));
    const uint64_t count = bzd_value_count(&original.value);
    cr_assert(copy.value.type == original.value.type && bzd_value_count(&copy.value) == count);
    while (rank < count && has_element(&copy.value, &original.value, rank))
        rank++;
    cr_assert_eq(rank, count);
    if (copy.value.type == &bzd_type_string)
        expect_same_string();
    bzd_value_release(&original.value);
    bzd_value_release(&copy.value);
}

/* -- Tests --------------------------------------------------------------------------------------------- */

/* The reader is kept from type to type, so each first pass also replaces a key of another type. */
Test(pieces, the_copy_follows_random_writes) {
    for (size_t bytes = 40; bytes < 100000; bytes *= 30) {
        read_in_pieces_of(bytes);
        for (unsigned type = STRING; type <= JSON; type++) {
            make(type, 5000);
            pass(type);
            for (unsigned writes = 1; writes < 2000; writes *= 3) {
                write_some(type, writes);
                pass(0);
                expect_same();
            }
            reopen();
            expect_same();
        }
    }
}

Test(pieces, a_later_pass_sends_only_the_changes) {
    read_in_pieces_of(1024);
    for (unsigned type = STRING; type <= STREAM; type++) {
        make(type, 20000);
        pass(0);
        const size_t whole_bytes = sent_bytes;
        cr_assert_lt(largest_piece, 3 * 1024);
        pass(0);
        cr_assert_eq(sent_bytes, 0);
        OK(write_once(type, true));
        pass(0);
        cr_assert_lt(sent_bytes, whole_bytes / 10, "type %u", type);
        expect_same();
    }
}

/* The reader skips the pages that were not written, so it needs a single call however large the key is. */
Test(pieces, a_later_pass_reads_only_the_written_pages) {
    const void *piece;
    size_t size;
    int64_t expire_at_ms;
    read_in_pieces_of(4096);
    make(LIST, 50000);
    pass(0);
    OK(blitzdb_list_set(source, T("k"), 25000, T("changed")));
    OK(blitzdb_piece_reader_begin(reader, &expire_at_ms));
    OK(blitzdb_piece_reader_next(reader, &piece, &size));
    cr_assert(size > 0 && size < 32);
    IS(blitzdb_piece_reader_next(reader, &piece, &size), NOT_FOUND);
}

Test(pieces, the_key_is_replaced_shrinks_or_disappears) {
    const void *piece;
    size_t size;
    int64_t expire_at_ms;
    read_in_pieces_of(64);
    for (unsigned type = STRING; type <= STREAM; type++)
        for (unsigned count = 900; count > 0; count = count * 4 / 9) {
            make(type, count);
            pass(0);
            make(type, count); /* This shares no page with the last one. */
            pass(0);
            expect_same();
            make(type, 2 * count);
            OK(blitzdb_piece_reader_begin(reader, &expire_at_ms));
            OK(blitzdb_piece_reader_next(reader, &piece, &size));
            OK(size > 0 ? blitzdb_piece_apply(db, T("k"), piece, size) : BLITZDB_OK);
        }
    make(STRING, 500);
    OK(blitzdb_piece_reader_begin(reader, &expire_at_ms));
    OK(del_text(source, "k"));
    OK(blitzdb_piece_reader_next(reader, &piece, &size));
    IS(blitzdb_piece_reader_next(reader, &piece, &size), NOT_FOUND);
    IS(blitzdb_piece_reader_begin(reader, &expire_at_ms), NOT_FOUND);
    OK(set_text(source, "k", ""));
    pass(0);
    expect_same();
}

Test(pieces, the_expiry_is_left_to_the_caller) {
    int64_t expire_at_ms;
    read_in_pieces_of(64);
    for (unsigned type = STRING; type <= STREAM; type++) {
        make(type, 100);
        OK(blitzdb_expire_at(source, T("k"), BLITZDB_EXPIRE_MAX_MS, 0));
        OK(blitzdb_piece_reader_begin(reader, &expire_at_ms));
        cr_assert_eq(expire_at_ms, BLITZDB_EXPIRE_MAX_MS);
        pass(0);
        OK(blitzdb_expire_time(db, T("k"), &expire_at_ms));
        cr_assert_leq(expire_at_ms, 0);
        OK(blitzdb_expire_at(db, T("k"), BLITZDB_EXPIRE_MAX_MS, 0));
    }
}

/* A damaged piece is refused or applied as some other write, and a piece out of turn is refused. */
Test(pieces, bad_pieces_do_no_harm) {
    const void *piece;
    uint8_t damaged[600];
    size_t size;
    int64_t expire_at_ms;
    OK(blitzdb_set_memory_limit(db, 8 << 20, BLITZDB_EVICTION_NONE));
    for (unsigned type = STRING; type <= STREAM; type++) {
        read_in_pieces_of(100);
        make(type, 100);
        OK(blitzdb_piece_reader_begin(reader, &expire_at_ms));
        OK(blitzdb_piece_reader_next(reader, &piece, &size));
        for (size_t bit = 0; bit < 8 * size; bit++) {
            memcpy(damaged, piece, size);
            damaged[bit / 8] ^= (uint8_t)(1 << bit % 8);
            cr_assert_neq(blitzdb_piece_apply(db, T("k"), damaged, size), BLITZDB_INVALID);
            cr_assert_neq(blitzdb_piece_apply(db, T("k"), piece, bit / 8), BLITZDB_INVALID);
        }
        IS(blitzdb_piece_apply(db, T("k"), piece, 3), CORRUPT);
        OK(set_text(db, "k", "other"));
        OK(blitzdb_piece_reader_next(reader, &piece, &size));
        IS(blitzdb_piece_apply(db, T("k"), piece, size), CONDITION_FAILED);
    }
    reopen();
}

/* Without partial writes, each piece of a string would log the whole string. */
Test(pieces, a_string_needs_partial_writes) {
    OK(blitzdb_format_limit(db, BLITZDB_FORMAT_WHOLE_VALUES));
    IS(blitzdb_piece_apply(db, T("k"), "\xFF\1\0\2\2ab\0", 9), FORMAT_LIMIT);
    OK(blitzdb_format_limit(db, BLITZDB_FORMAT_PARTIAL_WRITES));
    OK(blitzdb_piece_apply(db, T("k"), "\xFF\1\0\2\2ab\0", 9));
}

/* The part that has not arrived yet consists of zeros, whether the string's block is new or is used again. */
Test(pieces, a_large_string_begins_as_zeros) {
    enum { SIZE = 3 << 20 };
    static char bytes[SIZE], zeros[SIZE];
    size_t size;
    for (int replaced = 0; replaced < 3; replaced++) {
        OK(blitzdb_piece_apply(db, T("k"), "\xFF\1\0\x80\x80\xC0\1", 8));
        OK(blitzdb_get(db, T("k"), bytes, SIZE, &size));
        cr_assert(size == SIZE && memcmp(bytes, zeros, SIZE) == 0);
        memset(bytes, 'x', SIZE);
        OK(blitzdb_set(db, T("k"), bytes, SIZE));
        OK(blitzdb_set(db, T("k"), bytes, SIZE - 1));
    }
}
