cmake_minimum_required(VERSION 4.4)

project(
    blitzdb
    VERSION 0.1.2
    DESCRIPTION "An in-memory key-value database with a log"
    LANGUAGES C)

include(GNUInstallDirs)

# Whether BlitzDB is built for itself. Meson configures a part of its project as if that stood alone.
set(stands_alone ${PROJECT_IS_TOP_LEVEL})
if(DEFINED MESON_PRELOAD_FILE)
    set(stands_alone OFF)
endif()

# Everything beside the library is for those who work on BlitzDB, not for those who only use it.
option(BLITZDB_BUILD_SERVER "Build blitzdb-server and its tools" ${stands_alone})
option(BLITZDB_BUILD_TESTS "Build the tests" ${stands_alone})
option(BLITZDB_BUILD_EXAMPLES "Build the examples" ${stands_alone})
option(BLITZDB_BUILD_DOCS "Offer the target docs (needs doxygen)" ${stands_alone})
option(BLITZDB_INSTALL "Install library, headers, server and tools" ${stands_alone})
option(BLITZDB_CHECK_INVARIANTS "Check whole structures at every step (slow)" OFF)
mark_as_advanced(BLITZDB_CHECK_INVARIANTS)

set(oldest_compiler_GNU 16)
set(oldest_compiler_Clang 22)
if(CMAKE_C_COMPILER_VERSION VERSION_LESS "${oldest_compiler_${CMAKE_C_COMPILER_ID}}")
    message(FATAL_ERROR "BlitzDB needs GCC ${oldest_compiler_GNU} or Clang ${oldest_compiler_Clang}, but ${CMAKE_C_COMPILER} "
                        "has version ${CMAKE_C_COMPILER_VERSION}. Name a newer one in CC, and use a new build folder. See docs/packaging.md.")
endif()

# The sources are C23 without the compiler's extensions, while the public headers also work in C11 and C++11. Everything
# is position independent, because the objects of the library go into the shared and the static one alike.
set(CMAKE_C_STANDARD 23)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_C_EXTENSIONS OFF)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CMAKE_C_VISIBILITY_PRESET hidden)
# CMake must not join sources by itself, because they use the same private names. See lib/unity.cmake.
set(wants_unity_build ${CMAKE_UNITY_BUILD})
set(CMAKE_UNITY_BUILD OFF)

# Programs and libraries are found in one place each, wherever their sources are.
if(stands_alone)
    set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
    set(CMAKE_LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/lib)
    set(CMAKE_ARCHIVE_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/lib)
    if(NOT CMAKE_BUILD_TYPE AND NOT CMAKE_CONFIGURATION_TYPES)
        set(CMAKE_BUILD_TYPE Release CACHE STRING "Debug, Release, RelWithDebInfo or MinSizeRel" FORCE)
    endif()
endif()

# All that the library needs beside the C library.
set(THREADS_PREFER_PTHREAD_FLAG ON)
find_package(Threads REQUIRED)

# Python makes the single-file build and the manual pages, and chooses the batches of a unity build.
if(stands_alone OR BLITZDB_BUILD_DOCS OR wants_unity_build)
    find_package(Python3 COMPONENTS Interpreter QUIET)
endif()

# What every C file of the tree is compiled with: the names of POSIX and Linux that strict C hides, and warnings
# (as errors only where a preset says so). A project around BlitzDB that makes errors of warnings chose its own.
add_library(blitzdb_warnings INTERFACE)
target_compile_definitions(blitzdb_warnings INTERFACE _GNU_SOURCE)
# The loop optimizer of gcc may compute an address from a base of 0. A later pass takes that for the dereference of a
# null pointer, concludes that the function has no effect, and removes its calls. This option turns that conclusion off.
target_compile_options(
    blitzdb_warnings INTERFACE $<$<AND:$<COMPILE_LANG_AND_ID:C,GNU>,$<NOT:$<CONFIG:Debug>>>:-fno-delete-null-pointer-checks>)
if(stands_alone)
    target_compile_options(
        blitzdb_warnings
        INTERFACE -Wall
                  -Wextra
                  -Wpedantic
                  -Wconversion
                  -Wsign-conversion
                  -Wshadow
                  -Wstrict-prototypes
                  -Wmissing-prototypes
                  -Wundef
                  -Wcast-align
                  -Wwrite-strings
                  -Wvla)
endif()

if(stands_alone)
    include(CTest)
endif()

# blitzdb_install_configured(<template> <name> <folder> [variable...]): fills the template in, with these variables and
# the folders of the installation, when it is installed.
function(blitzdb_install_configured template name destination)
    set(values "set(template [[${CMAKE_CURRENT_SOURCE_DIR}/${template}]])\n")
    foreach(variable IN ITEMS name destination CMAKE_INSTALL_BINDIR CMAKE_INSTALL_LIBDIR CMAKE_INSTALL_INCLUDEDIR
                              CMAKE_INSTALL_DATADIR LISTS ARGN)
        string(APPEND values "set(${variable} [[${${variable}}]])\n")
    endforeach()
    install(CODE "${values}")
    install(SCRIPT ${PROJECT_SOURCE_DIR}/lib/install_configured.cmake)
endfunction()

# All that `cmake --install` takes, without tests and examples: each folder adds what it installs.
add_custom_target(blitzdb-installed)

include(lib/features.cmake)
# A release build whose flags ask for no optimization, such as Debian's noopt, gets none.
string(TOUPPER "${CMAKE_BUILD_TYPE}" build_type)
if((CMAKE_CONFIGURATION_TYPES OR build_type STREQUAL "RELEASE")
   AND " ${CMAKE_C_FLAGS} ${CMAKE_C_FLAGS_RELEASE} " MATCHES ".* -O(.)" AND NOT CMAKE_MATCH_1 STREQUAL "0")
    set(blitzdb_tunes_release TRUE)
endif()

add_subdirectory(lib)
foreach(part IN ITEMS SERVER DOCS EXAMPLES TESTS)
    string(TOLOWER ${part} folder)
    if(BLITZDB_BUILD_${part} AND EXISTS ${PROJECT_SOURCE_DIR}/${folder}/CMakeLists.txt)
        add_subdirectory(${folder})
    endif()
endforeach()
if(wants_unity_build)
    include(lib/unity.cmake)
endif()
blitzdb_report_features()

if(NOT BLITZDB_INSTALL)
    return()
endif()

install(FILES LICENSE DESTINATION ${CMAKE_INSTALL_DOCDIR})

# pkg-config. cmake_path() joins a relative folder to the prefix and lets an absolute one stand.
set(prefix_reference "\${prefix}")
cmake_path(APPEND prefix_reference ${CMAKE_INSTALL_LIBDIR} OUTPUT_VARIABLE pc_libdir)
cmake_path(APPEND prefix_reference ${CMAKE_INSTALL_INCLUDEDIR} OUTPUT_VARIABLE pc_includedir)
blitzdb_install_configured(
    blitzdb.pc.in blitzdb.pc ${CMAKE_INSTALL_LIBDIR}/pkgconfig pc_libdir pc_includedir PROJECT_DESCRIPTION
    PROJECT_VERSION)
