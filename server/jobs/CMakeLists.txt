# Background work: the thread pool, and opening, syncing and saving the database.
target_sources(blitzdb_server_core PRIVATE processors.c side.c opener.c syncer.c keeper.c)
