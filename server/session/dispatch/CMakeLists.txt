# Takes a command from its arguments to its handler.
target_sources(
    blitzdb_server_core
    PRIVATE accounting.c
            wrong_protocol.c
            monitor.c
            transaction.c
            write_stop.c
            sentinel_port.c
            login.c
            scope.c
            execution_section.c
            execution.c
            execution_retry.c
            execution_offload.c
            offload.c
            modes.c
            run.c
            element_prefetch.c
            get_run.c)
