# The declarations of commands, and their lookup by name.
target_sources(
    blitzdb_server_core
    PRIVATE declaration.c
            key_search.c
            lookup.c
            catalog.c)
