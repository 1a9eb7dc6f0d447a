# The settings, and how they are read from files, options and the environment.
target_sources(
    blitzdb_server_core
    PRIVATE password.c
            whole_file.c
            config_events.c
            config_inert.c
            config_inert_rules.c
            config_table.c
            config_list.c
            config_value.c
            config.c
            config_text.c
            config_read.c
            config_check.c
            member_address.c
            endpoint.c
            config_group.c
            config_spelling.c
            config_environment.c
            config_options.c
            config_paths.c
            config_source.c
            compression.c
            compact_limits.c
            config_embedded.c
            config_change.c
            config_rewrite.c)
