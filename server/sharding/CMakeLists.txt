# Several groups that share the slots: who has which, and how they move.
target_sources(
    blitzdb_server_core
    PRIVATE slot.c
            atlas.c
            note.c
            key_set.c
            common.c
            gate.c
            office.c
            arrival.c
            envoy.c
            departure.c
            cluster.c)
