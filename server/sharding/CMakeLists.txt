# Sharding: the slot map, gossip between shards, command routing and slot migration.
target_sources(
    blitzdb_server_core
    PRIVATE slot.c
            slot_map.c
            cluster_message.c
            announcement.c
            directory.c
            key_set.c
            large_keys.c
            cluster_state.c
            recovered_shard.c
            router.c
            request_window.c
            leader.c
            migration_target.c
            gossip.c
            migration_source.c
            cluster.c)
