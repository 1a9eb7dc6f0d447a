# Who a client is, and what its commands leave behind.
target_sources(
    blitzdb_server_core
    PRIVATE waiting.c
            address.c
            status.c
            errand.c
            session.c
            session_line.c
            rights.c
            multi.c)
