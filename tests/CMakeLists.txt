# This file has what all tests share. Each folder registers its own tests in its CMakeLists.txt, and
# style/check_style.py checks that no test file is left out. docs/testing.md explains the labels.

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

set(tests ${CMAKE_CURRENT_SOURCE_DIR})
find_program(BLITZDB_CXX NAMES c++ g++ clang++ DOC "C++ compiler for the tests of the package")
# What a test links if it serves its own database.
set(serving_libraries blitzdb::serve blitzdb::blitzdb blitzdb_test_support PkgConfig::hiredis blitzdb_warnings)

configure_file(seed.cmake.in seed.cmake @ONLY)
set_property(DIRECTORY ${PROJECT_SOURCE_DIR} APPEND PROPERTY TEST_INCLUDE_FILES ${CMAKE_CURRENT_BINARY_DIR}/seed.cmake)

# The long tests, longest first. They start before the others, so that no processor waits for one of them at the end
# (CTest knows the durations only from its second run on). They have the label "long", which `run.sh quick` leaves out.
set(long_tests
    style/lint debian/packages package/optimized package/release crash/power_loss integration/end_to_end
    integration/failover package/musl package/fetch package/subdirectory model/spin crash/sync_mutants
    integration/faults_strace stress/recovery_stress package/single package/abi_notices package/meson
    integration/transfer integration/background_commands crash/fault_sweep package/instructions
    integration/sharding_large_keys integration/large_changes integration/group_users stress/eviction_stress
    crash/model_test_compressed crash/model_test integration/access_property integration/import_follow
    integration/sharding package/headers integration/group
    integration/binding_cpp crash/kill crash/corruption_sweep integration/console_browser
    integration/binding_node integration/tls integration/group_tools crash/growth_sweep crash/command_sweep
    crash/simulate stress/commit_stress stress/linearizability stress/database_stress integration/differential
    crash/call_sweep integration/bad_inputs integration/soak_descriptors integration/crossfire integration/pushes
    integration/attacks crash/backup_loss integration/redis-cli_tls integration/group_links
    integration/sharding_partitions application/bullmq integration/binding_node_install package/cplusplus
    integration/attacks_tls integration/script_starvation)

# AddressSanitizer keeps freed blocks and stack frames unused for a while, so that it notices a late access to them. Its
# default amounts suit large programs. With these smaller ones, the tests have far fewer page faults and cache misses.
set(asan_options quarantine_size_mb=16:max_uar_stack_size_log=16)

# blitzdb_add_test(<label> <seconds> <name> <command> [argument...]) registers the test <label>/<name>. The time limit
# stops a test that hangs; it is never a measurement.
function(blitzdb_add_test label seconds name)
    add_test(NAME ${label}/${name} COMMAND ${ARGN})
    set_tests_properties(${label}/${name} PROPERTIES LABELS ${label} TIMEOUT ${seconds}
                                                     ENVIRONMENT_MODIFICATION ASAN_OPTIONS=path_list_prepend:${asan_options})
    list(FIND long_tests ${label}/${name} rank)
    if(NOT rank EQUAL -1)
        math(EXPR cost "1000 - ${rank}")
        set_tests_properties(${label}/${name} PROPERTIES LABELS "${label};long" COST ${cost})
    endif()
endfunction()

# blitzdb_add_program(<label> <seconds> [<folder>/]<name> [argument...]) builds <name>.c, which has its own main(), and
# runs it.
function(blitzdb_add_program label seconds path)
    get_filename_component(name ${path} NAME)
    add_executable(${name} ${path}.c)
    target_link_libraries(${name} PRIVATE blitzdb_test_support blitzdb_warnings Threads::Threads)
    blitzdb_add_test(${label} ${seconds} ${name} ${name} ${ARGN})
endfunction()

# Links a program once more, with compression forced on in every database; see support/forced_compression.c.
function(blitzdb_force_compression name program has_threads)
    add_executable(${name} $<TARGET_OBJECTS:${program}> ${tests}/support/forced_compression.c)
    get_target_property(libraries ${program} LINK_LIBRARIES)
    target_compile_definitions(${name} PRIVATE HAS_THREADS=${has_threads})
    target_link_libraries(${name} PRIVATE ${libraries} blitzdb_test_support)
    target_link_options(${name} PRIVATE -Wl,--wrap=blitzdb_open,--wrap=blitzdb_close,--wrap=operation_run)
endfunction()

# blitzdb_add_compressed(<label> <seconds> <program> [argument...]) repeats a test program with compression forced on.
function(blitzdb_add_compressed label seconds program)
    blitzdb_force_compression(${program}_compressed ${program} $<STREQUAL:${label},stress>)
    blitzdb_add_test(${label} ${seconds} ${program}_compressed ${program}_compressed ${ARGN})
endfunction()

# blitzdb_add_script(<label> <seconds> <name> <command> [argument...]): exit status 77 says that a program the
# script needs is not there. A server holds the locks of up to 128 shards when it takes over its database, and
# ThreadSanitizer's search for deadlocks follows 64 at most.
function(blitzdb_add_script label seconds name)
    blitzdb_add_test(${label} ${seconds} ${name} ${ARGN})
    set_tests_properties(${label}/${name} PROPERTIES SKIP_RETURN_CODE 77 ENVIRONMENT TSAN_OPTIONS=detect_deadlocks=0)
endfunction()

foreach(folder IN ITEMS support golden unit stress crash queries models integration applications)
    add_subdirectory(${folder})
endforeach()
if(TARGET blitzdb_consensus AND BLITZDB_HAS_GROUP AND thread_sanitizer_at EQUAL -1)
    add_subdirectory(simulation)
endif()
add_subdirectory(fuzz)
add_subdirectory(style)

# These tests build programs without a sanitizer, so they need a library without one.
if(sanitizer_at EQUAL -1 AND BLITZDB_INSTALL)
    foreach(folder IN ITEMS package regress released)
        add_subdirectory(${folder})
    endforeach()
endif()
