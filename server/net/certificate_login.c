#include "net/certificate_login.h"

#include <string.h>

#include "session/rights.h"
#include "session/shared/shared.h"
#include "session/shared/worker.h"

/** The search for an enabled user among the names of a certificate. */
struct search {
    struct bzs_access *access;
    struct bzs_user *found;
    char refused[256]; /**< the beginning of the last name that was refused, for ACL LOG */
    size_t refused_size;
};

static bool try_name(void *context, struct bzs_slice name) {
    struct search *search = context;
    struct bzs_user *user = bzs_access_find(search->access, name);
    if (user != NULL && user->is_on) {
        search->found = user;
        return true;
    }
    bzs_user_release(user);
    search->refused_size = name.size < sizeof(search->refused) ? name.size : sizeof(search->refused);
    memcpy(search->refused, name.data, search->refused_size);
    return false;
}

void bzs_certificate_login(struct bzs_connection *connection) {
    struct bzs_session *session = &connection->session;
    struct bzs_server *server = session->worker->server;
    struct search search = {.access = &server->access};
    connection->stream.needs_login = false;
    if (!bzs_stream_visit_names(&connection->stream, try_name, &search)) {
        bzs_stream_note_failure(&connection->stream, &server->tls,
                                "the user name in its certificate could not be read");
        session->close_now = true;
    } else if (search.found != NULL) {
        bzs_session_set_user(session, search.found);
    } else if (search.refused_size > 0) {
        bzs_rights_note_certificate(session, (struct bzs_slice){search.refused, search.refused_size});
    }
}
