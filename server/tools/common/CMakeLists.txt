# The code that several tools share: the address of a server, the connection to it, its replies, and the progress line.
add_library(
    blitzdb_tools_common STATIC
    bzt_error.c
    bzt_reply.c
    bzt_line.c
    bzt_reader.c
    bzt_options.c
    bzt_endpoint.c
    bzt_hidden.c
    bzt_url.c
    bzt_socket.c
    bzt_interrupt.c
    bzt_greeting.c
    bzt_info.c
    bzt_json.c
    bzt_histogram.c
    bzt_client.c
    bzt_group.c
    bzt_nodes.c
    bzt_addresses.c
    progress_line.c
    staged_directory.c)
target_include_directories(blitzdb_tools_common PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(
    blitzdb_tools_common
    PUBLIC blitzdb_server_base
    PRIVATE blitzdb_warnings blitzdb_hardening)
if(BLITZDB_HAS_TLS)
    target_sources(blitzdb_tools_common PRIVATE bzt_tls.c)
    target_link_libraries(blitzdb_tools_common PRIVATE blitzdb_certificate_files PkgConfig::gnutls)
else()
    target_sources(blitzdb_tools_common PRIVATE bzt_tls_none.c)
endif()
