# The format of dumps, which the server streams and the tools store.
target_sources(blitzdb_server_core PRIVATE index_list.c)
