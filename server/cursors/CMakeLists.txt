# The server-side state of the cursors of SCAN and FT.AGGREGATE.
target_sources(blitzdb_server_core PRIVATE cursors.c scan_cursors.c)
