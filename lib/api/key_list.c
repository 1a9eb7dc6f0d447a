#include "api/key_list.h"

blitzdb_key *bzd_key_list_create(const struct bzd_operation *operation) {
    const blitzdb *db = operation->db;
    blitzdb_key *keys = bzd_alloc(&db->core->env, operation->key_count * sizeof *keys);
    for (size_t i = 0; keys != NULL && i < operation->key_count; i++) {
        const struct bzd_slice key = operation->condition(operation, i).key;
        keys[i] = (blitzdb_key){key.data, key.size, db->keyspace};
    }
    return keys;
}

blitzdb_status bzd_key_list_run(struct bzd_operation *operation, unsigned kind,
                                blitzdb_status (*step)(struct bzd_operation *operation, blitzdb *db)) {
    blitzdb *db = operation->db;
    if (operation->key_count == 1 || db->section != NULL || db->scope != NULL)
        return step(operation, db);
    blitzdb_key *keys = bzd_key_list_create(operation);
    if (keys == NULL)
        return BLITZDB_NO_MEMORY;
    const blitzdb_section_options options = {
        .struct_size = sizeof options, .keys = keys, .key_count = operation->key_count, .kind = kind};
    blitzdb_section *section;
    blitzdb *inside;
    blitzdb_status status = blitzdb_section_begin(db, &options, &section);
    bzd_free(&db->core->env, keys);
    if (status != BLITZDB_OK)
        return status;
    status = blitzdb_section_handle(section, db->keyspace, &inside);
    if (status == BLITZDB_OK)
        status = step(operation, inside);
    blitzdb_status ended = blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT);
    return ended != BLITZDB_OK ? ended : status;
}
