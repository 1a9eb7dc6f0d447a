/**
 * @file
 * @brief The temporary key under which a server sink builds a large collection.
 *
 * Two runs may write the same key at once, so each builds it under its own name, `KEY.TOKEN.blitzdb-tmp`. The
 * string `KEY.blitzdb-tmp`, called the claim, holds the token. It lets a later run find and delete what a
 * killed run has left.
 *
 * The later run cannot tell whether the earlier one is still alive. It deletes the claim and the temporary
 * key with one command, so a run that still has its claim knows that no other run has deleted its elements.
 *
 * The functions return false after they have filled in the failure of the pipeline.
 */
#ifndef BLITZDB_TRANSFER_TEMPORARY_KEY_H
#define BLITZDB_TRANSFER_TEMPORARY_KEY_H

#include "byte_buffer.h"
#include "target/pipeline.h"

enum { BZX_TOKEN_SIZE = 16 };

/** The caller sets the first three fields and zeroes the others. */
struct bzx_temporary_key {
    struct bzx_pipeline *pipeline;
    struct bzs_slice key; /**< the final name */
    bool has_slots;       /**< The server may refuse commands whose keys are in different slots. */
    struct bzx_byte_buffer name, claim;
    /** It is empty if the user may not run GET, and there is no claim then. */
    char token[BZX_TOKEN_SIZE + 1];
};

/** Deletes the temporary key of any other run, writes the claim, and sets `name`. */
bool bzx_temporary_key_acquire(struct bzx_temporary_key *self);

/**
 * Waits for all replies and reads the claim. If the claim is gone or belongs to another run, the temporary
 * key is deleted. A claim of another run is a failure, because two runs that both retried might never finish.
 */
bool bzx_temporary_key_check(struct bzx_temporary_key *self, bool *is_held_out);

/** Deletes the temporary key and the claim, and waits for the reply. */
bool bzx_temporary_key_release(struct bzx_temporary_key *self);

/** Frees the names. */
void bzx_temporary_key_deinit(struct bzx_temporary_key *self);

#endif
