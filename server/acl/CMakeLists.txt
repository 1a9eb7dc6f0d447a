# Access control lists: users and their permissions.
target_sources(
    blitzdb_server_core
    PRIVATE selector.c
            quoting.c
            user.c
            user_text.c
            check.c
            users.c
            user_file.c
            user_changes.c
            user_log.c
            saved_users.c
            denials.c
            fingerprint.c
            login_limit.c
            access.c)
