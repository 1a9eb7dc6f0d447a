/**
 * @file
 * @brief Moves all entries of a source to a sink, shows the progress, and remembers how far it has come.
 */
#ifndef BLITZDB_TRANSFER_COPY_H
#define BLITZDB_TRANSFER_COPY_H

#include "byte_buffer.h"
#include "entry_source.h"
#include "library_versions.h"
#include "resume_state.h"
#include "target/deployment.h"
#include "transfer_progress.h"

/** What is moved. */
struct bzx_copy {
    struct bzx_source *source;
    struct bzx_sink *sink;
    struct bzx_tally *tally;
    struct bzx_progress *progress;
    struct bzx_resume_state *state;    /**< NULL: nothing to go on from */
    uint64_t put_before;               /**< by earlier runs; set by bzx_copy() */
    bool has_read;                     /**< This run has asked the source for an entry. */
    int64_t save_period_ms;            /**< so much work at most is done again after a kill */
    int keyspace;                      /**< only entries of this one; negative: all */
    const char *pattern;               /**< only entries whose keys match this pattern; NULL: all */
    struct bzx_deployment *deployment; /**< the servers behind the sink, which get the indexes; may be NULL */
    bool keeps_existing;               /**< an index of the deployment is not replaced */
    struct bzx_tally *omitted_indexes; /**< counts the indexes that are not copied; it may be `tally` */
    struct bzx_library_versions libraries;
};

/**
 * Goes on from the state's position, if it has one, and moves entries until the source ends, something fails
 * or the user wants an end. Whenever it ends early it settles what it can and saves the state. After a
 * success, the caller removes the state.
 */
bool bzx_copy(struct bzx_copy *copy, struct bzx_failure *failure);

#endif
