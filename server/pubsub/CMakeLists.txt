# Pub/sub and client-side caching: subscriptions, invalidations and the mailboxes that carry pushes between threads.
target_sources(
    blitzdb_server_core
    PRIVATE mailbox.c
            topics.c
            hub.c
            output_limit.c
            peer.c
            peer_set.c
            pubsub.c
            broadcast.c
            tracking.c)
