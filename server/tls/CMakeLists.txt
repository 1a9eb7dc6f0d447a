# Certificates, keys and ciphers. The headers of GnuTLS are needed here, the library when a server has a tls-port.
target_compile_definitions(blitzdb_server_core PRIVATE BZS_HAS_TLS=$<BOOL:${BLITZDB_HAS_TLS}>)
target_sources(blitzdb_server_core PRIVATE fingerprint.c tls.c)
if(BLITZDB_HAS_TLS)
    target_include_directories(blitzdb_server_core SYSTEM PRIVATE ${gnutls_INCLUDE_DIRS})
    target_sources(blitzdb_server_core PRIVATE library.c ciphers.c signer.c credentials.c trust.c resumption.c context.c
                                               peer_names.c)
    target_include_directories(blitzdb_server_core SYSTEM PRIVATE ${libcrypto_INCLUDE_DIRS})
    target_compile_definitions(blitzdb_server_core PRIVATE BZS_HAS_LIBCRYPTO=$<BOOL:${libcrypto_FOUND}>)
else()
    target_sources(blitzdb_server_core PRIVATE context_absent.c)
endif()
