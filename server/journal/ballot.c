#include "journal/ballot.h"

#include <errno.h>

#include <blitzdb/checksum.h>

#include "base/byte_order.h"
#include "journal/files.h"

enum { COPY_SIZE = 80, TRAILER_SIZE = 8, COPY_DISTANCE = 4096, FIRST_FORMAT = 1, RAISED_FORMAT = 2 };

static const char MAGIC[] = "BLITZBAL", DRAFT_NAME[] = BZS_BALLOT_NAME ".draft";

/** A trailer that is missing or damaged reads as a promise of 0. */
static int read_trailer(struct bzs_ballot_file *root, const blitzdb_env *env, uint64_t offset) {
    uint8_t trailer[TRAILER_SIZE];
    int failure = bzs_file_read(env, root->file, trailer, sizeof trailer, offset);
    bool is_valid = failure == 0 && bzs_load_u32(trailer + 4) == blitzdb_crc32c(0, trailer, 4);
    root->promise_ms = is_valid ? bzs_load_u32(trailer) : 0;
    return failure == EBADMSG ? 0 : failure;
}

static int read_copy(struct bzs_ballot_file *root, const blitzdb_env *env, unsigned number) {
    uint8_t copy[COPY_SIZE];
    int failure = bzs_file_read(env, root->file, copy, sizeof copy, (uint64_t)number * COPY_DISTANCE);
    if (failure == 0)
        failure = bzs_file_check_stamp(copy, sizeof copy, MAGIC, RAISED_FORMAT);
    if (failure != 0)
        return failure;
    root->weaker_copy = 1 - number;
    root->is_raised = bzs_file_format(copy) == RAISED_FORMAT;
    root->ballot.id = bzs_load_u64(copy + 16);
    root->ballot.group_id = bzs_load_u64(copy + 24);
    root->ballot.term = bzs_load_u64(copy + 32);
    root->ballot.vote = bzs_load_u64(copy + 40);
    root->salt = bzs_load_u64(copy + 48);
    root->first = bzs_load_u64(copy + 56);
    root->begin = bzs_load_u64(copy + 64);
    root->limit = bzs_load_u64(copy + 72);
    if (root->first == 0 || root->begin > root->limit)
        return EBADMSG;
    return read_trailer(root, env, (uint64_t)number * COPY_DISTANCE + COPY_SIZE);
}

int bzs_ballot_open(struct bzs_ballot_file *root, const blitzdb_env *env, const char *dir, int mode) {
    int failure = env->open(env->user, bzs_file_path(dir, BZS_BALLOT_NAME).text, mode, &root->file);
    if (failure != 0)
        return failure;
    /* Two whole copies differ only by a change that nobody was told of: either is right. */
    failure = read_copy(root, env, 0);
    if (failure == EBADMSG)
        return read_copy(root, env, 1);
    if (failure != 0 || root->promise_ms != 0)
        return failure;
    /* The first copy has no valid trailer, so the second one is used if it has one. */
    struct bzs_ballot_file second = *root;
    failure = read_copy(&second, env, 1);
    if (failure == 0 && second.promise_ms != 0)
        *root = second;
    return failure == EBADMSG ? 0 : failure;
}

int bzs_ballot_create(struct bzs_ballot_file *root, const blitzdb_env *env, const char *dir) {
    *root = (struct bzs_ballot_file){.first = 1};
    int failure = env->random(env->user, &root->salt, sizeof root->salt);
    if (failure == 0)
        failure = bzs_file_create(env, dir, DRAFT_NAME, &root->file);
    if (failure == 0)
        failure = bzs_ballot_store(root, env);
    return failure != 0 ? failure : bzs_file_rename(env, dir, DRAFT_NAME, BZS_BALLOT_NAME);
}

static int write_copy(struct bzs_ballot_file *root, const blitzdb_env *env, const uint8_t *copy) {
    size_t size = root->promise_ms != 0 ? COPY_SIZE + TRAILER_SIZE : COPY_SIZE;
    int failure = bzs_file_write(env, root->file, copy, size, (uint64_t)root->weaker_copy * COPY_DISTANCE);
    if (failure != 0)
        return failure;
    root->weaker_copy = 1 - root->weaker_copy;
    return bzs_file_sync(env, root->file);
}

int bzs_ballot_store(struct bzs_ballot_file *root, const blitzdb_env *env) {
    const struct bzs_ballot *ballot = &root->ballot;
    const uint64_t fields[] = {ballot->id, ballot->group_id, ballot->term, ballot->vote,
                               root->salt, root->first,      root->begin,  root->limit};
    _Static_assert(BZS_STAMP_SIZE + sizeof fields == COPY_SIZE, "the fields fill a copy");
    uint8_t copy[COPY_SIZE + TRAILER_SIZE], *trailer = copy + COPY_SIZE;
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++)
        bzs_put_u64(copy + BZS_STAMP_SIZE + 8 * i, fields[i]);
    bzs_file_stamp(copy, COPY_SIZE, MAGIC, root->is_raised ? RAISED_FORMAT : FIRST_FORMAT);
    bzs_put_u32(trailer, root->promise_ms);
    bzs_put_u32(trailer + 4, blitzdb_crc32c(0, trailer, 4));
    int failure = write_copy(root, env, copy);
    return failure != 0 ? failure : write_copy(root, env, copy);
}
