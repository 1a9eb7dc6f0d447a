# The threads and links of a member. Only blitzdb-server gets these objects, and then leaves group_absent.c in the archive;
# the tools and libblitzdb-serve take that, and so nothing of libraft.
target_sources(blitzdb_server_core PRIVATE group_absent.c frame_cipher.c wire.c send_queue.c dial.c peer_connection.c)
if(BLITZDB_HAS_GROUP)
    add_library(blitzdb_group OBJECT batching.c bus_inbox.c links.c group.c)
    target_link_libraries(
        blitzdb_group
        PUBLIC blitzdb_server_core
        PRIVATE PkgConfig::sodium blitzdb_warnings blitzdb_hardening)
endif()
