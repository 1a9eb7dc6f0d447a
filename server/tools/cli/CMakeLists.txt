# Talks to a server, or runs one in its own process to open a directory. Line editing is libedit's; without it the
# program is not built.
if(NOT edit_FOUND)
    return()
endif()

# Everything that needs no terminal is a library for the tests.
add_library(
    blitzdb_cli_core STATIC
    cli_words.c
    cli_json.c
    cli_format.c
    cli_size.c
    cli_table.c
    cli_chart.c
    cli_docs.c
    cli_complete.c
    cli_settings.c)
target_include_directories(blitzdb_cli_core PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(
    blitzdb_cli_core
    PUBLIC blitzdb_tools_common blitzdb_server_core m
    PRIVATE blitzdb_warnings blitzdb_hardening)

blitzdb_add_tool(blitzdb-cli cli_main.c blitzdb_cli_core blitzdb_check_core blitzdb_transfer blitzdb_history_tool
                 PkgConfig::edit)
target_sources(
    blitzdb-cli
    PRIVATE cli_direct.c
            cli_session.c
            cli_history.c
            cli_edit.c
            cli_interactive.c
            cli_batch.c
            cli_walk.c
            cli_scan.c
            cli_keys.c
            cli_estimate.c
            cli_indexes.c
            cli_stat.c
            cli_latency.c
            cli_cluster.c
            cli_pipe.c)
