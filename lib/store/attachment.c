#include "store/attachment.h"

#include "base/alloc.h"

static struct bzd_slice copied_to(uint8_t *to, struct bzd_slice bytes) {
    if (bytes.size > 0)
        memcpy(to, bytes.data, bytes.size);
    return bzd_slice_of(to, bytes.size);
}

struct bzd_attachment *bzd_attachment_create(const blitzdb_env *env, const struct bzd_record *record) {
    struct bzd_attachment *made = bzd_alloc(env, sizeof *made + record->key.size + record->value.size);
    if (made == NULL)
        return NULL;
    made->record = *record;
    made->record.key = copied_to(made->bytes, record->key);
    made->record.value = copied_to(made->bytes + record->key.size, record->value);
    return made;
}

struct bzd_attachment **bzd_attachment_link(struct bzd_attachment **list, struct bzd_slice name) {
    while (*list != NULL && !bzd_slice_equal((*list)->record.key, name))
        list = &(*list)->next;
    return list;
}

void bzd_attachment_drop(const blitzdb_env *env, struct bzd_attachment **link) {
    struct bzd_attachment *dropped = *link;
    if (dropped != NULL)
        *link = dropped->next;
    bzd_free(env, dropped);
}

void bzd_attachment_put(const blitzdb_env *env, struct bzd_attachment **list,
                        struct bzd_attachment *attachment) {
    struct bzd_attachment **link = bzd_attachment_link(list, attachment->record.key);
    bzd_attachment_drop(env, link);
    attachment->next = *link;
    *link = attachment;
    if (attachment->record.value.size == 0)
        bzd_attachment_drop(env, link);
}
