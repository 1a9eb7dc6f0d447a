# Point-in-time recovery: reads old snapshots and the log after them, without locking or changing a directory.
target_sources(
    blitzdb_internal
    PRIVATE timeline.c
            walk.c
            walk_directory.c
            walk_frames.c
            history_events.c
            restore.c)
