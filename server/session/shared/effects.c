#include "session/shared/effects.h"

enum { REPORTS_SIZE_MAX = 32 * 1024 * 1024 };

/* Each effect is followed by the slices of its parts, their bytes, and padding. */
static _Thread_local struct bzs_reply *keeping;

static size_t padding_behind(size_t size) {
    return -size % _Alignof(struct bzs_effect);
}

void bzs_effects_keep_in(struct bzs_reply *kept) {
    keeping = kept;
}

bool bzs_effects_keep(const struct bzs_effect *effect) {
    static const char zeros[_Alignof(struct bzs_effect)];
    struct bzs_reply *kept = keeping;
    if (kept == NULL || (effect->is_report && kept->size > REPORTS_SIZE_MAX))
        return kept != NULL;
    size_t begin = kept->size;
    bzs_reply_raw(kept, effect, sizeof(*effect));
    bzs_reply_raw(kept, effect->parts, effect->part_count * sizeof(*effect->parts));
    for (size_t i = 0; i < effect->part_count; i++)
        bzs_reply_raw(kept, effect->parts[i].data, effect->parts[i].size);
    bzs_reply_raw(kept, zeros, padding_behind(kept->size));
    if (kept->failed)
        kept->size = begin;
    return true;
}

void bzs_effects_release(struct bzs_server *server, struct bzs_reply *kept, bool late) {
    for (size_t at = 0; at < kept->size; at += padding_behind(at)) {
        struct bzs_effect *effect = (void *)(kept->data + at);
        struct bzs_slice *parts = (void *)(effect + 1);
        effect->parts = parts;
        at += sizeof(*effect) + effect->part_count * sizeof(*parts);
        for (size_t i = 0; i < effect->part_count; i++) {
            parts[i].data = kept->data + at;
            at += parts[i].size;
        }
        if (effect->is_late == late)
            effect->happen(server, effect);
    }
}
