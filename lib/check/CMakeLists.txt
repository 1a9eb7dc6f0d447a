# Checks and salvages damaged database directories.
target_sources(
    blitzdb_internal
    PRIVATE check.c
            check_snapshot.c
            check_log.c
            check_dir.c
            salvage.c)
