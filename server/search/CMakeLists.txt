# The query language of FT.SEARCH: no I/O, no sessions, no database.
set(parser ${PROJECT_SOURCE_DIR}/lib/query_text)
target_sources(blitzdb_server_core PRIVATE pile.c schema.c explain.c ${parser}/query_reader.c ${parser}/query_operand.c
                                           ${parser}/query_parser.c)
target_include_directories(blitzdb_server_core PRIVATE ${PROJECT_SOURCE_DIR}/lib)
