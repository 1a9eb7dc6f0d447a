# Sources of keys.
target_sources(blitzdb_server_core PRIVATE collections/elements.c collections/listing.c keys/sorter.c collections/hash_fields.c)
