#include "commands/streams/stream_id.h"

#include <stdlib.h>
#include <string.h>

/** Redis accepts leading spaces, a plus sign and leading zeros in an id, although not in other numbers. */
bool bzs_stream_id_parse_part(struct bzs_slice text, uint64_t *part_out) {
    size_t at = 0;
    uint64_t part = 0;
    while (at < text.size && text.data[at] == ' ')
        at++;
    at += at < text.size && text.data[at] == '+';
    if (at == text.size)
        return false;
    for (; at < text.size; at++) {
        unsigned digit = (unsigned)(text.data[at] - '0');
        if (digit > 9 || __builtin_mul_overflow(part, 10, &part) ||
            __builtin_add_overflow(part, digit, &part))
            return false;
    }
    *part_out = part;
    return true;
}

bool bzs_stream_id_parse(struct bzs_slice text, uint64_t sequence, blitzdb_stream_id *id_out) {
    const char *dash = memchr(text.data, '-', text.size);
    size_t ms_size = dash != NULL ? (size_t)(dash - text.data) : text.size;
    id_out->sequence = sequence;
    return bzs_stream_id_parse_part((struct bzs_slice){text.data, ms_size}, &id_out->ms) &&
           (dash == NULL || bzs_stream_id_parse_part((struct bzs_slice){dash + 1, text.size - ms_size - 1},
                                                     &id_out->sequence));
}

bool bzs_arg_stream_id(struct bzs_call *call, size_t index, blitzdb_stream_id *id_out) {
    return bzs_stream_id_parse(call->argv[index], 0, id_out) || bzs_refuse(call, BZS_BAD_STREAM_ID);
}

bool bzs_arg_stream_bound(struct bzs_call *call, size_t index, bool is_last, blitzdb_stream_id *id_out) {
    struct bzs_slice text = call->argv[index];
    if (bzs_arg_is(text, "-") || bzs_arg_is(text, "+")) {
        *id_out = text.data[0] == '+' ? BZS_STREAM_ID_MAX : (blitzdb_stream_id){0, 0};
        return true;
    }
    bool is_open = text.size > 0 && text.data[0] == '(';
    if (!bzs_stream_id_parse((struct bzs_slice){text.data + is_open, text.size - is_open},
                             is_last ? UINT64_MAX : 0, id_out))
        return bzs_refuse(call, BZS_BAD_STREAM_ID);
    if (!is_open)
        return true;
    if (!is_last)
        return bzs_stream_id_advance(id_out) || bzs_refuse(call, "ERR invalid start ID for the interval");
    return id_out->sequence-- != 0 || id_out->ms-- != 0 ||
           bzs_refuse(call, "ERR invalid end ID for the interval");
}

bool bzs_arg_stream_span(struct bzs_call *call, size_t first, size_t last, blitzdb_stream_span *span) {
    span->flags |= BLITZDB_STREAM_UP_TO;
    return bzs_arg_stream_bound(call, first, false, &span->min) &&
           bzs_arg_stream_bound(call, last, true, &span->max);
}

void bzs_reply_stream_id(struct bzs_reply *reply, blitzdb_stream_id id) {
    char text[2 * BZS_DECIMAL_SIZE + 1];
    size_t size = bzs_format_unsigned(id.ms, text);
    text[size++] = '-';
    bzs_reply_bulk(reply, text, size + bzs_format_unsigned(id.sequence, text + size));
}

bool bzs_stream_ids_init(struct bzs_stream_ids *ids, struct bzs_call *call, size_t first, size_t count_max) {
    bool are_few = count_max <= BZS_STREAM_IDS_INLINE;
    ids->list = are_few ? ids->few : calloc(count_max, sizeof(*ids->list) + sizeof(*ids->results));
    if (ids->list == NULL)
        return bzs_data_succeeded(call, BLITZDB_NO_MEMORY);
    ids->results = are_few ? ids->few_results : (int32_t *)(void *)(ids->list + count_max);
    ids->count = 0;
    while (ids->count < count_max &&
           bzs_stream_id_parse(call->argv[first + ids->count], 0, &ids->list[ids->count]))
        ids->count++;
    return true;
}

void bzs_stream_ids_deinit(struct bzs_stream_ids *ids) {
    if (ids->list != ids->few)
        free(ids->list);
}
