# Builds an instrumented server, trains it, builds the server again with the resulting profile, and copies it to
# `program`. pgo.cmake runs this script and defines its variables. If a step fails, the ordinary server stays in place,
# because it does the same work, only more slowly.
cmake_minimum_required(VERSION 3.21)

set(nested ${folder}/build)
set(log ${folder}/log.txt)
if(NOT DEFINED ENV{CMAKE_BUILD_PARALLEL_LEVEL})
    cmake_host_system_information(RESULT processors QUERY NUMBER_OF_LOGICAL_CORES)
    set(ENV{CMAKE_BUILD_PARALLEL_LEVEL} ${processors})
endif()
unset(ENV{MAKEFLAGS}) # The job server of an outer make is not passed on to this script.

# run(<command>...) runs a command unless an earlier one has failed, and appends its output to the log.
function(run)
    if(status EQUAL 0)
        execute_process(COMMAND ${ARGN} RESULT_VARIABLE status OUTPUT_VARIABLE output ERROR_VARIABLE output)
        file(APPEND ${log} "${output}")
        set(status ${status} PARENT_SCOPE)
    endif()
endfunction()

# Both builds use the same folder, because gcc looks for each profile next to its object file. They use GNU ld, because
# lld cannot run the link-time optimizer of gcc.
function(build_server flags)
    run(${CMAKE_COMMAND} -S ${source} -B ${nested} -G ${generator} -C ${folder}/settings.cmake -DBLITZDB_PGO=OFF
        -DBLITZDB_BUILD_TESTS=OFF -DBLITZDB_BUILD_EXAMPLES=OFF -DBLITZDB_BUILD_DOCS=OFF -DCMAKE_C_COMPILER_LAUNCHER=
        -DCMAKE_COMPILE_WARNING_AS_ERROR=OFF "-DCMAKE_C_FLAGS=${c_flags} ${flags}"
        "-DCMAKE_EXE_LINKER_FLAGS=${linker_flags} -fuse-ld=bfd")
    run(${CMAKE_COMMAND} --build ${nested} --target blitzdb-server)
    set(status ${status} PARENT_SCOPE)
endfunction()

set(status 0)
file(REMOVE_RECURSE ${nested} ${log})
message(STATUS "PGO step 1 of 3: building an instrumented server")
build_server("-fprofile-generate -fprofile-update=atomic")
message(STATUS "PGO step 2 of 3: training it on loopback")
run(${python} ${training} ${nested}/bin/blitzdb-server)
message(STATUS "PGO step 3 of 3: building the optimized server")
# By default, gcc optimizes for size whatever the training has run rarely or never, which would slow other workloads down.
build_server("-fprofile-use -fprofile-partial-training --param=hot-bb-count-ws-permille=1000 -Wno-missing-profile -flto=auto")
run(${CMAKE_COMMAND} -E rename ${nested}/bin/blitzdb-server ${program})
file(REMOVE_RECURSE ${nested})
if(NOT status EQUAL 0)
    message(WARNING "blitzdb-server works, but it could not be optimized with a profile. The reason is in ${log}. "
                    "Configure with -DBLITZDB_PGO=OFF to skip this step.")
endif()
