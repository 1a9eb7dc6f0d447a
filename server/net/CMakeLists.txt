# Connections and event loops: they accept clients, receive commands and send replies.
target_sources(
    blitzdb_server_core
    PRIVATE ring.c
            connection.c
            connection_input.c
            network.c
            admission.c
            certificate_login.c
            role_epoch.c
            settle.c
            delivery.c
            exchange.c
            intake.c
            sweep.c
            loop.c
            turn.c)

# With liburing, one system call serves many sockets.
if(uring_FOUND)
    target_compile_definitions(blitzdb_server_core PRIVATE BZS_HAS_URING)
    target_link_libraries(blitzdb_server_core PUBLIC PkgConfig::uring)
endif()
