# The way of a command from its arguments to its handler.
target_sources(
    blitzdb_server_core
    PRIVATE accounting.c
            intruder.c
            monitor.c
            transaction.c
            write_stop.c
            stand_in.c
            login.c
            serving.c
            scope.c
            execution_section.c
            execution.c
            execution_retry.c
            execution_offload.c
            aside.c
            routing.c
            modes.c
            run.c
            get_run.c)
