# Sessions: the state of a client, its suspension, and the commands that other threads run for it.
target_sources(
    blitzdb_server_core
    PRIVATE suspend.c
            address.c
            status.c
            background.c
            large_value.c
            proxy_session.c
            forwarding.c
            read_position.c
            routing.c
            users_wait.c
            session.c
            session_line.c
            session_registry.c
            rights.c
            multi.c)
