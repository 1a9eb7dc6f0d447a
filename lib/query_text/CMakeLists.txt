# The query language of FT.SEARCH: from a text and the declaration of an index to a filter.
target_sources(
    blitzdb_internal
    PRIVATE token.c
            stop_words.c
            query_arena.c
            query_reader.c
            query_operand.c
            query_parser.c)
