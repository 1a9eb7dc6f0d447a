# The files of snapshots: writing them beside writers, reading them, copying a database.
target_sources(
    blitzdb_internal
    PRIVATE snapshot_writer.c
            snapshot_reader.c
            manifest.c
            history_files.c
            retention.c
            pace.c
            backup.c
            copy_sources.c
            collect.c
            checkpoint.c)
