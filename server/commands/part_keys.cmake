# Sources of keys.
target_sources(blitzdb_server_core PRIVATE collections/elements.c collections/listing.c collections/hash_fields.c)
