#include "replica/change_watch.h"

#include "bzt_info.h"

static uint64_t count_keys(const char *info) {
    struct bzt_info_line line;
    uint64_t total = 0, keys = 0;
    unsigned keyspace = 0;
    while (bzt_info_next(&info, &line))
        total += bzt_info_keyspace(&line, &keyspace, &keys) ? keys : 0;
    return total;
}

bool bzx_change_watch_sample(struct bzx_change_watch *watch, const char *info) {
    const struct bzx_change_watch before = *watch;
    *watch = (struct bzx_change_watch){.has_sample = true,
                                       .is_saving = bzt_info_number(info, "rdb_bgsave_in_progress") != 0,
                                       .changes = bzt_info_number(info, "rdb_changes_since_last_save"),
                                       .saved_at_s = bzt_info_number(info, "rdb_last_save_time"),
                                       .keys = count_keys(info)};
    bool has_saved = watch->saved_at_s != before.saved_at_s || watch->changes < before.changes;
    /*
     * A save that was already running resets the counter only to the changes since its start, and those may
     * precede the previous sample.
     */
    uint64_t known = has_saved && !before.is_saving ? 0 : before.changes;
    return before.has_sample && (watch->changes > known || watch->keys > before.keys);
}
