# Connections and event loops: they accept clients, receive commands and send replies.
target_sources(
    blitzdb_server_core
    PRIVATE ring.c
            connection.c
            connection_input.c
            network.c
            balance.c
            spread_trial.c
            admission.c
            certificate_login.c
            suspended.c
            role_epoch.c
            durability.c
            delivery.c
            hangup.c
            send.c
            receive.c
            sweep.c
            tunnel_state.c
            tunnel_link.c
            tunnel.c
            tunnel_leader.c
            tunnel_follower.c
            forwarding.c
            event_wait.c
            loop.c
            iteration.c)

# With liburing, one system call serves many sockets.
if(uring_FOUND)
    target_compile_definitions(blitzdb_server_core PRIVATE BZS_HAS_URING)
    target_link_libraries(blitzdb_server_core PUBLIC PkgConfig::uring)
endif()
