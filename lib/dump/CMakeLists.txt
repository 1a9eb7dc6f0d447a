# RDB, the format in which Redis serializes values: the calls of dump.h and rdb.h.
target_sources(
    blitzdb_internal
    PRIVATE crc64.c
            cursor.c
            packed.c
            stream_read.c
            json_read.c
            unpack.c
            payload.c
            stream_write.c
            db_rdb.c
            db_rdb_write.c
            db_dump.c
            db_restore.c)
