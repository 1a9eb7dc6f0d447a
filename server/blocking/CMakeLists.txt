# Blocks clients on keys, and wakes them when one of the keys is ready.
target_sources(blitzdb_server_core PRIVATE wake.c)
