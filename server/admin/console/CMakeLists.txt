# The web console: its page, the checks of the origin, and the relays between the page and its sessions.
target_sources(blitzdb_server_core PRIVATE origin.c page_files.c relays.c)

# The files of the page become rows of the table in page_files.c. A change of a file regenerates the rows.
set(type.html text/html)
set(type.css text/css)
set(type.js text/javascript)
set(type.svg image/svg+xml)
set(rows "")
foreach(name index.html console.css icon.svg chart.js dom.js indexes.js keys.js line.js main.js overview.js resp.js
             session.js tables.js text.js values.js)
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS page/${name})
    get_filename_component(suffix ${name} LAST_EXT)
    file(SIZE ${CMAKE_CURRENT_SOURCE_DIR}/page/${name} size)
    file(READ page/${name} digits HEX)
    string(REGEX REPLACE ".." "0x\\0," bytes "${digits}")
    string(APPEND rows "{\"${name}\", \"${type${suffix}}; charset=utf-8\", (const unsigned char[]){${bytes}}, ${size}},\n")
endforeach()
file(GENERATE OUTPUT page_rows.inc CONTENT "${rows}")
set_source_files_properties(
    page_files.c TARGET_DIRECTORY blitzdb_server_core PROPERTIES INCLUDE_DIRECTORIES ${CMAKE_CURRENT_BINARY_DIR})
