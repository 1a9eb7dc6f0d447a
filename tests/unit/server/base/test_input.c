/* Bytes that wait: what comes out is what went in, and the room for it stays in proportion. */
#include <criterion/criterion.h>

#include "base/input.h"

static char byte_at(size_t position) {
    return (char)(position * 7 + position / 251);
}

/** Appends a piece of the endless stream that begins at `position`. */
static void append(struct bzs_input *input, size_t position, size_t size) {
    char piece[4096];
    for (size_t i = 0; i < size; i++)
        piece[i] = byte_at(position + i);
    cr_assert(bzs_input_append(input, piece, size));
}

static void expect_stream(const struct bzs_input *input, size_t position) {
    for (size_t i = 0; i < bzs_input_size(input); i++)
        cr_assert_eq(input->data[input->begin + i], byte_at(position + i));
}

/* Pieces of all sizes in and out, with a queue that grows and shrinks. */
Test(input, keeps_the_order) {
    struct bzs_input input = {0};
    unsigned random = 1;
    size_t in = 0;
    size_t out = 0;
    for (int i = 0; i < 3000; i++) {
        random = random * 1103515245 + 12345;
        size_t size = random >> 16 & 4095;
        append(&input, in, size);
        in += size;
        size_t done = i / 500 % 2 == 0 ? size / 2 : size * 2;
        done = done < in - out ? done : in - out;
        bzs_input_consume(&input, done);
        out += done;
        cr_assert_eq(bzs_input_size(&input), in - out);
        if (i % 100 == 0)
            expect_stream(&input, out);
    }
    expect_stream(&input, out);
    bzs_input_deinit(&input);
}

/* There is never room for more than twice what waits, and a large block goes once it is mostly done with. */
Test(input, room_in_proportion) {
    enum { PIECE = 1000, COUNT = 2000 };
    struct bzs_input input = {0};
    for (size_t i = 0; i < COUNT; i++) {
        append(&input, i * PIECE, PIECE);
        cr_assert_leq(input.capacity, 2 * bzs_input_size(&input));
    }
    bzs_input_consume(&input, (size_t)COUNT * PIECE - 10);
    cr_assert_leq(input.capacity, 16 * 1024);
    expect_stream(&input, (size_t)COUNT * PIECE - 10);
    bzs_input_consume(&input, 10);
    cr_assert_null(input.data);
}

/** Receives a value after its first bytes; returns how often the buffer grew. */
static size_t receive_value(size_t first_size, size_t value_size) {
    enum { READ_MAX = 256 * 1024 };
    struct bzs_input input = {0};
    size_t growths = 0;
    while (bzs_input_size(&input) < first_size)
        append(&input, bzs_input_size(&input), 1);
    for (size_t at = first_size, size; at < value_size; at += size) {
        size_t capacity = input.capacity;
        char *room = bzs_input_room(&input, value_size - at, READ_MAX, &size);
        cr_assert(room != NULL && size >= BZS_INPUT_TAIL && size <= READ_MAX);
        growths += input.capacity != capacity;
        cr_assert_leq(input.capacity, 33 * at + BZS_INPUT_TAIL);
        size = size < value_size - at ? size : value_size - at;
        for (size_t i = 0; i < size; i++)
            room[i] = byte_at(at + i);
        bzs_input_received(&input, size);
    }
    size_t wrong = 0;
    for (size_t i = 0; i < value_size; i++)
        wrong += input.data[input.begin + i] != byte_at(i);
    cr_assert_eq(wrong, 0);
    bzs_input_deinit(&input);
    return growths;
}

/* The buffer grows once for a large value, but in steps if little of the value has arrived. */
Test(input, grows_once_for_a_value) {
    cr_assert_eq(receive_value(BZS_INPUT_TAIL, 1000000), 1);
    cr_assert_eq(receive_value(20, 1000000), 2);
    cr_assert_eq(receive_value(200000, 6000000), 2);
}

/* The beginning of the next large value of a pipeline is not copied to a small block and back. */
Test(input, keeps_its_block_between_large_values) {
    enum { VALUE_SIZE = 250 * 4096 };
    struct bzs_input input = {0};
    size_t size;
    cr_assert(bzs_input_reserve(&input, VALUE_SIZE + BZS_INPUT_TAIL));
    for (size_t at = 0; at < VALUE_SIZE + BZS_INPUT_TAIL; at += 4096)
        append(&input, at, 4096);

    bzs_input_consume(&input, VALUE_SIZE);
    cr_assert_eq(input.capacity, VALUE_SIZE + BZS_INPUT_TAIL);
    cr_assert_not_null(bzs_input_room(&input, VALUE_SIZE - BZS_INPUT_TAIL, VALUE_SIZE, &size));

    cr_assert_eq(input.capacity, VALUE_SIZE + BZS_INPUT_TAIL);
    expect_stream(&input, VALUE_SIZE);
    bzs_input_deinit(&input);
}

/* A long queue from which little is taken at a time is not moved for each piece that arrives. */
Test(input, long_queue_stays_in_place) {
    enum { PIECE = 4000, COUNT = 1000, TURNS = 200 };
    struct bzs_input input = {0};
    for (size_t i = 0; i < COUNT; i++)
        append(&input, i * PIECE, PIECE);
    size_t moves = 0;
    for (size_t i = 0; i < TURNS; i++) {
        bzs_input_consume(&input, PIECE);
        const char *first = input.data + input.begin;
        append(&input, (COUNT + i) * PIECE, PIECE);
        moves += input.data + input.begin != first;
    }
    cr_assert_leq(moves, 1);
    expect_stream(&input, (size_t)TURNS * PIECE);
    bzs_input_deinit(&input);
}
