# Looks at a directory and says whether it would open; it knows the library's public headers, and the server's
# raft/storage/audit.h. The check itself is a library because blitzdb-cli has it, too.
add_library(blitzdb_check_core STATIC check_directory.c)
target_include_directories(blitzdb_check_core PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(
    blitzdb_check_core
    PUBLIC blitzdb::blitzdb_static
    PRIVATE blitzdb_tools_common blitzdb_raft_storage blitzdb_warnings blitzdb_hardening)
blitzdb_add_tool(blitzdb-check blitzdb_check.c blitzdb_check_core blitzdb_tools_common)
