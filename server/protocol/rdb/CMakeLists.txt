# The records of dump.rdb files and of FUNCTION DUMP, for the server and the tools. The library decodes the values in them.
target_sources(blitzdb_server_core PRIVATE cursor.c payload.c libraries.c rdb_file.c rdb_writer.c)
