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
target_sources(blitzdb_consensus PRIVATE applied.c conversion.c ping.c read_replica.c)

# libraft's version number does not tell who owns the entries, so a program tries it out. A cross build needs an emulator.
if(NOT CMAKE_CROSSCOMPILING OR CMAKE_CROSSCOMPILING_EMULATOR)
    try_run(
        libraft_probe_status libraft_probe_builds ${CMAKE_CURRENT_BINARY_DIR}/libraft_probe
        ${CMAKE_CURRENT_LIST_DIR}/libraft_probe.c
        CMAKE_FLAGS "-DINCLUDE_DIRECTORIES=${raft_INCLUDE_DIRS}"
        LINK_LIBRARIES ${BLITZDB_RAFT}
        COMPILE_OUTPUT_VARIABLE libraft_probe_output)
    if(NOT libraft_probe_builds)
        message(FATAL_ERROR "Cannot build a program with ${BLITZDB_RAFT}:\n${libraft_probe_output}")
    elseif(NOT libraft_probe_status STREQUAL "0")
        message(
            FATAL_ERROR
                "${BLITZDB_RAFT} has other rules for the ownership of entries than the release 0.22.1, so a member "
                "would leak memory. Install that release, or build without groups: -DBLITZDB_WITH_GROUP=OFF")
    endif()
endif()
