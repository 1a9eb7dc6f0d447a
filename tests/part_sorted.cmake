# Tests of sorted.
if(TARGET blitzdb_server_core)
    blitzdb_add_unit_test(server/base/floating blitzdb_server_core)
    blitzdb_add_unit_test(server/commands/geohash blitzdb_server_core)
    blitzdb_add_unit_test(server/commands/hyperloglog_format blitzdb_server_core)
    if(thread_sanitizer_at EQUAL -1)
        blitzdb_add_fuzz_target(hyperloglog blitzdb_server_core)
    endif()
endif()
