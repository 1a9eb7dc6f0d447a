# The HTTP port: metrics, health checks and the requests of the console.
target_sources(blitzdb_server_core PRIVATE metrics.c)
if(has_http)
    target_sources(blitzdb_server_core PRIVATE admin_http.c console_http.c http_response.c http_library.c http_connections.c)
    target_compile_definitions(blitzdb_server_core PRIVATE BZS_HTTP_LIBRARY="${microhttpd_name}")
    target_include_directories(blitzdb_server_core SYSTEM PRIVATE ${microhttpd_INCLUDE_DIRS})
else()
    target_sources(blitzdb_server_core PRIVATE admin_http_absent.c)
endif()
