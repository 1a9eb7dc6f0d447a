#include "session/shared/deferred.h"

enum { REPORTS_SIZE_MAX = 32 * 1024 * 1024 };

/* Each action is followed by the slices of its parts, their bytes, and padding. */
static _Thread_local struct bzs_reply *keeping;

static size_t padding_behind(size_t size) {
    return -size % _Alignof(struct bzs_action);
}

void bzs_deferred_capture(struct bzs_reply *kept) {
    keeping = kept;
}

bool bzs_deferred_add(const struct bzs_action *action) {
    static const char zeros[_Alignof(struct bzs_action)];
    struct bzs_reply *kept = keeping;
    if (kept == NULL || (action->is_diagnostic && kept->size > REPORTS_SIZE_MAX))
        return kept != NULL;
    size_t begin = kept->size;
    bzs_reply_raw(kept, action, sizeof(*action));
    bzs_reply_raw(kept, action->parts, action->part_count * sizeof(*action->parts));
    for (size_t i = 0; i < action->part_count; i++)
        bzs_reply_raw(kept, action->parts[i].data, action->parts[i].size);
    bzs_reply_raw(kept, zeros, padding_behind(kept->size));
    if (kept->failed)
        kept->size = begin;
    return true;
}

void bzs_deferred_release(struct bzs_server *server, struct bzs_reply *kept, bool late) {
    for (size_t at = 0; at < kept->size; at += padding_behind(at)) {
        struct bzs_action *action = (void *)(kept->data + at);
        struct bzs_slice *parts = (void *)(action + 1);
        action->parts = parts;
        at += sizeof(*action) + action->part_count * sizeof(*parts);
        for (size_t i = 0; i < action->part_count; i++) {
            parts[i].data = kept->data + at;
            at += parts[i].size;
        }
        if (action->after_unlock == late)
            action->run(server, action);
    }
}
