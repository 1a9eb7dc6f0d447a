# Backups of one point in time, which are streamed to a client.
target_sources(blitzdb_server_core PRIVATE backup.c chunks.c dump_encoder.c pace.c point_in_time.c rdb_encoder.c)
