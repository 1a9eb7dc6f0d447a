# The write-ahead log (WAL): its segment files, group commit and the change feed.
target_sources(
    blitzdb_internal
    PRIVATE wal_segment.c
            wal_spare.c
            wal_writer.c
            wal_reader.c
            frame.c
            feed.c
            consensus_log.c
            key_positions.c
            log_append.c
            log.c)
