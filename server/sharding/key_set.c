#include "sharding/key_set.h"

#include <stdlib.h>

#include "sharding/slot.h"

enum { STEP_KEYS = 256 };

static struct bzs_key_name *find(const struct bzs_key_set *set, struct bzs_slice key, uint64_t hash) {
    for (struct bzs_node *node = bzs_map_first(&set->map, hash); node != NULL; node = bzs_map_next(node)) {
        struct bzs_key_name *name = BZS_NODE_OWNER(node, struct bzs_key_name, node);
        if (bzs_slice_equals(key, (struct bzs_slice){name->data, name->size}))
            return name;
    }
    return NULL;
}

struct bzs_key_name *bzs_key_set_find(const struct bzs_key_set *set, struct bzs_slice key) {
    return find(set, key, bzs_hash(set->secret, key.data, key.size));
}

void bzs_key_set_add(struct bzs_key_set *set, struct bzs_slice key) {
    uint64_t hash = bzs_hash(set->secret, key.data, key.size);
    if (find(set, key, hash) != NULL)
        return;
    struct bzs_key_name *name = malloc(sizeof(*name) + key.size);
    if (name == NULL || !bzs_map_add(&set->map, &name->node, hash)) {
        set->is_incomplete = true;
        free(name);
        return;
    }
    memcpy(name->data, key.data, key.size);
    name->value = NULL;
    name->size = key.size;
    name->next = set->first;
    set->first = name;
}

void bzs_key_set_clear(struct bzs_key_set *set) {
    while (set->first != NULL) {
        struct bzs_key_name *name = set->first;
        set->first = name->next;
        free(name);
    }
    bzs_map_deinit(&set->map);
    *set = (struct bzs_key_set){.secret = set->secret};
}

struct scan_context {
    struct bzs_key_set *set;
    const struct bzs_slot_scan *scan;
};

static void visit_key(void *user, const blitzdb_scan_entry *entry) {
    const struct scan_context *scan_context = user;
    struct bzs_slice key = {entry->key, entry->key_size};
    if (scan_context->scan->wants(scan_context->scan->user, bzs_slot_of(key)))
        bzs_key_set_add(scan_context->set, key);
}

blitzdb_status bzs_key_set_scan(struct bzs_key_set *set, struct bzs_slot_scan *scan) {
    blitzdb_status status = blitzdb_scan_keys(scan->db, &scan->cursor, NULL, 0, STEP_KEYS, visit_key,
                                              &(struct scan_context){set, scan});
    return set->is_incomplete ? BLITZDB_NO_MEMORY : status;
}
