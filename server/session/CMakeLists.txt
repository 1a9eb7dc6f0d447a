# Who a client is, and what its commands leave behind.
target_sources(
    blitzdb_server_core
    PRIVATE suspend.c
            address.c
            status.c
            background.c
            proxy_session.c
            routing.c
            session.c
            session_line.c
            rights.c
            multi.c)
