# Start, signals and end of the process; the server inside other programs.
target_sources(
    blitzdb_server_core
    PRIVATE pidfile.c
            config_oddities.c
            instance.c
            service.c
            daemon.c
            supervisor.c
            embedded.c
            replay.c)
