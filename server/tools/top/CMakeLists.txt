# Shows what a server of the Redis protocol is doing. All but the screen is a library for the tests.
if(NOT ncursesw_FOUND)
    return()
endif()

add_library(
    blitzdb_top_core STATIC
    top_number.c
    top_text.c
    top_spread.c
    top_sample.c
    top_rates.c
    top_history.c
    top_frame.c
    top_table.c
    top_view.c
    top_overview.c
    top_layout.c
    top_report.c)
target_include_directories(blitzdb_top_core PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(
    blitzdb_top_core
    PUBLIC blitzdb_tools_common m
    PRIVATE blitzdb_warnings blitzdb_hardening)

blitzdb_add_tool(blitzdb-top top.c blitzdb_top_core PkgConfig::ncursesw)
target_sources(
    blitzdb-top
    PRIVATE top_options.c
            top_source.c
            top_watch.c
            top_wake.c
            top_screen.c
            top_run_screen.c
            top_run_batch.c)
target_include_directories(blitzdb-top PRIVATE ${version_folder})
