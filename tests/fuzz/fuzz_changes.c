/* Feeds arbitrary bytes to a replica, both unchanged and with matching checksums. Afterwards the replica can
 * be read, promoted and closed. A database in consensus mode gets the same input.
 */
#include <stdlib.h>

#include "base/codec.h"
#include "base/crc32c.h"
#include "log/frame.h"
#include "mem_env.h"
#include "model.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void apply_mended(blitzdb *copy, bool uses_consensus, const uint8_t *data, size_t size) {
    uint8_t header[BZD_FRAME_HEADER_SIZE];
    while (size >= sizeof header && bzd_load_u32(data + 56) <= size - sizeof header) {
        size_t payload = bzd_load_u32(data + 56);
        memcpy(header, data, sizeof header);
        if (uses_consensus)
            memset(header + 16, 0, BZD_DATABASE_ID_SIZE);
        bzd_put_u32(header + 60, bzd_crc32c(0, data + sizeof header, payload));
        bzd_put_u32(header + 12, bzd_crc32c(0, header + 16, sizeof header - 16));
        if (blitzdb_changes_apply(copy, header, sizeof header) != BLITZDB_OK ||
            blitzdb_changes_apply(copy, data + sizeof header, payload) != BLITZDB_OK)
            return;
        data += sizeof header + payload;
        size -= sizeof header + payload;
    }
}

static void take(bool uses_consensus, const uint8_t *data, size_t size) {
    struct mem_env *env = mem_env_create(1);
    const blitzdb_options options = {.struct_size = sizeof options,
                                     .flags = uses_consensus ? BLITZDB_OPEN_CONSENSUS : BLITZDB_OPEN_REPLICA,
                                     .shard_count = 2,
                                     .env = mem_env_table(env)};
    struct model model = {0};
    blitzdb *copy;
    if (blitzdb_open(NULL, &options, &copy) != BLITZDB_OK)
        abort();
    apply_mended(copy, uses_consensus, data, size);
    if (blitzdb_changes_apply(copy, data, size) == BLITZDB_NO_MEMORY ||
        blitzdb_pump(copy, NULL) != BLITZDB_OK)
        abort();
    (void)model_read_database(&model, copy);
    model_deinit(&model);
    bool is_complete = blitzdb_changes_position(copy) != 0;
    bool is_right = uses_consensus ? blitzdb_consensus_lead(copy) == BLITZDB_OK || !is_complete
                                   : (blitzdb_replica_promote(copy) == BLITZDB_OK) == is_complete;
    if (!is_right || blitzdb_close(copy) != BLITZDB_OK || mem_env_live_memory(env) != 0)
        abort();
    mem_env_destroy(env);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    take(false, data, size);
    take(true, data, size);
    return 0;
}
