# The state that all sessions share: the server, the workers that run commands, and their statistics.
target_sources(
    blitzdb_server_core
    PRIVATE offloaded_scripts.c
            large_change.c
            backups.c
            deferred.c
            publish.c
            script_store.c
            group_events.c
            group_users.c
            replication.c
            sentinel.c
            served_db.c
            events.c
            worker.c
            totals.c
            server.c)
