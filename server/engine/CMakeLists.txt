# What all sessions share: the server, the workers that run commands, their numbers.
target_sources(
    blitzdb_server_core
    PRIVATE processors.c
            login_limit.c
            bookmarks.c
            side.c
            lookout.c
            waiters.c
            long_scripts.c
            effects.c
            news.c
            publish_queue.c
            cursors.c
            replication.c
            events.c
            worker.c
            totals.c
            server.c
            setting_effects.c)
