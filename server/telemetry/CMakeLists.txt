# Log messages, counters, the slow log and latency events.
target_sources(
    blitzdb_server_core
    PRIVATE json.c
            histogram.c
            messages.c
            slowlog.c
            latency.c
            telemetry.c)
