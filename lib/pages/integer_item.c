#include "pages/integer_item.h"

struct bzd_slice bzd_item_of_integer(int64_t number, uint8_t bytes_out[BZD_INTEGER_ITEM_MAX]) {
    const uint64_t bits = number < 0 ? ~((uint64_t)number << 1) : (uint64_t)number << 1;
    bytes_out[0] = (uint8_t)(0x80 | (bits & 63));
    (void)bzd_put_u64(bytes_out + 1, bits >> 6);
    return bzd_slice_of(bytes_out, (73u - (unsigned)__builtin_clzll(bits | 1)) / 8);
}

int64_t bzd_item_integer(struct bzd_slice item) {
    const uint8_t *bytes = item.data;
    uint64_t bits = 0;
    if (item.size > 4) /* The two loads overlap unless the item has its full size. */
        bits = bzd_load_u32(bytes + 1) | (uint64_t)bzd_load_u32(bytes + item.size - 4) << 8 * (item.size - 5);
    else
        for (size_t i = item.size; --i > 0;)
            bits = bits << 8 | bytes[i];
    bits = bits << 6 | (bytes[0] & 63u);
    return (int64_t)((bits & 1) != 0 ? ~(bits >> 1) : bits >> 1);
}

void bzd_item_of_name(struct bzd_slice name, uint8_t scratch[BZD_INTEGER_ITEM_MAX],
                      struct bzd_item *item_out) {
    static const uint8_t escape = BZD_ITEM_ESCAPE;
    const uint8_t first = name.size > 0 ? *(const uint8_t *)name.data : 0;
    int64_t number;
    *item_out = (struct bzd_item){.parts = {{&escape, first == escape || bzd_item_is_integer(name)}, name}};
    if (first <= '9' && bzd_parse_integer(name, &number))
        item_out->parts[1] = bzd_item_of_integer(number, scratch);
}
