# Recovery, which loads the newest snapshot and then replays the log after it.
target_sources(
    blitzdb_internal
    PRIVATE progress.c
            bulk.c
            loader.c
            replay.c
            recovery.c)
