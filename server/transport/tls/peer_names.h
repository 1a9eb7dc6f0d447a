/**
 * @file
 * @brief Finds the user names in a client's certificate, for the setting `tls-auth-clients-user`.
 */
#ifndef BLITZDB_SERVER_TLS_PEER_NAMES_H
#define BLITZDB_SERVER_TLS_PEER_NAMES_H

#include "base/slice.h"
#include "settings/config.h"

struct gnutls_session_int;

/** Receives one name, which is valid only during the call. Returns true to end the search. */
typedef bool bzs_name_visitor(void *user, struct bzs_slice name);

/**
 * Visits the first common name of the subject, or each URI among the subject alternative names.
 *
 * A name is passed byte for byte, so "admin\0.example.com" is never taken for "admin". Nothing is visited if
 * the client has sent no certificate. Returns false if the certificate could not be read.
 */
bool bzs_peer_names_visit(struct gnutls_session_int *session, enum bzs_user_field field,
                          bzs_name_visitor *visit, void *user);

#endif
