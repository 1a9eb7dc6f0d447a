# Positions on the earth as scores of a sorted set: the calls of geo.h.
target_sources(blitzdb_internal PRIVATE geohash.c db_geo.c db_geo_search.c)
