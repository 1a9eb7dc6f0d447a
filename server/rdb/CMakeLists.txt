# RDB, the format of Redis's DUMP payloads and dump.rdb files. For the server and the tools: no I/O, no sessions.
target_sources(
    blitzdb_server_core
    PRIVATE crc64.c
            cursor.c
            libraries.c packed.c
            unpack.c
            payload.c
            keyed.c
            stream_read.c
            stream_write.c
            rdb_file.c)
