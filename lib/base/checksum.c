/** The public functions for the checksum and the keyed hash. */
#include <blitzdb/checksum.h>

#include "base/crc32c.h"
#include "base/siphash.h"

uint32_t blitzdb_crc32c(uint32_t crc, const void *data, size_t size) {
    return bzd_crc32c(crc, data, size);
}

uint64_t blitzdb_siphash(uint64_t secret_low, uint64_t secret_high, const void *data, size_t size) {
    const struct bzd_siphash_key secret = {{secret_low, secret_high}};
    return bzd_siphash(&secret, 0, bzd_slice_of(data, size));
}
