# The subcommands of blitzdb-cli for point-in-time recovery.
add_library(blitzdb_history_tool STATIC history_time.c history_events.c history_tool.c)
target_include_directories(blitzdb_history_tool PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(
    blitzdb_history_tool
    PUBLIC blitzdb::blitzdb_static
    PRIVATE blitzdb_tools_common blitzdb_raft_storage blitzdb_server_core blitzdb_warnings blitzdb_hardening)
