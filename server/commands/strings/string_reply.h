/**
 * @file
 * @brief Replies with a stored string, and sends a large string directly from the database's memory without a
 * copy.
 */
#ifndef BLITZDB_SERVER_STRING_REPLY_H
#define BLITZDB_SERVER_STRING_REPLY_H

#include "commands/data.h"

enum { BZS_STRING_REPLY_COPIED_MAX = 64 * 1024 };

/**
 * Pins the string of a view entry, which keeps its memory valid until it is sent, and replies with it.
 * Returns false if the string has to be copied instead. That is the case in an optimistic transaction, and
 * while unsent replies have pinned too much memory.
 */
bool bzs_string_reply_pinned(struct bzs_call *call, const blitzdb_view_entry *entry);

/** Replies with the string of a view entry. */
static inline void bzs_string_reply(struct bzs_call *call, const blitzdb_view_entry *entry) {
    if (entry->value_size <= BZS_STRING_REPLY_COPIED_MAX || !bzs_string_reply_pinned(call, entry))
        bzs_reply_bulk(call->reply, entry->value, entry->value_size);
}

/** Replies with a string that the library has allocated, and frees the string when it is no longer needed. */
void bzs_string_reply_and_free(struct bzs_call *call, void *data, size_t size);

#endif
