#include "session/dispatch/element_prefetch.h"

#include <blitzdb/collection.h>

#include "catalog/lookup.h"
#include "session/session.h"
#include "session/shared/shared.h"
#include "session/shared/worker.h"

/* The search takes time for each distinct key, so it ends after this many. */
enum { KEYS_MAX = 8 };

/** A field or member that a command names. */
struct element_use {
    const struct bzs_slice *key, *name;
};

/** Collects the elements that the commands of a batch name, and returns their number. */
static size_t collect_uses(const struct bzs_resp_batch *batch, struct element_use uses_out[]) {
    size_t count = 0;
    for (size_t i = 0; i < batch->count; i++) {
        const struct bzs_slice *argv = batch->commands[i].argv;
        const size_t argc = batch->commands[i].argc;
        const struct bzs_command *command = argc > 2 ? bzs_command_find(argv[0]) : NULL;
        if (command == NULL || command->element_argument == 0 || !bzs_command_fits_arity(command, argc))
            continue;
        const size_t index = command->element_argument > 0 ? (size_t)command->element_argument : argc - 1;
        uses_out[count++] = (struct element_use){&argv[1], &argv[index]};
    }
    return count;
}

/**
 * Removes all uses of the first use's key from the list, and prefetches their elements. Returns true if the
 * key has enough uses and holds a large collection.
 */
static bool prefetch_first_key(blitzdb *db, struct element_use uses[], size_t *use_count) {
    const struct bzs_slice key = *uses[0].key;
    blitzdb_element names[BZS_BATCH_COMMANDS_MAX];
    size_t name_count = 0, kept = 0;
    for (size_t i = 0; i < *use_count; i++)
        if (bzs_slice_equals(*uses[i].key, key))
            names[name_count++] = (blitzdb_element){.data = uses[i].name->data, .size = uses[i].name->size};
        else
            uses[kept++] = uses[i];
    *use_count = kept;
    int is_large = 0;
    return name_count >= BZS_PREFETCHED_ELEMENTS_MIN &&
           blitzdb_collection_prefetch(db, key.data, key.size, name_count, names, &is_large) == BLITZDB_OK &&
           is_large != 0;
}

void bzs_prefetch_elements(struct bzs_session *session, const struct bzs_resp_batch *batch) {
    if (session->prefetch_pause > 0) {
        session->prefetch_pause--;
        return;
    }
    if (!bzs_server_may_prefetch(session->worker->server))
        return;
    struct element_use uses[BZS_BATCH_COMMANDS_MAX];
    size_t count = collect_uses(batch, uses);
    bool has_prefetched = false;
    for (unsigned keys = 0; keys < KEYS_MAX && count >= BZS_PREFETCHED_ELEMENTS_MIN; keys++)
        has_prefetched |= prefetch_first_key(session->db, uses, &count);
    session->prefetch_pause = has_prefetched ? 0 : BZS_PREFETCH_PAUSE;
}
