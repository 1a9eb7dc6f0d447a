#include "json/format.h"

#include "base/siphash.h"

void bzd_json_row_decode(struct bzd_slice item, struct bzd_json_row *row_out) {
    const uint8_t *bytes = item.data;
    if (item.size >= 2 && (bytes[0] | bytes[1]) < 0x80) {
        *row_out = (struct bzd_json_row){bytes[0], bytes[1], {bytes + 2, item.size - 2}};
        return;
    }
    struct bzd_cursor cursor = bzd_cursor_over(item);
    row_out->run = bzd_cursor_varint(&cursor);
    row_out->number = bzd_cursor_varint(&cursor);
    row_out->body = bzd_slice_of(cursor.at, bzd_cursor_left(&cursor));
    if (cursor.failed)
        *row_out = (struct bzd_json_row){UINT64_MAX, UINT64_MAX, {"", 0}};
}

static bool is_before_key(const struct bzd_bound *bound, struct bzd_slice item) {
    const uint64_t *number = bound->bytes.data;
    struct bzd_json_row row;
    bzd_json_row_decode(item, &row);
    return row.run < bound->key || (row.run == bound->key && row.number < *number);
}

uint64_t bzd_json_rank(const struct bzd_tree *tree, uint64_t run, uint64_t number) {
    if (tree == NULL || run == 0)
        return 0;
    return bzd_tree_count_before(tree, &(struct bzd_bound){run, is_before_key, {&number, sizeof number}});
}

bool bzd_json_row_at(const struct bzd_tree *tree, uint64_t rank, uint64_t run, struct bzd_json_row *row_out) {
    struct bzd_place place;
    if (tree == NULL || rank >= bzd_tree_count(tree->home.heap, tree->root))
        return false;
    bzd_place_at_rank(&place, tree, rank);
    bzd_json_row_decode(bzd_place_item(&place), row_out);
    return row_out->run == run;
}

uint32_t bzd_json_hash(struct bzd_slice name) {
    /* The hash is stored in files, so it cannot use a random secret. Finding a name with a given hash still
     * takes 2^32 trials. */
    static const struct bzd_siphash_key key;
    return (uint32_t)bzd_siphash(&key, 0, name);
}

static uint8_t *put_tagged(uint8_t *to, unsigned tag, uint64_t number, unsigned size) {
    *to++ = (uint8_t)tag;
    for (unsigned i = 0; i < size; i++)
        *to++ = (uint8_t)(number >> 8 * i);
    return to;
}

uint8_t *bzd_json_put_head(uint8_t *to, unsigned kind, size_t size) {
    static const uint8_t short_tags[] = {0, BZD_JSON_TAG_ARRAY, BZD_JSON_TAG_OBJECT};
    const unsigned variant = kind - BLITZDB_JSON_STRING;
    if (size < (variant == 0 ? 128 : 32))
        return put_tagged(to, short_tags[variant] + (unsigned)size, 0, 0);
    return size <= UINT16_MAX ? put_tagged(to, BZD_JSON_TAG_SIZE16 + variant, size, 2)
                              : put_tagged(to, BZD_JSON_TAG_SIZE32 + variant, size, 4);
}

static uint8_t *put_double(uint8_t *to, double number) {
    /* A double that equals a float is stored in half the space. That is common in embeddings. */
    const float narrow = number > -3e38 && number < 3e38 ? (float)number : 0;
    uint32_t bits;
    memcpy(&bits, &narrow, sizeof bits);
    return (double)narrow == number ? put_tagged(to, BZD_JSON_TAG_FLOAT, bits, 4)
                                    : put_tagged(to, BZD_JSON_TAG_DOUBLE, bzd_bits_of_double(number), 8);
}

uint8_t *bzd_json_put_scalar(uint8_t *to, const struct bzd_json_node *node) {
    if (node->kind == BLITZDB_JSON_DOUBLE)
        return put_double(to, node->real);
    if (node->kind == BLITZDB_JSON_NULL)
        return put_tagged(to, BZD_JSON_TAG_NULL, 0, 0);
    const uint64_t bits = (uint64_t)node->integer;
    if (node->kind == BLITZDB_JSON_BOOLEAN)
        return put_tagged(to, BZD_JSON_TAG_FALSE + (unsigned)bits, 0, 0);
    if (node->kind == BLITZDB_JSON_UNSIGNED)
        return put_tagged(to, BZD_JSON_TAG_UINT64, bits, 8);
    return bzd_json_put_integer(to, node->integer);
}

uint8_t *bzd_json_close(uint8_t *at, unsigned kind, struct bzd_slice content) {
    uint8_t *to = bzd_json_put_head(at, kind, content.size);
    if (to != content.data)
        memmove(to, content.data, content.size);
    return to + content.size;
}

void bzd_json_sort(uint64_t items[], size_t count,
                   bool (*is_before)(const void *user, uint64_t a, uint64_t b), const void *user) {
    uint64_t *from = items, *to = items + count;
    for (size_t width = 1; width < count; width *= 2) {
        for (size_t begin = 0; begin < count; begin += 2 * width) {
            const size_t middle = count - begin > width ? begin + width : count;
            const size_t end = count - middle > width ? middle + width : count;
            size_t left = begin, right = middle, at = begin;
            while (left < middle && right < end) {
                const bool takes_right =
                    is_before != NULL ? is_before(user, from[right], from[left]) : from[right] < from[left];
                to[at++] = from[takes_right ? right : left];
                right += takes_right;
                left += !takes_right;
            }
            memcpy(to + at, from + (left < middle ? left : right), (end - at) * sizeof *to);
        }
        uint64_t *sorted = to;
        to = from;
        from = sorted;
    }
    if (from != items)
        memcpy(items, from, count * sizeof *items);
}
