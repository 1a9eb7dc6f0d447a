/**
 * @file
 * @brief Carries out what an operator has asked for, a stage at a time.
 */
#ifndef BLITZDB_SERVER_ADMIN_REQUEST_H
#define BLITZDB_SERVER_ADMIN_REQUEST_H

#include "consensus/member_state.h"

/** Goes on with the order, if there is one, and answers it when it is over. */
void bzs_admin_request_advance(struct bzs_member *member, bool is_heartbeat);

#endif
