#include "raft/storage/hard_state.h"

#include <errno.h>

#include <blitzdb/checksum.h>

#include "base/byte_order.h"
#include "raft/storage/files.h"

enum { COPY_SIZE = 80, TRAILER_SIZE = 8, COPY_DISTANCE = 4096, FIRST_FORMAT = 1, UPGRADED_FORMAT = 2 };

static const char MAGIC[] = "BLITZBAL", TEMPORARY_NAME[] = BZS_HARD_STATE_NAME ".draft";

/**
 * Reads `promise_ms` from the trailer of the file. A trailer that is missing or damaged reads as a promise of
 * 0.
 */
static int read_trailer(struct bzs_hard_state_file *state_file, const blitzdb_env *env, uint64_t offset) {
    uint8_t trailer[TRAILER_SIZE];
    int failure = bzs_file_read(env, state_file->file, trailer, sizeof trailer, offset);
    bool is_valid = failure == 0 && bzs_load_u32(trailer + 4) == blitzdb_crc32c(0, trailer, 4);
    state_file->promise_ms = is_valid ? bzs_load_u32(trailer) : 0;
    return failure == EBADMSG ? 0 : failure;
}

static int read_copy(struct bzs_hard_state_file *state_file, const blitzdb_env *env, unsigned number) {
    uint8_t copy[COPY_SIZE];
    int failure = bzs_file_read(env, state_file->file, copy, sizeof copy, (uint64_t)number * COPY_DISTANCE);
    if (failure == 0)
        failure = bzs_file_check_preamble(copy, sizeof copy, MAGIC, UPGRADED_FORMAT);
    if (failure != 0)
        return failure;
    state_file->older_copy = 1 - number;
    state_file->is_format_upgraded = bzs_file_format(copy) == UPGRADED_FORMAT;
    state_file->hard_state.id = bzs_load_u64(copy + 16);
    state_file->hard_state.group_id = bzs_load_u64(copy + 24);
    state_file->hard_state.term = bzs_load_u64(copy + 32);
    state_file->hard_state.vote = bzs_load_u64(copy + 40);
    state_file->salt = bzs_load_u64(copy + 48);
    state_file->first = bzs_load_u64(copy + 56);
    state_file->begin = bzs_load_u64(copy + 64);
    state_file->limit = bzs_load_u64(copy + 72);
    if (state_file->first == 0 || state_file->begin > state_file->limit)
        return EBADMSG;
    return read_trailer(state_file, env, (uint64_t)number * COPY_DISTANCE + COPY_SIZE);
}

int bzs_hard_state_open(struct bzs_hard_state_file *state_file, const blitzdb_env *env, const char *dir,
                        int mode) {
    int failure = env->open(env->user, bzs_file_path(dir, BZS_HARD_STATE_NAME).text, mode, &state_file->file);
    if (failure != 0)
        return failure;
    /*
     * Two valid copies differ only by an update that no peer has been told about, so either one is correct.
     */
    failure = read_copy(state_file, env, 0);
    if (failure == EBADMSG)
        return read_copy(state_file, env, 1);
    /*
     * A torn write can leave any value in the format number. So the file counts as being of a newer format
     * only if the second copy cannot be read either.
     */
    if (failure == EPROTONOSUPPORT)
        return read_copy(state_file, env, 1) == 0 ? 0 : failure;
    if (failure != 0 || state_file->promise_ms != 0)
        return failure;
    /* The first copy has no valid trailer, so the second one is used if it has one. */
    struct bzs_hard_state_file second = *state_file;
    failure = read_copy(&second, env, 1);
    if (failure == 0 && second.promise_ms != 0)
        *state_file = second;
    return failure == EBADMSG ? 0 : failure;
}

int bzs_hard_state_create(struct bzs_hard_state_file *state_file, const blitzdb_env *env, const char *dir) {
    *state_file = (struct bzs_hard_state_file){.first = 1};
    int failure = env->random(env->user, &state_file->salt, sizeof state_file->salt);
    if (failure == 0)
        failure = bzs_file_create(env, dir, TEMPORARY_NAME, &state_file->file);
    if (failure == 0)
        failure = bzs_hard_state_store(state_file, env);
    return failure != 0 ? failure : bzs_file_rename(env, dir, TEMPORARY_NAME, BZS_HARD_STATE_NAME);
}

static int write_copy(struct bzs_hard_state_file *state_file, const blitzdb_env *env, const uint8_t *copy) {
    size_t size = state_file->promise_ms != 0 ? COPY_SIZE + TRAILER_SIZE : COPY_SIZE;
    int failure =
        bzs_file_write(env, state_file->file, copy, size, (uint64_t)state_file->older_copy * COPY_DISTANCE);
    if (failure != 0)
        return failure;
    state_file->older_copy = 1 - state_file->older_copy;
    return bzs_file_sync(env, state_file->file);
}

int bzs_hard_state_store(struct bzs_hard_state_file *state_file, const blitzdb_env *env) {
    const struct bzs_hard_state *hard_state = &state_file->hard_state;
    const uint64_t fields[] = {hard_state->id,   hard_state->group_id, hard_state->term,  hard_state->vote,
                               state_file->salt, state_file->first,    state_file->begin, state_file->limit};
    _Static_assert(BZS_PREAMBLE_SIZE + sizeof fields == COPY_SIZE, "the fields fill a copy");
    uint8_t copy[COPY_SIZE + TRAILER_SIZE], *trailer = copy + COPY_SIZE;
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++)
        bzs_put_u64(copy + BZS_PREAMBLE_SIZE + 8 * i, fields[i]);
    bzs_file_put_preamble(copy, COPY_SIZE, MAGIC,
                          state_file->is_format_upgraded ? UPGRADED_FORMAT : FIRST_FORMAT);
    bzs_put_u32(trailer, state_file->promise_ms);
    bzs_put_u32(trailer + 4, blitzdb_crc32c(0, trailer, 4));
    int failure = write_copy(state_file, env, copy);
    return failure != 0 ? failure : write_copy(state_file, env, copy);
}
