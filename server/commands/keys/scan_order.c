#include "commands/keys/scan_order.h"

#include "engine/shared.h"

enum { KEYS_AT_ONCE = 256 }; /* for which writers may have to wait */

struct walk {
    struct bzs_slice pattern;
    blitzdb_scan_fn show;
    void *user;
    size_t left;           /**< of the keys asked for at once */
    struct bzs_reply last; /**< of them */
};

/** Copies what every match begins with, as far as there is room. */
static size_t read_prefix(struct bzs_slice pattern, char prefix_out[BZS_BOOKMARK_KEY_MAX]) {
    size_t size = 0;

    for (size_t i = 0; i < pattern.size && size < BZS_BOOKMARK_KEY_MAX; i++) {
        char byte = pattern.data[i];

        if (byte == '*' || byte == '?' || byte == '[')
            break;
        if (byte == '\\' && i + 1 < pattern.size)
            byte = pattern.data[++i];
        prefix_out[size++] = byte;
    }
    return size;
}

static void see_key(void *user, const blitzdb_scan_entry *entry) {
    struct walk *walk = user;

    if (blitzdb_glob_match(walk->pattern.data, walk->pattern.size, entry->key, entry->key_size, 0) ==
        BLITZDB_OK)
        walk->show(walk->user, entry);
    if (--walk->left == 0) {
        walk->last.size = 0;
        bzs_reply_raw(&walk->last, entry->key, entry->key_size);
    }
}

/** Afterwards `left` is 0 if there may be more keys. */
static bool walk_range(struct walk *walk, blitzdb *db, blitzdb_key_range *range, size_t count) {
    for (; count > 0 && walk->left == 0; count -= range->limit) {
        walk->left = range->limit = count < KEYS_AT_ONCE ? count : KEYS_AT_ONCE;
        if (blitzdb_order_scan(db, range, see_key, walk, NULL) != BLITZDB_OK || walk->last.failed)
            return false;
        range->after = walk->last.data;
        range->after_size = walk->last.size;
    }
    return true;
}

bool bzs_scan_in_order(struct bzs_scan *scan, const struct bzs_call *call, size_t count, blitzdb_scan_fn show,
                       void *user) {
    char bytes[BZS_BOOKMARK_KEY_MAX], after[BZS_BOOKMARK_KEY_MAX];
    const struct bzs_slice prefix = {bytes, read_prefix(scan->pattern, bytes)};
    struct bzs_bookmarks *bookmarks = &call->server->bookmarks;
    struct walk walk = {.pattern = scan->pattern, .show = show, .user = user};
    blitzdb_key_range range = {.struct_size = sizeof(range),
                               .prefix = prefix.data,
                               .prefix_size = prefix.size,
                               .flags = BLITZDB_KEYS_NO_WAIT};
    bool is_in_order = scan->cursor == 0 && prefix.size > 0;

    if (bzs_is_bookmark(scan->cursor)) {
        range.after_size = bzs_bookmarks_get(bookmarks, scan->cursor, prefix, after);
        range.after = after;
        is_in_order = range.after_size > 0;
        scan->cursor = 0; /* a walk that cannot go on begins anew, and stays with the tables to its end */
    }
    is_in_order = is_in_order && walk_range(&walk, call->db, &range, count);
    if (is_in_order && walk.left == 0)
        scan->cursor =
            bzs_bookmarks_put(bookmarks, (struct bzs_slice){walk.last.data, walk.last.size}, prefix.size);
    bzs_reply_deinit(&walk.last);
    return is_in_order;
}
