# The files of a Raft member. This is a separate library without libraft, so that blitzdb-check can link it.
add_library(
    blitzdb_raft_storage STATIC
    fifo.c
    files.c
    hard_state.c
    raft_log.c
    raft_log_flush.c
    raft_log_range.c
    raft_log_segment.c
    raft_log_open.c
    raft_snapshot.c
    single_files.c
    history_files.c
    history_source.c
    raft_history.c
    audit.c)
target_link_libraries(
    blitzdb_raft_storage
    PUBLIC blitzdb_server_base
    PRIVATE blitzdb_warnings blitzdb_hardening)
