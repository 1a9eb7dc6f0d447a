include(CMakePackageConfigHelpers)
include(GenerateExportHeader)

# The folders in layer order: a file includes only what is in its own folder or one that stands before it (see tests/style).
set(folders
    base
    os
    codecs
    memory
    pages
    types
    table
    store
    order
    log
    snapshot
    recovery
    check
    history
    write
    collections
    streams
    json
    strings
    waiting
    text
    vector
    expression
    index
    query
    query_text
    aggregate
    api
    geo
    sort
    dump)

# The objects of the static library, and of the shared one unless it is a release build (see release_size.cmake).
add_library(blitzdb_internal OBJECT)
foreach(folder IN LISTS folders)
    add_subdirectory(${folder})
endforeach()
target_include_directories(
    blitzdb_internal
    PUBLIC ${PROJECT_SOURCE_DIR}/include ${PROJECT_BINARY_DIR}/include
    PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
target_compile_definitions(
    blitzdb_internal PRIVATE blitzdb_EXPORTS $<$<BOOL:${BLITZDB_CHECK_INVARIANTS}>:BZD_CHECK_INVARIANTS>)
target_link_libraries(blitzdb_internal PRIVATE blitzdb_warnings Threads::Threads)

# A project around BlitzDB that names neither a build type nor a level of optimisation gets a fast library all the same.
if(NOT stands_alone AND NOT CMAKE_C_FLAGS MATCHES "(^| )-O")
    target_compile_options(blitzdb_internal PRIVATE $<$<CONFIG:>:-O3>)
    target_compile_definitions(blitzdb_internal PRIVATE $<$<CONFIG:>:NDEBUG>)
endif()

if(blitzdb_tunes_release AND NOT BLITZDB_PGO_NESTED)
    include(release_size.cmake)
endif()

# Both kinds, unless whoever builds asks for static libraries only: then blitzdb::blitzdb is the static one. So it is
# inside another project that does not ask for shared ones: its programs start wherever they are installed.
set(is_shared ${stands_alone})
if(DEFINED BUILD_SHARED_LIBS)
    set(is_shared ${BUILD_SHARED_LIBS})
endif()
set(static_library blitzdb_static)
if(NOT is_shared AND NOT stands_alone)
    set(static_library blitzdb) # the name that people try first, and Meson knows no aliases
endif()
add_library(${static_library} STATIC)
set_target_properties(${static_library} PROPERTIES EXPORT_NAME blitzdb_static)
set(libraries ${static_library})
if(is_shared)
    add_library(blitzdb SHARED)
    list(APPEND libraries blitzdb)
endif()
if(NOT TARGET blitzdb_static)
    add_library(blitzdb_static ALIAS blitzdb)
endif()
list(GET libraries -1 usual_library)
add_library(blitzdb::blitzdb ALIAS ${usual_library})
add_library(blitzdb::blitzdb_static ALIAS ${static_library})
foreach(library IN LISTS libraries)
    if(CMAKE_BUILD_TYPE STREQUAL "Release" AND COMMAND blitzdb_compile_small AND NOT library STREQUAL static_library)
        blitzdb_compile_small(${library})
    else()
        target_sources(${library} PRIVATE $<TARGET_OBJECTS:blitzdb_internal>)
    endif()
    target_link_libraries(${library} PRIVATE Threads::Threads)
    target_include_directories(
        ${library}
        INTERFACE $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include>
                  $<BUILD_INTERFACE:${PROJECT_BINARY_DIR}/include>)
    set_target_properties(${library} PROPERTIES LINKER_LANGUAGE C OUTPUT_NAME blitzdb)
endforeach()

if(is_shared)
    # The name that released programs load. It stays, whatever the version is: every later one runs them.
    set_target_properties(blitzdb PROPERTIES VERSION ${PROJECT_VERSION} SOVERSION 0.1)

    # Nothing but the public API leaves the shared library, whatever the compiler adds of its own.
    set(version_script ${CMAKE_CURRENT_SOURCE_DIR}/blitzdb.map)
    target_link_options(blitzdb PRIVATE -Wl,--version-script=${version_script} -Wl,--gc-sections)
    # Calls between public functions need no detour through the dynamic linker.
    target_link_options(blitzdb PRIVATE -Wl,-Bsymbolic-functions)
    set_target_properties(blitzdb PROPERTIES LINK_DEPENDS ${version_script})
endif()

# Two headers are made from what only the build knows: the version, and how a symbol is exported.
configure_file(${PROJECT_SOURCE_DIR}/include/blitzdb/version.h.in ${PROJECT_BINARY_DIR}/include/blitzdb/version.h @ONLY)
generate_export_header(
    ${usual_library}
    BASE_NAME blitzdb
    EXPORT_MACRO_NAME BLITZDB_API
    INCLUDE_GUARD_NAME BLITZDB_EXPORT_H
    EXPORT_FILE_NAME ${PROJECT_BINARY_DIR}/include/blitzdb/export.h)

# The single-file build: blitzdb.c and blitzdb.h, to be compiled with a program. The tests compile it, so it is made
# with everything else where they are built.
if(stands_alone)
    if(Python3_Interpreter_FOUND)
        get_target_property(source_paths blitzdb_internal SOURCES)
        set(single ${PROJECT_BINARY_DIR}/amalgamation)
        add_custom_command(
            OUTPUT ${single}/blitzdb.c ${single}/blitzdb.h
            COMMAND
                Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/amalgamate.py ${single} ${PROJECT_VERSION}
                ${PROJECT_SOURCE_DIR}/LICENSE ${PROJECT_SOURCE_DIR}/include ${PROJECT_BINARY_DIR}/include --
                ${CMAKE_CURRENT_SOURCE_DIR} ${source_paths}
            DEPENDS amalgamate.py ${PROJECT_SOURCE_DIR}/LICENSE
            DEPFILE ${single}/blitzdb.d
            COMMENT "Making the single-file build in ${single}"
            VERBATIM)
        set(with_all "")
        if(BLITZDB_BUILD_TESTS)
            set(with_all ALL)
        endif()
        add_custom_target(amalgamation ${with_all} DEPENDS ${single}/blitzdb.c ${single}/blitzdb.h)
    endif()
    blitzdb_add_feature(amalgamation "the library as a single file" FOUND ${Python3_Interpreter_FOUND} PACKAGES python3)
endif()

# A project that takes BlitzDB in with add_subdirectory() installs it only if it wants to, but for the shared library,
# without which its programs would not start.
if(NOT BLITZDB_INSTALL)
    if(is_shared)
        install(TARGETS blitzdb LIBRARY DESTINATION ${CMAKE_INSTALL_LIBDIR} NAMELINK_SKIP)
    endif()
    return()
endif()

add_dependencies(blitzdb-installed ${libraries})
install(
    TARGETS ${libraries}
    EXPORT blitzdb-targets
    LIBRARY DESTINATION ${CMAKE_INSTALL_LIBDIR}
    ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR}
    INCLUDES
    DESTINATION ${CMAKE_INSTALL_INCLUDEDIR})
install(
    DIRECTORY ${PROJECT_SOURCE_DIR}/include/blitzdb ${PROJECT_BINARY_DIR}/include/blitzdb
    DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}
    FILES_MATCHING
    PATTERN "*.h"
    PATTERN "serve.h" EXCLUDE)

# find_package(blitzdb).
set(package_folder ${CMAKE_INSTALL_LIBDIR}/cmake/blitzdb)
install(
    EXPORT blitzdb-targets
    NAMESPACE blitzdb::
    DESTINATION ${package_folder})
configure_package_config_file(blitzdb-config.cmake.in ${PROJECT_BINARY_DIR}/blitzdb-config.cmake
                              INSTALL_DESTINATION ${package_folder})
write_basic_package_version_file(${PROJECT_BINARY_DIR}/blitzdb-config-version.cmake COMPATIBILITY AnyNewerVersion)
install(FILES ${PROJECT_BINARY_DIR}/blitzdb-config.cmake ${PROJECT_BINARY_DIR}/blitzdb-config-version.cmake
        DESTINATION ${package_folder})
