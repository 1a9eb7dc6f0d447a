# How members agree. A library of its own, without threads and sockets, for the simulation.
add_library(blitzdb_consensus STATIC standing.c)
target_link_libraries(
    blitzdb_consensus
    PUBLIC blitzdb_journal
    PRIVATE blitzdb_warnings blitzdb_hardening)
target_link_libraries(blitzdb_server_core PUBLIC blitzdb_consensus)
if(NOT BLITZDB_HAS_GROUP)
    return()
endif()
target_include_directories(blitzdb_consensus SYSTEM PUBLIC ${raft_INCLUDE_DIRS})
target_link_libraries(blitzdb_consensus PUBLIC ${BLITZDB_RAFT})
target_sources(blitzdb_consensus PRIVATE letter.c state.c replica.c outbox.c steps.c draft.c start.c roster.c orders.c
                                         reserve.c upgrade.c inbox.c showing.c member.c)
