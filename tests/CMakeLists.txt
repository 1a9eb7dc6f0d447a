# Every test of the tree is named in this file; tests/style/check_style.py compares it with the folders.
#
# Labels say what a test needs: unit (Criterion), stress (threads, made for ThreadSanitizer), crash (simulated
# disk, killed processes), model (spin), integration (the server, other programs), fuzz, style, package and
# debian (which builds all of it once more).

if(NOT TARGET blitzdb)
    message(STATUS "BlitzDB: the tests need the shared library as well, without it (BUILD_SHARED_LIBS) they are off")
    return()
endif()

find_program(BLITZDB_PYTHON python3 PATHS /usr/bin NO_DEFAULT_PATH DOC "Python with the redis module")
find_program(BLITZDB_PYTHON python3)
find_package(PkgConfig QUIET)
if(PKG_CONFIG_FOUND)
    pkg_check_modules(criterion QUIET IMPORTED_TARGET criterion)
    pkg_check_modules(hiredis QUIET IMPORTED_TARGET hiredis)
endif()

string(FIND "${CMAKE_C_FLAGS}" "-fsanitize=" sanitizer_at)
string(FIND "${CMAKE_C_FLAGS}" "-fsanitize=thread" thread_sanitizer_at)

# Criterion runs its tests in forked processes, which ThreadSanitizer does not follow.
set(with_criterion OFF)
if(NOT criterion_FOUND)
    message(STATUS "BlitzDB: Criterion (libcriterion-dev) not found, the unit tests are off")
elseif(thread_sanitizer_at EQUAL -1)
    set(with_criterion ON)
endif()

# ---------------------------------------------------------------------------------------------------------
# What the tests share: the simulated disk, the model, temporary directories, random operations, power failures.
set(support_sources
    support/linear.c
    support/linear_caller.c
    support/linear_calls.c
    support/linear_simulation.c
    support/mem_env.c
    support/mem_env_crash.c
    support/mem_env_disk.c
    support/mem_env_fault.c
    support/mem_env_fs.c
    support/mem_env_image.c
    support/mem_env_mapping.c
    support/mem_env_mutant.c
    support/model.c
    support/model_rows.c
    support/operation.c
    support/operation_elements.c
    support/operation_model.c
    support/operation_random.c
    support/operation_rows.c
    support/operation_streams.c
    support/power_directory.c
    support/power_look.c
    support/power_run.c
    support/power_spec.c
    support/tmpdir.c)
add_library(blitzdb_test_support STATIC ${support_sources})
target_include_directories(blitzdb_test_support PUBLIC support ${PROJECT_SOURCE_DIR}/lib)
target_compile_definitions(
    blitzdb_test_support PUBLIC $<$<BOOL:${BLITZDB_CHECK_INVARIANTS}>:BZD_CHECK_INVARIANTS>)
target_link_libraries(blitzdb_test_support PUBLIC blitzdb_static PRIVATE blitzdb_warnings)

# blitzdb_add_program(<label> <seconds> <folder>/<name> [argument...]): a program with a main() of its own.
# The time is a watchdog for a test that hangs, never a measure.
function(blitzdb_add_program label seconds source)
    get_filename_component(name ${source} NAME)
    add_executable(${name} ${source}.c)
    target_link_libraries(${name} PRIVATE blitzdb_test_support blitzdb_warnings Threads::Threads)
    add_test(NAME ${label}/${name} COMMAND ${name} ${ARGN})
    set_tests_properties(${label}/${name} PROPERTIES LABELS ${label} TIMEOUT ${seconds})
endfunction()

if(with_criterion)
    add_library(blitzdb_assert_values STATIC support/assert_values.c)
    target_compile_options(
        blitzdb_assert_values INTERFACE -include ${CMAKE_CURRENT_SOURCE_DIR}/support/assert_values.h)
    target_link_libraries(
        blitzdb_assert_values
        PUBLIC PkgConfig::criterion blitzdb_static
        PRIVATE blitzdb_warnings)
endif()

# blitzdb_add_unit_test(<folder>/<module> [library...]): unit/<folder>/test_<module>.c with Criterion.
function(blitzdb_add_unit_test source)
    if(NOT with_criterion)
        return()
    endif()
    get_filename_component(folder ${source} DIRECTORY)
    get_filename_component(module ${source} NAME)
    add_executable(test_${module} unit/${folder}/test_${module}.c)
    # It runs once, and for a moment: to optimise it would take longer.
    target_compile_options(test_${module} PRIVATE -O0)
    target_link_libraries(test_${module} PRIVATE blitzdb_test_support blitzdb_warnings blitzdb_assert_values ${ARGN})
    if(CMAKE_CROSSCOMPILING)
        target_sources(test_${module} PRIVATE support/qemu_exec.c)
        target_compile_definitions(test_${module} PRIVATE BLITZDB_QEMU="${BLITZDB_QEMU}" BLITZDB_SYSROOT="${CMAKE_SYSROOT}")
    endif()
    add_test(NAME unit/${module} COMMAND test_${module})
    # What is found behind the end of a test, Criterion prints and forgets: what an assertion of the clean-up says,
    # and a leak, which shows when the forked process ends.
    set_tests_properties(
        unit/${module} PROPERTIES LABELS unit TIMEOUT 300 FAIL_REGULAR_EXPRESSION
                                                          "LeakSanitizer: detected;Assertion Failed")
    # Criterion comes with libgit2, which goes through the certificates of the system at every start with strstr().
    # AddressSanitizer measures the rest of the text each time, and that would be half of what these tests take.
    set_tests_properties(unit/${module} PROPERTIES ENVIRONMENT ASAN_OPTIONS=intercept_strstr=0)
endfunction()

# blitzdb_add_script(<label> <seconds> <name> <command> [argument...]): exit status 77 says that a program the
# script needs is not there. A server holds the locks of all 128 shards when it takes over its database, and
# ThreadSanitizer's search for deadlocks follows 64 at most.
function(blitzdb_add_script label seconds name)
    add_test(NAME ${label}/${name} COMMAND ${ARGN})
    set_tests_properties(
        ${label}/${name} PROPERTIES LABELS ${label} TIMEOUT ${seconds} SKIP_RETURN_CODE 77
                                    ENVIRONMENT TSAN_OPTIONS=detect_deadlocks=0)
endfunction()

# ---------------------------------------------------------------------------------------------------------
# unit: one file for each module, lowest layer first.
blitzdb_add_unit_test(lib/base/status)
blitzdb_add_unit_test(lib/base/bytes)
blitzdb_add_unit_test(lib/base/codec)
blitzdb_add_unit_test(lib/base/crc32c)
blitzdb_add_unit_test(lib/base/siphash)
blitzdb_add_unit_test(lib/base/hash)
blitzdb_add_unit_test(lib/base/number)
blitzdb_add_unit_test(lib/base/glob)
blitzdb_add_unit_test(lib/base/error)
blitzdb_add_unit_test(lib/base/logger)
blitzdb_add_unit_test(lib/os/env_posix)
blitzdb_add_unit_test(lib/os/directory)
blitzdb_add_unit_test(lib/os/lock)
blitzdb_add_unit_test(lib/os/path)
blitzdb_add_unit_test(lib/types/entry)
blitzdb_add_unit_test(lib/memory/arena)
blitzdb_add_unit_test(lib/memory/arena_drain)
blitzdb_add_unit_test(lib/memory/arena_ready)
blitzdb_add_unit_test(lib/memory/pages)
if(TARGET test_pages)
    target_sources(test_pages PRIVATE support/kernel.c)
endif()
blitzdb_add_unit_test(lib/table/table)
blitzdb_add_unit_test(lib/table/table_scan)
blitzdb_add_unit_test(lib/types/record)
blitzdb_add_unit_test(lib/types/string)
blitzdb_add_unit_test(lib/types/value -Wl,--wrap=bzd_arena_alloc)
blitzdb_add_unit_test(lib/log/wal_segment)
blitzdb_add_unit_test(lib/log/wal_spare)
blitzdb_add_unit_test(lib/log/wal_writer)
blitzdb_add_unit_test(lib/log/wal_reader)
blitzdb_add_unit_test(lib/snapshot/snapshot)
blitzdb_add_unit_test(lib/snapshot/manifest)
blitzdb_add_unit_test(lib/log/log)
blitzdb_add_unit_test(lib/index/pairs)
blitzdb_add_unit_test(lib/index/index_fields)
blitzdb_add_unit_test(lib/index/long_words)
blitzdb_add_unit_test(lib/index/db_index)
blitzdb_add_unit_test(lib/snapshot/pace)
blitzdb_add_unit_test(lib/recovery/loader)
blitzdb_add_unit_test(lib/recovery/replay)
blitzdb_add_unit_test(lib/recovery/recovery)
blitzdb_add_unit_test(lib/collections/collection_calls)
blitzdb_add_unit_test(lib/collections/collection_scopes)
blitzdb_add_unit_test(lib/collections/collection_upkeep)
blitzdb_add_unit_test(lib/streams/stream_calls)
blitzdb_add_unit_test(lib/streams/stream_model -Wl,--wrap=bzd_arena_alloc)
blitzdb_add_unit_test(lib/questions/ask)
blitzdb_add_unit_test(lib/questions/distance m)
blitzdb_add_unit_test(lib/questions/gauge)
blitzdb_add_unit_test(lib/api/db_open)
blitzdb_add_unit_test(lib/api/db_detached)
blitzdb_add_unit_test(lib/api/db_string)
blitzdb_add_unit_test(lib/api/db_read)
blitzdb_add_unit_test(lib/api/db_packed)
blitzdb_add_unit_test(lib/api/db_pin)
blitzdb_add_unit_test(lib/api/db_write)
blitzdb_add_unit_test(lib/api/db_batch)
blitzdb_add_unit_test(lib/api/db_txn)
blitzdb_add_unit_test(lib/api/db_scan)
blitzdb_add_unit_test(lib/api/db_order -Wl,--wrap=bzd_arena_alloc)
blitzdb_add_unit_test(lib/api/db_section)
blitzdb_add_unit_test(lib/collections/tentative)
blitzdb_add_unit_test(lib/api/db_keyspace)
blitzdb_add_unit_test(lib/api/db_attachment)
blitzdb_add_unit_test(lib/api/db_changes)
blitzdb_add_unit_test(lib/api/db_agreed)
blitzdb_add_unit_test(lib/api/db_upkeep)
blitzdb_add_unit_test(lib/api/db_key_events)
blitzdb_add_unit_test(lib/api/db_check)
blitzdb_add_unit_test(lib/snapshot/backup)
blitzdb_add_unit_test(lib/snapshot/checkpoint)
blitzdb_add_unit_test(lib/api/call_order)
blitzdb_add_unit_test(lib/store/victim)
blitzdb_add_unit_test(lib/write/evict)
blitzdb_add_unit_test(lib/write/expire)
blitzdb_add_unit_test(lib/write/whole)

if(TARGET blitzdb_server_core)
    blitzdb_add_unit_test(server/base/input blitzdb_server_core)
    blitzdb_add_unit_test(server/journal/member_files blitzdb_journal)
    if(TARGET test_member_files)
        target_compile_definitions(test_member_files PRIVATE BLITZDB_GOLDEN="${CMAKE_CURRENT_SOURCE_DIR}/golden")
    endif()
    blitzdb_add_unit_test(server/commands/bits blitzdb_server_core)
    blitzdb_add_unit_test(server/commands/geohash blitzdb_server_core)
    blitzdb_add_unit_test(server/commands/hyperloglog_format blitzdb_server_core)
    blitzdb_add_unit_test(server/base/floating blitzdb_server_core)
    blitzdb_add_unit_test(server/commands/rdb blitzdb_server_core)
    blitzdb_add_unit_test(server/protocol/resp blitzdb_server_core)
    blitzdb_add_unit_test(server/protocol/resp_batch blitzdb_server_core)
    blitzdb_add_unit_test(server/protocol/reply blitzdb_server_core)
    blitzdb_add_unit_test(server/telemetry/histogram blitzdb_server_core)
    blitzdb_add_unit_test(server/telemetry/slowlog blitzdb_server_core)
    blitzdb_add_unit_test(server/commands/document blitzdb_server_core)
    if(BLITZDB_HAS_LUA)
        blitzdb_add_unit_test(server/scripting/interpreter blitzdb_server_core)
        blitzdb_add_unit_test(server/commands/function blitzdb_server_core -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc)
    endif()
    blitzdb_add_unit_test(server/access/access blitzdb_server_core -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc)
    blitzdb_add_unit_test(server/catalog/catalog blitzdb_server_core)
    blitzdb_add_unit_test(server/catalog/lookup blitzdb_server_core)
    blitzdb_add_unit_test(server/net/metrics blitzdb_server_core)
    blitzdb_add_unit_test(server/net/reign blitzdb_server_core -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc)
    blitzdb_add_unit_test(server/console/tunnels blitzdb_server_core
                          -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc,--wrap=pthread_create)
    blitzdb_add_unit_test(server/engine/cursors blitzdb_server_core -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc)
    blitzdb_add_unit_test(server/engine/login_limit blitzdb_server_core)
    blitzdb_add_unit_test(server/settings/config blitzdb_server_core)
    blitzdb_add_unit_test(server/push/mailbox blitzdb_server_core)
    blitzdb_add_unit_test(server/push/topics blitzdb_server_core)
    blitzdb_add_unit_test(server/push/tracking blitzdb_server_core)
    blitzdb_add_unit_test(server/connection/connection blitzdb_server_core)
    blitzdb_add_unit_test(server/connection/ring blitzdb_server_core)
    blitzdb_add_unit_test(server/engine/worker blitzdb_server_core)
    blitzdb_add_unit_test(server/commands/scan_order blitzdb_server_core -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc)
    blitzdb_add_unit_test(server/session/session blitzdb_server_core)
    blitzdb_add_unit_test(server/session/multi blitzdb_server_core)
    blitzdb_add_unit_test(server/session/login blitzdb_server_core)
    blitzdb_add_unit_test(server/dispatch/modes blitzdb_server_core)
    blitzdb_add_unit_test(server/dispatch/attempt blitzdb_server_core -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc)
    blitzdb_add_unit_test(server/settings/config_files blitzdb_server_core)
    if(BLITZDB_HAS_TLS)
        blitzdb_add_unit_test(server/transport/transport_tls blitzdb_server_core PkgConfig::gnutls
                              -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc)
    endif()
    if(BLITZDB_HAS_GROUP)
        blitzdb_add_unit_test(server/settings/config_group blitzdb_server_core -Wl,--wrap=strdup)
        blitzdb_add_unit_test(server/cluster/moves blitzdb_server_core -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc
                              -Wl,--wrap=clock_gettime,--wrap=bzs_cluster_rest,--wrap=bzs_group_propose,--wrap=bzs_group_send_note)
        blitzdb_add_unit_test(server/process/instance blitzdb_server_core blitzdb_group)
        blitzdb_add_unit_test(server/group/crowd blitzdb_group)
        blitzdb_add_unit_test(server/group/links blitzdb_group -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc)
        blitzdb_add_unit_test(server/group/group_start blitzdb_group
                              -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc,--wrap=pthread_create)
    endif()
    blitzdb_add_unit_test(server/net/http_absent blitzdb_server_core)
    if(TARGET test_http_absent)
        target_sources(test_http_absent PRIVATE ${PROJECT_SOURCE_DIR}/server/settings/config_check.c)
        target_compile_definitions(test_http_absent PRIVATE BZS_HAS_HTTP=0)
    endif()
    blitzdb_add_unit_test(server/telemetry/messages blitzdb_server_core)
    blitzdb_add_unit_test(server/engine/processors blitzdb_server_core)
    blitzdb_add_unit_test(server/tools/benchmark_keys blitzdb_benchmark_core)
    blitzdb_add_unit_test(server/tools/benchmark_schedule blitzdb_benchmark_core)
    blitzdb_add_unit_test(server/tools/benchmark_reply blitzdb_benchmark_core)
    blitzdb_add_unit_test(server/tools/progress_line blitzdb_tools_common)
    blitzdb_add_unit_test(server/tools/transfer blitzdb_transfer)
    blitzdb_add_unit_test(server/tools/dump blitzdb_transfer)
    foreach(name IN ITEMS test_dump test_transfer) # they refuse allocations
        if(TARGET ${name})
            target_link_options(${name} PRIVATE -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc)
        endif()
    endforeach()
    blitzdb_add_unit_test(server/tools/bzt_reader blitzdb_tools_common)
    blitzdb_add_unit_test(server/tools/bzt_endpoint blitzdb_tools_common)
    blitzdb_add_unit_test(server/tools/bzt_info blitzdb_tools_common)
    blitzdb_add_unit_test(server/tools/bzt_histogram blitzdb_tools_common)
    if(TARGET blitzdb-cli)
        blitzdb_add_unit_test(server/tools/cli_words blitzdb_cli_core)
        blitzdb_add_unit_test(server/tools/cli_format blitzdb_cli_core)
        blitzdb_add_unit_test(server/tools/cli_docs blitzdb_cli_core)
    endif()
endif()

if(TARGET blitzdb_top_core)
    blitzdb_add_unit_test(server/tools/top_sample blitzdb_top_core)
    blitzdb_add_unit_test(server/tools/top_rates blitzdb_top_core)
    blitzdb_add_unit_test(server/tools/top_view blitzdb_top_core)
    blitzdb_add_unit_test(server/tools/top_layout blitzdb_top_core)
endif()

# Directories that earlier versions wrote; make_golden writes new ones (tests/golden/README.md).
add_executable(make_golden golden/make_golden.c)
target_link_libraries(make_golden PRIVATE blitzdb_test_support blitzdb_warnings Threads::Threads)
blitzdb_add_unit_test(lib/recovery/golden)
if(TARGET test_golden)
    target_include_directories(test_golden PRIVATE golden)
    target_compile_definitions(test_golden PRIVATE BLITZDB_GOLDEN="${CMAKE_CURRENT_SOURCE_DIR}/golden")
endif()

# The tests' own tools are tested too.
blitzdb_add_unit_test(support/mem_env)
blitzdb_add_unit_test(support/model)
blitzdb_add_unit_test(support/linear)

# ---------------------------------------------------------------------------------------------------------
# stress: many threads; checks invariants, not times. ThreadSanitizer sees a race also where it does no harm, and so
# it needs fewer rounds; crash/whole_sweeps.sh gives it all of them.
set(operations "")
set(histories 100000)
set(walks "")
set(copies "")
if(NOT thread_sanitizer_at EQUAL -1)
    set(operations 1500)
    set(histories 50000)
    set(walks 30)
    set(copies 3)
endif()
blitzdb_add_program(stress 600 stress/lock_stress)
blitzdb_add_program(stress 600 stress/database_stress)
blitzdb_add_program(stress 600 stress/commit_stress)
blitzdb_add_program(stress 600 stress/history_stress ${operations})
blitzdb_add_program(stress 600 stress/vanish_stress)
blitzdb_add_program(stress 600 stress/linearizability ${histories})
blitzdb_add_program(stress 600 stress/scan_stress ${walks})
blitzdb_add_program(stress 600 stress/section_stress)
blitzdb_add_program(stress 600 stress/order_stress)
blitzdb_add_program(stress 600 stress/collection_stress)
blitzdb_add_program(stress 600 stress/tentative_stress)
blitzdb_add_program(stress 600 stress/index_stress)
blitzdb_add_program(stress 600 stress/eviction_stress)
blitzdb_add_program(stress 600 stress/backup_stress ${copies})
# It holds the locks of all 128 shards at once, and ThreadSanitizer's search for deadlocks follows 64 at most.
set_tests_properties(stress/backup_stress PROPERTIES ENVIRONMENT TSAN_OPTIONS=detect_deadlocks=0)
blitzdb_add_program(stress 600 stress/recovery_stress)
blitzdb_add_program(stress 600 stress/changes_stress)
blitzdb_add_program(stress 600 stress/agreed_stress)

# Programs that serve their database. The shared libraries stand first, so that there is one BlitzDB in them.
if(TARGET blitzdb::serve AND hiredis_FOUND)
    blitzdb_add_program(stress 600 stress/serve_stress)
    blitzdb_add_program(integration 300 integration/serving_host)
    add_executable(bench_serve bench/bench_serve.c) # the project in bench/ has no shared libraries
    target_compile_definitions(serving_host PRIVATE HAS_LUA=$<BOOL:${BLITZDB_HAS_LUA}>)
    set_property(
        TARGET serve_stress serving_host bench_serve
        PROPERTY LINK_LIBRARIES blitzdb::serve blitzdb::blitzdb blitzdb_test_support PkgConfig::hiredis blitzdb_warnings)
endif()

# ---------------------------------------------------------------------------------------------------------
# crash: power losses and faults on the simulated disk, and killed processes. One thread each, so there is
# nothing for ThreadSanitizer to see.
if(thread_sanitizer_at EQUAL -1)
    blitzdb_add_program(crash 900 crash/model_test)
    # All sequences up to these lengths, and which part of the sweeps is tried, another one each time;
    # crash/whole_sweeps.sh tries all. AddressSanitizer is slower, and sees the same paths.
    set(lengths 2 3)
    set(fault_share 1)
    set(growth_share 3)
    set(corruption_share 5)
    set(images 4)
    if(NOT sanitizer_at EQUAL -1)
        set(lengths 1 1)
        set(fault_share 5)
        set(growth_share 11)
        set(corruption_share 29)
        set(images 1)
    endif()
    blitzdb_add_program(crash 900 crash/power_loss gate ${lengths})
    # What once failed, and the script for long runs, for a moment.
    file(GLOB seeds CONFIGURE_DEPENDS regress/seeds/power_loss*.txt)
    blitzdb_add_script(crash 300 power_loss_seeds $<TARGET_FILE:power_loss> replay ${seeds})
    blitzdb_add_script(
        crash 300 power_campaign sh ${CMAKE_CURRENT_SOURCE_DIR}/crash/power_campaign.sh $<TARGET_FILE:power_loss> 2)
    blitzdb_add_program(crash 900 crash/backup_loss ${images})
    blitzdb_add_program(crash 900 crash/copy_loss)
    add_library(blitzdb_things STATIC queries/answers.c queries/questions.c queries/things.c queries/writes.c)
    target_link_libraries(blitzdb_things PRIVATE blitzdb_test_support blitzdb_warnings m)
    blitzdb_add_program(crash 900 queries/index_model)
    target_link_libraries(index_model PRIVATE blitzdb_things -Wl,--wrap=bzd_arena_alloc)
    blitzdb_add_program(crash 300 queries/index_damage)
    target_link_libraries(index_damage PRIVATE blitzdb_things)
    blitzdb_add_program(crash 900 crash/fault_sweep ${fault_share})
    blitzdb_add_program(crash 900 crash/call_sweep ${fault_share})
    target_link_options(call_sweep PRIVATE -Wl,--wrap=bzd_arena_alloc)
    blitzdb_add_program(crash 900 crash/growth_sweep ${growth_share})
    blitzdb_add_program(crash 900 crash/corruption_sweep ${corruption_share})
    # Breaks the order of the library's file calls. The library is the shared one, whose addresses tell the ways to a
    # call apart; the programs that must notice it are parts of this one.
    add_executable(sync_mutants crash/sync_mutants.c ${support_sources})
    foreach(program IN ITEMS backup_loss copy_loss)
        add_library(${program}_part OBJECT crash/${program}.c)
        target_include_directories(${program}_part PRIVATE $<TARGET_PROPERTY:blitzdb,INTERFACE_INCLUDE_DIRECTORIES>)
        target_compile_definitions(${program}_part PRIVATE main=${program}_main)
        target_link_libraries(${program}_part PRIVATE blitzdb_warnings)
        target_compile_options(
            ${program}_part PRIVATE -include ${CMAKE_CURRENT_SOURCE_DIR}/support/program_parts.h)
        target_sources(sync_mutants PRIVATE $<TARGET_OBJECTS:${program}_part>)
    endforeach()
    target_link_libraries(sync_mutants PRIVATE blitzdb blitzdb_warnings Threads::Threads)
    # With a sanitizer nothing else would be seen. Each run tries some, crash/whole_sweeps.sh all.
    if(sanitizer_at EQUAL -1 AND BLITZDB_PYTHON AND NOT CMAKE_CROSSCOMPILING)
        blitzdb_add_script(
            crash 900 sync_mutants ${BLITZDB_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/crash/sync_mutants.py
            --program $<TARGET_FILE:sync_mutants> --library $<TARGET_FILE:blitzdb> --source ${PROJECT_SOURCE_DIR}
            --share 36)
    endif()
    if(TARGET blitzdb_server_core)
        blitzdb_add_program(crash 300 crash/journal_loss)
        target_link_libraries(journal_loss PRIVATE blitzdb_journal)
        blitzdb_add_program(crash 900 crash/command_sweep)
        target_link_libraries(command_sweep PRIVATE blitzdb_server_core)
        blitzdb_add_program(crash 300 crash/serve_sweep)
        target_sources(serve_sweep PRIVATE ${PROJECT_SOURCE_DIR}/server/library/serve.c)
        target_link_libraries(serve_sweep PRIVATE blitzdb_server_core -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc)
        foreach(name malloc calloc realloc strdup strndup)
            target_link_options(command_sweep PRIVATE -Wl,--wrap=${name})
        endforeach()
    endif()
    blitzdb_add_script(
        crash 60 call_sweep_is_complete sh ${CMAKE_CURRENT_SOURCE_DIR}/crash/check_call_sweep.sh
        ${CMAKE_CURRENT_SOURCE_DIR}/package/symbols.txt ${CMAKE_NM} $<TARGET_OBJECTS:call_sweep>)
endif()

# The real server, killed under load; fewer times where a sanitizer makes every start slow.
if(TARGET blitzdb-crashtest AND NOT CMAKE_CROSSCOMPILING)
    set(kill sh ${CMAKE_CURRENT_SOURCE_DIR}/crash/kill_campaign.sh $<TARGET_FILE:blitzdb-crashtest>)
    if(sanitizer_at EQUAL -1)
        blitzdb_add_script(crash 600 kill ${kill} --kills 60)
    elseif(thread_sanitizer_at EQUAL -1)
        blitzdb_add_script(crash 600 kill ${kill} --kills 20)
    else()
        blitzdb_add_script(crash 600 kill ${kill} --kills 10)
    endif()
    blitzdb_add_script(
        crash 300 kill_notices_loss sh ${CMAKE_CURRENT_SOURCE_DIR}/crash/kill_notices_loss.sh
        $<TARGET_FILE:blitzdb-crashtest>)
endif()

# ---------------------------------------------------------------------------------------------------------
# model: the protocols of locks, log and snapshots, state by state. They do not depend on how the library is built.
if(sanitizer_at EQUAL -1)
    blitzdb_add_script(model 900 spin sh ${CMAKE_CURRENT_SOURCE_DIR}/models/run.sh ${CMAKE_C_COMPILER} 4)
endif()

# ---------------------------------------------------------------------------------------------------------
# integration: parts working together.
blitzdb_add_program(integration 300 integration/env_fork)
blitzdb_add_program(integration 300 integration/embedding)
target_sources(embedding PRIVATE integration/embedding_calls.c)
# Flushing holds the locks of all 128 shards, and ThreadSanitizer's search for deadlocks follows 64 at most.
set_tests_properties(integration/embedding PROPERTIES ENVIRONMENT TSAN_OPTIONS=detect_deadlocks=0)
blitzdb_add_program(integration 300 integration/embedding_threads)
target_sources(embedding_threads PRIVATE integration/embedding_calls.c)
set_tests_properties(integration/embedding_threads PROPERTIES ENVIRONMENT TSAN_OPTIONS=detect_deadlocks=0)
blitzdb_add_program(integration 300 integration/embedding_host $<TARGET_FILE:blitzdb>)
target_sources(embedding_host PRIVATE integration/embedding_calls.c)
target_link_libraries(embedding_host PRIVATE ${CMAKE_DL_LIBS})
add_dependencies(embedding_host blitzdb)
set_tests_properties(integration/embedding_host PROPERTIES ENVIRONMENT TSAN_OPTIONS=detect_deadlocks=0)
# The same where the system does not wipe memory on a fork: mapped, in use, and unloaded with the library.
set(embedding_host_arguments unload $<TARGET_FILE:blitzdb>)
foreach(name IN ITEMS env_fork embedding embedding_host)
    target_sources(${name} PRIVATE support/old_kernel.c)
    set_target_properties(${name} PROPERTIES ENABLE_EXPORTS ON)
    add_test(NAME integration/${name}_old_kernel COMMAND ${name} ${${name}_arguments})
    set_tests_properties(
        integration/${name}_old_kernel
        PROPERTIES LABELS integration TIMEOUT 300 ENVIRONMENT "OLD_KERNEL=1;TSAN_OPTIONS=detect_deadlocks=0")
endforeach()

# A program and the server, whose system calls fail. The leak detector traces its own process, and a process has one
# tracer at most.
if(TARGET blitzdb-server AND BLITZDB_PYTHON AND NOT CMAKE_CROSSCOMPILING AND thread_sanitizer_at EQUAL -1)
    add_executable(faults_program integration/faults_program.c)
    target_link_libraries(faults_program PRIVATE blitzdb_static blitzdb_warnings Threads::Threads)
    set(faulty --program $<TARGET_FILE:faults_program> --server $<TARGET_FILE:blitzdb-server>)
    set(scripts ${CMAKE_CURRENT_SOURCE_DIR}/integration)
    blitzdb_add_script(integration 600 faults_strace ${BLITZDB_PYTHON} ${scripts}/faults_strace.py ${faulty})
    blitzdb_add_script(integration 600 faults_disk ${BLITZDB_PYTHON} ${scripts}/faults_disk.py ${faulty})
    blitzdb_add_script(integration 300 bad_files ${BLITZDB_PYTHON} ${scripts}/bad_files.py ${faulty})
    set_tests_properties(
        integration/faults_strace integration/faults_disk PROPERTIES ENVIRONMENT ASAN_OPTIONS=detect_leaks=0)
endif()

# The server through its sockets, with the programs of others where they are installed. A client's test ends with
# the exit status of the server, so that a sanitizer's report there fails it.
if(TARGET blitzdb-server AND BLITZDB_PYTHON)
    set(scripts ${CMAKE_CURRENT_SOURCE_DIR}/integration)
    set(server --server $<TARGET_FILE:blitzdb-server>)
    set(client ${BLITZDB_PYTHON} ${scripts}/clients.py)

    # ThreadSanitizer sees everything that has more than one connection, and less of what takes long. What the C
    # library gives back to the system is no matter where a sanitizer keeps memory of its own.
    set(commands 70000)
    set(cases "")
    set(memory "")
    set(batches 60)
    if(NOT sanitizer_at EQUAL -1)
        set(memory --without-memory)
    endif()
    if(NOT thread_sanitizer_at EQUAL -1)
        set(commands 20000)
        set(cases --without loading_canceled --without huge_value)
        set(batches 200)
    endif()

    blitzdb_add_script(integration 600 redis-benchmark ${client} redis-benchmark ${server})
    blitzdb_add_script(integration 600 http ${BLITZDB_PYTHON} ${scripts}/monitoring.py http ${server})
    if(TARGET blitzdb::serve AND sanitizer_at EQUAL -1 AND NOT CMAKE_CROSSCOMPILING) # Python loads the library
        blitzdb_add_script(
            integration 300 serving_doors ${BLITZDB_PYTHON} ${scripts}/serving_doors.py $<TARGET_FILE:blitzdb> users indexes
            $<$<BOOL:${BLITZDB_MICROHTTPD}>:http> $<$<BOOL:${BLITZDB_HAS_TLS}>:tls> $<$<BOOL:${BLITZDB_HAS_LUA}>:scripts>)
    endif()
    foreach(run requests stranger)
        blitzdb_add_script(integration 600 console_${run} ${BLITZDB_PYTHON} ${scripts}/console_http.py ${run} ${server})
    endforeach()
    if(sanitizer_at EQUAL -1 AND CMAKE_BUILD_TYPE STREQUAL "Debug")
        blitzdb_add_script(integration 600 console_browser ${BLITZDB_PYTHON} ${scripts}/console_browser.py ${server}
                           --group $<BOOL:${BLITZDB_HAS_GROUP}>)
    endif()
    blitzdb_add_script(
        integration 600 benchmark_tool ${BLITZDB_PYTHON} ${scripts}/benchmark_tool.py ${server}
        --benchmark $<TARGET_FILE:blitzdb-benchmark>)
    # With --dir the program has the server's threads in it.
    if(TARGET blitzdb-cli)
        set(cli ${server} --cli $<TARGET_FILE:blitzdb-cli>)
        if(BLITZDB_HAS_GROUP)
            set(tool_cases usage ask directory group slots)
            if(BLITZDB_MICROHTTPD)
                list(APPEND tool_cases metrics)
            endif()
            if(BLITZDB_HAS_TLS)
                list(APPEND tool_cases tls)
            endif()
            blitzdb_add_script(integration 300 group_tools ${BLITZDB_PYTHON} ${scripts}/group_tools.py ${server} ${tool_cases})
        endif()
        blitzdb_add_script(integration 300 aggregates ${BLITZDB_PYTHON} ${scripts}/aggregates.py ${cli})
        blitzdb_add_script(integration 300 cli_tool ${BLITZDB_PYTHON} ${scripts}/cli_tool.py ${cli})
        blitzdb_add_script(integration 300 cli_ends ${BLITZDB_PYTHON} ${scripts}/cli_ends.py ${cli})
    endif()
    # Loaded into the server before the C library, it lets a test decide when a sync ends, and how.
    add_library(sync_gate MODULE integration/sync_gate.c)
    target_compile_definitions(sync_gate PRIVATE _GNU_SOURCE)
    target_compile_options(sync_gate PRIVATE -fno-sanitize=all)
    target_link_options(sync_gate PRIVATE -fno-sanitize=all)
    target_link_libraries(sync_gate PRIVATE blitzdb_warnings)
    set(gate --gate $<TARGET_FILE:sync_gate>)
    blitzdb_add_script(
        integration 900 end_to_end ${BLITZDB_PYTHON} ${scripts}/end_to_end.py ${server} ${gate} ${cases})
    blitzdb_add_script(integration 600 introspection ${BLITZDB_PYTHON} ${scripts}/introspection.py ${server})
    blitzdb_add_script(
        integration 600 stream_cases ${BLITZDB_PYTHON} ${scripts}/stream_cases.py ${server}
        --scripts $<BOOL:${BLITZDB_SCRIPTS}>)
    blitzdb_add_script(integration 600 pushes ${BLITZDB_PYTHON} ${scripts}/pushes.py ${server})
    blitzdb_add_script(integration 600 ordered_scan ${BLITZDB_PYTHON} ${scripts}/ordered_scan.py ${server})
    blitzdb_add_script(
        integration 600 search ${BLITZDB_PYTHON} ${scripts}/search.py ${server}
        --scripts $<BOOL:${BLITZDB_HAS_LUA}> --group $<BOOL:${BLITZDB_HAS_GROUP}>)
    blitzdb_add_script(integration 600 errands ${BLITZDB_PYTHON} ${scripts}/errands.py ${server} ${gate})
    if(BLITZDB_HAS_GROUP)
        blitzdb_add_script(
            integration 600 group ${BLITZDB_PYTHON} ${scripts}/group.py ${server}
            --scripts $<BOOL:${BLITZDB_HAS_LUA}> --http $<BOOL:${BLITZDB_MICROHTTPD}>)
        # A sanitizer sees each kind of fault once.
        blitzdb_add_script(
            integration 900 failover ${BLITZDB_PYTHON} ${scripts}/failover.py ${server}
            --modules ${CMAKE_CURRENT_BINARY_DIR}/clients --redis-py ${PROJECT_SOURCE_DIR}/build/redis-py
            --failovers $<IF:$<EQUAL:${sanitizer_at},-1>,20,5>)
    endif()
    if(BLITZDB_HAS_LUA)
        blitzdb_add_script(integration 600 attempts ${BLITZDB_PYTHON} ${scripts}/attempts.py ${server} ${gate})
    endif()
    blitzdb_add_script(
        integration 600 hashes_and_sets ${BLITZDB_PYTHON} ${scripts}/hashes_and_sets.py $<TARGET_FILE:blitzdb-server>)
    blitzdb_add_script(
        integration 900 differential ${BLITZDB_PYTHON} ${scripts}/differential.py ${server} --commands ${commands})
    if(BLITZDB_HAS_LUA)
        set(scripting ${BLITZDB_PYTHON} ${scripts}/scripts.py $<TARGET_FILE:blitzdb-server>)
        blitzdb_add_script(integration 600 scripts ${scripting})
        blitzdb_add_script(integration 600 scripts_8 ${scripting} ${PROJECT_SOURCE_DIR}/build/redis-8.8/bin/redis-server)
        blitzdb_add_script(integration 600 script_guards ${BLITZDB_PYTHON} ${scripts}/script_guards.py ${server})
        blitzdb_add_script(
            integration 600 script_differential ${BLITZDB_PYTHON} ${scripts}/script_differential.py ${server}
            --redis redis-server --redis ${PROJECT_SOURCE_DIR}/build/redis-8.8/bin/redis-server --count 1000)
        blitzdb_add_script(integration 600 access_property ${BLITZDB_PYTHON} ${scripts}/access_property.py ${server})
        blitzdb_add_script(
            integration 600 access_differential ${BLITZDB_PYTHON} ${scripts}/access_differential.py ${server}
            --redis redis-server --redis ${PROJECT_SOURCE_DIR}/build/redis-8.8/bin/redis-server)
    endif()
    blitzdb_add_script(integration 600 access_cases ${BLITZDB_PYTHON} ${scripts}/access_cases.py ${server})
    if(BLITZDB_HAS_LUA AND TARGET blitzdb-cli)
        blitzdb_add_script(
            integration 600 functions ${BLITZDB_PYTHON} ${scripts}/functions.py $<TARGET_FILE:blitzdb-server>
            $<TARGET_FILE:blitzdb-cli> redis-server)
    endif()
    blitzdb_add_script(integration 600 bad_inputs ${BLITZDB_PYTHON} ${scripts}/bad_inputs.py ${server})
    if(BLITZDB_HAS_GROUP)
        blitzdb_add_script(integration 600 sharding ${BLITZDB_PYTHON} ${scripts}/sharding.py $<TARGET_FILE:blitzdb-server>)
        if(sanitizer_at EQUAL -1)
            blitzdb_add_script(integration 600 sharding_partitions ${BLITZDB_PYTHON} ${scripts}/sharding_partitions.py
                               $<TARGET_FILE:blitzdb-server> --tls=$<BOOL:${BLITZDB_HAS_TLS}>)
        endif()
        blitzdb_add_script(integration 300 group_links ${BLITZDB_PYTHON} ${scripts}/group_links.py $<TARGET_FILE:blitzdb-server>
                           $<$<BOOL:${BLITZDB_HAS_TLS}>:tls>)
    endif()
    blitzdb_add_script(integration 600 attacks ${BLITZDB_PYTHON} ${scripts}/attacks.py ${server} ${memory})
    if(BLITZDB_HAS_TLS)
        blitzdb_add_script(integration 600 tls ${BLITZDB_PYTHON} ${scripts}/tls.py ${server})
        blitzdb_add_script(
            integration 600 attacks_tls ${BLITZDB_PYTHON} ${scripts}/attacks.py ${server} ${memory} --tls slowloris
            unfinished_values never_reading reset_in_a_reply unread_farewell terminated_under_attack)
    endif()
    blitzdb_add_script(
        integration 600 crossfire ${BLITZDB_PYTHON} ${scripts}/crossfire.py ${server} --batches ${batches})
    # A script for hours, for a moment.
    blitzdb_add_script(
        integration 600 soak ${BLITZDB_PYTHON} ${scripts}/soak.py ${server} --seconds 2 --interval 1)

    # integration/systemd_unit.sh is not here: it is run by hand, because it needs root and a systemd of its own.

    # Where there is one connection, or one thread, it has nothing to see.
    if(thread_sanitizer_at EQUAL -1)
        # What Redis 7.0 lacks is compared with the Redis 8 that tests/run.sh installs.
        set(newer ${server} --redis ${PROJECT_SOURCE_DIR}/build/redis-8.8/bin/redis-server)
        blitzdb_add_script(
            integration 900 differential_8 ${BLITZDB_PYTHON} ${scripts}/differential.py ${newer} --commands 30000)
        blitzdb_add_script(integration 600 introspection_8 ${BLITZDB_PYTHON} ${scripts}/introspection.py ${newer})
        blitzdb_add_script(integration 600 newer_strings ${BLITZDB_PYTHON} ${scripts}/newer_strings.py ${newer})
        if(BLITZDB_HAS_LUA)
            set(page ${BLITZDB_PYTHON} ${scripts}/compatibility.py)
            blitzdb_add_script(integration 600 compatibility ${page} ${server})
            blitzdb_add_script(integration 600 compatibility_8 ${page} ${newer})
            set(application ${BLITZDB_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/applications/run.py ${server})
            foreach(name bullmq rq redlock rate-limiter-flexible php-sessions socket-io redis-om)
                blitzdb_add_script(application 600 ${name} ${application} ${name})
            endforeach()
            if(BLITZDB_HAS_GROUP)
                blitzdb_add_script(application 600 bullmq_group ${application} --group bullmq)
            endif()
            blitzdb_add_script(example 600 job_queue ${application} ${PROJECT_SOURCE_DIR}/examples/job_queue.mjs)
        endif()
        blitzdb_add_script(integration 600 redis-cli ${client} redis-cli ${server})
        blitzdb_add_script(integration 600 python3-redis ${client} python3-redis ${server})
        foreach(language php ruby perl lua)
            blitzdb_add_script(integration 600 ${language} ${client} ${language} ${server})
        endforeach()
        set(modules --modules ${CMAKE_CURRENT_BINARY_DIR}/clients)
        blitzdb_add_script(integration 600 ioredis ${client} ioredis ${server} ${modules})
        blitzdb_add_script(integration 600 node-redis ${client} node-redis ${server} ${modules})
        if(BLITZDB_HAS_TLS)
            foreach(name redis-cli redis-benchmark python3-redis php ioredis node-redis redigo)
                blitzdb_add_script(integration 600 ${name}_tls ${client} ${name} ${server} ${modules} --tls)
            endforeach()
        endif()
        if(BLITZDB_HAS_TLS AND TARGET blitzdb-cli AND TARGET blitzdb-top)
            add_executable(benchmark_without_tls ../server/tools/benchmark/benchmark.c ../server/tools/common/bzt_tls_none.c)
            target_link_libraries(benchmark_without_tls PRIVATE blitzdb_benchmark_core blitzdb_warnings)
            blitzdb_add_script(
                integration 600 tools_tls ${BLITZDB_PYTHON} ${scripts}/tools_tls.py ${server}
                --without-tls $<TARGET_FILE:benchmark_without_tls>)
        endif()
        if(hiredis_FOUND)
            add_executable(client_hiredis integration/client_hiredis.c)
            target_link_libraries(client_hiredis PRIVATE PkgConfig::hiredis blitzdb_warnings)
            set(program --program $<TARGET_FILE:client_hiredis>)
            blitzdb_add_script(integration 600 hiredis ${client} hiredis ${server} ${program})
            # That of Debian 12 has no TLS; redis-cli and redis-benchmark speak it through the one that is built into them.
            pkg_check_modules(hiredis_ssl QUIET IMPORTED_TARGET hiredis_ssl)
            target_compile_definitions(client_hiredis PRIVATE HAS_SSL=$<BOOL:${hiredis_ssl_FOUND}>)
            if(hiredis_ssl_FOUND)
                target_link_libraries(client_hiredis PRIVATE PkgConfig::hiredis_ssl)
            endif()
            if(hiredis_ssl_FOUND AND BLITZDB_HAS_TLS)
                blitzdb_add_script(integration 600 hiredis_tls ${client} hiredis ${server} ${program} --tls)
            endif()
        endif()
        if(TARGET blitzdb-cli)
            blitzdb_add_script(integration 300 cli_terminal ${BLITZDB_PYTHON} ${scripts}/cli_terminal.py ${cli})
            blitzdb_add_script(integration 600 transfer ${BLITZDB_PYTHON} ${scripts}/transfer.py ${cli})
            blitzdb_add_script(
                integration 600 transfer_8 ${BLITZDB_PYTHON} ${scripts}/transfer.py ${cli}
                --redis ${PROJECT_SOURCE_DIR}/build/redis-8.8/bin/redis-server unknown_type)
        endif()
        blitzdb_add_script(
            integration 600 check_tool ${BLITZDB_PYTHON} ${scripts}/check_tool.py ${server}
            --check $<TARGET_FILE:blitzdb-check>)
        if(TARGET blitzdb-top)
            blitzdb_add_script(
                integration 600 top_tool ${BLITZDB_PYTHON} ${scripts}/top_tool.py ${server}
                --top $<TARGET_FILE:blitzdb-top>)
        endif()
        set(pages)
        if(TARGET manual_pages)
            set(pages --library-pages ${PROJECT_BINARY_DIR}/docs/man3)
        endif()
        blitzdb_add_script(integration 300 manuals ${BLITZDB_PYTHON} ${scripts}/manuals.py ${server} ${pages})
        blitzdb_add_script(integration 600 promtool ${BLITZDB_PYTHON} ${scripts}/monitoring.py promtool ${server})
        blitzdb_add_script(integration 600 redis_exporter ${BLITZDB_PYTHON} ${scripts}/monitoring.py exporter ${server})
    endif()
endif()

# ---------------------------------------------------------------------------------------------------------
# fuzz: whatever reads foreign bytes. Every compiler replays the inputs that were kept; with BLITZDB_FUZZ (the
# preset fuzz) the same program looks for new ones when it is started with a folder to put them into.
# fuzz/campaign.sh runs all of them for a time.
# blitzdb_add_fuzz_target(<name> [library...]): fuzz/fuzz_<name>.c with the inputs in fuzz/corpus/<name>.
option(BLITZDB_FUZZ "Link the fuzz targets with libFuzzer (clang)" OFF)
mark_as_advanced(BLITZDB_FUZZ)
function(blitzdb_add_fuzz_target name)
    add_executable(fuzz_${name} fuzz/fuzz_${name}.c)
    target_link_libraries(fuzz_${name} PRIVATE blitzdb_test_support blitzdb_warnings ${ARGN})
    set(corpus ${CMAKE_CURRENT_SOURCE_DIR}/fuzz/corpus/${name})
    if(BLITZDB_FUZZ)
        target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
        add_test(NAME fuzz/${name} COMMAND fuzz_${name} -runs=0 ${corpus})
    else()
        target_sources(fuzz_${name} PRIVATE fuzz/replay.c)
        add_test(NAME fuzz/${name} COMMAND fuzz_${name} ${corpus})
    endif()
    set_tests_properties(fuzz/${name} PROPERTIES LABELS fuzz TIMEOUT 300)
endfunction()

if(thread_sanitizer_at EQUAL -1)
    blitzdb_add_fuzz_target(record)
    blitzdb_add_fuzz_target(wal_reader)
    blitzdb_add_fuzz_target(snapshot_reader)
    blitzdb_add_fuzz_target(check)
    blitzdb_add_fuzz_target(changes)
    blitzdb_add_fuzz_target(glob)
    if(TARGET blitzdb_server_core)
        blitzdb_add_fuzz_target(rdb blitzdb_server_core)
        blitzdb_add_fuzz_target(resp blitzdb_server_core)
        blitzdb_add_fuzz_target(config blitzdb_server_core)
        blitzdb_add_fuzz_target(rules blitzdb_server_core)
        blitzdb_add_fuzz_target(query blitzdb_server_core)
        blitzdb_add_fuzz_target(connection blitzdb_server_core)
        blitzdb_add_fuzz_target(dump blitzdb_transfer)
        blitzdb_add_fuzz_target(rdb_file blitzdb_transfer)
        blitzdb_add_fuzz_target(hyperloglog blitzdb_server_core)
        blitzdb_add_fuzz_target(aof blitzdb_transfer blitzdb_server_core)
        blitzdb_add_fuzz_target(json_lines blitzdb_transfer)
        blitzdb_add_fuzz_target(bzt_reader blitzdb_tools_common)
    endif()
    if(TARGET blitzdb_server_core AND BLITZDB_HAS_LUA)
        blitzdb_add_fuzz_target(cjson blitzdb_server_core)
        blitzdb_add_fuzz_target(cmsgpack blitzdb_server_core)
        blitzdb_add_fuzz_target(struct blitzdb_server_core)
        blitzdb_add_fuzz_target(bit blitzdb_server_core)
        blitzdb_add_fuzz_target(script blitzdb_server_core)
    endif()
    if(TARGET blitzdb_top_core)
        blitzdb_add_fuzz_target(top blitzdb_top_core)
    endif()
endif()

if(TARGET blitzdb_consensus AND BLITZDB_HAS_GROUP AND thread_sanitizer_at EQUAL -1)
    add_subdirectory(simulation)
    blitzdb_add_fuzz_target(member blitzdb_simulation)
endif()

# ---------------------------------------------------------------------------------------------------------
# style: the tree's own rules. One build is enough, and the one that packagers use is the plainest.
if(sanitizer_at EQUAL -1 AND BLITZDB_PYTHON)
    set(style ${BLITZDB_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/style/check_style.py ${PROJECT_SOURCE_DIR})
    foreach(rule IN ITEMS layers headers registered words sizes format)
        blitzdb_add_script(style 120 ${rule} ${style} ${rule})
    endforeach()
    if(CMAKE_BUILD_TYPE STREQUAL "Debug" AND CMAKE_EXPORT_COMPILE_COMMANDS)
        blitzdb_add_script(
            style 900 lint ${BLITZDB_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/style/lint.py ${PROJECT_BINARY_DIR})
    endif()
    blitzdb_add_script(style 120 circles ${style} circles lib $<TARGET_FILE:blitzdb_static>)
    if(TARGET blitzdb_server_core)
        set(objects $<JOIN:$<TARGET_OBJECTS:blitzdb_server_core>,:>:$<JOIN:$<TARGET_OBJECTS:blitzdb_server_base>,:>)
        string(APPEND objects :$<JOIN:$<TARGET_OBJECTS:blitzdb_journal>,:>)
        string(APPEND objects :$<JOIN:$<TARGET_OBJECTS:blitzdb_consensus>,:>)
        if(BLITZDB_HAS_GROUP)
            string(APPEND objects :$<JOIN:$<TARGET_OBJECTS:blitzdb_group>,:>)
        endif()
        blitzdb_add_script(style 120 circles_server ${style} circles server ${objects})
    endif()
    blitzdb_add_script(style 120 symbols ${style} symbols $<TARGET_FILE:blitzdb_static>)
    blitzdb_add_script(style 120 exports ${style} exports $<TARGET_FILE:blitzdb>)
    set(documents ${BLITZDB_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/style/check_documents.py)
    foreach(rule IN ITEMS links files quotes)
        blitzdb_add_script(style 120 document_${rule} ${documents} ${rule} ${PROJECT_SOURCE_DIR})
    endforeach()
    if(TARGET blitzdb-server AND BLITZDB_INSTALL)
        blitzdb_add_script(style 120 document_options ${documents} options ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})
        blitzdb_add_script(style 300 document_commands ${documents} commands ${PROJECT_SOURCE_DIR}
                           ${PROJECT_BINARY_DIR} ${CMAKE_COMMAND})
    endif()
    find_package(Doxygen QUIET)
    if(DOXYGEN_FOUND AND BLITZDB_BUILD_DOCS)
        blitzdb_add_script(
            style 120 reference ${BLITZDB_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/style/check_reference.py
            ${DOXYGEN_EXECUTABLE} ${PROJECT_BINARY_DIR}/docs/Doxyfile ${CMAKE_CURRENT_SOURCE_DIR}/package/symbols.txt)
        blitzdb_add_script(style 120 site ${BLITZDB_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/style/check_site.py
                           ${DOXYGEN_EXECUTABLE} ${PROJECT_BINARY_DIR}/docs/Doxyfile)
    endif()
endif()

# package: what is installed is used by small projects in every way there is. It needs a library without a
# sanitizer, because the consumers are built without one.
if(sanitizer_at EQUAL -1 AND BLITZDB_INSTALL)
    find_program(BLITZDB_CXX NAMES c++ g++ clang++ DOC "C++ compiler for the tests of the package")
    foreach(way IN ITEMS pkgconfig cmake subdirectory fetch meson single cplusplus release)
        blitzdb_add_script(
            package 600 ${way} sh ${CMAKE_CURRENT_SOURCE_DIR}/package/check_package.sh ${way}
            ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR} ${CMAKE_COMMAND} ${CMAKE_C_COMPILER} ${BLITZDB_CXX})
    endforeach()
    blitzdb_add_script(package 600 instructions sh ${CMAKE_CURRENT_SOURCE_DIR}/regress/instructions.sh
                       ${PROJECT_BINARY_DIR}/amalgamation ${CMAKE_C_COMPILER})
    if(BLITZDB_BUILD_SERVER AND NOT CMAKE_CROSSCOMPILING)
        blitzdb_add_script(package 600 musl sh ${CMAKE_CURRENT_SOURCE_DIR}/package/check_musl.sh ${PROJECT_SOURCE_DIR}
                           ${CMAKE_COMMAND})
    endif()
    # What abidiff compares is in the debug information, and of this processor.
    if(CMAKE_BUILD_TYPE STREQUAL "Debug" AND CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
        foreach(way IN ITEMS check notices)
            blitzdb_add_script(
                package 300 abi_${way} sh ${CMAKE_CURRENT_SOURCE_DIR}/package/abi.sh ${way} ${PROJECT_BINARY_DIR})
        endforeach()
    endif()
    # What was released works with this build: programs, and what the programs of the tree offer.
    set(released ${CMAKE_CURRENT_SOURCE_DIR}/released)
    if(BLITZDB_CXX AND NOT CMAKE_CROSSCOMPILING)
        foreach(version IN ITEMS 0.1.0 0.1.1)
            foreach(way IN ITEMS binaries sources)
                blitzdb_add_script(
                    package 300 released_${way}_${version} sh ${released}/run_programs.sh ${way} ${released}/${version}
                    $<TARGET_FILE:blitzdb> ${CMAKE_C_COMPILER} ${BLITZDB_CXX} ${PROJECT_SOURCE_DIR}/include
                    ${PROJECT_BINARY_DIR}/include)
            endforeach()
        endforeach()
    endif()
    if(TARGET blitzdb-top AND TARGET blitzdb-cli AND BLITZDB_PYTHON)
        set(interface ${BLITZDB_PYTHON} ${released}/check_interface.py ${PROJECT_BINARY_DIR}/bin)
        blitzdb_add_script(package 300 released_interface_0.1.0 ${interface} ${released}/0.1.0/interface.txt)
        if(BLITZDB_HAS_LUA AND BLITZDB_HAS_TLS AND BLITZDB_HAS_GROUP)
            blitzdb_add_script(package 300 released_interface_0.1.1 ${interface} ${released}/0.1.1/interface.txt)
        endif()
    endif()
    if(TARGET blitzdb-server AND NOT CMAKE_CROSSCOMPILING)
        blitzdb_add_script(debian 900 packages sh ${PROJECT_SOURCE_DIR}/server/packaging/check_debian.sh)
    endif()
    blitzdb_add_script(package 600 headers sh ${CMAKE_CURRENT_SOURCE_DIR}/package/check_headers.sh
                       ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR} ${CMAKE_COMMAND})
    blitzdb_add_script(
        package 600 ffi ${BLITZDB_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/package/check_ffi.py $<TARGET_FILE:blitzdb>
        ${CMAKE_C_COMPILER} ${PROJECT_SOURCE_DIR}/include ${PROJECT_BINARY_DIR}/include)
endif()

# The longest tests of all begin first, so that at the end no processor waits for one of them. It is said here because
# CTest knows only from the second run on how long a test takes.
set(cost 100)
foreach(name IN ITEMS
        integration/end_to_end debian/packages stress/recovery_stress integration/soak integration/crossfire crash/kill
        integration/failover integration/faults_strace package/subdirectory crash/power_loss
        model/spin crash/sync_mutants crash/fault_sweep integration/bad_inputs integration/pushes crash/corruption_sweep
        style/lint stress/commit_stress stress/linearizability stress/database_stress crash/call_sweep crash/command_sweep
        crash/backup_loss crash/growth_sweep integration/differential integration/attacks integration/transfer
        package/release package/single)
    if(TEST ${name})
        set_tests_properties(${name} PROPERTIES COST ${cost})
    endif()
    math(EXPR cost "${cost} - 1")
endforeach()
