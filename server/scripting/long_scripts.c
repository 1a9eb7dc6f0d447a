#include "scripting/long_scripts.h"

#include <string.h>

#include "scripting/scripts.h"

/** A slot of the table holds the hash of a name, with these flags in its lowest bits. */
enum {
    IS_USED = 1,
    WAS_LONG_TWICE = 2,
    HAS_CONFLICTED = 4,
    HISTORY = WAS_LONG_TWICE | HAS_CONFLICTED,
};

uint64_t bzs_long_scripts_hash(const char *name) {
    const size_t size = strlen(name);
    uint64_t first = 0, last = 0;
    if (size >= sizeof(first)) {
        memcpy(&first, name, sizeof(first));
        memcpy(&last, name + size - sizeof(last), sizeof(last));
    } else {
        memcpy(&first, name, size);
    }
    return ((first + 3 * last) * 0x9e3779b97f4a7c15 | IS_USED) & ~(uint64_t)HISTORY;
}

static _Atomic uint64_t *slot_of(const struct bzs_call *call, uint64_t name_hash) {
    return &call->server->scripts->long_scripts[(name_hash >> 48) % BZS_LONG_SCRIPT_SLOTS];
}

/** Returns a value other than 0 that depends on the script, the keyspace and the first declared key. */
static uint64_t conflict_key_of(const struct bzs_call *call, uint64_t name_hash) {
    enum { KEY_COUNT = 2, FIRST_KEY };
    const bool has_key =
        call->argc > FIRST_KEY && !bzs_slice_equals(call->argv[KEY_COUNT], bzs_slice_of("0"));
    const struct bzs_slice key = has_key ? call->argv[FIRST_KEY] : bzs_slice_of("");
    const uint64_t key_hash = bzs_hash(&call->server->hash_key, key.data, key.size) + call->session->keyspace;
    return name_hash + 2 * key_hash; /* The sum is odd, because `name_hash` has IS_USED. */
}

bool bzs_long_scripts_offload(const struct bzs_call *call, struct bzs_execution *execution,
                              uint64_t name_hash) {
    const uint64_t known = *slot_of(call, name_hash);
    return (known & ~(uint64_t)HAS_CONFLICTED) == (name_hash | WAS_LONG_TWICE) &&
           bzs_execution_offload_at_once(
               execution, (known & HAS_CONFLICTED) != 0 ? conflict_key_of(call, name_hash) : 0);
}

void bzs_long_scripts_note(const struct bzs_call *call, const struct bzs_execution *execution,
                           uint64_t name_hash) {
    _Atomic uint64_t *slot = slot_of(call, name_hash);
    const uint64_t known = *slot;
    const bool was_long = (known & ~(uint64_t)HISTORY) == name_hash;
    const uint64_t conflicted = execution->conflicts > 0 && execution->script.wrote ? HAS_CONFLICTED : 0;
    if (execution->run.is_long)
        *slot = (was_long ? known | WAS_LONG_TWICE : name_hash) | conflicted;
    else if (was_long)
        *slot = 0;
}
