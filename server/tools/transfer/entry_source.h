/**
 * @file
 * @brief The interfaces of the sources and sinks of entries.
 *
 * Every subcommand that moves data is one source and one sink:
 *
 *     a server, a directory, a dump, JSON lines, RDB, an append-only file     a server, a directory, a dump,
 *                                       source --> bzx_copy() --> sink        JSON lines, CSV, commands
 *
 * A source or sink is created by its module, used through these functions by one thread, and closed once.
 * Functions that fail fill the failure and are not called again, except close.
 */
#ifndef BLITZDB_TRANSFER_ENTRY_SOURCE_H
#define BLITZDB_TRANSFER_ENTRY_SOURCE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "entry.h"
#include "failure.h"
#include "protocol/dump/index_list.h"
#include "tally.h"

/** What a step came to. */
enum bzx_step {
    BZX_STEP_ENTRY,  /**< there is one */
    BZX_STEP_END,    /**< there are no more */
    BZX_STEP_FAILED, /**< the failure says why */
};

/** Room for the text of a position. */
enum { BZX_POSITION_SIZE = 160 };

/** Keys in the encoding of a dump, which have been validated. Passing them on saves the work for each key. */
struct bzx_block {
    struct bzs_slice payload;
    uint32_t entries;
    uint64_t bytes, expiring; /**< as in ::bzx_tally */
};

struct bzx_source {
    /** The next entry, valid until the next call. */
    enum bzx_step (*next)(struct bzx_source *source, struct bzx_entry *entry_out,
                          struct bzx_failure *failure);
    /** Writes from where a later run can go on so that it misses nothing; NULL: it cannot go on. */
    void (*position)(const struct bzx_source *source, char text_out[BZX_POSITION_SIZE]);
    /** Goes on at a position, before the first entry. */
    bool (*seek)(struct bzx_source *source, const char *position, struct bzx_failure *failure);
    /**
     * Reports the indexes of a keyspace, after the last entry. END means that no other keyspace has any
     * either. May be NULL.
     */
    enum bzx_step (*name_indexes)(struct bzx_source *source, unsigned keyspace, struct bzx_tally *tally,
                                  struct bzx_failure *failure);
    /** Starts over after the last entry. It is NULL if the source can be read only once. */
    bool (*rewind)(struct bzx_source *source, struct bzx_failure *failure);
    void (*close)(struct bzx_source *source);
    struct bzx_tally *tally; /**< where it counts what it leaves out; NULL: it leaves out nothing */
    uint64_t total;          /**< entries to expect, about; 0: not known */
    const char *run_id;      /**< of the server it is; NULL: it is none, or does not tell */
    /** Returns the next selected keys as a block. After the last block, `next` returns the rest. May be NULL.
     */
    enum bzx_step (*next_block)(struct bzx_source *source, struct bzx_block *block_out,
                                struct bzx_failure *failure);
    struct bzs_slice indexes; /**< a well-formed list (index_list.h) of the indexes that can be copied */
    bool has_unique_keys;     /**< it is certain that no key comes twice */
};

struct bzx_sink {
    bool (*put)(struct bzx_sink *sink, const struct bzx_entry *entry, struct bzx_failure *failure);
    /** Returns when all that was put is where it belongs, as durable as the sink can make it. */
    bool (*settle)(struct bzx_sink *sink, struct bzx_failure *failure);
    /** Ends the work after the last entry: the file gets its name. */
    bool (*finish)(struct bzx_sink *sink, struct bzx_failure *failure);
    /** Releases everything; a file that was not finished is removed. */
    void (*close)(struct bzx_sink *sink);
    struct bzx_tally *tally;
    /** May be NULL. */
    bool (*put_block)(struct bzx_sink *sink, const struct bzx_block *block, struct bzx_failure *failure);
    /** Takes an index, before any entry. It is NULL if the sink cannot hold indexes. */
    bool (*put_index)(struct bzx_sink *sink, const struct bzs_listed_index *index,
                      struct bzx_failure *failure);
    uint64_t initial_keys; /**< the keys that a database or server held when the sink was opened */
};

/** Release what was created; NULL is allowed. */
static inline void bzx_source_close(struct bzx_source *source) {
    if (source != NULL)
        source->close(source);
}
static inline void bzx_sink_close(struct bzx_sink *sink) {
    if (sink != NULL)
        sink->close(sink);
}

#endif
