# Event loops, who may come in, and the port for who watches the server.
set(http admin_http_absent.c)
if(has_http)
    set(http admin_http.c console_http.c http_answer.c http_library.c http_slots.c)
    target_compile_definitions(blitzdb_server_core PRIVATE BZS_HTTP_LIBRARY="${microhttpd_name}")
    target_include_directories(blitzdb_server_core SYSTEM PRIVATE ${microhttpd_INCLUDE_DIRS})
endif()
target_sources(
    blitzdb_server_core
    PRIVATE network.c
            admission.c
            certificate_login.c
            role_epoch.c
            settle.c
            delivery.c
            exchange.c
            intake.c
            sweep.c
            loop.c
            turn.c
            metrics.c
            ${http})
