/**
 * @file
 * @brief The part of INFO replication that comes from the members' announcements: their endpoints, and the
 * settings on which they disagree.
 */
#include <string.h>

#include "commands/server/info_commands.h"
#include "session/endpoint.h"

/** A host and a port as text, in the form of a member address. */
struct place {
    char text[BZS_ADDRESS_TEXT_SIZE];
};

static struct place place_of(const char *host, int port) {
    struct place place;
    snprintf(place.text, sizeof(place.text), strchr(host, ':') != NULL ? "[%s]:%hu" : "%s:%hu", host,
             (uint16_t)port);
    return place;
}

/** Returns the length of a member address without its `@port` suffix, which is the port for Raft traffic. */
static int short_size(const char *address) {
    return (int)strcspn(address, "@");
}

void bzs_info_put_endpoint(const struct bzs_session *session, const char *address, struct bzs_reply *text) {
    struct bzs_endpoint endpoint;
    struct bzs_member_address member;
    bzs_session_endpoint(session, address, &endpoint);
    (void)bzs_member_address_parse(address, &member);
    bzs_info_put(text, "address=%.*s,endpoint=%s,direct=%s\r\n", short_size(address), address,
                 place_of(endpoint.preferred[0] != '\0' ? endpoint.host : "", endpoint.port).text,
                 place_of(member.host, endpoint.direct_port).text);
}

static void put_differences(struct bzs_directory *directory, const struct bzs_group_view *view,
                            struct bzs_reply *text) {
    struct bzs_difference difference;
    unsigned count = 0, cursor = 0;
    while (directory != NULL && bzs_directory_next_difference(directory, view, &cursor, &difference)) {
        bzs_info_put(text, "group_difference%u:setting=%s", count++, difference.name);
        for (unsigned i = 0; i < difference.count; i++)
            bzs_info_put(text, ",%.*s=%s", short_size(difference.members[i].address),
                         difference.members[i].address, difference.members[i].value);
        bzs_info_put(text, "\r\n");
    }
    bzs_info_put_number(text, "group_differences", count);
}

void bzs_info_put_announcements(const struct bzs_session *session, struct bzs_reply *text) {
    const struct bzs_server *server = session->worker->server;
    const char *own = server->config->group.address;
    struct bzs_group_view view;
    bzs_raft_status_view(server->raft_status, &view);
    bzs_info_put(text, "group_address:%.*s\r\n", short_size(own), own);
    for (unsigned i = 0; i < view.count; i++) {
        bzs_info_put(text, "group_endpoint%u:", i);
        bzs_info_put_endpoint(session, view.peers[i].address, text);
    }
    put_differences(server->directory, &view, text);
}
