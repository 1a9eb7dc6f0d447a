# The documentation, from the public headers and the pages in this folder, as site/ says: a site (target docs) and
# manual pages of the library (built and installed with it). In the site warnings are errors: an undocumented argument
# of the public API does not build.
find_package(Doxygen QUIET)
set(has_tools FALSE)
if(DOXYGEN_FOUND AND Python3_FOUND)
    set(has_tools TRUE)
endif()
blitzdb_add_feature(reference "manual pages of the library" FOUND ${has_tools} PACKAGES "doxygen and python3")
if(NOT DOXYGEN_FOUND)
    return()
endif()

# The theme, if the Debian package doxygen-awesome-css is there.
find_path(BLITZDB_DOXYGEN_THEME doxygen-awesome.css PATHS /usr/share/doxygen-awesome-css DOC "Theme of the site")
set(theme)
if(BLITZDB_DOXYGEN_THEME)
    set(theme ${BLITZDB_DOXYGEN_THEME}/doxygen-awesome.css)
endif()

configure_file(site/Doxyfile.in Doxyfile @ONLY)
add_custom_target(
    docs
    COMMAND Doxygen::doxygen ${CMAKE_CURRENT_BINARY_DIR}/Doxyfile
    COMMENT "Making the documentation in ${CMAKE_CURRENT_BINARY_DIR}/html"
    VERBATIM)

if(NOT Python3_FOUND)
    return()
endif()

# libblitzdb(3) and a page for each function, structure and enumeration. They carry the date of the version.
set(date "November 26, 2026")
configure_file(site/Doxyfile.manual.in Doxyfile.manual @ONLY)
file(GLOB headers CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/include/blitzdb/*.h)
add_custom_command(
    OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/man3/libblitzdb.3
    COMMAND Doxygen::doxygen ${CMAKE_CURRENT_BINARY_DIR}/Doxyfile.manual
    COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/site/manual_pages.py ${CMAKE_CURRENT_BINARY_DIR}/manual/xml
            ${CMAKE_CURRENT_BINARY_DIR}/man3 ${PROJECT_VERSION} ${date}
    DEPENDS ${headers} ${CMAKE_CURRENT_SOURCE_DIR}/site/manual_pages.py ${CMAKE_CURRENT_BINARY_DIR}/Doxyfile.manual
    COMMENT "Making the manual pages of the library"
    VERBATIM)
add_custom_target(manual_pages ALL DEPENDS ${CMAKE_CURRENT_BINARY_DIR}/man3/libblitzdb.3)

if(BLITZDB_INSTALL)
    add_dependencies(blitzdb-installed manual_pages)
    install(DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/man3 DESTINATION ${CMAKE_INSTALL_MANDIR})
endif()
