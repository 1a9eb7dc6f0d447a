# Raft. This is a separate library without threads and sockets, so that the simulation can link it.
add_library(blitzdb_consensus STATIC raft_status.c)
target_link_libraries(
    blitzdb_consensus
    PUBLIC blitzdb_raft_storage
    PRIVATE blitzdb_warnings blitzdb_hardening)
target_link_libraries(blitzdb_server_core PUBLIC blitzdb_consensus)
if(NOT BLITZDB_HAS_GROUP)
    return()
endif()
target_include_directories(blitzdb_consensus SYSTEM PUBLIC ${raft_INCLUDE_DIRS})
target_link_libraries(blitzdb_consensus PUBLIC ${BLITZDB_RAFT})
target_sources(blitzdb_consensus PRIVATE raft_message.c member_state.c fsm.c raft_send.c raft_step.c pending_snapshot.c raft_start.c membership.c admin_request.c
                                         fsm_work.c persist.c propose.c replicate.c slow_disk.c snapshot_work.c snapshot_fetch.c
                                         raft_heap.c upgrade.c raft_receive.c status_update.c member.c)
target_sources(blitzdb_consensus PRIVATE applied.c conversion.c read_replica.c)
