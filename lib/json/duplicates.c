#include "json/duplicates.h"

#include "base/alloc.h"

struct member {
    struct bzd_slice name;
    uint32_t begin, size; /**< its bytes in the object; the size is 0 once it is dropped */
};

/**
 * Replaces the first member of each name with the last, and marks the later members as dropped. `order` holds
 * the hash and the index of each member, in sorted order. Returns true if a name is repeated.
 */
static bool mark_duplicates(struct member members[], uint64_t order[], size_t count) {
    size_t distinct = 0; /* The members that stay are moved to the front of `order`. */
    for (size_t i = 0; i < count; i++) {
        struct member *member = &members[(uint32_t)order[i]];
        for (size_t k = distinct; k-- > 0 && order[k] >> 32 == order[i] >> 32 && member->size > 0;) {
            if (bzd_slice_equal(members[(uint32_t)order[k]].name, member->name)) {
                members[(uint32_t)order[k]] = *member;
                member->size = 0;
            }
        }
        if (member->size > 0)
            order[distinct++] = order[i];
    }
    return distinct < count;
}

static blitzdb_status rewrite(struct bzd_buffer *packed, size_t begin, const struct member members[],
                              size_t count) {
    if (bzd_buffer_reserve(packed, packed->size - begin) != BLITZDB_OK)
        return BLITZDB_NO_MEMORY;
    uint8_t *content = packed->data + begin, *copy = packed->data + packed->size;
    size_t size = 0;
    for (size_t i = 0; i < count; size += members[i++].size)
        memcpy(copy + size, content + members[i].begin, members[i].size);
    memcpy(content, copy, size);
    packed->size = begin + size;
    return BLITZDB_OK;
}

blitzdb_status bzd_json_drop_duplicates(struct bzd_buffer *packed, size_t begin, size_t count) {
    uint64_t *order = bzd_alloc(packed->env, count * (2 * sizeof *order + sizeof(struct member)));
    if (order == NULL)
        return BLITZDB_NO_MEMORY;
    struct member *members = (void *)(order + 2 * count);
    const struct bzd_json_node object = {
        .kind = BLITZDB_JSON_OBJECT, .data = packed->data + begin, .size = (uint32_t)(packed->size - begin)};
    struct bzd_json_children children;
    struct bzd_json_node value;
    bzd_json_children_init(&children, &object, 0);
    for (size_t i = 0; i < count; i++) {
        members[i].begin = children.position;
        (void)bzd_json_next(&children, &members[i].name, &value);
        members[i].size = children.position - members[i].begin;
        order[i] = (uint64_t)bzd_json_hash(members[i].name) << 32 | i;
    }
    bzd_json_sort(order, count, NULL, NULL);
    const blitzdb_status status =
        mark_duplicates(members, order, count) ? rewrite(packed, begin, members, count) : BLITZDB_OK;
    bzd_free(packed->env, order);
    return status;
}
