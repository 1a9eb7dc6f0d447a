# Builds an instrumented server, trains it, builds the server again with the resulting profile, and replaces `program`
# with it. If `bolt` names a program, that server's code is then reordered. pgo.cmake runs this script and defines its
# variables. If a step fails, the last working server stays in place.
cmake_minimum_required(VERSION 4.4)

set(nested ${folder}/build)
set(optimized ${nested}/bin/blitzdb-server)
set(log ${folder}/log.txt)

# The job server of an outer make is not passed on to this script, but its number of jobs is.
if("$ENV{MAKEFLAGS}" MATCHES "-j([0-9]+)")
    set(ENV{CMAKE_BUILD_PARALLEL_LEVEL} ${CMAKE_MATCH_1})
elseif(NOT DEFINED ENV{CMAKE_BUILD_PARALLEL_LEVEL})
    cmake_host_system_information(RESULT processors QUERY NUMBER_OF_LOGICAL_CORES)
    set(ENV{CMAKE_BUILD_PARALLEL_LEVEL} ${processors})
endif()
unset(ENV{MAKEFLAGS})
unset(ENV{GCOV_PREFIX}) # It would send the profile elsewhere.

# run(<command>...) runs a command unless an earlier step has failed, sets `output`, and appends that to the log.
function(run)
    if(NOT failure)
        execute_process(COMMAND ${ARGN} RESULT_VARIABLE status OUTPUT_VARIABLE output ERROR_VARIABLE output)
        file(APPEND ${log} "${output}")
        if(NOT status EQUAL 0)
            set(failure "a step has failed, as ${log} shows" PARENT_SCOPE)
        endif()
        set(output "${output}" PARENT_SCOPE)
    endif()
endfunction()

# Both builds use the same folder, because gcc looks for each profile next to its object file. They use GNU ld, because
# lld cannot run the link-time optimizer of gcc.
#
# BLITZDB_PGO_NESTED turns off the options that lib/release_size.cmake chooses for each file, and the default becomes
# -O2. gcc rarely inlines a function into a file with other options, and the profile knows better which code is rare.
function(build_server flags)
    set(options "-DCMAKE_C_FLAGS=${c_flags} ${flags}" "-DCMAKE_EXE_LINKER_FLAGS_RELEASE=${linker_flags} -fuse-ld=bfd"
                "-DCMAKE_C_FLAGS_RELEASE=${release_flags} -O2" -DBLITZDB_PGO_NESTED=ON ${ARGN})
    run(${CMAKE_COMMAND} -S ${source} -B ${nested} -G ${generator} -C ${folder}/settings.cmake -DBLITZDB_PGO=OFF
        -DBLITZDB_BUILD_TESTS=OFF -DBLITZDB_BUILD_EXAMPLES=OFF -DBLITZDB_BUILD_DOCS=OFF -DCMAKE_C_COMPILER_LAUNCHER=
        -DCMAKE_COMPILE_WARNING_AS_ERROR=OFF ${options})
    run(${CMAKE_COMMAND} --build ${nested} --target blitzdb-server)
    set(failure "${failure}" PARENT_SCOPE)
endfunction()

# report_failure(<participle> <option>) says what could not be done to the server, and which option skips that step.
function(report_failure participle option)
    set(problem "blitzdb-server could not be ${participle}: ${failure}.")
    if(failure AND is_required)
        message(FATAL_ERROR "${problem} -D${option}=OFF skips this step.")
    elseif(failure)
        message(WARNING "${problem} It works all the same. Delete it to try again, or skip this step with -D${option}=OFF.")
    endif()
endfunction()

set(steps 3)
if(bolt)
    set(steps 4)
endif()
file(REMOVE_RECURSE ${nested} ${log})
message(STATUS "PGO step 1 of ${steps}: building an instrumented server")
build_server("-fprofile-generate -fprofile-update=atomic")

message(STATUS "PGO step 2 of ${steps}: training it on loopback")
run(${python} ${training} ${optimized})
file(GLOB_RECURSE profiles ${nested}/*.gcda)
if(NOT failure AND NOT profiles MATCHES "blitzdb-server[.]dir")
    set(failure "the training has left no profile, perhaps because a toolchain file overrides CMAKE_C_FLAGS")
endif()

message(STATUS "PGO step 3 of ${steps}: building the optimized server")
string(JOIN " " flags -fprofile-use -Wno-missing-profile -flto=auto -fno-plt ${machine_flags}
    # By default, gcc optimizes for size whatever the training has run rarely or never, which would slow other workloads down.
    -fprofile-partial-training --param=hot-bb-count-ws-permille=1000
    # A script runs more code than the instruction cache holds, and most loops are short. Duplicated code only adds misses.
    -fno-unroll-loops -fno-peel-loops -fno-split-loops -fno-unswitch-loops -fno-tracer -fno-split-paths -fno-align-jumps
    # A command passes through many small functions. Inlining them lets the processor fetch its code in sequence.
    --param=max-inline-insns-auto=200 --param=max-inline-insns-single=400 --param=inline-min-speedup=2
    --param=inline-unit-growth=200 --param=large-function-growth=400)
if(bolt)
    # BOLT splits the functions itself, and needs all relocations. It does not update function pointers with packed ones.
    string(APPEND linker_flags " -Wl,--emit-relocs,-z,nopack-relative-relocs -T \"${CMAKE_CURRENT_LIST_DIR}/pgo_layout.ld\"")
    build_server("${flags} -fno-reorder-blocks-and-partition" -DBLITZDB_CAN_PACK_RELOCATIONS=OFF)
else()
    build_server("${flags}")
endif()

execute_process(COMMAND ${program} --version OUTPUT_VARIABLE expected)
string(REPLACE "-pgo" "+pgo" expected "${expected}")
run(${optimized} --version)
if(NOT failure AND NOT output STREQUAL expected)
    set(failure "the optimized server has other features: ${output}")
endif()
run(${CMAKE_COMMAND} -E rename ${optimized} ${program})
file(REMOVE_RECURSE ${nested})
report_failure(optimized BLITZDB_PGO)

if(bolt AND NOT failure)
    message(STATUS "PGO step 4 of 4: reordering its code with BOLT")
    set(reordered ${folder}/blitzdb-server)
    run(${python} ${CMAKE_CURRENT_LIST_DIR}/pgo_layout.py ${bolt} ${training} ${program} ${reordered})
    run(${CMAKE_COMMAND} -E rename ${reordered} ${program})
    file(REMOVE ${reordered})
    report_failure(reordered BLITZDB_BOLT)
endif()
