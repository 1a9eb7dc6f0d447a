# The ready-made codecs, which load liblz4 and libzstd at run time.
target_sources(blitzdb_internal PRIVATE context_pool.c codec_zstd.c codec_lz4.c db_codecs.c)
