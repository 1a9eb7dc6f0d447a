# Sockets, plain or with TLS, for clients and for members.
target_sources(blitzdb_server_core PRIVATE activation.c listener.c transport.c transport_plain.c transport_tls.c)
