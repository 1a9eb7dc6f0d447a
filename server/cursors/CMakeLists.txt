# The server-side state behind the cursors of SCAN and FT.AGGREGATE.
target_sources(blitzdb_server_core PRIVATE cursors.c scan_cursors.c)
