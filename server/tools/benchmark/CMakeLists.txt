# Drives any server of the Redis protocol or memcached's. Its parts are a library for the tests.
add_library(
    blitzdb_benchmark_core STATIC
    benchmark_keys.c
    benchmark_schedule.c
    benchmark_value.c
    benchmark_settings.c
    benchmark_request.c
    benchmark_reply.c
    benchmark_process.c
    benchmark_socket.c
    benchmark_link.c
    benchmark_workload.c
    benchmark_worker.c
    benchmark_progress.c
    benchmark_run.c
    benchmark_report.c)
target_include_directories(blitzdb_benchmark_core PUBLIC ${CMAKE_CURRENT_SOURCE_DIR} PRIVATE ${version_folder})
target_link_libraries(
    blitzdb_benchmark_core
    PUBLIC blitzdb_tools_common Threads::Threads m
    PRIVATE blitzdb_warnings blitzdb_hardening)
blitzdb_add_tool(blitzdb-benchmark benchmark.c blitzdb_benchmark_core)
