#include "acl/user_log.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/byte_order.h"

#define HEAD_NAME "blitzdb.users"

enum {
    HEAD_SIZE = 32,
    NAME_SIZE = 48,
    ENTRY_OVERHEAD_BYTES = 128,
    /* The log counts as long once its changes exceed its first entry by this many bytes. */
    CHANGE_BYTES_MIN = 4096,
};

/**
 * The head of the log, which is an attachment of its own. It holds the serial numbers of the first and last
 * entry, the size of the first entry, and the total size of the later entries.
 */
struct head {
    uint64_t first, last, whole_bytes, change_bytes;
};

static const char *entry_name(uint64_t serial, char name_out[NAME_SIZE]) {
    (void)snprintf(name_out, NAME_SIZE, HEAD_NAME ".%" PRIu64, serial);
    return name_out;
}

/** Reads the head, which is zeroed if there is no log. */
static blitzdb_status read_head(blitzdb *db, struct head *head_out) {
    void *value = NULL;
    size_t size = 0;
    *head_out = (struct head){0};
    blitzdb_status status = blitzdb_attachment_get(db, HEAD_NAME, &value, &size);
    if (status != BLITZDB_OK)
        return status == BLITZDB_NOT_FOUND ? BLITZDB_OK : status;
    const uint8_t *bytes = value;
    if (size >= HEAD_SIZE)
        *head_out = (struct head){bzs_load_u64(bytes), bzs_load_u64(bytes + 8), bzs_load_u64(bytes + 16),
                                  bzs_load_u64(bytes + 24)};
    blitzdb_free(db, value);
    return head_out->first > 0 && head_out->first <= head_out->last ? BLITZDB_OK : BLITZDB_CORRUPT;
}

static blitzdb_status write_head(blitzdb *db, const struct head *head) {
    uint8_t bytes[HEAD_SIZE];
    bzs_put_u64(bytes, head->first);
    bzs_put_u64(bytes + 8, head->last);
    bzs_put_u64(bytes + 16, head->whole_bytes);
    bzs_put_u64(bytes + 24, head->change_bytes);
    return blitzdb_attachment_set(db, HEAD_NAME, bytes, sizeof(bytes));
}

/** Adds an entry to the update. The entry is missing if the log was shortened after its head was read. */
static blitzdb_status read_entry(blitzdb *db, uint64_t serial, struct bzs_user_update *update) {
    char name[NAME_SIZE];
    void *value = NULL;
    size_t size = 0;
    blitzdb_status status = blitzdb_attachment_get(db, entry_name(serial, name), &value, &size);
    if (status != BLITZDB_OK)
        return status == BLITZDB_NOT_FOUND ? BLITZDB_BUSY : status;
    char *text = realloc(update->text, update->size + size);
    if (text != NULL) {
        memcpy(text + update->size, value, size);
        update->text = text;
        update->size += size;
    }
    blitzdb_free(db, value);
    return text != NULL ? BLITZDB_OK : BLITZDB_NO_MEMORY;
}

blitzdb_status bzs_user_log_read(blitzdb *db, struct bzs_raft_status *raft_status, uint64_t applied,
                                 struct bzs_user_update *update_out) {
    struct head head;
    *update_out = (struct bzs_user_update){.role_epoch = raft_status->role_epoch};
    int role = raft_status->role;
    blitzdb_status status = role != BZS_ROLE_NONE ? read_head(db, &head) : BLITZDB_BUSY;
    if (status != BLITZDB_OK)
        return status;
    if (head.last < applied) /* This member's data is older than its active users. */
        return BLITZDB_BUSY;
    update_out->leads = role >= BZS_ROLE_LEADER;
    update_out->serial = head.last;
    update_out->is_whole = head.first > applied;
    update_out->is_long = head.change_bytes > head.whole_bytes + CHANGE_BYTES_MIN;
    for (uint64_t done = update_out->is_whole ? head.first - 1 : applied;
         done < head.last && status == BLITZDB_OK; done++)
        status = read_entry(db, done + 1, update_out);
    if (status != BLITZDB_OK) {
        free(update_out->text);
        update_out->text = NULL;
    } else if (update_out->leads && head.last != applied) {
        update_out->position = blitzdb_log_position(db);
    }
    return status;
}

enum bzs_user_verdict bzs_user_log_verdict(struct bzs_raft_status *raft_status,
                                           const struct bzs_user_update *update) {
    struct bzs_commit_progress progress = bzs_raft_status_progress(raft_status, update->role_epoch, 0);
    /*
     * Passing the earliest possible time checks only the role epoch, and ignores the leader's lease and a
     * follower's lag. Those do not matter here, because committed changes stay committed.
     */
    if (!bzs_raft_status_is_fresh(raft_status, update->role_epoch, INT64_MIN))
        return BZS_USERS_VOID;
    return progress.committed >= update->position ? BZS_USERS_COMMITTED : BZS_USERS_PENDING;
}

/** Writes the head after the entry and before any removal, so that the log stays valid if a step fails. */
static blitzdb_status append_locked(blitzdb *db, uint64_t after, struct bzs_slice text, bool is_whole) {
    char name[NAME_SIZE];
    struct head old;
    blitzdb_status status = read_head(db, &old);
    if (status != BLITZDB_OK)
        return status;
    if (old.last != after || (after == 0 && !is_whole))
        return BLITZDB_CONDITION_FAILED;
    struct head head = {old.first, after + 1, old.whole_bytes,
                        old.change_bytes + text.size + ENTRY_OVERHEAD_BYTES};
    if (is_whole)
        head = (struct head){head.last, head.last, text.size, 0};
    status = blitzdb_attachment_set(db, entry_name(head.last, name), text.data, text.size);
    if (status == BLITZDB_OK)
        status = write_head(db, &head);
    for (uint64_t serial = old.first; status == BLITZDB_OK && serial < head.first; serial++)
        if (blitzdb_attachment_set(db, entry_name(serial, name), NULL, 0) != BLITZDB_OK)
            break; /* The entries that are left are never read again, and only waste memory. */
    return status;
}

blitzdb_status bzs_user_log_append(blitzdb *db, uint64_t after, struct bzs_slice text, bool is_whole) {
    blitzdb_section_options options = BLITZDB_SECTION_OPTIONS_INIT;
    blitzdb_section *section;
    blitzdb *inside;
    options.whole = 1;
    options.kind = BLITZDB_SECTION_WRITES;
    blitzdb_status status = blitzdb_section_begin(db, &options, &section);
    if (status != BLITZDB_OK)
        return status;
    status = blitzdb_section_handle(section, 0, &inside);
    if (status == BLITZDB_OK)
        status = append_locked(inside, after, text, is_whole);
    blitzdb_status ended = blitzdb_section_end(section, BLITZDB_DURABILITY_NONE);
    return status == BLITZDB_OK ? ended : status;
}
