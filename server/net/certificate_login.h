/**
 * @file
 * @brief Logs a TLS client in as the user that its certificate names (`tls-auth-clients-user`).
 */
#ifndef BLITZDB_SERVER_CERTIFICATE_LOGIN_H
#define BLITZDB_SERVER_CERTIFICATE_LOGIN_H

#include "net/connection.h"

/**
 * Runs once, after the handshake and before the first command. If the certificate names no enabled user, the
 * session stays as it is and ACL LOG gets an entry. If the certificate cannot be read, the connection is
 * closed.
 */
void bzs_certificate_login(struct bzs_connection *connection);

#endif
