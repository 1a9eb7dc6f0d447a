# The queues of the clients that are blocked on keys.
target_sources(blitzdb_server_core PRIVATE lookout.c waiters.c news.c)
