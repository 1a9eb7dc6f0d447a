# The web console: its page, the checks of the origin, and the relays between the page and its sessions.
target_sources(blitzdb_server_core PRIVATE origin.c page_files.c relays.c)
