# Parses RESP commands into arguments, and encodes replies.
target_sources(
    blitzdb_server_core
    PRIVATE resp.c
            resp_batch.c
            resp_cursor.c
            reply.c
            reply_values.c)
