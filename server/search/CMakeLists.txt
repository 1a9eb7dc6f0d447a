# The query language of FT.SEARCH: no I/O, no sessions, no database.
target_sources(blitzdb_server_core PRIVATE pile.c schema.c reader.c operand.c parser.c explain.c)
