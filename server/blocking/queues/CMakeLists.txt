# The queues of the clients that are blocked on keys.
target_sources(blitzdb_server_core PRIVATE key_watcher.c blocked_clients.c ready_streams.c)
