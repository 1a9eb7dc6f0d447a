# The threads and links of a member.
target_sources(blitzdb_server_core PRIVATE group_absent.c)
