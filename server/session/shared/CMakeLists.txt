# What all sessions share: the server, the workers that run commands, their numbers.
target_sources(
    blitzdb_server_core
    PRIVATE bookmarks.c
            long_scripts.c
            deferred.c
            publish_queue.c
            cursors.c
            replication.c
            events.c
            worker.c
            totals.c
            server.c
            setting_effects.c)
