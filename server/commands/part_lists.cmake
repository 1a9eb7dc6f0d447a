# Sources of lists.
target_sources(blitzdb_server_core PRIVATE blocking.c long.c)
