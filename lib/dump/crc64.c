/** The checksum of RDB, eight bytes a step. */
#include <pthread.h>

#include "rdb/format.h"

static struct {
    pthread_once_t once;
    uint64_t tables[8][256]; /**< what a byte adds that so many others follow */
} crc64 = {.once = PTHREAD_ONCE_INIT};

/** The polynomial 0xad93d23594c935a9, its bits reversed. */
static void fill_tables(void) {
    for (unsigned byte = 0; byte < 256; byte++) {
        uint64_t crc = byte;
        for (unsigned table = 0; table < 8; table++) {
            for (unsigned bit = 0; bit < 8; bit++)
                crc = crc >> 1 ^ ((crc & 1) != 0 ? UINT64_C(0x95ac9329ac4bc9b5) : 0);
            crc64.tables[table][byte] = crc;
        }
    }
}

uint64_t bzs_rdb_crc(uint64_t crc, const void *data, size_t size) {
    const uint8_t *bytes = data;
    pthread_once(&crc64.once, fill_tables);
    for (; size >= 8; size -= 8, bytes += 8) {
        uint64_t next = 0;
        for (unsigned i = 0; i < 8; i++)
            next ^= crc64.tables[7 - i][(crc >> 8 * i ^ bytes[i]) & 0xFF];
        crc = next;
    }
    for (size_t i = 0; i < size; i++)
        crc = crc >> 8 ^ crc64.tables[0][(crc ^ bytes[i]) & 0xFF];
    return crc;
}
