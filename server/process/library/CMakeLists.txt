# libblitzdb-serve: the server as a library, with the interface blitzdb/serve.h. It must call the same libblitzdb as the
# host program, so it is built only with the shared libblitzdb. The shared library is linked first, so that the static
# one supplies only the symbols that are not exported.
get_target_property(kind blitzdb::blitzdb TYPE)
if(NOT kind STREQUAL "SHARED_LIBRARY")
    message(STATUS "BlitzDB: no shared libraries (BUILD_SHARED_LIBS), libblitzdb-serve is off")
    return()
endif()
add_library(blitzdb-serve SHARED serve.c)
add_library(blitzdb::serve ALIAS blitzdb-serve)
target_link_libraries(
    blitzdb-serve
    PUBLIC blitzdb::blitzdb
    PRIVATE blitzdb_server_core blitzdb_warnings blitzdb_hardening)
set(version_script ${CMAKE_CURRENT_SOURCE_DIR}/serve.map)
target_link_options(blitzdb-serve PRIVATE -Wl,--version-script=${version_script})
set_target_properties(
    blitzdb-serve PROPERTIES VERSION ${PROJECT_VERSION} SOVERSION 0.1 EXPORT_NAME serve LINK_DEPENDS ${version_script})

if(NOT BLITZDB_INSTALL)
    return()
endif()
add_dependencies(blitzdb-installed blitzdb-serve)
install(TARGETS blitzdb-serve EXPORT blitzdb-serve-targets LIBRARY DESTINATION ${CMAKE_INSTALL_LIBDIR})
install(EXPORT blitzdb-serve-targets NAMESPACE blitzdb:: DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/blitzdb)
install(FILES ${PROJECT_SOURCE_DIR}/include/blitzdb/serve.h DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/blitzdb)
blitzdb_install_configured(blitzdb-serve.pc.in blitzdb-serve.pc ${CMAKE_INSTALL_LIBDIR}/pkgconfig PROJECT_VERSION)
