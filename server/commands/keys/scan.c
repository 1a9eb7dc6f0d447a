/**
 * @file
 * @brief KEYS, SCAN and RANDOMKEY: commands that look for keys.
 */
#include "commands/keys/scan.h"

#include <string.h>

#include "base/decimal.h"
#include "commands/long.h"
#include "session/shared/shared.h"
#include "sharding/router.h"

/** The number of entries that KEYS visits in one step. No lock is held between the steps. */
#define KEYS_STEP 1024

/* The batch size of an ordered scan. Writers may have to wait while one batch is read. */
enum { KEYS_AT_ONCE = 256 };

/** An ordered scan of the keys that have the literal prefix of a pattern. */
struct walk {
    struct bzs_slice pattern;
    blitzdb_scan_fn show;
    void *user;
    size_t left;           /**< the keys that remain of the current batch */
    struct bzs_reply last; /**< the last key of the batch */
};

/** Copies the literal prefix of a glob pattern, truncated to the size of the buffer, and returns its size. */
static size_t read_prefix(struct bzs_slice pattern, char prefix_out[BZS_SCAN_CURSOR_KEY_MAX]) {
    size_t size = 0;

    for (size_t i = 0; i < pattern.size && size < BZS_SCAN_CURSOR_KEY_MAX; i++) {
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

    if (entry->expire_at_ms >= 0 && blitzdb_glob_match(walk->pattern.data, walk->pattern.size, entry->key,
                                                       entry->key_size, 0) == BLITZDB_OK)
        walk->show(walk->user, entry);
    if (--walk->left == 0) {
        walk->last.size = 0;
        bzs_reply_raw(&walk->last, entry->key, entry->key_size);
    }
}

/**
 * Scans up to `count` keys in batches. Afterwards `walk->left` is 0 if there may be more keys. Returns false
 * if the ordered scan is unavailable or fails.
 */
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

/**
 * Passes the matches among the next `count` keys to `show`, and advances the cursor. Returns false if the
 * caller must scan the hash tables instead. The cursor is then a table cursor, and some keys may have been
 * passed already.
 */
static bool walk_in_order(struct bzs_scan *scan, const struct bzs_call *call, size_t count,
                          blitzdb_scan_fn show, void *user) {
    char bytes[BZS_SCAN_CURSOR_KEY_MAX], after[BZS_SCAN_CURSOR_KEY_MAX];
    const struct bzs_slice prefix = {bytes, read_prefix(scan->pattern, bytes)};
    struct bzs_scan_cursors *scan_cursors = &call->server->scan_cursors;
    struct walk walk = {.pattern = scan->pattern, .show = show, .user = user};
    blitzdb_key_range range = {.struct_size = sizeof(range),
                               .prefix = prefix.data,
                               .prefix_size = prefix.size,
                               .flags = BLITZDB_KEYS_NO_WAIT | BLITZDB_KEYS_WITH_EXPIRED};
    bool is_in_order = scan->cursor == 0 && prefix.size > 0;

    if (bzs_is_scan_cursor(scan->cursor)) {
        range.after_size = bzs_scan_cursors_get(scan_cursors, scan->cursor, prefix, after);
        range.after = after;
        is_in_order = range.after_size > 0;
        /* If an ordered scan cannot continue, it restarts from cursor 0 as a scan of the hash tables, and
         * remains one until it ends. */
        scan->cursor = 0;
    }
    is_in_order = is_in_order && walk_range(&walk, call->db, &range, count);
    if (is_in_order && walk.left == 0)
        scan->cursor = bzs_scan_cursors_put(scan_cursors, (struct bzs_slice){walk.last.data, walk.last.size},
                                            prefix.size);
    bzs_reply_deinit(&walk.last);
    return is_in_order;
}

static void add_finding(void *user, const blitzdb_scan_entry *entry) {
    struct bzs_scan *scan = user;

    if (scan->cluster != NULL &&
        bzs_router_is_foreign_key(scan->cluster, (struct bzs_slice){entry->key, entry->key_size}))
        return;
    bzs_reply_bulk(&scan->found, entry->key, entry->key_size);
    scan->found_count++;
}

static blitzdb_status walk_tables(const struct bzs_call *call, struct bzs_scan *scan, blitzdb_scan_fn show,
                                  void *user) {
    return blitzdb_scan_keys(call->db, &scan->cursor, scan->pattern.data, scan->pattern.size, scan->count,
                             show, user);
}

static blitzdb_status find_keys(const struct bzs_call *call, struct bzs_scan *scan, blitzdb_scan_fn show,
                                void *user) {
    return walk_in_order(scan, call, scan->count, show, user) ? BLITZDB_OK
                                                              : walk_tables(call, scan, show, user);
}

static void add_candidate(void *candidates, const blitzdb_scan_entry *entry) {
    bzs_reply_raw(candidates, &entry->key_size, sizeof(entry->key_size));
    bzs_reply_raw(candidates, entry->key, entry->key_size);
}

/**
 * Finds the keys that have the requested type. Types cannot be looked up while the scan holds its lock, so
 * the keys are first collected in a buffer, each preceded by its size.
 */
static blitzdb_status find_keys_of_type(const struct bzs_call *call, struct bzs_scan *scan) {
    struct bzs_reply candidates = {0};
    struct bzs_slice key = {NULL, 0};
    blitzdb_status status = find_keys(call, scan, add_candidate, &candidates);

    scan->found.failed = candidates.failed;
    for (size_t at = 0; at < candidates.size && !candidates.failed; at += sizeof(key.size) + key.size) {
        memcpy(&key.size, candidates.data + at, sizeof(key.size));
        key.data = candidates.data + at + sizeof(key.size);
        if (bzs_arg_is(scan->type, blitzdb_type_name(bzs_data_type(call, key))))
            add_finding(scan, &(blitzdb_scan_entry){.key = key.data, .key_size = key.size});
    }
    bzs_reply_deinit(&candidates);
    return status;
}

static void reply_findings(struct bzs_call *call, const struct bzs_scan *scan) {
    bzs_reply_array(call->reply, scan->found_count);
    bzs_reply_raw(call->reply, scan->found.data, scan->found.size);
}

static void run_keys(struct bzs_call *call) {
    struct bzs_scan scan = {.cluster = call->server->cluster, .count = KEYS_STEP, .pattern = call->argv[1]};
    blitzdb_status status = BLITZDB_OK;

    bzs_reply_init(&scan.found);
    if (!walk_in_order(&scan, call, SIZE_MAX, add_finding, &scan)) {
        scan.found.size = scan.found_count = 0;
        do
            status = walk_tables(call, &scan, add_finding, &scan);
        while (status == BLITZDB_OK && scan.cursor != 0 && !scan.found.failed);
    }

    if (bzs_data_succeeded(call, scan.found.failed ? BLITZDB_NO_MEMORY : status))
        reply_findings(call, &scan);
    bzs_reply_deinit(&scan.found);
}

/**
 * Parses a cursor by the rules of strtoull(), as Redis does. A sign is allowed, a negative number wraps
 * around, an empty argument means 0, and a zero byte ends the number.
 */
static bool parse_cursor(struct bzs_slice argument, uint64_t *cursor_out) {
    size_t i = 0;
    size_t digits = 0;
    uint64_t cursor = 0;
    bool negative = argument.size > 0 && argument.data[0] == '-';

    if (negative || (argument.size > 0 && argument.data[0] == '+'))
        i++;
    for (; i < argument.size && argument.data[i] >= '0' && argument.data[i] <= '9'; i++, digits++) {
        uint64_t digit = (uint64_t)(argument.data[i] - '0');

        if (cursor > (UINT64_MAX - digit) / 10)
            return false;
        cursor = cursor * 10 + digit;
    }
    if ((i > 0 && digits == 0) || (i < argument.size && argument.data[i] != '\0'))
        return false;
    *cursor_out = negative ? 0 - cursor : cursor;
    return true;
}

/** Parses the number after COUNT. Returns false after an error reply. */
static bool parse_count(struct bzs_call *call, size_t index, size_t *count_out) {
    int64_t count = 0;

    if (!bzs_arg_integer(call, index, &count))
        return false;
    if (count < 1) {
        bzs_reply_syntax_error(call);
        return false;
    }
    *count_out = (size_t)count;
    return true;
}

bool bzs_scan_begin(struct bzs_scan *scan, struct bzs_call *call, size_t index) {
    *scan = (struct bzs_scan){.cluster = call->server->cluster, .count = 10};
    bzs_reply_init(&scan->found);
    if (!parse_cursor(call->argv[index], &scan->cursor))
        return bzs_refuse(call, "ERR invalid cursor");
    if (call->server->raft_status == NULL) {
        scan->cursor = bzs_cursor_has_tag(scan->cursor) ? 0 : scan->cursor;
        return true;
    }
    scan->tag.origin = (unsigned)(bzs_hash(&call->server->hash_key, "scan", 4) % BZS_CURSOR_ORIGINS);
    return bzs_cursor_tag_remove(&scan->tag, &scan->cursor) ||
           bzs_refuse(call, "ERR invalid cursor: the scan has changed servers too often; start again at 0, "
                            "and send all steps to one server");
}

bool bzs_scan_options(struct bzs_scan *scan, struct bzs_call *call, uint32_t type) {
    for (size_t i = type == BLITZDB_TYPE_NONE ? 2 : 3; i < call->argc; i++) {
        struct bzs_slice word = call->argv[i];
        bool has_value = i + 1 < call->argc;

        if (has_value && bzs_arg_is(word, "count")) {
            if (!parse_count(call, ++i, &scan->count))
                return false;
        } else if (has_value && bzs_arg_is(word, "match")) {
            scan->pattern = call->argv[++i];
        } else if (has_value && bzs_arg_is(word, "type") && type == BLITZDB_TYPE_NONE) {
            scan->type = call->argv[++i];
        } else if (!bzs_arg_is(word, "novalues")) {
            return bzs_refuse(call, "ERR syntax error");
        } else if (type != BLITZDB_TYPE_HASH) {
            return bzs_refuse(call, "ERR NOVALUES option can only be used in HSCAN");
        } else {
            scan->without_values = true;
        }
    }
    return true;
}

void bzs_scan_end(struct bzs_scan *scan, struct bzs_call *call, blitzdb_status status) {
    char cursor[BZS_DECIMAL_SIZE];

    if (bzs_data_succeeded(call, scan->found.failed ? BLITZDB_NO_MEMORY : status)) {
        if (call->server->raft_status != NULL)
            scan->cursor = bzs_cursor_tag_add(scan->tag, scan->cursor);
        bzs_reply_array(call->reply, 2);
        bzs_reply_bulk(call->reply, cursor, bzs_format_unsigned(scan->cursor, cursor));
        reply_findings(call, scan);
    }
    bzs_reply_deinit(&scan->found);
}

bool bzs_scan_is_long(const struct bzs_call *call) {
    int64_t count = 0;

    for (size_t i = 3; i + 1 < call->argc; i++)
        if (bzs_arg_is(call->argv[i], "count") && bzs_parse_integer(call->argv[i + 1], &count) && count > 0 &&
            bzs_long_limit(call, call->argv[1], (uint64_t)count))
            return bzs_long_keys(call);
    return false;
}

static void run_scan(struct bzs_call *call) {
    struct bzs_scan scan;

    if (bzs_scan_begin(&scan, call, 1) && bzs_scan_options(&scan, call, BLITZDB_TYPE_NONE))
        bzs_scan_end(&scan, call,
                     scan.type.data != NULL ? find_keys_of_type(call, &scan)
                                            : find_keys(call, &scan, add_finding, &scan));
}

static void run_randomkey(struct bzs_call *call) {
    void *key = NULL;
    size_t size = 0;
    blitzdb_status status = blitzdb_random_key(call->db, &key, &size);

    if (status == BLITZDB_NOT_FOUND) {
        bzs_reply_null(call->reply);
    } else if (bzs_data_succeeded(call, status)) {
        bzs_reply_bulk(call->reply, key, size);
        blitzdb_free(call->db, key);
    }
}

const struct bzs_command bzs_commands_scan[] = {
    {.name = "keys",
     .handler = run_keys,
     .arity = 2,
     .flags = BZS_READONLY,
     .categories = BZS_AT_KEYSPACE | BZS_AT_DANGEROUS,
     .family = BZS_FAMILY_GENERIC,
     .since = "1.0.0",
     .summary = "Lists the keys that match a pattern.",
     .complexity = "O(N) for N keys of the keyspace",
     .arguments = "pattern:pattern",
     .tips = "request_policy:all_shards nondeterministic_output_order"},
    {.name = "scan",
     .handler = run_scan,
     .arity = -2,
     .flags = BZS_READONLY,
     .family = BZS_FAMILY_GENERIC,
     .since = "2.8.0",
     .summary = "Lists the keys incrementally, using a cursor.",
     .complexity = "O(1) for a call, O(N) for a full scan of N keys",
     .arguments = "cursor:integer ?pattern:pattern=MATCH ?count:integer=COUNT ?type:string=TYPE@6.0.0",
     .history = "6.0.0 TYPE",
     .tips = "nondeterministic_output request_policy:special"},
    {.name = "randomkey",
     .handler = run_randomkey,
     .arity = 1,
     .flags = BZS_READONLY,
     .family = BZS_FAMILY_GENERIC,
     .since = "1.0.0",
     .summary = "Picks a key at random.",
     .tips = "request_policy:all_shards nondeterministic_output"},
    {.name = NULL},
};
