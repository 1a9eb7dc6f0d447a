#include "verify/library_comparison.h"

#include <stdlib.h>
#include <string.h>

#include <blitzdb/checksum.h>

#include "protocol/rdb/libraries.h"

/* One name of a library, and where it was found. */
struct library {
    struct library *next;
    uint64_t hash; /* the hash of the code in the source */
    bool is_in_source, has_other_code;
    size_t targets; /* the masters of the target that have it */
    char name[];
};

static struct library *find_or_add(struct library **list, struct bzs_slice code) {
    struct library *added = calloc(1, sizeof *added + bzs_library_head_size(code) + 1);
    if (added == NULL)
        return NULL;
    const struct bzs_library_head head = bzs_library_head_read(code, added->name);
    bool is_named = head.error == NULL && bzs_library_name_error(head.name) == NULL;
    if (is_named)
        memmove(added->name, head.name.data, head.name.size);
    added->name[is_named ? head.name.size : 0] = '\0';
    while (*list != NULL && strcmp((*list)->name, added->name) != 0)
        list = &(*list)->next;
    if (*list == NULL)
        *list = added;
    else
        free(added);
    return *list;
}

static bool see_in_source(void *list, struct bzs_slice code) {
    struct library *library = find_or_add(list, code);
    if (library == NULL)
        return false;
    uint64_t hash = blitzdb_siphash(0, 0, code.data, code.size);
    library->has_other_code |= library->is_in_source && library->hash != hash;
    library->hash = hash;
    library->is_in_source = true;
    return true;
}

static bool see_in_target(void *list, struct bzs_slice code) {
    struct library *library = find_or_add(list, code);
    if (library == NULL)
        return false;
    library->has_other_code |= library->hash != blitzdb_siphash(0, 0, code.data, code.size);
    library->targets++;
    return true;
}

static const char *difference_of(const struct library *library, size_t masters) {
    if (!library->is_in_source)
        return "only in the target";
    if (library->targets < masters)
        return library->targets == 0 ? "missing in the target" : "missing in a group of the target";
    return library->has_other_code ? "with other code" : NULL;
}

enum bzx_step bzx_compare_libraries(struct bzx_side *source, struct bzx_side *target, FILE *out,
                                    uint64_t *differences_out, struct bzx_failure *failure) {
    struct library *list = NULL;
    enum bzx_step step = BZX_STEP_ENTRY;
    for (size_t i = 0; i < source->masters && step == BZX_STEP_ENTRY; i++)
        step = source->list_libraries(source, i, see_in_source, &list, failure);
    for (size_t i = 0; i < target->masters && step == BZX_STEP_ENTRY; i++)
        step = target->list_libraries(target, i, see_in_target, &list, failure);
    *differences_out = 0;
    while (list != NULL) {
        struct library *library = list;
        const char *difference = step == BZX_STEP_ENTRY ? difference_of(library, target->masters) : NULL;
        *differences_out += difference != NULL;
        if (difference != NULL && out != NULL)
            (void)fprintf(out, "differs: function library %s: {\"library\":\"%s\"}\n", difference,
                          library->name);
        list = library->next;
        free(library);
    }
    return step;
}
