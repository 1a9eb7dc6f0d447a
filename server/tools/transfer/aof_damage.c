#include "aof_damage.h"

/** An argument above this size is assumed to be a value, unless it names an existing key. */
enum { SUSPECT_SIZE_MAX = 1024 };

void bzx_damage_init(struct bzx_damage *damage, blitzdb *db) {
    struct bzs_hash_key random;
    bzs_hash_key_init(&random);
    *damage = (struct bzx_damage){.db = db};
    memcpy(damage->marker, &random, sizeof random);
}

enum bzx_key_state bzx_damage_state_of(const struct bzx_damage *damage, const void *value, size_t size) {
    bool has_marker_size = size == sizeof damage->marker || size == sizeof damage->marker - 1;
    if (!has_marker_size || memcmp(value, damage->marker, size) != 0)
        return BZX_KEY_WHOLE;
    return size == sizeof damage->marker ? BZX_KEY_DAMAGED : BZX_KEY_SUSPECT;
}

static enum bzx_key_state get_state(struct bzx_damage *damage, struct bzx_aof_key key) {
    char value[sizeof damage->marker];
    size_t size = 0;
    blitzdb *handle = NULL;
    blitzdb_status status = blitzdb_keyspace(damage->db, key.keyspace, &handle);
    if (status == BLITZDB_OK)
        status = blitzdb_get(handle, key.name.data, key.name.size, value, sizeof value, &size);
    damage->has_failed |= status == BLITZDB_NO_MEMORY;
    if (status == BLITZDB_OK)
        return bzx_damage_state_of(damage, value, size);
    return status == BLITZDB_NOT_FOUND ? BZX_KEY_ABSENT : BZX_KEY_WHOLE;
}

/** Deletes the key, or gives it a marker. A keyspace that does not exist has no keys to mark. */
static void set_state(struct bzx_damage *damage, struct bzx_aof_key key, enum bzx_key_state state) {
    blitzdb *handle = NULL;
    blitzdb_status status = blitzdb_keyspace(damage->db, key.keyspace, &handle);
    if (status == BLITZDB_OK && state == BZX_KEY_ABSENT)
        status = blitzdb_del(handle, key.name.data, key.name.size);
    else if (status == BLITZDB_OK)
        status = blitzdb_set(handle, key.name.data, key.name.size, damage->marker,
                             sizeof damage->marker - (state == BZX_KEY_SUSPECT));
    damage->has_failed |= status == BLITZDB_NO_MEMORY;
}

static bool has_marker(struct bzx_damage *damage, struct bzx_aof_key key) {
    enum bzx_key_state state = get_state(damage, key);
    return state == BZX_KEY_SUSPECT || state == BZX_KEY_DAMAGED;
}

static void remove_marker(struct bzx_damage *damage, struct bzx_aof_key key) {
    if (has_marker(damage, key))
        set_state(damage, key, BZX_KEY_ABSENT);
}

static struct bzx_aof_key key_at(const struct bzx_damage *damage, struct bzx_aof_command command,
                                 size_t index) {
    return (struct bzx_aof_key){damage->keyspace, command.argv[index]};
}

/** Calls `visit` for each key of a command until it returns true, and returns whether it did. */
static bool visit_keys(struct bzx_damage *damage, struct bzx_aof_command command,
                       bool (*visit)(struct bzx_damage *damage, struct bzx_aof_key key,
                                     enum bzs_replay_use use)) {
    struct bzs_replay_keys ranges[BZS_REPLAY_RANGES_MAX];
    size_t count = bzx_aof_find_keys(command, ranges);
    for (const struct bzs_replay_keys *range = ranges; range < ranges + count; range++)
        for (size_t i = range->first; i <= range->last; i += range->step)
            if (visit(damage, key_at(damage, command, i), range->use))
                return true;
    return false;
}

static bool mark_output(struct bzx_damage *damage, struct bzx_aof_key key, enum bzs_replay_use use) {
    if (use == BZS_REPLAY_UPDATES || use == BZS_REPLAY_OVERWRITES) {
        set_state(damage, key, BZX_KEY_DAMAGED);
    } else if (use == BZS_REPLAY_MAY_UPDATE) {
        enum bzx_key_state state = get_state(damage, key);
        if (state == BZX_KEY_WHOLE)
            set_state(damage, key, BZX_KEY_DAMAGED);
        else if (state == BZX_KEY_ABSENT && key.name.size <= SUSPECT_SIZE_MAX)
            set_state(damage, key, BZX_KEY_SUSPECT);
    }
    return false;
}

static bool is_damaged_input(struct bzx_damage *damage, struct bzx_aof_key key, enum bzs_replay_use use) {
    return use != BZS_REPLAY_OVERWRITES && has_marker(damage, key);
}

static bool clear_output(struct bzx_damage *damage, struct bzx_aof_key key, enum bzs_replay_use use) {
    if (use == BZS_REPLAY_OVERWRITES)
        remove_marker(damage, key);
    return false;
}

void bzx_damage_spread(struct bzx_damage *damage, struct bzx_aof_command command) {
    struct bzx_aof_key target;
    damage->has_gaps = true;
    if (!bzx_aof_moves_or_copies(damage->keyspace, command, &target)) {
        (void)visit_keys(damage, command, mark_output);
        return;
    }
    /* A key that went to a keyspace which does not exist here is reported under its old name. */
    if (!bzx_aof_is(command, "COPY"))
        set_state(damage, key_at(damage, command, 1),
                  target.keyspace < BLITZDB_KEYSPACES_MAX ? BZX_KEY_ABSENT : BZX_KEY_DAMAGED);
    set_state(damage, target, BZX_KEY_DAMAGED);
}

bool bzx_damage_admit(struct bzx_damage *damage, struct bzx_aof_command command) {
    struct bzx_aof_key target;
    if (!damage->has_gaps || command.argc < 2 || bzx_aof_is(command, "DEL UNLINK GETDEL GETSET"))
        return true;
    struct bzx_aof_key first = key_at(damage, command, 1);
    if (bzx_aof_moves_or_copies(damage->keyspace, command, &target)) {
        /* The source existed, or the command would not be in the log. */
        if (get_state(damage, first) != BZX_KEY_WHOLE)
            return false;
        remove_marker(damage, target);
        return true;
    }
    if (bzx_aof_is(command, "SET")) {
        if (bzx_aof_find_option(command, 3, "NX") > 0)
            remove_marker(damage, first);
        return bzx_aof_find_option(command, 3, "KEEPTTL") == 0 || !has_marker(damage, first);
    }
    if (bzx_aof_reads_by_pattern(command) || visit_keys(damage, command, is_damaged_input))
        return false;
    (void)visit_keys(damage, command, clear_output);
    return true;
}
