# Several groups that share the slots: who has which, and how they move.
target_sources(
    blitzdb_server_core
    PRIVATE slot.c
            slot_map.c
            cluster_message.c
            key_set.c
            cluster_state.c
            router.c
            leader.c
            migration_target.c
            gossip.c
            migration_source.c
            cluster.c)
