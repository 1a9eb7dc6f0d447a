# Indexes and queries in the terms of the FT commands: no I/O, no sessions, no database.
target_sources(blitzdb_server_core PRIVATE pile.c schema.c explain.c)
