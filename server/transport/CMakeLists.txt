# Sockets, plain or with TLS, for clients and for members.
target_sources(blitzdb_server_core PRIVATE listener.c transport.c transport_plain.c transport_tls.c)
