#include "commands/strings/string_reply.h"

#include <stdlib.h>

#include "session/shared/shared.h"

/* A pinned string of up to COUNTED_MAX bytes counts toward `maxmemory` even after its key has changed. The
 * total size of such strings is limited to PINNED_BYTES_MAX and to `maxmemory` / MEMORY_LIMIT_DIVISOR.
 * Otherwise clients that do not read their replies could cause all keys to be evicted. */
enum { COUNTED_MAX = 512 * 1024, PINNED_BYTES_MAX = 8 * 1024 * 1024, MEMORY_LIMIT_DIVISOR = 64 };

struct pinned_string {
    struct bzs_server *server;
    blitzdb_pinned *pinned;
    int64_t counted_bytes; /**< its share of the server's `pinned_bytes` */
};

static void release_string(void *owner) {
    struct pinned_string *string = owner;
    blitzdb_unpin(string->pinned);
    string->server->pinned_bytes -= string->counted_bytes;
    free(string);
}

/**
 * Returns true if pinning `counted_bytes` more stays within the limits. Threads that check at the same time
 * can exceed the limits by one string each.
 */
static bool may_pin(const struct bzs_server *server, int64_t counted_bytes) {
    const int64_t total = server->pinned_bytes + counted_bytes, limit = server->config->memory_limit;
    return counted_bytes == 0 ||
           (total <= PINNED_BYTES_MAX && (limit == 0 || total <= limit / MEMORY_LIMIT_DIVISOR));
}

/**
 * Replies with bytes that stay where they are. Nothing is sent during a transaction, and each of its commands
 * can keep another version of a string alive, so these bytes count toward the limit of the reply there.
 */
static void reply_kept(struct bzs_call *call, const void *data, size_t size, void (*release)(void *owner),
                       void *owner) {
    call->reply->failed |=
        call->session->in_exec && bzs_reply_pending(call->reply) + size > BZS_REPLY_SIZE_MAX;
    bzs_reply_bulk_kept(call->reply, data, size, release, owner);
}

bool bzs_string_reply_pinned(struct bzs_call *call, const blitzdb_view_entry *entry) {
    const int64_t counted_bytes = entry->value_size <= COUNTED_MAX ? (int64_t)entry->value_size : 0;
    struct pinned_string *string = may_pin(call->server, counted_bytes) ? malloc(sizeof(*string)) : NULL;

    if (string == NULL || blitzdb_view_pin(call->db, entry, &string->pinned) != BLITZDB_OK) {
        free(string);
        return false;
    }
    string->server = call->server;
    string->counted_bytes = counted_bytes;
    call->server->pinned_bytes += counted_bytes;
    reply_kept(call, entry->value, entry->value_size, release_string, string);
    return true;
}

/** A copy that the library has allocated. */
struct copied_string {
    blitzdb *db;
    void *data;
};

static void release_copy(void *owner) {
    struct copied_string *string = owner;
    blitzdb_free(string->db, string->data);
    free(string);
}

void bzs_string_reply_and_free(struct bzs_call *call, void *data, size_t size) {
    struct copied_string *string = size > BZS_STRING_REPLY_COPIED_MAX ? malloc(sizeof(*string)) : NULL;

    if (string == NULL) {
        bzs_reply_bulk(call->reply, data, size);
        blitzdb_free(call->db, data);
        return;
    }
    *string = (struct copied_string){call->server->db, data};
    reply_kept(call, data, size, release_copy, string);
}
