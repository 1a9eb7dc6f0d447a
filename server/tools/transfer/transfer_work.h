/**
 * @file
 * @brief What the subcommands share: options, doors, progress, and how a run ends.
 */
#ifndef BLITZDB_TRANSFER_TRANSFER_WORK_H
#define BLITZDB_TRANSFER_TRANSFER_WORK_H

#include "bzt_client.h"
#include "copy.h"
#include "target/target_check.h"
#include "transfer_options.h"

/** One run of a subcommand. */
struct bzx_work {
    const char *name; /**< of the subcommand */
    struct bzx_options options;
    struct bzx_failure failure;
    struct bzx_tally tally;
    struct bzx_progress progress;
    struct bzx_resume_state state;
    struct bzx_source *source;
    struct bzx_sink *sink;
    struct bzx_deployment *deployment; /**< the target, unless that is a directory */
    struct bzx_target_baseline baseline;
};

/** Reads the TLS files of an endpoint and asks for its password, once. See bzx_work_connect(). */
bool bzx_work_prepare(struct bzx_work *work, struct bzt_endpoint *endpoint, bool is_interruptible);

/** Connects; the endpoint's connection ends with Ctrl-C if `is_interruptible`. NULL with a failure. */
struct bzt_client *bzx_work_connect(struct bzx_work *work, struct bzt_endpoint *endpoint,
                                    bool is_interruptible);

/** Opens a directory, or if that is NULL a server, as the source. */
bool bzx_work_open_source(struct bzx_work *work, const char *dir, struct bzt_endpoint *endpoint);

/** Sets `deployment` to the server that the options name, unless that has been done. */
bool bzx_work_open_deployment(struct bzx_work *work);

/** Checks the directory or server that the options name (target/preflight.h), and opens it as the sink. */
bool bzx_work_open_sink(struct bzx_work *work);

/** Names the state file and both ends, and reads what an earlier run left in it. */
bool bzx_work_open_state(struct bzx_work *work, const char *path, const char *from_kind, const char *from);

/** Refuses to write bytes that are no text to a terminal. */
bool bzx_work_check_output(struct bzx_work *work);

/** Moves everything from source to sink. */
bool bzx_work_move(struct bzx_work *work, const char *verb);

/** Says what was done, in the past tense `done`, or why not; releases everything; returns the exit status. */
int bzx_work_end(struct bzx_work *work, const char *done);

/** Says what failed, if something did; releases everything; returns the exit status. */
int bzx_work_close(struct bzx_work *work);

/* The subcommands; each is given options that were read. */
int bzx_work_dump(struct bzx_work *work);
int bzx_work_restore(struct bzx_work *work);
int bzx_work_import(struct bzx_work *work);
int bzx_work_export(struct bzx_work *work);
int bzx_work_check(struct bzx_work *work);
int bzx_work_info(struct bzx_work *work);

#endif
