# Writes snapshots while writers continue, reads them, and copies a database.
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
