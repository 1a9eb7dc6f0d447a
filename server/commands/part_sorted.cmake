# Sources of sorted.
target_sources(blitzdb_server_core PRIVATE strings/hyperloglog_format.c sorted/geohash.c sorted/geo_query.c)
