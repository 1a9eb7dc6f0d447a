# Startup, signals and shutdown of the process, and the server that is embedded in other programs.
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
