# Streams: the format of their rows, the code that writes rows, and the calls of stream.h and stream_group.h.
target_sources(
    blitzdb_internal
    PRIVATE rows.c
            stream_update.c
            row_loader.c
            db_stream_read.c
            db_stream_add.c
            db_stream_remove.c
            db_stream_groups.c
            db_stream_deliver.c)
