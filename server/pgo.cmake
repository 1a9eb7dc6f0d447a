# Profile-guided optimization (PGO) of blitzdb-server. After the ordinary server has been linked, pgo_build.cmake builds
# a faster one in a nested build folder and replaces the program with it. The libraries and tools never get the profile,
# because their callers use other paths than the server does.

option(BLITZDB_PGO "Optimize blitzdb-server with a profile, which compiles it two more times (needs gcc and python3)" OFF)
option(BLITZDB_BOLT "With BLITZDB_PGO on x86-64, also reorder the machine code of blitzdb-server (needs BOLT 22)" OFF)

set(training ${PROJECT_SOURCE_DIR}/tests/bench/pgo_training.py)
# The nested build would lack the flags and the RPATH that a foreign parent project sets outside the cache.
if(NOT blitzdb_tunes_release OR NOT CMAKE_BUILD_TYPE STREQUAL "Release" OR CMAKE_CONFIGURATION_TYPES
   OR NOT CMAKE_C_COMPILER_ID STREQUAL "GNU" OR CMAKE_CROSSCOMPILING
   OR NOT CMAKE_PROJECT_NAME MATCHES "^blitzdb(_bench)?$" OR NOT EXISTS ${training})
    if(BLITZDB_PGO)
        message(STATUS "BlitzDB: BLITZDB_PGO is ignored, because it needs a native, top-level Release build with gcc")
    endif()
    return()
endif()
find_package(Python3 3.10 COMPONENTS Interpreter QUIET)
blitzdb_add_feature(pgo "a server that is optimized with a profile" FOUND ${Python3_Interpreter_FOUND} OPTION BLITZDB_PGO
                    PACKAGES python3)
if(NOT BLITZDB_PGO OR NOT Python3_Interpreter_FOUND)
    if(BLITZDB_BOLT)
        message(STATUS "BlitzDB: BLITZDB_BOLT is ignored, because it needs BLITZDB_PGO")
    endif()
    return()
endif()

function(blitzdb_check_bolt_version is_valid program)
    execute_process(COMMAND ${program} --version OUTPUT_VARIABLE text ERROR_QUIET)
    if(NOT text MATCHES "LLVM version ([0-9]+)" OR CMAKE_MATCH_1 LESS 22)
        set(${is_valid} FALSE PARENT_SCOPE)
    endif()
endfunction()

set(bolt "")
if(NOT CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64" OR NOT CMAKE_SIZEOF_VOID_P EQUAL 8
   OR " ${CMAKE_C_FLAGS} ${CMAKE_EXE_LINKER_FLAGS} ${CMAKE_EXE_LINKER_FLAGS_RELEASE} " MATCHES "[ ,](-s|--strip-all)[ ,]")
    if(BLITZDB_BOLT)
        message(STATUS "BlitzDB: BLITZDB_BOLT is ignored, because it needs x86-64 and a linker that keeps the symbols")
    endif()
else()
    find_program(BLITZDB_BOLT_PROGRAM NAMES llvm-bolt-22 llvm-bolt VALIDATOR blitzdb_check_bolt_version NO_CACHE)
    blitzdb_add_feature(bolt "a server whose code is reordered for short requests" FOUND ${BLITZDB_BOLT_PROGRAM}
                        OPTION BLITZDB_BOLT PACKAGES bolt-22)
    if(BLITZDB_BOLT AND BLITZDB_BOLT_PROGRAM)
        set(bolt ${BLITZDB_BOLT_PROGRAM})
    endif()
endif()

# The nested build gets the cache of this one, and the environment in which this one has looked for packages.
set(folder ${CMAKE_CURRENT_BINARY_DIR}/pgo)
set(settings "")
get_cmake_property(names CACHE_VARIABLES)
foreach(name IN LISTS names)
    get_property(type CACHE ${name} PROPERTY TYPE)
    if(NOT type MATCHES "INTERNAL|STATIC")
        string(REPLACE UNINITIALIZED STRING type ${type})
        string(APPEND settings "set(${name} [==[${${name}}]==] CACHE ${type} \"\")\n")
    endif()
endforeach()
# The system's ar may lack the plugin that reads the objects of this gcc's link-time optimizer.
if(CMAKE_C_COMPILER_AR AND CMAKE_C_COMPILER_RANLIB)
    string(APPEND settings "set(CMAKE_AR [==[${CMAKE_C_COMPILER_AR}]==] CACHE FILEPATH \"\" FORCE)\n")
    string(APPEND settings "set(CMAKE_RANLIB [==[${CMAKE_C_COMPILER_RANLIB}]==] CACHE FILEPATH \"\" FORCE)\n")
endif()
foreach(name IN ITEMS PKG_CONFIG_PATH PKG_CONFIG_LIBDIR PKG_CONFIG_SYSROOT_DIR CMAKE_PREFIX_PATH)
    if(DEFINED ENV{${name}})
        string(APPEND settings "set(ENV{${name}} [==[$ENV{${name}}]==])\n")
    else()
        string(APPEND settings "unset(ENV{${name}})\n")
    endif()
endforeach()
file(CONFIGURE OUTPUT ${folder}/settings.cmake CONTENT "@settings@" @ONLY)

# On x86, a profile makes gcc copy and clear memory with `rep` instructions, which are slower than the C library.
include(CheckCCompilerFlag)
check_c_compiler_flag(-mstringop-strategy=libcall BLITZDB_HAS_STRINGOP_STRATEGY)
set(machine_flags "")
if(BLITZDB_HAS_STRINGOP_STRATEGY)
    set(machine_flags -mstringop-strategy=libcall)
endif()

add_custom_command(
    TARGET blitzdb-server
    POST_BUILD
    COMMAND
        ${CMAKE_COMMAND} -Dsource=${PROJECT_SOURCE_DIR} -Dfolder=${folder} -Dgenerator=${CMAKE_GENERATOR}
        -Dc_flags=${CMAKE_C_FLAGS} -Dlinker_flags=${CMAKE_EXE_LINKER_FLAGS_RELEASE} -Dpython=${Python3_EXECUTABLE}
        -Dtraining=${training} -Dprogram=$<TARGET_FILE:blitzdb-server> -Dis_required=${BLITZDB_REQUIRE_FEATURES}
        -Drelease_flags=${CMAKE_C_FLAGS_RELEASE} -Dmachine_flags=${machine_flags} -Dbolt=${bolt}
        -P ${CMAKE_CURRENT_SOURCE_DIR}/pgo_build.cmake
    COMMENT "Optimizing blitzdb-server with a profile, which takes a few minutes (-DBLITZDB_PGO=OFF skips this)"
    VERBATIM)
