#include "raft/storage/audit.h"

#include <errno.h>

#include "raft/storage/files.h"
#include "raft/storage/raft_snapshot.h"

static int stop_at_any(void *caller, const char *name) {
    (void)caller;
    (void)name;
    return EEXIST;
}

bool bzs_audit_applies(const blitzdb_env *env, const char *server_dir) {
    blitzdb_file *manifest = NULL;
    bool is_no_database = env->open(env->user, bzs_file_path(server_dir, "MANIFEST").text, BLITZDB_FILE_READ,
                                    &manifest) == ENOENT;
    bzs_file_close(env, &manifest);
    return is_no_database && env->list_dir(env->user, bzs_file_path(server_dir, BZS_GROUP_FOLDER).text,
                                           stop_at_any, NULL) == EEXIST;
}

static struct bzs_audit describe(const struct bzs_raft_log *log, const struct bzs_raft_snapshot *snapshot) {
    uint64_t first = bzs_raft_log_first_index(log), last = bzs_raft_log_last_index(log),
             index = snapshot->metadata.index;
    struct bzs_audit audit = {bzs_raft_log_hard_state(log), last + 1 - first, index, snapshot->metadata.term,
                              snapshot->size};
    if (last > index && (index < first || bzs_raft_log_entry(log, index).term == snapshot->metadata.term)) {
        audit.last_index = last;
        audit.last_term = bzs_raft_log_entry(log, last).term;
    }
    return audit;
}

bool bzs_audit(const blitzdb_env *env, const char *server_dir, struct bzs_audit *audit_out,
               blitzdb_error *error) {
    struct bzs_file_path dir = bzs_file_path(server_dir, BZS_GROUP_FOLDER);
    struct bzs_raft_log *log = bzs_raft_log_inspect(env, dir.text, error);
    if (log == NULL)
        return false;
    struct bzs_raft_snapshot snapshot;
    int failure = bzs_raft_snapshot_inspect_converted(&snapshot, env, dir.text);
    if (failure == 0 && bzs_raft_log_first_index(log) > snapshot.metadata.index + 1)
        failure = EBADMSG;
    if (failure == 0)
        *audit_out = describe(log, &snapshot);
    else
        bzs_file_explain(failure, dir.text, "the file image", error);
    bzs_raft_snapshot_close(&snapshot);
    bzs_raft_log_close(log);
    return failure == 0;
}
