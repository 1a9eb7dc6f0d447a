/**
 * @file
 * @brief Keeps the sessions of each worker, so that any thread can find them.
 */
#include <assert.h>

#include "session/session.h"
#include "session/shared/shared.h"
#include "session/shared/worker.h"

/** Mixes the bits of an id. Clients go to the workers round-robin, so one worker's ids share low bits. */
static uint64_t hash_of_id(uint64_t id) {
    return id * UINT64_C(0x9E3779B97F4A7C15) >> 32;
}

bool bzs_sessions_reserve(struct bzs_worker *worker) {
    return !worker->closed && bzs_map_reserve(&worker->sessions_by_id);
}

void bzs_sessions_add(struct bzs_worker *worker, struct bzs_session *session) {
    assert(!session->is_registered && worker->sessions_by_id.slot_count > 0);
    (void)bzs_map_add(&worker->sessions_by_id, &session->by_id, hash_of_id(session->id));
    bzs_link_append(&worker->sessions, &session->all);
    bzs_link_init(&session->interrupted);
    session->is_registered = true;
}

void bzs_sessions_remove(struct bzs_worker *worker, struct bzs_session *session) {
    assert(session->is_registered);
    bzs_map_remove(&worker->sessions_by_id, &session->by_id);
    bzs_link_remove(&session->all);
    bzs_link_remove(&session->interrupted);
    session->is_registered = false;
}

void bzs_sessions_of_worker(struct bzs_worker *worker, bzs_session_visitor *visit, void *user) {
    pthread_mutex_lock(&worker->sessions_mutex);
    for (struct bzs_link *link = worker->sessions.next; link != &worker->sessions; link = link->next)
        visit(user, BZS_LINK_OWNER(link, struct bzs_session, all));
    pthread_mutex_unlock(&worker->sessions_mutex);
}

void bzs_sessions_of_server(struct bzs_server *server, bzs_session_visitor *visit, void *user) {
    pthread_rwlock_rdlock(&server->session_moves);
    for (unsigned i = 0; i < server->worker_count; i++)
        bzs_sessions_of_worker(server->workers[i], visit, user);
    pthread_rwlock_unlock(&server->session_moves);
}

void bzs_sessions_with_id(struct bzs_server *server, uint64_t id, bzs_session_visitor *visit, void *user) {
    pthread_rwlock_rdlock(&server->session_moves);
    for (unsigned i = 0; i < server->worker_count; i++) {
        struct bzs_worker *worker = server->workers[i];
        pthread_mutex_lock(&worker->sessions_mutex);
        for (struct bzs_node *node = bzs_map_first(&worker->sessions_by_id, hash_of_id(id)); node != NULL;
             node = bzs_map_next(node)) {
            struct bzs_session *session = BZS_NODE_OWNER(node, struct bzs_session, by_id);
            if (session->id == id)
                visit(user, session);
        }
        pthread_mutex_unlock(&worker->sessions_mutex);
    }
    pthread_rwlock_unlock(&server->session_moves);
}

void bzs_sessions_take_interrupted(struct bzs_worker *worker, bzs_session_visitor *visit, void *user) {
    pthread_mutex_lock(&worker->sessions_mutex);
    while (!bzs_link_is_alone(&worker->interrupted)) {
        struct bzs_session *session =
            BZS_LINK_OWNER(worker->interrupted.next, struct bzs_session, interrupted);
        bzs_link_remove(&session->interrupted);
        visit(user, session);
    }
    pthread_mutex_unlock(&worker->sessions_mutex);
}
