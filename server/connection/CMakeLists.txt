# Bytes in, bytes out: input, output.
target_sources(
    blitzdb_server_core
    PRIVATE ring.c
            connection.c
            connection_input.c)

# With liburing, many sockets are served by one system call.
if(uring_FOUND)
    target_compile_definitions(blitzdb_server_core PRIVATE BZS_HAS_URING)
    target_link_libraries(blitzdb_server_core PUBLIC PkgConfig::uring)
endif()
