#include "library_entry.h"

#include <stdlib.h>
#include <string.h>

#include <blitzdb/blitzdb.h>

enum bzx_step bzx_library_next(struct bzs_rdb_libraries *libraries, struct bzx_entry *entry_out,
                               struct bzx_failure *failure) {
    struct bzs_slice code;
    if (bzs_rdb_libraries_next(libraries, &code)) {
        *entry_out = bzx_library_entry(code);
        return BZX_STEP_ENTRY;
    }
    if (bzs_rdb_is_good(&libraries->cursor))
        return BZX_STEP_END;
    if (libraries->cursor.result == BZS_RDB_NO_MEMORY)
        (void)bzx_fail_memory(failure);
    else
        (void)bzx_fail(failure, BZX_EXIT_DAMAGED, "the libraries of functions are not well-formed");
    return BZX_STEP_FAILED;
}

/*
 * Returns the library's name, which is empty if it has none, or NULL if memory runs out. The caller frees it.
 */
static char *name_of(struct bzs_slice code) {
    char *room = malloc(bzs_library_head_size(code) + 1);
    if (room == NULL)
        return NULL;
    struct bzs_library_head head = bzs_library_head_read(code, room);
    struct bzs_slice name = head.error == NULL ? head.name : (struct bzs_slice){"", 0};
    memmove(room, name.data, name.size);
    room[name.size] = '\0';
    return room;
}

static blitzdb_status add_others(struct bzs_rdb_payload *payload, blitzdb *db, const char *name,
                                 bool keeps_existing) {
    struct bzs_rdb_libraries stored;
    blitzdb_status status = *name != '\0' ? BLITZDB_OK : BLITZDB_INVALID;
    bzs_rdb_libraries_open_stored(&stored, db);
    for (struct bzs_slice code; status == BLITZDB_OK && bzs_rdb_libraries_next(&stored, &code);) {
        char *other = name_of(code);
        if (other == NULL)
            status = BLITZDB_NO_MEMORY;
        else if (strcmp(other, name) != 0)
            bzs_rdb_libraries_add(payload, code);
        else if (keeps_existing)
            status = BLITZDB_CONDITION_FAILED;
        free(other);
    }
    blitzdb_status closed = bzs_rdb_libraries_close(&stored);
    return status == BLITZDB_OK ? closed : status;
}

blitzdb_status bzx_library_store(blitzdb *db, const struct bzx_entry *entry, bool keeps_existing) {
    const struct bzs_slice code = {entry->value, entry->value_size};
    struct bzs_rdb_payload payload;
    char *name = name_of(code);
    bzs_rdb_libraries_begin(&payload);
    blitzdb_status status = name != NULL ? add_others(&payload, db, name, keeps_existing) : BLITZDB_NO_MEMORY;
    bzs_rdb_libraries_add(&payload, code);
    if (!bzs_rdb_libraries_end(&payload))
        status = BLITZDB_NO_MEMORY;
    if (status == BLITZDB_OK)
        status = blitzdb_attachment_set(db, BZS_LIBRARIES_ATTACHMENT, payload.data, payload.size);
    free(payload.data);
    free(name);
    return status;
}
