# Byte strings, encodings, checksums, hashes and numbers. Nothing here depends on the database.
target_sources(
    blitzdb_internal
    PRIVATE status.c
            bytes.c
            checksum.c
            codec.c
            crc32c.c
            crc_fold.c
            siphash.c
            hash.c
            number.c
            real.c
            sphere.c
            elementary.c
            glob.c
            slot.c
            struct_size.c
            error.c
            logger.c)
