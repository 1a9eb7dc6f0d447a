#include "protocol/resp_batch.h"

#include "protocol/resp_cursor.h"

void bzs_resp_batch_read(struct bzs_resp_batch *batch, const char *data, size_t size, size_t bulk_size_max) {
    struct bzs_resp_cursor cursor = {data, data + size};
    size_t used = 0;
    size_t count = 0;
    for (; count < BZS_BATCH_COMMANDS_MAX; count++) {
        size_t argc;
        if (!bzs_resp_read_length(&cursor, '*', &argc) || argc == 0 || argc > BZS_BATCH_ARGUMENTS_MAX - used)
            break;
        size_t read = 0;
        while (read < argc && bzs_resp_read_argument(&cursor, bulk_size_max, &batch->arguments[used + read]))
            read++;
        if (read < argc)
            break;
        batch->commands[count] =
            (struct bzs_batch_command){&batch->arguments[used], argc, (size_t)(cursor.at - data)};
        used += argc;
    }
    batch->count = count;
}

bool bzs_resp_peek_key(const char *data, size_t size, struct bzs_slice *key_out) {
    struct bzs_resp_cursor cursor = {data, data + size};
    size_t argc;
    return bzs_resp_read_length(&cursor, '*', &argc) && argc > 1 &&
           bzs_resp_read_argument(&cursor, size, key_out) && bzs_resp_read_argument(&cursor, size, key_out);
}
