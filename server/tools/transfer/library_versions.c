#include "library_versions.h"

#include <blitzdb/rdb.h>
#include <stdio.h>
#include <string.h>

#include "protocol/rdb/libraries.h"

struct checksums {
    uint64_t name, code;
};

/* Compares and adds a library. `*name_out` is valid until the set is used again. */
static enum bzx_library_version add(struct bzx_library_versions *versions, const struct bzx_entry *entry,
                                    struct bzs_slice *name_out) {
    const struct bzs_slice code = {entry->value, entry->value_size};
    struct bzx_byte_buffer *known = &versions->checksums;
    char *scratch = (char *)bzx_byte_buffer_room(known, bzs_library_head_size(code) + 1);
    if (scratch == NULL)
        return BZX_LIBRARY_NO_MEMORY;
    const struct bzs_library_head head = bzs_library_head_read(code, scratch);
    if (head.error != NULL)
        return BZX_LIBRARY_NEW;
    *name_out = head.name;
    const struct checksums own = {blitzdb_rdb_crc(0, head.name.data, head.name.size),
                                  blitzdb_rdb_crc(0, code.data, code.size)};
    for (size_t at = 0; at < known->size; at += sizeof own) {
        struct checksums other;
        memcpy(&other, known->data + at, sizeof other);
        if (other.name == own.name)
            return other.code == own.code ? BZX_LIBRARY_REPEATED : BZX_LIBRARY_DIFFERENT;
    }
    return bzx_byte_buffer_append(known, &own, sizeof own) ? BZX_LIBRARY_NEW : BZX_LIBRARY_NO_MEMORY;
}

enum bzx_library_version bzx_library_versions_add(struct bzx_library_versions *versions,
                                                  const struct bzx_entry *entry) {
    struct bzs_slice name;
    return add(versions, entry, &name);
}

enum bzx_library_version bzx_library_versions_check(struct bzx_library_versions *versions,
                                                    const struct bzx_entry *entry, struct bzx_tally *tally,
                                                    struct progress_line *line) {
    struct bzs_slice name;
    const enum bzx_library_version version = add(versions, entry, &name);
    if (version != BZX_LIBRARY_DIFFERENT)
        return version;
    progress_line_clear(line);
    (void)fprintf(
        stderr,
        "warning: the shards of the source have different versions of the library %.*s, and a target "
        "keeps only one; load the right one with FUNCTION LOAD REPLACE\n",
        (int)name.size, name.data);
    tally->needs_attention = true;
    return version;
}

void bzx_library_versions_clear(struct bzx_library_versions *versions) {
    bzx_byte_buffer_deinit(&versions->checksums);
    *versions = (struct bzx_library_versions){0};
}
