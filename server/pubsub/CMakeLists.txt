# What one client has to say to another: messages, subscriptions, invalidations.
target_sources(
    blitzdb_server_core
    PRIVATE mailbox.c
            topics.c
            hub.c
            output_limit.c
            peer.c
            pubsub.c
            broadcast.c
            tracking.c)
