# Several groups that share the slots.
target_sources(blitzdb_server_core PRIVATE slot.c)
